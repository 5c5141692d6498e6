namespace LogBroker.Mirror.Source;

/// <summary>An ACL as Kafka has it: a principal is "User:name", and "*" stands for every name or host.</summary>
internal sealed record SourceAcl(
    SourceResourceType ResourceType,
    string ResourceName,
    bool IsPrefix,
    string Principal,
    string Host,
    SourceOperation Operation,
    bool IsDeny);

/// <summary>The resource of an ACL, with the numbers of Kafka's protocol.</summary>
internal enum SourceResourceType
{
    Topic = 2,
    Group = 3,
    Cluster = 4,
    TransactionalId = 5,
    DelegationToken = 6,
    User = 7,
}

/// <summary>The operation of an ACL, with the numbers of Kafka's protocol.</summary>
internal enum SourceOperation
{
    All = 2,
    Read = 3,
    Write = 4,
    Create = 5,
    Delete = 6,
    Alter = 7,
    Describe = 8,
    ClusterAction = 9,
    DescribeConfigs = 10,
    AlterConfigs = 11,
    IdempotentWrite = 12,
    CreateTokens = 13,
    DescribeTokens = 14,
    TwoPhaseCommit = 15,
}
