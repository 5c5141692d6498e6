using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>The methods of the Archive service.</summary>
internal static class ArchiveMethods
{
    public static readonly Method<GetArchiveStatusRequest, GetArchiveStatusResponse> GetArchiveStatus = Method.Create(
        MethodType.Unary, ServiceNames.Archive, nameof(GetArchiveStatus), GetArchiveStatusRequest.Parser, GetArchiveStatusResponse.Parser);

    public static readonly Method<VerifyArchiveRequest, VerifyArchiveResponse> VerifyArchive = Method.Create(
        MethodType.Unary, ServiceNames.Archive, nameof(VerifyArchive), VerifyArchiveRequest.Parser, VerifyArchiveResponse.Parser);

    public static readonly Method<ListUnknownObjectsRequest, ListUnknownObjectsResponse> ListUnknownObjects = Method.Create(
        MethodType.Unary,
        ServiceNames.Archive,
        nameof(ListUnknownObjects),
        ListUnknownObjectsRequest.Parser,
        ListUnknownObjectsResponse.Parser);

    public static readonly Method<SetAsideHistoryRequest, SetAsideHistoryResponse> SetAsideHistory = Method.Create(
        MethodType.Unary, ServiceNames.Archive, nameof(SetAsideHistory), SetAsideHistoryRequest.Parser, SetAsideHistoryResponse.Parser);

    public static readonly Method<RestoreClusterRequest, RestoreClusterResponse> RestoreCluster = Method.Create(
        MethodType.ServerStreaming,
        ServiceNames.Archive,
        nameof(RestoreCluster),
        RestoreClusterRequest.Parser,
        RestoreClusterResponse.Parser);
}
