using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>The methods of the Groups and Tables services.</summary>
internal static class GroupMethods
{
    public static readonly Method<FindCoordinatorRequest, FindCoordinatorResponse> FindCoordinator =
        Method.Create(
            MethodType.Unary, ServiceNames.Groups, "FindCoordinator", FindCoordinatorRequest.Parser, FindCoordinatorResponse.Parser);

    public static readonly Method<JoinRequest, JoinResponse> Join =
        Method.Create(MethodType.DuplexStreaming, ServiceNames.Groups, "Join", JoinRequest.Parser, JoinResponse.Parser);

    public static readonly Method<LeaveGroupRequest, LeaveGroupResponse> LeaveGroup =
        Method.Create(MethodType.Unary, ServiceNames.Groups, "LeaveGroup", LeaveGroupRequest.Parser, LeaveGroupResponse.Parser);

    public static readonly Method<CommitOffsetsRequest, CommitOffsetsResponse> CommitOffsets =
        Method.Create(MethodType.Unary, ServiceNames.Groups, "CommitOffsets", CommitOffsetsRequest.Parser, CommitOffsetsResponse.Parser);

    public static readonly Method<FetchCommittedRequest, FetchCommittedResponse> FetchCommitted =
        Method.Create(MethodType.Unary, ServiceNames.Groups, "FetchCommitted", FetchCommittedRequest.Parser, FetchCommittedResponse.Parser);

    public static readonly Method<ListGroupsRequest, ListGroupsResponse> ListGroups =
        Method.Create(MethodType.Unary, ServiceNames.Groups, "ListGroups", ListGroupsRequest.Parser, ListGroupsResponse.Parser);

    public static readonly Method<DescribeGroupRequest, DescribeGroupResponse> DescribeGroup =
        Method.Create(MethodType.Unary, ServiceNames.Groups, "DescribeGroup", DescribeGroupRequest.Parser, DescribeGroupResponse.Parser);

    public static readonly Method<AlterOffsetsRequest, AlterOffsetsResponse> AlterOffsets =
        Method.Create(MethodType.Unary, ServiceNames.Groups, "AlterOffsets", AlterOffsetsRequest.Parser, AlterOffsetsResponse.Parser);

    public static readonly Method<DeleteGroupRequest, DeleteGroupResponse> DeleteGroup =
        Method.Create(MethodType.Unary, ServiceNames.Groups, "DeleteGroup", DeleteGroupRequest.Parser, DeleteGroupResponse.Parser);

    public static readonly Method<TableGetRequest, TableGetResponse> TableGet =
        Method.Create(MethodType.Unary, ServiceNames.Tables, "Get", TableGetRequest.Parser, TableGetResponse.Parser);

    public static readonly Method<TableScanRequest, TableScanResponse> TableScan =
        Method.Create(MethodType.ServerStreaming, ServiceNames.Tables, "Scan", TableScanRequest.Parser, TableScanResponse.Parser);
}
