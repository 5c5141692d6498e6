using System.Collections.Concurrent;
using System.Net;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Security;

/// <summary>
/// An authenticated client and its permissions. Decisions are cached until the next check finds that the ACLs have changed. A denial never
/// depends on whether the resource exists. Thread-safe.
/// </summary>
public sealed class Caller(ClientConnection connection, Identity identity)
{
    private const int DecisionsMax = 4_096;

    private readonly Authenticator _auth = connection.Authenticator;
    private volatile Decisions? _decisions;

    public ClientConnection Connection => connection;

    public Identity Identity => identity;

    /// <summary>The caller's own address, also if another node has forwarded its request.</summary>
    public IPAddress Host => identity.ForwardedFor ?? connection.Host;

    /// <summary>True for a super user, and for every client of a node without authentication.</summary>
    public bool IsUnrestricted { get; } = !connection.Authenticator.Options.Authenticates
        || connection.Authenticator.Options.SuperUsers.Contains(identity.User);

    /// <summary>The principals whose ACLs apply.</summary>
    public Principals Principals => field ??= new Principals(identity.User, identity.Groups ?? []);

    /// <summary>Why a token is not accepted although it is valid, or null. Without its groups, it might escape a DENY.</summary>
    internal string? GroupsProblem => identity is { Method: Identity.ByToken, Groups: null } && _auth.State.Rules.HasGroupDeny
        ? "this node accepts no token, because it has no Auth:TokenGroupsClaim while an ACL denies something to a group"
        : null;

    public bool HasTokenExpired => identity.ExpiresAt is { } end && _auth.Time.GetUtcNow() >= end;

    /// <summary>Why the identity is no longer valid, or null.</summary>
    internal string? InvalidReason
    {
        get
        {
            if (HasTokenExpired)
            {
                return "the token has expired";
            }

            if (identity.Password is var (mechanism, credential)
                && !credential.IsSameAs(_auth.State.Credentials.GetValueOrDefault((identity.User, mechanism))))
            {
                return "the user was deleted, or has another password";
            }

            return GroupsProblem;
        }
    }

    /// <summary>
    /// Returns <see cref="InvalidReason"/>, and audits it as a disconnect. Call it only if you then end the call or connection.
    /// </summary>
    public string? Revalidate()
    {
        string? why = InvalidReason;
        if (why is not null)
        {
            _auth.Audit.Ended(this, why);
        }

        return why;
    }

    /// <summary>The caller's quotas under a client id.</summary>
    public Throttle ThrottleOf(string clientId) => new(_auth, identity.User, clientId);

    /// <summary>The allowed operations on a resource, as the bits of <see cref="AccessRules.BitOf"/>.</summary>
    public int OperationsOn(AccessResource resource, string name)
    {
        int operations = IsUnrestricted ? ~0 : Decide(resource, name);

        // The metadata log holds password hashes, so no client may read it.
        bool isMetadata = resource == AccessResource.Topic && name == TopicName.ClusterMetadata && _auth.Options.Authenticates;
        return isMetadata ? operations & ~AccessRules.BitOf(AccessOperation.Read) : operations;
    }

    /// <summary>Checks a permission without auditing, for filtering lists.</summary>
    public bool May(AccessOperation operation, AccessResource resource, string name) =>
        (OperationsOn(resource, name) & AccessRules.BitOf(operation)) != 0;

    /// <summary>True when the caller may describe a topic.</summary>
    public bool MayDescribeTopic(string topic) => May(AccessOperation.Describe, AccessResource.Topic, topic);

    /// <summary>True when the caller may describe the topic, or it is an internal topic that every cluster has.</summary>
    public bool MayList(string topic) => MayDescribeTopic(topic) || TopicName.IsInternal(topic);

    /// <summary>True when the caller may describe a group.</summary>
    public bool MayDescribeGroup(string group) => May(AccessOperation.Describe, AccessResource.Group, group);

    /// <summary>True when the caller may describe a transactional id.</summary>
    public bool MayDescribeTransactionalId(string id) => May(AccessOperation.Describe, AccessResource.TransactionalId, id);

    /// <summary>Returns null when the operation is allowed; otherwise audits the denial and returns it.</summary>
    internal BrokerError? Check(AccessOperation operation, AccessResource resource, string name) =>
        May(operation, resource, name) ? null : Deny(operation, resource, name);

    /// <inheritdoc cref="Check"/>
    public BrokerError? CheckTopic(AccessOperation operation, string topic) => Check(operation, AccessResource.Topic, topic);

    /// <inheritdoc cref="Check"/>
    public BrokerError? CheckTopics(AccessOperation operation, IEnumerable<string> topics)
    {
        foreach (string topic in topics)
        {
            if (CheckTopic(operation, topic) is { } denied)
            {
                return denied;
            }
        }

        return null;
    }

    /// <inheritdoc cref="Check"/>
    public BrokerError? CheckGroup(AccessOperation operation, string group) => Check(operation, AccessResource.Group, group);

    /// <inheritdoc cref="Check"/>
    public BrokerError? CheckTransactionalId(AccessOperation operation, string id) => Check(operation, AccessResource.TransactionalId, id);

