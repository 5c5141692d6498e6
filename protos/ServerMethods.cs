using System.Runtime.CompilerServices;
using Google.Protobuf;
using LogBroker.Rpc;
using static LogBroker.Protocol.V1.ServerMethods;

namespace LogBroker.Protocol.V1;

/// <summary>
/// Builds the methods of the tables in this file, which is compiled into the SDK and the server. A method is built on first use and without
/// its descriptor, because descriptors are slow to load. <c>ServerMethodsTests</c> compares the tables with the protos. Thread-safe.
/// </summary>
internal static class ServerMethods
{
    /// <summary>The same method with other codecs, which must read and write the same bytes.</summary>
    public static Method<TRequest, TResponse> WithCodecs<TRequest, TResponse>(
        this Method method, Marshaller<TRequest> requests, Marshaller<TResponse> responses) =>
        new(method.Type, method.ServiceName, method.Name, requests, responses);

    /// <summary>The same method with another codec for its responses.</summary>
    public static Method<TRequest, TResponse> WithResponses<TRequest, TGenerated, TResponse>(
        this Method<TRequest, TGenerated> method, Marshaller<TResponse> responses) =>
        method.WithCodecs(method.RequestMarshaller, responses);

    /// <summary>Returns the method that has the calling property's name and types.</summary>
    public static Method<TRequest, TResponse> Of<TRequest, TResponse>(
        ref Method<TRequest, TResponse>? cached, string service, MethodType type = MethodType.Unary, [CallerMemberName] string name = "")
        where TRequest : IMessage<TRequest>, new()
        where TResponse : IMessage<TResponse>, new() =>
        cached ??= new(type, service, name, Codec<TRequest>(), Codec<TResponse>());

    private static Marshaller<T> Codec<T>()
        where T : IMessage<T>, new() => Marshaller.Protobuf(new MessageParser<T>(static () => new T()));
}

internal static class AccessMethods
{
    private const string Service = ServiceNames.Access;

    public static Method<WhoAmIRequest, WhoAmIResponse> WhoAmI => Of(ref field, Service);
    public static Method<SetUserRequest, SetUserResponse> SetUser => Of(ref field, Service);
    public static Method<DeleteUserRequest, DeleteUserResponse> DeleteUser => Of(ref field, Service);
    public static Method<ListUsersRequest, ListUsersResponse> ListUsers => Of(ref field, Service);
    public static Method<CreateAclsRequest, CreateAclsResponse> CreateAcls => Of(ref field, Service);
    public static Method<DeleteAclsRequest, DeleteAclsResponse> DeleteAcls => Of(ref field, Service);
    public static Method<ListAclsRequest, ListAclsResponse> ListAcls => Of(ref field, Service);
    public static Method<AlterQuotaRequest, AlterQuotaResponse> AlterQuota => Of(ref field, Service);
    public static Method<ListQuotasRequest, ListQuotasResponse> ListQuotas => Of(ref field, Service);
}

internal static class ArchiveMethods
{
    private const string Service = ServiceNames.Archive;

    public static Method<GetArchiveStatusRequest, GetArchiveStatusResponse> GetArchiveStatus => Of(ref field, Service);
    public static Method<VerifyArchiveRequest, VerifyArchiveResponse> VerifyArchive => Of(ref field, Service);
    public static Method<ListUnknownObjectsRequest, ListUnknownObjectsResponse> ListUnknownObjects => Of(ref field, Service);
    public static Method<SetAsideHistoryRequest, SetAsideHistoryResponse> SetAsideHistory => Of(ref field, Service);
    public static Method<RestoreClusterRequest, RestoreClusterResponse> RestoreCluster =>
        Of(ref field, Service, MethodType.ServerStreaming);
}

internal static class ClusterMethods
{
    private const string Service = ServiceNames.Cluster;

