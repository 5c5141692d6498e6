using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Cluster;

/// <summary>
/// Moves leaderships off this node while it is unhealthy, for partitions whose other voters are a healthy majority. A stuck loop cannot
/// resign, so a stalled node also stops naming these partitions in its heartbeats, and their followers elect another leader (R28).
/// Used only from the tick thread. Rules: docs/internals/replication.md.
/// </summary>
internal sealed class LeaderEvacuation(LocalNode self, PeerRouter peers, ClusterView cluster)
{
    private const int TransferWaitMs = 1_000;

    private readonly Dictionary<PartitionReplica, Task> _transfers = [];
    private bool _wasUnhealthy;

    private NodeLiveness Liveness => peers.Liveness!;

    public void Check(bool isUnhealthy, bool isStalled)
    {
        if (!isUnhealthy && !_wasUnhealthy)
        {
            return;
        }

        _wasUnhealthy = isUnhealthy;
        foreach (PartitionReplica replica in peers.All())
        {
            ReplicaView view = replica.View;

            // An elected replica that has no disk space for its epoch marker (Raft's no-op entry) reports no leader.
            bool resigns = isUnhealthy && (view.Leader == self.Id || view.Leader == NodeId.None) && CanBeReplaced(replica);
            if (resigns && _transfers.GetValueOrDefault(replica) is not { IsCompleted: false })
            {
                Transfer(replica, force: isStalled || !view.Serves);
            }

            ReplicaView? corrected = isStalled ? CorrectedViewOf(replica, view, resigns) : null;
            if (corrected != replica.CorrectedView)
            {
                replica.CorrectedView = corrected;
                peers.OnLeaderStateChanged(replica.Id);
                replica.Reads.Waiters.WakeAll();
            }
        }

        if (!isUnhealthy)
        {
            _transfers.Clear();
        }
    }

    /// <summary>True when a majority of these nodes can work without this one.</summary>
    public bool HasHealthyMajority(IReadOnlyList<NodeId> nodes) => nodes.Count(IsHealthyPeer) >= Quorum.Majority(nodes.Count);

    private bool IsHealthyPeer(NodeId node) =>
        node != self.Id && Liveness.IsReachable(node) && !Liveness.IsLeaving(node) && Liveness.ConditionOf(node) < NodeCondition.Slow;

    private bool CanBeReplaced(PartitionReplica replica)
    {
        bool HasMajorityOfHealthyPeers(IReadOnlyList<NodeId> voters) => Quorum.Majority(voters.Count)
            <= voters.Count(v => IsHealthyPeer(v) && !replica.Progress.Any(p => p.Node == v && !p.HasVotingRights));
        VoterSets config = replica.VoterConfig;
        return HasMajorityOfHealthyPeers(config.Voters) && (!config.IsJoint || HasMajorityOfHealthyPeers(config.Next));
    }

    /// <summary>Spreads the partitions over the successors, by each partition's order of preference.</summary>
    private void Transfer(PartitionReplica replica, bool force)
    {
        NodeId successor = replica.Voters
            .Where(v => IsHealthyPeer(v) && replica.Progress.Any(p => p.Node == v && p.IsInSync))
            .OrderBy(cluster.IsDraining)
            .FirstOrDefault(NodeId.None);
        if (force || successor != NodeId.None)
        {
            _transfers[replica] = replica.TransferLeadership(successor, successor == NodeId.None ? 0 : TransferWaitMs, force);
        }
    }

    /// <summary>The view that the replica would publish if its loop ran; null if its published view is correct.</summary>
    private ReplicaView? CorrectedViewOf(PartitionReplica replica, ReplicaView view, bool resigns)
    {
        KnownLeader leader = Liveness.LeaderOf(replica.Id);
        if (leader.Epoch > view.Epoch || (leader.Node != NodeId.None && leader.Epoch == view.Epoch && view.Leader == NodeId.None))
        {
            return new ReplicaView(leader.Node, leader.Epoch, false, $"node {leader.Node} leads it");
        }

        if (resigns)
        {
            return new ReplicaView(NodeId.None, view.Epoch, false, $"node {self.Id} cannot write, and another leader is elected");
        }

        return null;
    }
}
