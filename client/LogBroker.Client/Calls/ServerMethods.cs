using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>The unary methods of the broker.</summary>
internal static class ServerMethods
{
    public static readonly Method<CreateTopicRequest, Topic> CreateTopic =
        Method.Create(MethodType.Unary, ServiceNames.Topics, "CreateTopic", CreateTopicRequest.Parser, Topic.Parser);

    public static readonly Method<GetTopicRequest, Topic> GetTopic =
        Method.Create(MethodType.Unary, ServiceNames.Topics, "GetTopic", GetTopicRequest.Parser, Topic.Parser);

    public static readonly Method<ListTopicsRequest, ListTopicsResponse> ListTopics =
        Method.Create(MethodType.Unary, ServiceNames.Topics, "ListTopics", ListTopicsRequest.Parser, ListTopicsResponse.Parser);

    public static readonly Method<UpdateTopicRequest, Topic> UpdateTopic =
        Method.Create(MethodType.Unary, ServiceNames.Topics, "UpdateTopic", UpdateTopicRequest.Parser, Topic.Parser);

    public static readonly Method<DeleteTopicRequest, DeleteTopicResponse> DeleteTopic =
        Method.Create(MethodType.Unary, ServiceNames.Topics, "DeleteTopic", DeleteTopicRequest.Parser, DeleteTopicResponse.Parser);

    public static readonly Method<AddPartitionsRequest, Topic> AddPartitions =
        Method.Create(MethodType.Unary, ServiceNames.Topics, "AddPartitions", AddPartitionsRequest.Parser, Topic.Parser);

    public static readonly Method<DeleteRecordsRequest, DeleteRecordsResponse> DeleteRecords =
        Method.Create(MethodType.Unary, ServiceNames.Topics, "DeleteRecords", DeleteRecordsRequest.Parser, DeleteRecordsResponse.Parser);

    public static readonly Method<GetMetadataRequest, GetMetadataResponse> GetMetadata =
        Method.Create(MethodType.Unary, ServiceNames.Cluster, "GetMetadata", GetMetadataRequest.Parser, GetMetadataResponse.Parser);

    public static readonly Method<GetStatusRequest, GetStatusResponse> GetStatus =
        Method.Create(MethodType.Unary, ServiceNames.Cluster, "GetStatus", GetStatusRequest.Parser, GetStatusResponse.Parser);

    public static readonly Method<ListConfigRequest, ListConfigResponse> ListConfig =
        Method.Create(MethodType.Unary, ServiceNames.Cluster, "ListConfig", ListConfigRequest.Parser, ListConfigResponse.Parser);

    public static readonly Method<ListNodesRequest, ListNodesResponse> ListNodes =
        Method.Create(MethodType.Unary, ServiceNames.Cluster, "ListNodes", ListNodesRequest.Parser, ListNodesResponse.Parser);

    public static readonly Method<ListClusterPartitionsRequest, ListClusterPartitionsResponse> ListClusterPartitions =
        Method.Create(
            MethodType.Unary, ServiceNames.Cluster, "ListClusterPartitions",
            ListClusterPartitionsRequest.Parser, ListClusterPartitionsResponse.Parser);

    public static readonly Method<TransferLeaderRequest, TransferLeaderResponse> TransferLeader =
        Method.Create(
            MethodType.Unary, ServiceNames.Cluster, "TransferLeader", TransferLeaderRequest.Parser, TransferLeaderResponse.Parser);

    public static readonly Method<SetNodeDrainingRequest, SetNodeDrainingResponse> SetNodeDraining =
        Method.Create(
            MethodType.Unary, ServiceNames.Cluster, "SetNodeDraining", SetNodeDrainingRequest.Parser, SetNodeDrainingResponse.Parser);

    public static readonly Method<ListLatestSamplesRequest, ListLatestSamplesResponse> ListLatestSamples =
        Method.Create(
            MethodType.Unary, ServiceNames.Cluster, "ListLatestSamples", ListLatestSamplesRequest.Parser, ListLatestSamplesResponse.Parser);

    public static readonly Method<GetSampleHistoryRequest, GetSampleHistoryResponse> GetSampleHistory =
        Method.Create(
            MethodType.Unary, ServiceNames.Cluster, "GetSampleHistory", GetSampleHistoryRequest.Parser, GetSampleHistoryResponse.Parser);

    public static readonly Method<ListConnectionsRequest, ListConnectionsResponse> ListConnections =
        Method.Create(
            MethodType.Unary, ServiceNames.Cluster, "ListConnections", ListConnectionsRequest.Parser, ListConnectionsResponse.Parser);

    public static readonly Method<ListOffsetsRequest, ListOffsetsResponse> ListOffsets =
        Method.Create(MethodType.Unary, ServiceNames.Consumer, "ListOffsets", ListOffsetsRequest.Parser, ListOffsetsResponse.Parser);

    public static readonly Method<InitProducerRequest, InitProducerResponse> InitProducer =
        Method.Create(MethodType.Unary, ServiceNames.Producer, "InitProducer", InitProducerRequest.Parser, InitProducerResponse.Parser);
}
