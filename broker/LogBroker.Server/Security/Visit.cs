using System.Net;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>One connection of a client: where it comes from, and what it counts against. Lets callers in. Thread-safe.</summary>
internal sealed class Visit(Gatekeeper gate, Door door, IPAddress host) : IDisposable
{
    /// <summary>As in Kafka: a connection waits this long for its turn, and is turned away when that is not enough.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly List<Quota> _counted = [];
    private volatile Task<string?>? _ofClient;
    private bool _hasEnded;

    /// <summary>The answer to all who come before the node can judge them.</summary>
    public static Proof TooEarly { get; } =
        Proof.Failed("the node has not caught up with the users and access rules of its cluster yet") with { IsOpen = true };

    public Gatekeeper Gate => gate;

    public Door Door => door;

    public IPAddress Host => host;

    /// <summary>The listener that accepted the connection.</summary>
    public Listener Listener { get => field ?? gate.Options.DefaultListener; init; }

    /// <summary>The authentication methods of that listener, for messages.</summary>
    public string Methods => string.Join(", ", Listener.Security.Accepted(gate.Options.Methods));

    /// <summary>The last <c>authorization</c> header that was accepted, so that it is not checked for each call.</summary>
    public AcceptedHeader? Accepted { get; set; }

    /// <summary>Who the client is without a password or a token: the user of its certificate.</summary>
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
            return Proof.Failed(peer?.Problem ?? $"no credentials were given; this node takes: {Methods}");
        }

        return gate.Options.Principals.ProofOf(certificate);
    }

    /// <summary>Lets in who has proven an identity, and audits the outcome. The error is Busy for who should try again.</summary>
    public Result<Caller> Admit(Proof proof)
    {
        if (proof.Identity is not { } identity)
        {
            if (proof != TooEarly)
            {
                gate.Audit.Refused(this, proof.Cause ?? proof.Problem);
            }

            return new BrokerError(proof.IsOpen ? ErrorCode.Busy : ErrorCode.Unauthenticated, proof.Problem);
        }

        // Super users need no rules, so they can look at a cluster that has no majority.
        var caller = new Caller(this, identity);
        if (!caller.IsUnrestricted && !gate.IsStateKnown)
        {
            return Admit(TooEarly);
        }

        gate.Audit.SignedIn(caller);
        return caller;
    }

    /// <summary>Counts the connection for its address. Null, or why it is turned away.</summary>
    public Task<string?> CountAddressAsync() => CountAsync(key => gate.Quotas.Find(key, host));

    /// <summary>Counts the connection for its first user and client id. Null, or why it is turned away for now.</summary>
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
                return TurnAway(rate);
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
                return TurnAway(most);
            }

            _counted.Add(most);
            return null;
        }
    }

    private string TurnAway(Quota quota)
    {
        string why = $"the quota {quota.Key}={quota.Limit} of {ShownValue.Of(quota.Account.ToString())} is used up";
        gate.Audit.Refused(this, why);
        return why;
    }
}
