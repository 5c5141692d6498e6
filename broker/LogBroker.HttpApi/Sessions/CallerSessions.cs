using LogBroker.Client;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;

namespace LogBroker.HttpApi;

/// <summary>A request's hold on a session. Dispose of it once.</summary>
internal sealed class SessionUse(Session session, Action? release) : IDisposable
{
    public Session Session => session;

    public void Dispose() => release?.Invoke();
}

/// <summary>
/// The sessions of callers who authenticate each request. Requests with the same credentials and address share one, which ends when it
/// is idle or its credentials are no longer valid. Thread-safe.
/// </summary>
internal sealed class CallerSessions : IDisposable
{
    /// <summary>Sessions that are in use may exceed this; the limit on connections bounds those.</summary>
    private const int SessionsMax = 128;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan SweepPeriod = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly IConsoleHost _host;
    private readonly string _clientId;
    private readonly TimeProvider _time;
    private readonly ITimer _sweeper;

    public CallerSessions(IConsoleHost host, string clientId, TimeProvider time)
    {
        _host = host;
        _clientId = clientId;
        _time = time;
        _sweeper = time.CreateTimer(_ => EndAll(IsOver), null, SweepPeriod, SweepPeriod);
    }

    /// <exception cref="LogBrokerException">The request is not authenticated, or the node is still starting.</exception>
    public async Task<SessionUse> UseAsync(HttpContext request)
    {
        Result<IConsoleUser> user = await _host.AuthenticateAsync(request);
        if (!user.IsOk)
        {
            throw new LogBrokerException(user.Error.Code, user.Error.Message);
        }

        string key = user.Value.Key;
        lock (_lock)
        {
            // A password that was set again has the same key, and another credential.
            if (!_entries.TryGetValue(key, out Entry? entry) || entry.Session.User.Revalidate() is not null)
            {
                End(key);
                if (_entries.Count >= SessionsMax)
                {
                    End(_entries.Where(one => one.Value.Uses == 0).OrderBy(one => one.Value.UsedAt).FirstOrDefault().Key);
                }

                entry = new Entry(new Session(_host, user.Value, _clientId));
                _entries.Add(key, entry);
            }

            entry.Uses++;
            return new SessionUse(entry.Session, () => Release(entry));
        }
    }

    public void Dispose()
    {
        _sweeper.Dispose();
        EndAll(_ => true);
    }

    private bool IsOver(Entry entry) =>
        (entry.Uses == 0 && _time.GetElapsedTime(entry.UsedAt) > IdleTimeout) || entry.Session.User.Revalidate() is not null;

    private void Release(Entry entry)
    {
        lock (_lock)
        {
            entry.Uses--;
            entry.UsedAt = _time.GetTimestamp();
        }
    }

    private void EndAll(Func<Entry, bool> which)
    {
        lock (_lock)
        {
            foreach (var entry in _entries.Where(entry => which(entry.Value)).ToList())
            {
                End(entry.Key);
            }
        }
    }

    private void End(string? key)
    {
        if (key is not null && _entries.Remove(key, out Entry? entry))
        {
            _ = entry.Session.DisposeAsync().AsTask();
        }
    }

    private sealed class Entry(Session session)
    {
        public Session Session => session;

        public int Uses { get; set; }

        public long UsedAt { get; set; }
    }
}
