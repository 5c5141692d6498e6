using System.Net;
using System.Security.Cryptography;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Security;

/// <summary>
/// Verifies passwords. An unknown user is checked against a fake credential (a decoy), and every failure returns the same message after the
/// same delay. After several failures for a user from one address, attempts are queued and delayed, correct ones too, because a fast
/// response would reveal a correct guess. Thread-safe.
/// </summary>
internal sealed class Passwords(Func<AccessState> state, TimeProvider time)
{
    private const int FailuresWithoutDelay = 3;
    private const int WaitingMax = 5;
    private const int TrackedMax = 10_000;

    private static readonly TimeSpan FailureDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Penalty = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FailureExpiry = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<(IPAddress Host, int User), Failures> _failures = [];

    /// <summary>Hashing a password takes milliseconds, so unauthenticated clients get at most half of the cores.</summary>
    private readonly SemaphoreSlim _hashSlots = new(Math.Max(1, Environment.ProcessorCount / 2));

    private volatile ScramDecoys? _decoys;

    /// <summary>A user's credential, or a decoy that no password matches.</summary>
    public ScramCredential Find(string user, ScramMechanism mechanism)
    {
        AccessState current = state();
        ScramDecoys decoys = _decoys is { } known && known.IsFor(current) ? known : _decoys = new ScramDecoys(current);

        // The decoy is computed for a known user too, so that the timing does not reveal whether the user exists.
        ScramCredential decoy = decoys.For(user, mechanism);
        return current.Credentials.GetValueOrDefault((user, mechanism)) ?? decoy;
    }

    /// <summary>Verifies a plaintext password.</summary>
    public Task<AuthResult> CheckAsync(string user, string password, IPAddress host, CancellationToken cancellation)
    {
        ScramMechanism mechanism = state().MechanismsOf(user).FirstOrDefault(ScramMechanism.All[0]);
        return CheckAsync(
            user, mechanism, known => mechanism.CredentialOf(password, known.Salt, known.Iterations).StoredKey, host, cancellation);
    }

    /// <summary>Verifies that the client's proof yields the stored key of the user's credential.</summary>
    public async Task<AuthResult> CheckAsync(
        string user, ScramMechanism mechanism, Func<ScramCredential, byte[]> storedKeyOf, IPAddress host, CancellationToken cancellation)
    {
        (IPAddress, int) key = (host, user.GetHashCode());
        if (ReserveAttempt(key) is not { } wait)
        {
            return AuthResult.Failed("too many attempts with a wrong password; try again later") with { IsRetriable = true };
        }

        await Task.Delay(wait, time, cancellation);

        ScramCredential credential = Find(user, mechanism);
        bool isCorrect;
        await _hashSlots.WaitAsync(cancellation);
        Task failureDelay = Task.Delay(FailureDelay, time, CancellationToken.None);
        try
        {
            isCorrect = CryptographicOperations.FixedTimeEquals(storedKeyOf(credential), credential.StoredKey);
        }
        finally
        {
            _hashSlots.Release();
        }

        RecordAttempt(key, isCorrect);
        if (isCorrect)
        {
            return AuthResult.Of(new Identity(user, Identity.ByPassword) { Password = (mechanism, credential) });
        }

        await failureDelay;
        string cause = state().Credentials.ContainsKey((user, mechanism)) ? "wrong password"
            : state().MechanismsOf(user).Any() ? $"no {mechanism.Name} credential"
            : "unknown user";
        return AuthResult.Failed("the user name or the password is wrong") with { Cause = $"{cause}: {ShownValue.Of(user)}" };
    }

    private TimeSpan Now => time.GetElapsedTime(0);

    private Failures FailuresOf((IPAddress, int) key) =>
        _failures.TryGetValue(key, out Failures failures) && Now - failures.At < FailureExpiry ? failures : default;

    /// <summary>Reserves the next attempt and returns its delay; null when too many are waiting.</summary>
    private TimeSpan? ReserveAttempt((IPAddress, int) key)
    {
        lock (_lock)
        {
            if (FailuresOf(key) is not { Count: >= FailuresWithoutDelay } failures)
            {
                return TimeSpan.Zero;
            }

            TimeSpan wait = TimeSpan.FromTicks(Math.Max(0, (failures.LastSlotAt - Now).Ticks)) + Penalty;
            if (wait > WaitingMax * Penalty)
            {
                return null;
            }

            _failures[key] = failures with { LastSlotAt = Now + wait };
            return wait;
        }
    }

    private void RecordAttempt((IPAddress, int) key, bool isCorrect)
    {
        lock (_lock)
        {
            if (isCorrect)
            {
                _failures.Remove(key);
                return;
            }

            if (_failures.Count >= TrackedMax)
            {
                foreach (var old in _failures.OrderBy(f => f.Value.At).Take(TrackedMax / 2).ToList())
                {
                    _failures.Remove(old.Key);
                }
            }

            Failures before = FailuresOf(key);
            _failures[key] = before with { Count = before.Count + 1, At = Now };
        }
    }

    private readonly record struct Failures(int Count, TimeSpan At, TimeSpan LastSlotAt);
}
