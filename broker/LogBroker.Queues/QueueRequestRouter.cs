using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using Call = LogBroker.Protocol.Peer.V1.QueuePeerRequest.CallOneofCase;

namespace LogBroker.Queues;

/// <summary>Passes each request of <see cref="QueueCalls"/> to the component that serves it. It never blocks. Thread-safe.</summary>
internal sealed class QueueRequestRouter(
    QueuePlugin plugin, IBrokerThreads threads, AdminCalls calls, QueueCommands commands, QueueDescriber describer)
{
    private readonly EntryRequests _entries = new(plugin.Node, plugin.Workers);
    private readonly TransferRequests _transfers = new(plugin.Node);

    private ClusterView Cluster => plugin.Node.Cluster;

    public void Handle(QueuePeerRequest request, Action<QueuePeerResponse> respond)
    {
        // A request waits until this node's metadata cache has reached the offset that the request names.
        if (request.MetadataOffset <= Cluster.AppliedOffset.Value)
        {
            RespondIfFailed(Route(request, respond), respond);
        }
        else
        {
            threads.Start(async () =>
                RespondIfFailed(await calls.AwaitMetadata(request.MetadataOffset) ?? Route(request, respond), respond));
        }
    }

    private static void RespondIfFailed(BrokerError? error, Action<QueuePeerResponse> respond)
    {
        if (error is not null)
        {
            respond(QueueCalls.ResponseOf(error));
        }
    }

    private static QueuePeerResponse ResponseOf(Result<long> offset) =>
        offset.IsOk ? new QueuePeerResponse { Offset = offset.Value } : QueueCalls.ResponseOf(offset.Error);

    /// <summary>Returns an error if no component took the request.</summary>
    private BrokerError? Route(QueuePeerRequest request, Action<QueuePeerResponse> respond)
    {
        switch (request)
        {
            case { CallCase: Call.ReadState } or { WriteState.Head: not null }:
                BrokerError? elsewhere = plugin.Coordinators.Find(request.Queue, out QueueCoordinator coordinator);
                if (elsewhere is null)
                {
                    coordinator.Handle(request, respond);
                }

                return elsewhere;
            case { PutQueue.Queue: not null }:
                threads.Start(async () => respond(ResponseOf(await commands.Put(request.PutQueue))));
                return null;
            case { CallCase: Call.Describe }:
                describer.Report(request.Describe.Queues, respond);
                return null;
            case { CallCase: Call.None }: // an empty request returns the offset that this node's metadata cache has reached
                respond(ResponseOf(Cluster.AppliedOffset.Value));
                return null;
            default:
                return Cluster.Hosted.Find(QueueCalls.PartitionOf(request))?.Replica is { Topic.IsInternal: false } replica
                    ? RouteToLeader(replica, request, respond)
                    : new BrokerError(ErrorCode.NotLeader, $"node {plugin.Node.Self.Id} has no replica of the partition");
        }
    }

    private static async Task Respond(Task<Result<FoundOffset>> lookup, Action<QueuePeerResponse> respond)
    {
        Result<FoundOffset> found = await lookup;
        respond(ResponseOf(found.IsOk ? found.Value.Offset.Value : found.Error));
    }

    private BrokerError? RouteToLeader(PartitionReplica replica, QueuePeerRequest request, Action<QueuePeerResponse> respond)
    {
        switch (request.CallCase)
        {
            case Call.FindOffset:
                var find = request.FindOffset;
                var query = new LogQuery((LogQueryKind)find.Kind, find.Value) { ReadsUncommitted = find.ReadsUncommitted };
                SliceReads.Run(
                    replica, isSlow: query.Kind is LogQueryKind.Timestamp or LogQueryKind.LargestTimestamp,
                    () => replica.Reads.Offsets.Find(query).AsTask(),
                    found => _ = Respond(found, respond));
                return null;
            case Call.ListEntries:
                _entries.List(replica, request, respond);
                return null;
            case Call.Redrive:
                _entries.Redrive(replica, request, respond);
                return null;
            case Call.Cancel:
                _entries.Cancel(replica, request, respond);
                return null;
            case Call.ExportFrom:
                TransferRequests.Export(replica, request, respond);
                return null;
            case Call.Import:
                _transfers.Import(replica, request, respond);
                return null;
            case Call.DeadLetters when request.DeadLetters.Length >= BatchHeader.Bytes:
                new DeadLetterAppend(respond).Start(replica, request.DeadLetters.Memory);
                return null;
            default:
                return new BrokerError(ErrorCode.InvalidArgument, $"the request {request.CallCase} is incomplete");
        }
    }
}
