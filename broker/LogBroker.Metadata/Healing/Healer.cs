using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Metadata;

/// <summary>
/// Replaces the replicas of nodes that stay unreachable, on the controller (R72 to R74 in docs/internals/replication.md). It only sets
/// target assignments, and plans each time from the metadata and fresh reports, so a new controller needs nothing from the old one.
/// Driven by the tick thread; one check runs at a time. <see cref="Describe"/> may be called on any thread.
/// </summary>
public sealed partial class Healer(
    LocalNode self, PeerRouter peers, IBrokerThreads threads, ClusterView cluster, NodeOutages outages, LeaderLoads loads,
    BrokerMoves moves)
{
    private const int CheckMs = 1_000;
    private const int IdleCheckMs = 5_000;

    /// <summary>Shorter outages are not logged here: most are restarts.</summary>
    private const int LoggedOutageMs = 10_000;
    private const int ProgressLogMs = 30_000;

    private readonly Dictionary<NodeId, (HealingStatus Status, long AtMs)> _logged = [];
    private volatile HealingPlan _plan = HealingPlan.None;
    private volatile bool _isChecking;
    private long _nextCheckMs;

    private long ReplaceAfterMs => self.Defaults.ReplaceAfterMs;

    private bool MayAddVoters => ReplaceAfterMs >= 0
        && cluster.IsController
        && cluster.Hosted.Catalog.Find(MetadataPartition.TopicId) is { } metadata
        && VoterHealing.MayGrow(new PartitionInfo(metadata, 0), cluster.Members.Count, self.Settings.Cluster!.MetadataVoters)
        && !outages.WasRestartedWithin(ReplaceAfterMs);

    /// <summary>The status of each unreachable node; empty on any node but the controller.</summary>
    /// <param name="mayName">True for a topic that the caller may see.</param>
    public IReadOnlyList<HealingStatus> Describe(Func<string, bool> mayName)
    {
        if (outages.IsEmpty)
        {
            return [];
        }

        HealingView view = ViewOf(ClusterMap.Of(self, peers, cluster));
        long afterMs = ReplaceAfterMs;
        return
        [
            .. from node in view.Map.Nodes
               let outageMs = outages.MsOf(node.Node)
               where outageMs is not null && !node.IsLeaving
               select HealingStatus.Of(view, node, afterMs < 0 ? null : afterMs - outageMs, _plan, mayName),
        ];
    }

    public void Tick()
    {
        outages.Tick();
        if (_isChecking || self.MonotonicMs < _nextCheckMs)
        {
            return;
        }

        _nextCheckMs = self.MonotonicMs + CheckMs;
        if (_logged.Count > 0 || (!outages.IsEmpty && cluster.Members.Any(member => IsLongOutage(member.Node))) || MayAddVoters)
        {
            _isChecking = true;
            threads.Start(Check);
        }
    }

    private bool IsLongOutage(NodeId node) => outages.MsOf(node) >= LoggedOutageMs || IsOverdue(node);

    private bool IsOverdue(NodeId node) => ReplaceAfterMs is >= 0 and var afterMs && outages.MsOf(node) >= afterMs;

    private HealingView ViewOf(ClusterMap map) => new(
        map,
        self.Id,
        map.Nodes.Where(n => n is { IsReachable: false, IsDraining: false, IsLeaving: false } && IsOverdue(n.Node))
            .Select(n => n.Node).ToHashSet())
    {
        Unavailable = map.Nodes.Select(n => n.Node).Where(n => !NodePresence.Of(n, self, peers).IsAvailable).ToHashSet(),
    };

    private async Task Check()
    {
        try
        {
            await Heal();
            LogChanges();
            _nextCheckMs = self.MonotonicMs + (_plan.IsInProgress ? CheckMs : IdleCheckMs);
        }
        finally
        {
            _isChecking = false;
        }
    }

    private async Task Heal()
    {
        HealingView before = ViewOf(ClusterMap.Of(self, peers, cluster));
        bool isDue = before.Map.Partitions.Any(p => before.GivenUp.Any(p.Includes))
            || (MayAddVoters && VoterHealing.Fit(before, mayGrow: true) is not null);
        if (!isDue)
        {
            _plan = HealingPlan.None;
            return;
        }

        // The decision is made under the controller's lock, so it sees a node that has returned, and a cancellation. A failed commit
        // changes nothing that the next check would not see.
        LoadResponses responses = await loads.Query(onlyMoving: false, CancellationToken.None);
        _ = await moves.Change(
            map =>
            {
                _plan = HealingPlanner.Plan(ViewOf(map), responses, loads.SizesFrom(responses), before.Map.Moving, MayAddVoters);
                return new MoveDecision([], _plan.Targets);
            },
            CancellationToken.None);
    }

    private void LogChanges()
    {
        HealingStatus[] statuses = [.. Describe(static _ => true).Where(status => IsLongOutage(status.Node))];
        foreach (NodeId node in _logged.Keys.Except(statuses.Select(status => status.Node)).ToArray())
        {
            _logged.Remove(node);
            if (peers.IsReachable(node))
            {
                Returned(self.Log, node.Value);
            }
        }

        foreach (HealingStatus status in statuses.Where(IsNews))
        {
            _logged[status.Node] = (status, self.MonotonicMs);
            Unreachable(self.Log, status.Node.Value, status.Text);
        }
    }

    private bool IsNews(HealingStatus status) => !_logged.TryGetValue(status.Node, out var last)
        || last.Status.Phase != status.Phase
        || (status.Phase != HealingPhase.Waiting && status != last.Status && self.MonotonicMs - last.AtMs >= ProgressLogMs);

    [LoggerMessage(3089, LogLevel.Warning, "Node {Node} is unreachable; {Healing}")]
    private static partial void Unreachable(ILogger log, int node, string healing);

    [LoggerMessage(3098, LogLevel.Information, "Node {Node} is reachable again, and healing starts no more moves for it")]
    private static partial void Returned(ILogger log, int node);
}
