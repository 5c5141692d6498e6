using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Cluster;

/// <summary>
/// Moves leaderships off this node while it is sick, for those partitions whose other voters are a healthy majority. A stuck loop cannot
/// resign, so a stalled node also stops naming these partitions in its heartbeats, and their followers elect another leader (R28).
/// Owned by the tick thread.
/// </summary>
internal sealed class LeaderEvacuation(LocalNode self, PeerRouter peers, ClusterView cluster)
{
    private const int TransferWaitMs = 1_000;

    private readonly Dictionary<PartitionReplica, Task> _transfers = [];
    private bool _wasSick;

    private NodeLiveness Liveness => peers.Liveness!;

    public void Check(bool isSick, bool isStalled)
    {
        if (!isSick && !_wasSick)
        {
            return;
        }

        _wasSick = isSick;
        foreach (PartitionReplica replica in peers.All())
        {
            ReplicaView view = replica.View;

            // A replica that was elected, and has no space for its epoch marker, shows no leader.
            bool resigns = isSick && (view.Leader == self.Id || view.Leader == NodeId.None) && CanBeReplaced(replica);
            if (resigns && _transfers.GetValueOrDefault(replica) is not { IsCompleted: false })
            {
                Transfer(replica, must: isStalled || !view.Serves);
            }

            ReplicaView? corrected = isStalled ? Correct(replica, view, resigns) : null;
            if (corrected != replica.CorrectedView)
            {
                replica.CorrectedView = corrected;
                peers.OnLeaderStateChanged();
                replica.Reads.Waiters.WakeAll();
            }
        }

        if (!isSick)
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
        bool IsEnough(IReadOnlyList<NodeId> voters) => Quorum.Majority(voters.Count)
            <= voters.Count(v => IsHealthyPeer(v) && !replica.Progress.Any(p => p.Node == v && !p.IsReadmitted));
        VoterLists lists = replica.Lists;
        return IsEnough(lists.Voters) && (!lists.IsJoint || IsEnough(lists.Next));
    }

    /// <summary>Spreads the partitions over the successors, by each partition's order of preference.</summary>
    private void Transfer(PartitionReplica replica, bool must)
    {
        NodeId successor = replica.Voters
            .Where(v => IsHealthyPeer(v) && replica.Progress.Any(p => p.Node == v && p.IsInSync))
            .OrderBy(cluster.IsDraining)
            .FirstOrDefault(NodeId.None);
        if (must || successor != NodeId.None)
        {
            _transfers[replica] = replica.Leave(successor, successor == NodeId.None ? 0 : TransferWaitMs, must);
        }
    }

    /// <summary>The view that the replica would publish if its loop ran; null where its own is right.</summary>
    private ReplicaView? Correct(PartitionReplica replica, ReplicaView view, bool resigns)
    {
        LedBy led = Liveness.LeaderOf(replica.Id);
        return led.Epoch > view.Epoch || (led.Node != NodeId.None && led.Epoch == view.Epoch && view.Leader == NodeId.None)
            ? new ReplicaView(led.Node, led.Epoch, false, $"node {led.Node} leads it")
            : resigns ? new ReplicaView(NodeId.None, view.Epoch, false, $"node {self.Id} cannot write, and another leader is elected")
            : null;
    }
}
