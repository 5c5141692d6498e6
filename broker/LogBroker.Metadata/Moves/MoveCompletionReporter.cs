using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Reports completed reassignments of partitions led by this node to the controller, until they are in the metadata log (rule R42 in
/// docs/internals/replication.md). Used only from the tick thread. Checks only replicas with a pending reassignment, so it costs nothing
/// when there is none.
/// </summary>
public sealed class MoveCompletionReporter(
    LocalNode self, PeerRouter peers, IBrokerThreads threads, ChangeLock changes, ClusterView cluster, ITopicHosting hosting,
    MoveCompletions moveCompletions)
{
    private const int RepeatTicks = 10;
    private const int RetryTicks = 100;

    private readonly HashSet<(PartitionId Partition, long Change)> _reported = [];
    private HostedTopics _hosted = HostedTopics.None;
    private (PartitionReplica Replica, long Outcome)[] _moving = [];
    private long _ticks;

    public void Tick()
    {
        if (!cluster.FeaturesInUse.Contains(ClusterFeature.Membership))
        {
            return;
        }

        if (++_ticks % RepeatTicks == 0)
        {
            _reported.Clear();
        }

        if (_ticks % RetryTicks == 0 && hosting.HasPostponed)
        {
            threads.Start(() => changes.Run(() => hosting.Reconcile()));
        }

        FindMoving();
        if (_moving.Length > 0 && cluster.Controller is { Value: > 0 } controller)
        {
            Report(controller);
        }

        moveCompletions.Tick();
    }

    private void FindMoving()
    {
        HostedTopics hosted = cluster.Hosted;
        if (ReferenceEquals(hosted, _hosted))
        {
            return;
        }

        _hosted = hosted;
        _moving =
        [
            .. hosted.Catalog.Topics.SelectMany(PartitionInfo.MovingOf)
                .Where(p => hosted.Find(p)?.Replica is not null)
                .Select(p => (hosted.Find(p)!.Replica!, p.ReassignmentId)),
        ];
    }

    private void Report(NodeId controller)
    {
        var completions = new List<ReportedVoters>();
        foreach ((PartitionReplica replica, long currentMoveId) in _moving)
        {
            if (replica.Settled is { } settled && settled.Voters.ReassignmentId > currentMoveId
                && _reported.Add((replica.Id, settled.Voters.ReassignmentId)))
            {
                completions.Add(new ReportedVoters(replica.Id, settled));
            }
        }

        foreach (ReportedVoters[] chunk in completions.Chunk(VotersReport.OutcomesMax))
        {
            if (controller == self.Id)
            {
                moveCompletions.OnReported(chunk);
            }
            else
            {
                peers.Send(controller, new VotersReport(chunk));
            }
        }
    }
}