    /// <inheritdoc cref="Check"/>
    public BrokerError? CheckCluster(AccessOperation operation) => Check(operation, AccessResource.Cluster, AccessRule.ClusterName);

    /// <summary>Requires Describe on every user topic. The denial names none of them.</summary>
    public BrokerError? CheckAllTopics(TopicCatalog topics) => topics.Topics.All(topic => MayList(topic.Name))
        ? null
        : Deny(AccessOperation.Describe, AccessResource.Topic, AccessRule.Any, "all topics");

    /// <summary>Requires Read on all topics of a queue. The denial names none of them.</summary>
    internal BrokerError? CheckQueueTopics(string queue, IEnumerable<string> topics) =>
        topics.All(topic => May(AccessOperation.Read, AccessResource.Topic, topic))
            ? null
            : Deny(AccessOperation.Read, AccessResource.Topic, AccessRule.Any, $"all topics of queue {ShownValue.Of(queue)}");

    /// <summary>Requires Write on a queue's dead-letter topic. The denial names it only if the caller may describe it.</summary>
    internal BrokerError? CheckWriteDeadLetters(string queue, string topic) => MayDescribeTopic(topic)
        ? CheckTopic(AccessOperation.Write, topic)
        : Deny(AccessOperation.Write, AccessResource.Topic, AccessRule.Any, $"the dead-letter topic of queue {ShownValue.Of(queue)}");

    /// <summary>Audits and returns the denial of a schema. It names none of the schema's subjects.</summary>
    internal BrokerError DenySchema(int id) => Deny(
        AccessOperation.Describe,
        AccessResource.Topic,
        AccessRule.Any,
        $"a subject of schema {id}; that needs Describe on the topic that the record was first written to or, for a subject that is "
        + "named after a record, on a topic of the subject's name");

    /// <summary>Requires the Create permission on the cluster or on the topic.</summary>
    public BrokerError? CheckCreateTopic(string topic) =>
        May(AccessOperation.Create, AccessResource.Cluster, AccessRule.ClusterName) ? null : CheckTopic(AccessOperation.Create, topic);

    /// <summary>Requires Write on at least one topic, or IdempotentWrite on the cluster.</summary>
    public BrokerError? CheckProducerId() =>
        May(AccessOperation.IdempotentWrite, AccessResource.Cluster, AccessRule.ClusterName)
        || _auth.State.Rules.AllowsSomeWrite(Principals, Host)
            ? null
            : Deny(AccessOperation.Write, AccessResource.Topic, AccessRule.Any, "any topic");

    /// <summary>Requires a super user, because a restore creates users and ACLs, and exposes the records of another cluster.</summary>
    public BrokerError? CheckRestore() => IsUnrestricted
        ? null
        : Deny("Restore", AccessResource.Cluster, AccessRule.ClusterName, "the cluster, which needs one of Auth:SuperUsers");

    /// <summary>Audits a change that the caller requested, if it was made or may have been.</summary>
    public void AuditChange(string what, BrokerError? error = null)
    {
        if (error is null or { Code: ErrorCode.OutcomeUnknown })
        {
            _auth.Audit.Changed(this, error is null ? what : $"{what} (outcome unknown)");
        }
    }

    private int Decide(AccessResource resource, string name)
    {
        AccessRules rules = _auth.State.Rules;
        if (_decisions is not { } decisions || decisions.Rules != rules || decisions.Count > DecisionsMax)
        {
            _decisions = decisions = new Decisions(rules);
        }

        if (!decisions.Operations.TryGetValue((resource, name), out int operations))
        {
            operations = rules.OperationsOn(Principals, Host, resource, name);
            if (name.Length <= AccessChecks.NameBytesMax && decisions.Operations.TryAdd((resource, name), operations))
            {
                decisions.Count++;
            }
        }

        return operations;
    }

    private BrokerError Deny(AccessOperation operation, AccessResource resource, string name, string? what = null) =>
        Deny(operation.ToString(), resource, name, what);

    private BrokerError Deny(string operation, AccessResource resource, string name, string? what)
    {
        name = name[..Math.Min(name.Length, AccessChecks.NameBytesMax)];
        string kind = resource.ToString().ToLowerInvariant();
        what ??= resource == AccessResource.Cluster ? "the cluster"
            : $"{(resource == AccessResource.TransactionalId ? "transactional id" : kind)} {ShownValue.Of(name)}";
        string message = $"{identity.Principal} is not authorised: no permission to {operation} {what}";
        var denied = new BrokerError(ErrorCode.NotAuthorized, message)
        {
            Metadata = new Dictionary<string, string>
            {
                ["principal"] = identity.Principal,
                ["operation"] = operation,
                ["resource"] = kind,
                ["name"] = name,
            },
        };
        _auth.Audit.Denied(this, denied);
        return denied;
    }

    private sealed class Decisions(AccessRules rules)
    {
        public AccessRules Rules => rules;

        public ConcurrentDictionary<(AccessResource, string), int> Operations { get; } = new(concurrencyLevel: 1, capacity: 8);

        /// <summary>The approximate count; the dictionary's own count takes its lock.</summary>
        public int Count { get; set; }
    }
}
