using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Waits until leaders have reported their replicas' progress again, so that a verdict rests on nothing older than the request for it
/// (R62). Stateless. Thread-safe. Rules: docs/internals/replication.md.
/// </summary>
public sealed class LeaderReports(LocalNode self, PeerRouter peers, TickWatches watches)
{
    private const int PeersWaitMs = 2_000;

    /// <summary>Shorter than the time after which a survey of the cluster takes a node to be down.</summary>
    private static readonly TimeSpan PollWait = TimeSpan.FromSeconds(1);

    /// <summary>Has this node's leaders publish their progress. Returns the partitions for which that happened in time.</summary>
    /// <param name="topic">Only this topic's leaders; null for all.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<HashSet<PartitionId>> RefreshOwn(string? topic, CancellationToken cancellation)
    {
        if (self.IsStandalone)
        {
            return []; // a leader without followers has nothing to find out
        }

        PartitionReplica[] led = [.. peers.All().Where(r => r.View.Leader == self.Id && (topic is null || r.Topic.Name == topic))];
        Task[] refreshes = [.. led.Select(r => r.RefreshProgress())];
        await Waiting.InTime(Waiting.All(refreshes), PollWait, self.Time).WaitAsync(cancellation);
        return [.. led.Where((_, i) => refreshes[i].IsCompleted).Select(r => r.Id)];
    }

    /// <summary>Implements <c>IBroker.AwaitLeaderReports</c>.</summary>
    public async Task<IReadOnlySet<NodeId>> AwaitAll(CancellationToken cancellation)
    {
        if (peers.Liveness is not { } liveness)
        {
            return new HashSet<NodeId> { self.Id };
        }

        long round = liveness.HeartbeatRound;
        bool HasReported(NodeId node) => liveness.HasConfirmedListAfter(node, round);
        await watches.Until(() => liveness.ReachablePeers.All(HasReported), PeersWaitMs).WaitAsync(cancellation);
        HashSet<NodeId> reported = [.. liveness.ReachablePeers.Where(HasReported)];

        PartitionId[] led = [.. peers.All().Where(r => r.View.Leader == self.Id).Select(r => r.Id)];
        if ((await RefreshOwn(topic: null, cancellation)).IsSupersetOf(led))
        {
            reported.Add(self.Id);
        }

        return reported;
    }
}
