using System.Net;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>One client connection: its origin and the quotas it counts against. Admits authenticated callers. Thread-safe.</summary>
internal sealed class ClientConnection(Authenticator gate, ListenerKind listener, IPAddress host) : IDisposable
{
    /// <summary>As in Kafka: a connection is throttled for at most this long, and rejected if that is not enough.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly List<Quota> _counted = [];
    private volatile Task<string?>? _ofClient;
    private bool _hasEnded;

    /// <summary>The retriable failure for clients that connect before the node has loaded users and ACLs.</summary>
    public static Proof NotReady { get; } =
        Proof.Failed("the node has not caught up with the users and ACLs of its cluster yet") with { IsRetriable = true };

    public Authenticator Authenticator => gate;

    public ListenerKind Kind => listener;

    public IPAddress Host => host;

    /// <summary>The listener that accepted the connection.</summary>
    public Listener Listener { get => field ?? gate.Options.DefaultListener; init; }

    /// <summary>The authentication methods of that listener, for messages.</summary>
    public string Methods => string.Join(", ", Listener.Security.Accepted(gate.Options.Methods));

    /// <summary>The last <c>authorization</c> header that was accepted, so that it is not checked for each call.</summary>
    public AcceptedHeader? Accepted { get; set; }

    /// <summary>Authenticates a client that sent no password or token, by its certificate.</summary>
    public Proof ProofBy(TlsPeer? peer)
    {
        if (!gate.Options.Authenticates)
        {
            return new Proof(Identity.Anonymous, "");
        }

        if (Listener.Security.AllowsAnonymous && peer is null or { Certificate: null, Problem: null })
        {
            return new Proof(Identity.Unauthenticated, "");
        }

        if (peer?.Certificate is not { } certificate)
        {
            return Proof.Failed(peer?.Problem ?? $"no credentials were given; this node accepts: {Methods}");
        }

        return gate.Options.Principals.ProofOf(certificate);
    }

    /// <summary>Admits an authenticated client, and audits the result. The error is Busy if the client should retry.</summary>
    public Result<Caller> Admit(Proof proof)
    {
        if (proof.Identity is not { } identity)
        {
            if (proof != NotReady)
            {
                gate.Audit.Refused(this, proof.Cause ?? proof.Problem);
            }

            return new BrokerError(proof.IsRetriable ? ErrorCode.Busy : ErrorCode.Unauthenticated, proof.Problem);
        }

        // Super users need no ACLs, so they can inspect a cluster that has no majority.
        var caller = new Caller(this, identity);
        if (!caller.IsUnrestricted && !gate.IsStateKnown)
        {
            return Admit(NotReady);
        }

        gate.Audit.Authenticated(caller);
        return caller;
    }

    /// <summary>Counts the connection against its address. Returns the reason to reject it, or null.</summary>
    public Task<string?> CountAddressAsync() => CountAsync(key => gate.Quotas.Find(key, host));

    /// <summary>Counts the connection against its first user and client id. Returns the reason to reject it for now, or null.</summary>
    public Task<string?> CountClientAsync(Caller caller, string clientId) =>
        _ofClient is { IsCompletedSuccessfully: true, Result: null } counted ? counted : BeginCount(caller.Identity.User, clientId);

    /// <summary>True when a quota limits the connections of this address, or of a user with a client id.</summary>
    public bool HasConnectionQuota(string user, string clientId)
    {
        bool IsSet(string key) => gate.Quotas.Find(key, host) is not null || gate.Quotas.Find(key, user, clientId) is not null;
        return IsSet(QuotaKeys.MaxConnections) || IsSet(QuotaKeys.ConnectionCreationRate);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
        {
            _hasEnded = true;
            _counted.ForEach(gate.Quotas.Disconnect);
            _counted.Clear();
        }
    }

    private Task<string?> BeginCount(string user, string clientId)
    {
        lock (_lock)
        {
            return _ofClient is null or { IsCompleted: true, Result: not null }
                ? _ofClient = CountAsync(key => gate.Quotas.Find(key, user, clientId))
                : _ofClient;
        }
    }

    private async Task<string?> CountAsync(Func<string, Quota?> quotaOf)
    {
        if (quotaOf(QuotaKeys.ConnectionCreationRate) is { } rate)
        {
            TimeSpan owed = gate.Quotas.Charge(rate, 0);
            if (owed > WaitMax)
            {
                return Reject(rate);
            }

            gate.Quotas.Charge(rate, 1);
            gate.Metrics.Throttled(rate.Key, owed);
            await Task.Delay(owed, gate.Time);
        }

        lock (_lock)
        {
            if (_hasEnded || quotaOf(QuotaKeys.MaxConnections) is not { } most)
            {
                return null;
            }

            if (!gate.Quotas.TryConnect(most))
            {
                return Reject(most);
            }

            _counted.Add(most);
            return null;
        }
    }

    private string Reject(Quota quota)
    {
        string why = $"the quota {quota.Key}={quota.Limit} of {ShownValue.Of(quota.Account.ToString())} is used up";
        gate.Audit.Refused(this, why);
        return why;
    }
}
