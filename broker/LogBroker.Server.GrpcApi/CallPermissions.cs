using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Server.Security;
using static LogBroker.Protocol.AccessOperation;

namespace LogBroker.Server.GrpcApi;

/// <summary>The permissions that each gRPC request needs, as in docs/reference/permissions.md. An unlisted request always fails.</summary>
internal static class CallPermissions
{
    /// <summary>Returns null if the caller has the permissions, else the denial.</summary>
    public static BrokerError? Check(Caller caller, object request) => request switch
    {
        FetchRequest r => caller.CheckTopics(Read, r.Partitions.Select(p => p.Topic)),
        FilteredFetchRequest r => Check(caller, r.Fetch ?? new FetchRequest()),
        StreamedTopics r => caller.CheckTopics(Read, r.Names),
        ReadRequest r => caller.CheckTopic(Read, r.Topic),
        SearchRequest r => caller.CheckTopic(Read, r.Topic),
        TableGetRequest r => caller.CheckTopic(Read, r.Topic),
        TableScanRequest r => caller.CheckTopic(Read, r.Topic),
        ListOffsetsRequest r => caller.CheckTopics(Describe, r.Partitions.Select(p => p.Topic)),
        GetMetadataRequest r => caller.CheckTopics(Describe, r.Topics),
        InitProducerRequest => caller.CheckProducerId(),

        CreateTopicRequest r => caller.CheckCreateTopic(r.Name),
        GetTopicRequest r => caller.CheckTopic(Describe, r.Name),
        UpdateTopicRequest r => caller.CheckTopic(AlterConfigs, r.Name),
        AddPartitionsRequest r => caller.CheckTopic(Alter, r.Name),
        DeleteTopicRequest r => caller.CheckTopic(Delete, r.Name),
        DeleteRecordsRequest r => caller.CheckTopic(Delete, r.Topic),

        FindCoordinatorRequest r => caller.CheckGroup(Describe, r.Group),
        JoinOpen r => caller.CheckGroup(Read, r.Group) ?? caller.CheckTopics(Describe, r.Topics),
        LeaveGroupRequest r => caller.CheckGroup(Read, r.Group),
        CommitOffsetsRequest r => caller.CheckGroup(Read, r.Group) ?? caller.CheckTopics(Read, r.Offsets.Select(o => o.Topic))
            ?? (r.Transaction is null ? null : caller.CheckTransactionalId(Write, r.Transaction.TransactionalId)),
        AlterOffsetsRequest r => caller.CheckGroup(Read, r.Group) ?? caller.CheckTopics(Read, r.Targets.Select(t => t.Topic)),
        FetchCommittedRequest r => caller.CheckGroup(Describe, r.Group) ?? caller.CheckTopics(Describe, r.Partitions.Select(p => p.Topic)),
        DescribeGroupRequest r => caller.CheckGroup(Describe, r.Group),
        SetGroupFilterRequest r => caller.CheckGroup(Read, r.Group),
        DeleteGroupRequest r => caller.CheckGroup(Delete, r.Group),

        ImportOffsetsRequest r => caller.CheckGroup(Read, r.Group) ?? caller.CheckTopics(Alter, r.Offsets.Select(o => o.Topic)),
        ReportLagRequest r => caller.CheckTopics(Alter, r.Topics.Select(t => t.Topic)),

        FindTransactionCoordinatorRequest r => caller.CheckTransactionalId(Describe, r.TransactionalId),
        DescribeTransactionRequest r => caller.CheckTransactionalId(Describe, r.TransactionalId),
        InitTransactionsRequest r => caller.CheckTransactionalId(Write, r.TransactionalId),
        EndTransactionRequest r => caller.CheckTransactionalId(Write, r.Producer?.TransactionalId ?? ""),
        AbortTransactionRequest r => caller.CheckTransactionalId(Write, r.TransactionalId),

        ListClusterPartitionsRequest { Topic.Length: > 0 } r => caller.CheckTopic(Describe, r.Topic),
        ListClusterPartitionsRequest or GetStatusRequest or ListNodesRequest => caller.CheckCluster(Describe),
        ListUsersRequest or ListAclsRequest => caller.CheckCluster(Describe),
        ListConfigRequest or ListDefaultsRequest or ListQuotasRequest or ListLimitsRequest => caller.CheckCluster(DescribeConfigs),
        TransferLeaderRequest r => caller.CheckCluster(Alter) ?? caller.CheckTopic(Describe, r.Topic),
        StartScrubRequest r => caller.CheckCluster(Alter) ?? CheckUserTopics(caller, r.Topic.Length > 0 ? [r.Topic] : []),
        GetScrubRequest => caller.CheckCluster(Describe),
        SetNodeDrainingRequest or SetUserRequest or DeleteUserRequest => caller.CheckCluster(Alter),
        CreateAclsRequest or DeleteAclsRequest => caller.CheckCluster(Alter),
        AlterQuotaRequest or ThrottleMovesRequest or UpdateDefaultsRequest or SetLimitsRequest => caller.CheckCluster(AlterConfigs),

        AddNodeRequest or RemoveNodeRequest or ReplaceNodeRequest => caller.CheckCluster(Alter),
        PlanMovesRequest r => caller.CheckCluster(Describe) ?? CheckUserTopics(caller, r.Topics),
        ReassignRequest r => caller.CheckCluster(Alter) ?? CheckUserTopics(caller, r.Partitions.Select(p => p.Topic)),
        CancelMovesRequest r => caller.CheckCluster(Alter) ?? CheckUserTopics(caller, r.Partitions.Select(p => p.Topic)),
        RecoverPartitionRequest r => caller.CheckCluster(Alter)
            ?? (TopicName.IsInternal(r.Topic) ? null : caller.CheckTopic(Delete, r.Topic)),
        ListMovesRequest => caller.CheckCluster(Describe),

        GetArchiveStatusRequest or ListUnknownObjectsRequest => caller.CheckCluster(Describe),
        VerifyArchiveRequest r => caller.CheckCluster(Describe) ?? CheckUserTopics(caller, [r.Topic]),
        SetAsideHistoryRequest r => caller.CheckCluster(Alter) ?? CheckUserTopics(caller, r.CopiesMetadata ? [] : [r.Topic]),
        RestoreClusterRequest => caller.CheckRestore(),

        // The schema registry checks these itself, in the same way for its REST API.
        GetSchemaRequest or ListSubjectsRequest or ListSchemaVersionsRequest or GetSchemaVersionRequest or FindSchemaRequest => null,
        RegisterSchemaRequest or ImportSchemaRequest or CheckSchemaRequest or DeleteSchemasRequest => null,
        GetSubjectConfigRequest or UpdateSubjectConfigRequest => null,

        // The lists leave out what the caller may not see.
        ListTopicsRequest or ListGroupsRequest or ListTransactionsRequest or ListQueuesRequest or WhoAmIRequest => null,
        ListLatestSamplesRequest or GetSampleHistoryRequest or ListConnectionsRequest => null,
        _ => CheckQueueRequest(caller, request),
    };

