namespace LogBroker.Protocol;

/// <summary>An operation on a resource. The numbers are Kafka's, and are stored.</summary>
public enum AccessOperation
{
    /// <summary>Every operation.</summary>
    All = 2,

    /// <summary>Read a topic; join a group and commit for it. Allows <see cref="Describe"/> too.</summary>
    Read = 3,

    /// <summary>Produce. Allows <see cref="Describe"/> too.</summary>
    Write = 4,

    /// <summary>Create a topic; on the cluster, any topic.</summary>
    Create = 5,

    /// <summary>Delete a topic, its records, or a group. Allows <see cref="Describe"/> too.</summary>
    Delete = 6,

    /// <summary>Add partitions; on the cluster, change users, ACLs and leaders. Allows <see cref="Describe"/> too.</summary>
    Alter = 7,

    /// <summary>See that it exists, and its state.</summary>
    Describe = 8,

    /// <summary>Used between Kafka brokers. No LogBroker call requires it.</summary>
    ClusterAction = 9,

    /// <summary>See its configuration; on the cluster, quotas too.</summary>
    DescribeConfigs = 10,

    /// <summary>Change its configuration; on the cluster, quotas. Allows <see cref="DescribeConfigs"/> too.</summary>
    AlterConfigs = 11,

    /// <summary>Get a producer id. Write permission on any topic allows this too.</summary>
    IdempotentWrite = 12,
}

/// <summary>The resource type of an ACL. The numbers are Kafka's, and are stored.</summary>
public enum AccessResource
{
    /// <summary>A topic.</summary>
    Topic = 2,

    /// <summary>A consumer group.</summary>
    Group = 3,

    /// <summary>The cluster, whose name is <see cref="AccessRule.ClusterName"/>.</summary>
    Cluster = 4,

    /// <summary>A transactional id.</summary>
    TransactionalId = 5,
}

/// <summary>The pattern type of an ACL. The numbers are Kafka's, and are stored.</summary>
public enum AccessPattern
{
    /// <summary>In filters only: every rule that covers the name.</summary>
    Match = 2,

    /// <summary>The whole name, or <see cref="AccessRule.Any"/>.</summary>
    Literal = 3,

    /// <summary>The beginning of the name.</summary>
    Prefixed = 4,
}

/// <summary>Whether an ACL allows or denies. The numbers are Kafka's, and are stored.</summary>
public enum AccessPermission
{
    /// <summary>Forbidden, whatever other rules allow.</summary>
    Deny = 2,

    /// <summary>Allowed.</summary>
    Allow = 3,
}

/// <summary>An ACL, as in Kafka. Anything that no ACL allows is denied.</summary>
/// <param name="Principal">
/// <c>User:NAME</c>, <c>User:*</c> for every authenticated user, or <c>Group:NAME</c> for those whose token lists that group.
/// </param>
/// <param name="Operation">The operation that is allowed or denied.</param>
/// <param name="Resource">The resource type.</param>
/// <param name="Name">The resource's name, a prefix of it, or <see cref="Any"/>.</param>
public sealed record AccessRule(string Principal, AccessOperation Operation, AccessResource Resource, string Name)
{
    /// <summary>Stands for every name, host or user.</summary>
    public const string Any = "*";

    /// <summary>The name of the cluster in rules, as Kafka's tools write it.</summary>
    public const string ClusterName = "kafka-cluster";

    /// <summary>The prefix of a user's principal.</summary>
    public const string UserPrefix = "User:";

    /// <summary>The prefix of the principal of an identity provider's group.</summary>
    public const string GroupPrefix = "Group:";

    /// <summary>The pattern type of the name; literal by default.</summary>
    public AccessPattern Pattern { get; init; } = AccessPattern.Literal;

    /// <summary>The IP address that the caller comes from; default: any.</summary>
    public string Host { get; init; } = Any;

    /// <summary>Whether it allows or denies; default: allows.</summary>
    public AccessPermission Permission { get; init; } = AccessPermission.Allow;

    /// <summary>True when the rule is about a resource of this name.</summary>
    public bool Covers(string name) =>
        Pattern == AccessPattern.Prefixed ? name.StartsWith(Name, StringComparison.Ordinal) : Name == Any || Name == name;

    /// <inheritdoc/>
    public override string ToString() => $"{Permission} {Principal} from {Host} to {Operation} {Resource} {Name} ({Pattern})";
}
