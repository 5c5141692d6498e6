using System.Security.Cryptography;
using LogBroker.Client;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;

namespace LogBroker.WebConsole;

/// <summary>A node's sessions, in memory only. The cookie is a random id; credentials never return to the browser. Thread-safe.</summary>
internal sealed class SessionStore : IAsyncDisposable
{
    private const int SessionsMax = 256;
    private const int SessionsOfUserMax = 16;
    private const string ClientId = "logbroker-console";

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromHours(1);
    private static readonly TimeSpan LifeTime = TimeSpan.FromHours(12);
    private static readonly TimeSpan SweepPeriod = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);

    /// <summary>Why the most recent sessions have ended, by id. A browser may return long after its session.</summary>
    private readonly OrderedDictionary<string, string> _endReasons = new(StringComparer.Ordinal);
    private readonly IConsoleHost _host;
    private readonly TimeProvider _time;
    private readonly ITimer _sweeper;
    private readonly CallerSessions _withoutSignIn;

    public SessionStore(IConsoleHost host, TimeProvider time)
    {
        _host = host;
        _time = time;
        _withoutSignIn = new CallerSessions(host, ClientId, time);
        _sweeper = time.CreateTimer(_ => EndAll(EndReason), null, SweepPeriod, SweepPeriod);
    }

    /// <summary>The session of a request: that of its cookie, or else that of its certificate or of an anonymous caller.</summary>
    /// <exception cref="LogBrokerException">There is none, or it has ended.</exception>
    public async Task<SessionUse> UseAsync(HttpContext request)
    {
        if (FindSignedIn(request) is { } session)
        {
            return new SessionUse(session, null);
        }

        // A password in the header is meant for a reverse proxy.
        request.Request.Headers.Authorization = default;
        return _host.Methods.Count == 0 || _host.HasCertificate(request)
            ? await _withoutSignIn.UseAsync(request)
            : throw new LogBrokerException(ErrorCode.Unauthenticated, SignOutReason(request) ?? "you are not signed in");
    }

    /// <summary>Why the cookie of a request without a session is no longer valid; null if it has no cookie.</summary>
    public string? SignOutReason(HttpContext request)
    {
        lock (_lock)
        {
            return request.Request.Cookies[CookieName(request)] is { } id
                ? _endReasons.GetValueOrDefault(id, "this node does not know your session, and may have restarted")
                : null;
        }
    }

    /// <summary>The session of a request's cookie, or null.</summary>
    /// <exception cref="LogBrokerException">It has ended.</exception>
    public Session? FindSignedIn(HttpContext request)
    {
        lock (_lock)
        {
            string id = request.Request.Cookies[CookieName(request)] ?? "";
            if (!_entries.TryGetValue(id, out Entry? entry))
            {
                return null;
            }

            string? moved = entry.Session.User.MayCallFrom(request) ? null : "your address has changed, and one of your ACLs names a host";
            if ((EndReason(entry) ?? moved) is { } why)
            {
                End(id, why);
                throw new LogBrokerException(ErrorCode.Unauthenticated, why);
            }

            entry.UsedAt = _time.GetTimestamp();
            return entry.Session;
        }
    }

    /// <summary>Begins a session and sets its cookie. If the user or the node has too many sessions, the longest idle one ends.</summary>
    public void SignIn(HttpContext request, IConsoleUser user)
    {
        string id = RandomNumberGenerator.GetHexString(64, lowercase: true);
        lock (_lock)
        {
            End(request.Request.Cookies[CookieName(request)]);
            var own = _entries.Where(entry => entry.Value.Session.User.Name == user.Name).ToDictionary();
            if ((own.Count >= SessionsOfUserMax ? own : _entries.Count >= SessionsMax ? _entries : null) is { } full)
            {
                End(full.MinBy(entry => entry.Value.UsedAt).Key, "there were too many sessions, and yours was idle longest");
            }

            _entries.Add(id, new Entry(new Session(_host, user, ClientId), _time.GetTimestamp()));
        }

        request.Response.Cookies.Append(CookieName(request), id, CookieOptions());
    }

    /// <summary>Ends the session of a request, if it has one.</summary>
    public void SignOut(HttpContext request)
    {
        lock (_lock)
        {
            End(request.Request.Cookies[CookieName(request)]);
        }

        request.Response.Cookies.Delete(CookieName(request), CookieOptions());
    }

    public ValueTask DisposeAsync()
    {
        EndAll(_ => "the node is shutting down");
        _withoutSignIn.Dispose();
        return _sweeper.DisposeAsync();
    }

    /// <summary>
    /// The cookie's name includes node id and port, because browsers share cookies across ports and nodes may share a host.
    /// </summary>
    private string CookieName(HttpContext request) => $"__Host-logbroker-{_host.NodeId}-{request.Request.Host.Port}";

    private static CookieOptions CookieOptions() => new() { HttpOnly = true, Secure = true, SameSite = SameSiteMode.Strict, Path = "/" };

    private string? EndReason(Entry entry) =>
        _time.GetElapsedTime(entry.UsedAt) > IdleTimeout || _time.GetElapsedTime(entry.BegunAt) > LifeTime
            ? "the session has expired"
            : entry.Session.User.Revalidate()?.Message;

    /// <summary>Ends the sessions for which there is a reason.</summary>
    private void EndAll(Func<Entry, string?> reasonOf)
    {
        lock (_lock)
        {
            foreach ((string id, Entry entry) in _entries.ToList())
            {
                if (reasonOf(entry) is { } reason)
                {
                    End(id, reason);
                }
            }
        }
    }

    private void End(string? id, string reason = "the session was ended in another tab")
    {
        if (id is null || !_entries.Remove(id, out Entry? entry))
        {
            return;
        }

        _endReasons[id] = reason;
        if (_endReasons.Count > SessionsMax)
        {
            _endReasons.RemoveAt(0);
        }

        _ = entry.Session.DisposeAsync().AsTask();
    }

    private sealed record Entry(Session Session, long BegunAt)
    {
        public long UsedAt { get; set; } = BegunAt;
    }
}