    /// <summary>A queue is a group to ACLs, as in Kafka. <see cref="QueuePermissions"/> adds the checks for a dead-letter topic.</summary>
    private static BrokerError? CheckQueueRequest(Caller caller, object request) => request switch
    {
        WorkOpen r => CheckQueue(caller, Read, r.Queue, r.Partitions.Select(p => p.Topic)),
        ReceiveRequest r => CheckQueue(caller, Read, r.Queue, [r.Topic]),
        SettleRequest r => CheckQueue(caller, Read, r.Queue, r.Partitions.Select(p => p.Topic)),
        ResetQueueRequest r => CheckQueue(caller, Read, r.Queue, r.Targets.Select(t => t.Topic)),
        RedriveRequest r => CheckQueue(caller, Read, r.Queue, [r.Topic]),
        CancelRequest r => CheckQueue(caller, Read, r.Queue, [r.Topic]),
        ImportQueueRequest r => CheckQueue(caller, Read, r.Queue, [r.Topic]) ?? caller.CheckTopic(Alter, r.Topic),
        CreateQueueRequest r => CheckQueue(caller, Read, r.Queue, r.Topics)
            ?? (r.Settings.Count > 0 ? caller.CheckGroup(AlterConfigs, r.Queue) : null),
        UpdateQueueRequest r => (r.AddTopics.Count > 0 ? CheckQueue(caller, Read, r.Queue, r.AddTopics) : null)
            ?? (r.RemoveTopics.Count > 0 ? CheckQueue(caller, Delete, r.Queue, r.RemoveTopics) : null)
            ?? (ChangesOnlyTopics(r) ? null : caller.CheckGroup(AlterConfigs, r.Queue)),
        DeleteQueueRequest r => caller.CheckGroup(Delete, r.Queue),
        GetQueueRequest r => caller.CheckGroup(Describe, r.Queue),
        DescribeQueueRequest r => caller.CheckGroup(Describe, r.Queue),
        ListEntriesRequest r => caller.CheckGroup(Describe, r.Queue) ?? caller.CheckTopic(Describe, r.Topic),
        _ => throw new InvalidOperationException($"{request.GetType().Name} has no entry in {nameof(CallPermissions)}"),
    };

    private static BrokerError? CheckQueue(Caller caller, AccessOperation onQueue, string queue, IEnumerable<string> readTopics) =>
        caller.CheckGroup(onQueue, queue) ?? caller.CheckTopics(Read, readTopics);

    private static bool ChangesOnlyTopics(UpdateQueueRequest request) =>
        request.Set.Count + request.Unset.Count == 0 && request.AddTopics.Count + request.RemoveTopics.Count > 0;

    /// <summary>Plans show internal topics to every caller, so a plan can be submitted without permission on those.</summary>
    private static BrokerError? CheckUserTopics(Caller caller, IEnumerable<string> topics) =>
        caller.CheckTopics(Describe, topics.Where(topic => !TopicName.IsInternal(topic)));
}
