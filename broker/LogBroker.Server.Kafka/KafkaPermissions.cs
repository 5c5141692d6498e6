using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Server.Security;
using static LogBroker.Protocol.AccessOperation;

namespace LogBroker.Server.Kafka;

/// <summary>
/// The ACL operation that a Kafka API requires on each resource type. Each Check method returns null if the caller has the permission, and
/// otherwise audits the denial and returns it. It throws if the API has no operation for that resource type. In addition, responses omit
/// the topics and groups that the caller may not describe.
/// </summary>
internal readonly record struct KafkaPermissions(
    AccessOperation? Cluster = null, AccessOperation? Group = null, AccessOperation? Topic = null, AccessOperation? TransactionalId = null,
    bool AllowsAnonymous = false)
{
    /// <summary>The permissions of an API, as in docs/reference/permissions.md. An unlisted API is never served.</summary>
    public static KafkaPermissions Of(KafkaApi api) => api switch
    {
        KafkaApi.Produce => new(Topic: Write, TransactionalId: Write),
        KafkaApi.InitProducerId => new(Cluster: IdempotentWrite, TransactionalId: Write),
        KafkaApi.AddPartitionsToTxn => new(Topic: Write, TransactionalId: Write),
        KafkaApi.AddOffsetsToTxn => new(Group: Read, TransactionalId: Write),
        KafkaApi.TxnOffsetCommit => new(Group: Read, Topic: Read, TransactionalId: Write),
        KafkaApi.EndTxn => new(TransactionalId: Write),
        KafkaApi.DescribeTransactions => new(TransactionalId: Describe),
        KafkaApi.DescribeProducers => new(Topic: Read),
        KafkaApi.WriteTxnMarkers => new(Cluster: Alter),
        KafkaApi.ListTransactions => new(), // none: the response omits the ids that the caller may not describe
        KafkaApi.Fetch => new(Topic: Read),
        KafkaApi.Metadata or KafkaApi.DescribeTopicPartitions => new(Topic: Describe),
        KafkaApi.ListOffsets or KafkaApi.OffsetForLeaderEpoch => new(Topic: Describe),
        KafkaApi.CreateTopics => new(Topic: Create),
        KafkaApi.CreatePartitions => new(Topic: Alter),
        KafkaApi.DeleteTopics or KafkaApi.DeleteRecords => new(Topic: Delete),
        KafkaApi.DescribeConfigs => new(Cluster: DescribeConfigs, Group: DescribeConfigs, Topic: DescribeConfigs),
        KafkaApi.AlterConfigs or KafkaApi.IncrementalAlterConfigs => new(Cluster: AlterConfigs, Group: AlterConfigs, Topic: AlterConfigs),
        KafkaApi.FindCoordinator => new(Group: Describe, TransactionalId: Describe),
        KafkaApi.DescribeGroups or KafkaApi.ConsumerGroupDescribe => new(Group: Describe),
        KafkaApi.JoinGroup or KafkaApi.SyncGroup or KafkaApi.Heartbeat or KafkaApi.LeaveGroup => new(Group: Read),
        KafkaApi.ConsumerGroupHeartbeat => new(Group: Read, Topic: Describe),
        KafkaApi.OffsetCommit => new(Group: Read, Topic: Read),
        KafkaApi.OffsetFetch => new(Group: Describe, Topic: Describe),
        KafkaApi.OffsetDelete => new(Group: Delete, Topic: Read),
        KafkaApi.ShareGroupHeartbeat => new(Group: Read, Topic: Describe),
        KafkaApi.ShareGroupDescribe or KafkaApi.DescribeShareGroupOffsets => new(Group: Describe, Topic: Describe),
        KafkaApi.ShareFetch or KafkaApi.ShareAcknowledge or KafkaApi.AlterShareGroupOffsets => new(Group: Read, Topic: Read),
        KafkaApi.DeleteShareGroupOffsets => new(Group: Delete, Topic: Read),
        KafkaApi.ExportQueue => new(Group: Describe, Topic: Read),
        KafkaApi.DeleteGroups => new(Group: Delete),
        KafkaApi.DescribeQuorum or KafkaApi.DescribeLogDirs or KafkaApi.ListPartitionReassignments => new(Cluster: Describe),
        KafkaApi.DescribeAcls or KafkaApi.DescribeUserScramCredentials => new(Cluster: Describe),
        KafkaApi.ListConfigResources or KafkaApi.DescribeClientQuotas => new(Cluster: DescribeConfigs),
        KafkaApi.ElectLeaders or KafkaApi.AlterPartitionReassignments => new(Cluster: Alter, Topic: Describe),
        KafkaApi.AlterReplicaLogDirs => new(Cluster: Alter, Topic: Describe),
        KafkaApi.CreateAcls or KafkaApi.DeleteAcls or KafkaApi.AlterUserScramCredentials => new(Cluster: Alter),
        KafkaApi.AlterClientQuotas => new(Cluster: AlterConfigs),
        // None: ListGroups omits the groups that the caller may not describe, and every client needs the list of nodes.
        KafkaApi.ListGroups or KafkaApi.DescribeCluster => new(),
        KafkaApi.DescribeSchemas => new(), // none: the response omits the subjects that the caller may not describe
        KafkaApi.ApiVersions or KafkaApi.SaslHandshake or KafkaApi.SaslAuthenticate => new(AllowsAnonymous: true), // precede authentication
        _ => throw new InvalidOperationException($"{api} has no row in {nameof(KafkaPermissions)}"),
    };

    /// <summary>Write on some topic also satisfies IdempotentWrite.</summary>
    public BrokerError? CheckCluster(Caller caller) =>
        Cluster == IdempotentWrite ? caller.CheckProducerId() : caller.CheckCluster(Cluster!.Value);

    public BrokerError? CheckGroup(Caller caller, string group) => caller.CheckGroup(Group!.Value, group);

    public BrokerError? CheckTransactionalId(Caller caller, string id) => caller.CheckTransactionalId(TransactionalId!.Value, id);

    /// <summary>Create on the cluster also satisfies Create on a topic.</summary>
    public BrokerError? CheckTopic(Caller caller, string topic) =>
        Topic == Create ? caller.CheckCreateTopic(topic) : caller.CheckTopic(Topic!.Value, topic);

    public BrokerError? CheckTopics(Caller caller, string[] topics) => caller.CheckTopics(Topic!.Value, topics);

    /// <summary>True if the caller has the permission on the topic. Ignores Create on the cluster, and audits no denial.</summary>
    public bool AllowsTopic(Caller caller, string topic) => caller.May(Topic!.Value, AccessResource.Topic, topic);

    /// <summary>Checks the permission that fits a config resource's type. Node configs need the cluster permission.</summary>
    public BrokerError? CheckConfig(Caller caller, sbyte resource, string name)
    {
        if (resource == (sbyte)KafkaResource.Topic)
        {
            return CheckTopic(caller, name);
        }

        return resource == (sbyte)KafkaResource.Group ? CheckGroup(caller, name) : CheckCluster(caller);
    }
}
