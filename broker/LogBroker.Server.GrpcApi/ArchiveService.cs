using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;

namespace LogBroker.Server.GrpcApi;

/// <summary>The gRPC service logbroker.v1.Archive. Only translates between messages and broker calls.</summary>
public sealed class ArchiveService(IBroker broker)
{
    /// <summary>With up to 4 KiB of metadata each, this many stay well below gRPC's usual limit of 4 MiB.</summary>
    private const int OffsetsPerPartMax = 250;

    private const int PartBytes = 1024 * 1024;

    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services);
        table.Unary(ArchiveMethods.GetArchiveStatus, GetArchiveStatus);
        table.Unary(ArchiveMethods.VerifyArchive, VerifyArchive);
        table.Unary(ArchiveMethods.ListUnknownObjects, ListUnknownObjects);
        table.Unary(ArchiveMethods.SetAsideHistory, SetAsideHistory);
        table.ServerStreaming(ArchiveMethods.RestoreCluster, RestoreCluster);
    }

    /// <summary>Splits a report into responses of about a mebibyte. A large group appears in several.</summary>
    internal static IEnumerable<RestoreClusterResponse> PartsOf(RestoreClusterResponse report)
    {
        yield return new RestoreClusterResponse { Source = report.Source };
        IEnumerable<RestoreClusterResponse> items = report.Topics.Select(topic => new RestoreClusterResponse { Topics = { topic } }).Concat(
            from g in report.Groups
            from offsets in g.Offsets.Chunk(OffsetsPerPartMax)
            let some = new RestoredGroup { Group = g.Group, Filter = g.Filter, Offsets = { offsets } }
            select new RestoreClusterResponse { Groups = { some } });
        RestoreClusterResponse part = new();
        int bytes = 0;
        foreach (RestoreClusterResponse item in items)
        {
            if (bytes >= PartBytes)
            {
                yield return part;
                part = new();
                bytes = 0;
            }

            part.MergeFrom(item);
            bytes += item.CalculateSize();
        }

        yield return part;
    }

    private static T Respond<T>(Result<T> result, ServerCallContext context)
        where T : new() => result.IsOk ? result.Value : context.Refuse<T>(result.Error);

    private Task<GetArchiveStatusResponse> GetArchiveStatus(GetArchiveStatusRequest request, ServerCallContext context)
    {
        GetArchiveStatusResponse status = broker.Archive.Status();
        PartitionArchive[] visible = [.. status.Partitions.Where(partition => context.Caller.MayList(partition.Topic))];
        status.Partitions.Clear();
        status.Partitions.Add(visible);
        return Task.FromResult(status);
    }

    private async Task<VerifyArchiveResponse> VerifyArchive(VerifyArchiveRequest request, ServerCallContext context) => Respond(
        await broker.Archive.Verify(new(request.Topic, request.Partition), request.ReadRecords, context.CancellationToken), context);

    private async Task<ListUnknownObjectsResponse> ListUnknownObjects(ListUnknownObjectsRequest request, ServerCallContext context) =>
        Respond(await broker.Archive.ListUnknownObjects(context.CancellationToken), context);

    private async Task<SetAsideHistoryResponse> SetAsideHistory(SetAsideHistoryRequest request, ServerCallContext context) =>
        Respond(await context.ChangesOf(broker).SetAsideHistory(request), context);

    private async Task RestoreCluster(
        RestoreClusterRequest request, IServerStreamWriter<RestoreClusterResponse> responses, ServerCallContext context)
    {
        Result<RestoreClusterResponse> report = await context.ChangesOf(broker).RestoreCluster(request);
        if (!report.IsOk)
        {
            context.Refuse(report.Error);
            return;
        }

        foreach (RestoreClusterResponse part in PartsOf(report.Value))
        {
            await responses.WriteAsync(part, context.CancellationToken);
        }
    }
}
