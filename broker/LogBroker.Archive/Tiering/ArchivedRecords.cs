using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Archive;

/// <summary>Gets partitions recorded as archived: leaders ask the controller, which commits the record (A6). Thread-safe.</summary>
/// <remarks>Rule numbers refer to docs/internals/archive.md.</remarks>
public sealed class ArchivedRecords(ArchiveNode node, Controller controller)
{
    /// <summary>Keeps a request well within one metadata record.</summary>
    private const int PartitionsMax = 5_000;

    private int _commits;

    /// <summary>Asks for the partitions that are ready. Requests may be lost, so this is repeated. Called by the tick thread.</summary>
    public void Request(LeaderWork[] led)
    {
        PartitionsArchived? request = null;
        int count = 0;
        foreach (LeaderWork work in led)
        {
            if (work is TieredLeader { StoreToRecord: { } store } leader && count < PartitionsMax
                && (request ??= new() { StoreId = store.ToBytes() }).StoreId == store.ToBytes())
            {
                var topic = leader.Replica.Topic.Id.Value.ToBytes();
                if (request.Topics is not [.., var last] || (last.TopicId, last.Generation) != (topic, leader.Generation))
                {
                    request.Topics.Add(new PartitionsArchived.Types.Topic { TopicId = topic, Generation = leader.Generation });
                }

                request.Topics[^1].Partitions.Add(leader.Replica.Index);
                count++;
            }
        }

        NodeId to = node.Self.IsStandalone ? node.Self.Id : node.Cluster.Controller;
        if (request is not null && to == node.Self.Id)
        {
            Receive(request);
        }
        else if (request is not null && to != NodeId.None)
        {
            node.Env.Peers.Send(to, new ArchiveMessage(request));
        }
    }

    /// <summary>Takes a leader's request. Does not block, and drops it if many are waiting.</summary>
    public void Receive(PartitionsArchived request)
    {
        if (Interlocked.Increment(ref _commits) > node.Cluster.NodeCount)
        {
            Interlocked.Decrement(ref _commits);
            return;
        }

        node.Env.Threads.Start(async () =>
        {
            await controller.Run<bool>(CancellationToken.None, async () => await Commit(request) is { } error ? error : true);
            Interlocked.Decrement(ref _commits);
        });
    }

    private async Task<BrokerError?> Commit(PartitionsArchived request)
    {
        MetadataState state = node.Cluster.Metadata.State;
        Guid store = request.StoreId.ToIdOrEmpty();
        bool addsAny = request.Topics.Any(named => state.Topic(new TopicId(named.TopicId.ToIdOrEmpty())) is { } topic
            && topic.Archive.Generation == named.Generation && !topic.Archive.Partitions.IsSupersetOf(named.Partitions));
        return !addsAny || store != (state.Archive.StoreId ?? store)
            ? null
            : await node.Features.CommitUnderLock(ClusterFeature.Archive)
                ?? await controller.CommitAndHost(new MetadataRecord.ArchiveChanged(new ArchiveChange { Archived = request }));
    }
}
