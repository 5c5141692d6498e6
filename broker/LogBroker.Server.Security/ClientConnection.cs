using System.Net;
using LogBroker.Protocol;
using LogBroker.Server.Metrics;

namespace LogBroker.Server.Security;

/// <summary>One client connection: its origin and the quotas it counts against. Admits authenticated callers. Thread-safe.</summary>
public sealed class ClientConnection(Authenticator auth, ListenerKind listener, IPAddress host, int port = 0) : IDisposable
{
    /// <summary>As in Kafka: a connection is throttled for at most this long, and rejected if that is not enough.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly List<Quota> _counted = [];
    private volatile Task<string?>? _clientAdmission;
    private bool _isAddressCounted;
    private bool _isDisposed;

    /// <summary>The retriable failure for clients that connect before the node has loaded users and ACLs.</summary>
    public static AuthResult NotReady { get; } =
        AuthResult.Failed("the node has not caught up with the users and ACLs of its cluster yet") with { IsRetriable = true };

    public Authenticator Authenticator => auth;

    internal ListenerKind Kind => listener;

    public IPAddress Host => host;

    /// <summary>The counters of its clients.</summary>
    public ConnectionTraffic Traffic { get; } =
        new(auth.Traffic, listener == ListenerKind.Kafka ? "kafka" : "grpc", new IPEndPoint(host, port));

    /// <summary>The listener that accepted the connection.</summary>
    public Listener Listener { get => field ?? auth.Options.DefaultListener; init; }

    /// <summary>The authentication methods of that listener, for messages.</summary>
    internal string Methods => string.Join(", ", Listener.Security.Accepted(auth.Options.Methods));

    /// <summary>The last <c>authorization</c> header that was accepted, so that it is not checked for each call.</summary>
    internal AcceptedHeader? LastAcceptedHeader { get; set; }

    /// <summary>Authenticates a client that sent no password or token, by its certificate.</summary>
    public AuthResult Authenticate(TlsPeer? peer)
    {
        if (!auth.Options.Authenticates)
        {
            return new AuthResult(Identity.Anonymous, "");
        }

        if (Listener.Security.AllowsAnonymous && peer is null or { Certificate: null, Problem: null })
        {
            return new AuthResult(Identity.Unauthenticated, "");
        }

        if (peer?.Certificate is not { } certificate)
        {
            return AuthResult.Failed(peer?.Problem ?? $"no credentials were given; this node accepts: {Methods}");
        }

        return auth.Options.Principals.Authenticate(certificate);
    }

    /// <summary>Admits an authenticated client, and audits the result. The error is Busy if the client should retry.</summary>
    public Result<Caller> Admit(AuthResult result)
    {
        if (result.Identity is not { } identity)
        {
            if (result != NotReady)
            {
                auth.Audit.Refused(this, result.Cause ?? result.Problem);
            }

            return new BrokerError(result.IsRetriable ? ErrorCode.Busy : ErrorCode.Unauthenticated, result.Problem);
        }

        // Super users need no ACLs, so they can inspect a cluster that has no majority.
        var caller = new Caller(this, identity);
        if (!caller.IsUnrestricted && !auth.IsStateKnown)
        {
            return Admit(NotReady);
        }

        if (caller.GroupsProblem is { } problem)
        {
            return Admit(AuthResult.Failed(problem));
        }

        auth.Audit.Authenticated(caller);
        return caller;
    }

    /// <summary>Counts the connection against the quotas of its IP address. Returns the reason to reject it, or null.</summary>
    /// <remarks>Counts only once, so an HTTP connection may call it for each of its requests, one after the other.</remarks>
    public async Task<string?> ApplyAddressQuotasAsync()
    {
        string? refusal = _isAddressCounted ? null : await CountAsync(key => auth.Quotas.Find(key, host));
        _isAddressCounted = refusal is null;
        return refusal;
    }

    /// <summary>Applies the connection quotas of the first user and client id. Returns the reason to reject it for now, or null.</summary>
    public Task<string?> ApplyClientQuotasAsync(Caller caller, string clientId) =>
        _clientAdmission is { IsCompletedSuccessfully: true, Result: null } counted ? counted : BeginCount(caller.Identity.User, clientId);

    /// <summary>True when a quota limits the connections of this address, or of a user with a client id.</summary>
    public bool HasConnectionQuota(string user, string clientId)
    {
        bool IsSet(string key) => auth.Quotas.Find(key, host) is not null || auth.Quotas.Find(key, user, clientId) is not null;
        return IsSet(QuotaKeys.MaxConnections) || IsSet(QuotaKeys.ConnectionCreationRate);
    }

    public void Dispose()
    {
        Traffic.Dispose();
        lock (_lock)
        {
            _isDisposed = true;
            foreach (var counted in _counted)
            {
                auth.Quotas.Disconnect(counted);
            }

            _counted.Clear();
        }
    }

    private Task<string?> BeginCount(string user, string clientId)
    {
        lock (_lock)
        {
            return _clientAdmission is null or { IsCompleted: true, Result: not null }
                ? _clientAdmission = CountAsync(key => auth.Quotas.Find(key, user, clientId))
                : _clientAdmission;
        }
    }

    private async Task<string?> CountAsync(Func<string, Quota?> quotaOf)
    {
        if (quotaOf(QuotaKeys.ConnectionCreationRate) is { } rate)
        {
            TimeSpan throttleTime = auth.Quotas.Charge(rate, 0);
            if (throttleTime > WaitMax)
            {
                return Reject(rate);
            }

            auth.Quotas.Charge(rate, 1);
            auth.Metrics.Throttled(rate.Key, throttleTime);
            await Task.Delay(throttleTime, auth.Time);
        }

        lock (_lock)
        {
            if (_isDisposed || quotaOf(QuotaKeys.MaxConnections) is not { } limit)
            {
                return null;
            }

            if (!auth.Quotas.TryConnect(limit))
            {
                return Reject(limit);
            }

            _counted.Add(limit);
            return null;
        }
    }

    private string Reject(Quota quota)
    {
        string why = $"the quota {quota.Key}={quota.Limit} of {ShownValue.Of(quota.Account.ToString())} is used up";
        auth.Audit.Refused(this, why);
        return why;
    }
}
