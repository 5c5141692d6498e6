using System.Buffers.Binary;
using System.Net;

namespace LogBroker.Server.Security;

/// <summary>
/// Limits the guessing of passwords. After several failures for a user from one address, attempts are queued and delayed, correct ones too,
/// because a fast response would reveal a correct guess. A password that was already refused is no further failure. Thread-safe.
/// </summary>
internal sealed class PasswordAttempts(TimeProvider time)
{
    private const int FailuresWithoutDelay = 3;
    private const int WaitingMax = 5;
    private const int TrackedMax = 10_000;

    private static readonly TimeSpan Penalty = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FailureExpiry = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<Source, Failures> _failures = [];

    /// <summary>When each wrong password was last tried. They are known by the start of their salted hash.</summary>
    private readonly Dictionary<(Source Source, UInt128 Hash), TimeSpan> _refused = [];

    private TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>Reserves the next attempt and returns its delay; null when too many are waiting.</summary>
    public TimeSpan? Reserve(IPAddress host, string user)
    {
        var source = Source.Of(host, user);
        lock (_lock)
        {
            if (FailuresOf(source) is not { Count: >= FailuresWithoutDelay } failures)
            {
                return TimeSpan.Zero;
            }

            TimeSpan wait = TimeSpan.FromTicks(Math.Max(0, (failures.LastSlotAt - Now).Ticks)) + Penalty;
            if (wait > WaitingMax * Penalty)
            {
                return null;
            }

            _failures[source] = failures with { LastSlotAt = Now + wait };
            return wait;
        }
    }

    public void OnCorrect(IPAddress host, string user)
    {
        lock (_lock)
        {
            _failures.Remove(Source.Of(host, user));
        }
    }

    /// <param name="host">The client's address.</param>
    /// <param name="user">The user.</param>
    /// <param name="storedKey">The key that the attempt yields. A wrong SCRAM proof yields another one each time.</param>
    public void OnWrong(IPAddress host, string user, byte[] storedKey)
    {
        var source = Source.Of(host, user);
        (Source, UInt128) password = (source, BinaryPrimitives.ReadUInt128BigEndian(storedKey));
        lock (_lock)
        {
            bool isRepeat = _refused.Remove(password);
            DropOlderHalfIfFull(_refused, triedAt => triedAt);
            _refused[password] = Now;
            if (isRepeat)
            {
                return;
            }

            DropOlderHalfIfFull(_failures, failures => failures.At);
            Failures before = FailuresOf(source);
            _failures[source] = before with { Count = before.Count + 1, At = Now };
        }
    }

    private static void DropOlderHalfIfFull<TKey, TValue>(Dictionary<TKey, TValue> entries, Func<TValue, TimeSpan> timeOf)
        where TKey : notnull
    {
        if (entries.Count < TrackedMax)
        {
            return;
        }

        foreach (KeyValuePair<TKey, TValue> old in entries.OrderBy(entry => timeOf(entry.Value)).Take(TrackedMax / 2).ToList())
        {
            entries.Remove(old.Key);
        }
    }

    private Failures FailuresOf(Source source) =>
        _failures.TryGetValue(source, out Failures failures) && Now - failures.At < FailureExpiry ? failures : default;

    private readonly record struct Source(IPAddress Host, int UserHash)
    {
        public static Source Of(IPAddress host, string user) => new(host, user.GetHashCode());
    }

    private readonly record struct Failures(int Count, TimeSpan At, TimeSpan LastSlotAt);
}