    public static Method<GetMetadataRequest, GetMetadataResponse> GetMetadata => Of(ref field, Service);
    public static Method<GetStatusRequest, GetStatusResponse> GetStatus => Of(ref field, Service);
    public static Method<ListConfigRequest, ListConfigResponse> ListConfig => Of(ref field, Service);
    public static Method<ListDefaultsRequest, ListDefaultsResponse> ListDefaults => Of(ref field, Service);
    public static Method<UpdateDefaultsRequest, UpdateDefaultsResponse> UpdateDefaults => Of(ref field, Service);
    public static Method<ListLimitsRequest, ListLimitsResponse> ListLimits => Of(ref field, Service);
    public static Method<SetLimitsRequest, SetLimitsResponse> SetLimits => Of(ref field, Service);
    public static Method<ListNodesRequest, ListNodesResponse> ListNodes => Of(ref field, Service);
    public static Method<ListClusterPartitionsRequest, ListClusterPartitionsResponse> ListClusterPartitions => Of(ref field, Service);
    public static Method<TransferLeaderRequest, TransferLeaderResponse> TransferLeader => Of(ref field, Service);
    public static Method<SetNodeDrainingRequest, SetNodeDrainingResponse> SetNodeDraining => Of(ref field, Service);
    public static Method<StartScrubRequest, StartScrubResponse> StartScrub => Of(ref field, Service);
    public static Method<GetScrubRequest, GetScrubResponse> GetScrub => Of(ref field, Service);
    public static Method<AddNodeRequest, AddNodeResponse> AddNode => Of(ref field, Service);
    public static Method<RemoveNodeRequest, MovePlanInfo> RemoveNode => Of(ref field, Service);
    public static Method<ReplaceNodeRequest, MovePlanInfo> ReplaceNode => Of(ref field, Service);
    public static Method<PlanMovesRequest, MovePlanInfo> PlanMoves => Of(ref field, Service);
    public static Method<ReassignRequest, MovePlanInfo> Reassign => Of(ref field, Service);
    public static Method<CancelMovesRequest, MovePlanInfo> CancelMoves => Of(ref field, Service);
    public static Method<ThrottleMovesRequest, ThrottleMovesResponse> ThrottleMoves => Of(ref field, Service);
    public static Method<RecoverPartitionRequest, RecoverPartitionResponse> RecoverPartition => Of(ref field, Service);
    public static Method<ListMovesRequest, ListMovesResponse> ListMoves => Of(ref field, Service);
    public static Method<ListLatestSamplesRequest, ListLatestSamplesResponse> ListLatestSamples => Of(ref field, Service);
    public static Method<GetSampleHistoryRequest, GetSampleHistoryResponse> GetSampleHistory => Of(ref field, Service);
    public static Method<ListConnectionsRequest, ListConnectionsResponse> ListConnections => Of(ref field, Service);
}

internal static class ConsumerMethods
{
    private const string Service = ServiceNames.Consumer;

    public static Method<FetchRequest, FetchResponse> Fetch => Of(ref field, Service);
    public static Method<FilteredFetchRequest, FetchResponse> FilteredFetch => Of(ref field, Service);
    public static Method<StreamFetchRequest, FetchResponse> StreamFetch => Of(ref field, Service, MethodType.DuplexStreaming);
    public static Method<ReadRequest, ReadEvent> Read => Of(ref field, Service, MethodType.ServerStreaming);
    public static Method<ListOffsetsRequest, ListOffsetsResponse> ListOffsets => Of(ref field, Service);
    public static Method<SearchRequest, SearchResponse> Search => Of(ref field, Service, MethodType.ServerStreaming);
    public static Method<SearchRequest, SearchResponse> Query => Of(ref field, Service, MethodType.ServerStreaming);
}

internal static class GroupMethods
{
    private const string Service = ServiceNames.Groups;

    public static Method<FindCoordinatorRequest, FindCoordinatorResponse> FindCoordinator => Of(ref field, Service);
    public static Method<JoinRequest, JoinResponse> Join => Of(ref field, Service, MethodType.DuplexStreaming);
    public static Method<LeaveGroupRequest, LeaveGroupResponse> LeaveGroup => Of(ref field, Service);
    public static Method<CommitOffsetsRequest, CommitOffsetsResponse> CommitOffsets => Of(ref field, Service);
    public static Method<FetchCommittedRequest, FetchCommittedResponse> FetchCommitted => Of(ref field, Service);
    public static Method<ListGroupsRequest, ListGroupsResponse> ListGroups => Of(ref field, Service);
    public static Method<DescribeGroupRequest, DescribeGroupResponse> DescribeGroup => Of(ref field, Service);
    public static Method<AlterOffsetsRequest, AlterOffsetsResponse> AlterOffsets => Of(ref field, Service);
    public static Method<SetGroupFilterRequest, SetGroupFilterResponse> SetGroupFilter => Of(ref field, Service);
    public static Method<DeleteGroupRequest, DeleteGroupResponse> DeleteGroup => Of(ref field, Service);
}

internal static class MirrorMethods
{
    private const string Service = ServiceNames.Mirrors;

    public static Method<ProduceRequest, ProduceResponse> Import => Of(ref field, Service, MethodType.DuplexStreaming);
    public static Method<ImportOffsetsRequest, ImportOffsetsResponse> ImportOffsets => Of(ref field, Service);
    public static Method<ImportQueueRequest, ImportQueueResponse> ImportQueue => Of(ref field, Service);
    public static Method<ReportLagRequest, ReportLagResponse> ReportLag => Of(ref field, Service);
}

internal static class ProducerMethods
{
    private const string Service = ServiceNames.Producer;

    public static Method<ProduceRequest, ProduceResponse> Produce => Of(ref field, Service, MethodType.DuplexStreaming);
    public static Method<InitProducerRequest, InitProducerResponse> InitProducer => Of(ref field, Service);
}

internal static class QueueMethods
{
    private const string Service = ServiceNames.Queues;

    public static Method<WorkRequest, WorkResponse> Work => Of(ref field, Service, MethodType.DuplexStreaming);
    public static Method<ReceiveRequest, ReceiveResponse> Receive => Of(ref field, Service);
    public static Method<SettleRequest, SettleResponse> Settle => Of(ref field, Service);
    public static Method<CreateQueueRequest, QueueMetadata> CreateQueue => Of(ref field, Service);
    public static Method<GetQueueRequest, QueueMetadata> GetQueue => Of(ref field, Service);
    public static Method<UpdateQueueRequest, QueueMetadata> UpdateQueue => Of(ref field, Service);
    public static Method<DeleteQueueRequest, DeleteQueueResponse> DeleteQueue => Of(ref field, Service);
    public static Method<ListQueuesRequest, ListQueuesResponse> ListQueues => Of(ref field, Service);
    public static Method<DescribeQueueRequest, DescribedQueue> DescribeQueue => Of(ref field, Service);
    public static Method<ResetQueueRequest, ResetQueueResponse> ResetQueue => Of(ref field, Service);
    public static Method<RedriveRequest, RedriveResponse> Redrive => Of(ref field, Service);
    public static Method<CancelRequest, CancelResponse> Cancel => Of(ref field, Service);
    public static Method<ListEntriesRequest, ListEntriesResponse> ListEntries => Of(ref field, Service);
}

internal static class SchemaMethods
{
    private const string Service = ServiceNames.Schemas;

    public static Method<GetSchemaRequest, GetSchemaResponse> GetSchema => Of(ref field, Service);
    public static Method<ListSubjectsRequest, ListSubjectsResponse> ListSubjects => Of(ref field, Service);
    public static Method<ListSchemaVersionsRequest, ListSchemaVersionsResponse> ListSchemaVersions => Of(ref field, Service);
    public static Method<GetSchemaVersionRequest, GetSchemaVersionResponse> GetSchemaVersion => Of(ref field, Service);
    public static Method<RegisterSchemaRequest, RegisterSchemaResponse> RegisterSchema => Of(ref field, Service);
    public static Method<ImportSchemaRequest, RegisterSchemaResponse> ImportSchema => Of(ref field, Service);
    public static Method<FindSchemaRequest, FindSchemaResponse> FindSchema => Of(ref field, Service);
    public static Method<CheckSchemaRequest, CheckSchemaResponse> CheckSchema => Of(ref field, Service);
    public static Method<DeleteSchemasRequest, DeleteSchemasResponse> DeleteSchemas => Of(ref field, Service);
    public static Method<GetSubjectConfigRequest, GetSubjectConfigResponse> GetSubjectConfig => Of(ref field, Service);
    public static Method<UpdateSubjectConfigRequest, UpdateSubjectConfigResponse> UpdateSubjectConfig => Of(ref field, Service);
}

internal static class TableMethods
{
    private const string Service = ServiceNames.Tables;

    public static Method<TableGetRequest, TableGetResponse> Get => Of(ref field, Service);
    public static Method<TableGetRequest, TableStreamGetResponse> StreamGet => Of(ref field, Service, MethodType.DuplexStreaming);
    public static Method<TableScanRequest, TableScanResponse> Scan => Of(ref field, Service, MethodType.ServerStreaming);
}

internal static class TopicMethods
{
    private const string Service = ServiceNames.Topics;

    public static Method<CreateTopicRequest, Topic> CreateTopic => Of(ref field, Service);
    public static Method<GetTopicRequest, Topic> GetTopic => Of(ref field, Service);
    public static Method<ListTopicsRequest, ListTopicsResponse> ListTopics => Of(ref field, Service);
    public static Method<UpdateTopicRequest, Topic> UpdateTopic => Of(ref field, Service);
    public static Method<DeleteTopicRequest, DeleteTopicResponse> DeleteTopic => Of(ref field, Service);
    public static Method<AddPartitionsRequest, Topic> AddPartitions => Of(ref field, Service);
    public static Method<DeleteRecordsRequest, DeleteRecordsResponse> DeleteRecords => Of(ref field, Service);
}

internal static class TransactionMethods
{
    private const string Service = ServiceNames.Transactions;

    public static Method<FindTransactionCoordinatorRequest, FindCoordinatorResponse> FindCoordinator => Of(ref field, Service);
    public static Method<InitTransactionsRequest, TransactionalProducer> Init => Of(ref field, Service);
    public static Method<EndTransactionRequest, TransactionalProducer> End => Of(ref field, Service);
    public static Method<ListTransactionsRequest, ListTransactionsResponse> List => Of(ref field, Service);
    public static Method<DescribeTransactionRequest, TransactionInfo> Describe => Of(ref field, Service);
    public static Method<AbortTransactionRequest, TransactionInfo> Abort => Of(ref field, Service);
}
