using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>
/// Moves a partition to its target assignment while this replica leads (R42). It compares the voter sets in the leader's epoch marker
/// (Raft's no-op entry) with the latest target and takes one step: wait for learners, transfer leadership, or start an epoch with new voter
/// sets. It keeps no state that another leader would need. It runs whenever the replica does, so each step immediately follows the commit
/// of the previous one, except for <see cref="ProducersFirst"/>. Used only from the partition's loop, except where noted.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
internal sealed class VoterChange
{
    /// <summary>How long producers wait for a successor to catch up.</summary>
    private const int TransferWaitMs = 500;

    /// <summary>Delay before a failed leadership transfer is retried.</summary>
    private const int TransferRetryMs = 1_000;

    private readonly ReplicaContext _replica;
    private readonly LearnerCopies _copies;
    private readonly LeadershipTransfer _transfer;
    private readonly ProgressWatch _voters;
    private readonly MoveReport _report;
    private readonly ProducersFirst _producersFirst;
    private volatile SettledVoters? _settled;
    private TargetReadiness? _readiness;
    private (Epoch Epoch, NodeId To, long AtMs) _lastTransfer;
    private TopicInfo? _seenTopic;
    private (Epoch Epoch, bool HoldsLeadership, bool IsMarkerCommitted) _seenLeaderState;

    public VoterChange(ReplicaContext replica, LearnerCopies copies, LeadershipTransfer transfer, ProgressWatch voters)
    {
        _replica = replica;
        _copies = copies;
        _transfer = transfer;
        _voters = voters;
        _report = new MoveReport(replica, copies);
        _producersFirst = new ProducersFirst(replica);
    }

    /// <summary>The completed assignment that this leader may report (R39), or null. Any thread.</summary>
    public SettledVoters? Settled => _settled;

    /// <summary>Progress of the move; null unless this replica leads one. Any thread.</summary>
    public MoveProgress? Progress => _report.Progress;

    /// <summary>True while this replica leads, and a reassignment is pending or the configuration is joint. Any thread.</summary>
    public bool IsMoving => _report.IsPublished;

    /// <summary>Takes the next step, if one is due. True when the core has decisions to apply.</summary>
    public bool Step()
    {
        RaftCore core = _replica.Core;
        TopicInfo topic = _replica.Topic;
        (Epoch, bool, bool) leaderState = (core.Epoch, core.HoldsLeadership, core.IsMarkerCommitted);
        if (!IsMoving && ReferenceEquals(topic, _seenTopic) && leaderState == _seenLeaderState && !core.VoterConfig.IsJoint)
        {
            return false;
        }

        _seenTopic = topic;
        _seenLeaderState = leaderState;
        ReplicaAssignment? target = core.HoldsLeadership && _replica.Lifecycle == ReplicaLifecycle.Running
            ? LatestTarget(topic, core.VoterConfig) : null;
        if (target is null)
        {
            Reset();
            _settled = SettledVotersIfReached(topic.Assignments.GetValueOrDefault(_replica.Index)?.Current);
            return false;
        }

        _settled = SettledVotersIfReached(target);
        _replica.NextLeader = NextLeader.Of(_replica, target);
        long nowMs = _replica.Self.MonotonicMs;
        bool wasLeader = core.IsLeader;
        (MoveCause cause, NodeId node) = _settled is null ? Advance(target, nowMs) : (MoveCause.Reporting, NodeId.None);
        _report.Publish(cause, node, target, nowMs);
        return wasLeader && !core.IsLeader;
    }

    /// <summary>Resets the move if a leadership transfer has ended since the last step, because the successor continues it.</summary>
    public void ResetIfDeposed()
    {
        if (!_replica.Core.HoldsLeadership)
        {
            Reset();
        }
    }

    /// <summary>Resets the state, because this replica leads no move or is stopping.</summary>
    public void Reset()
    {
        _settled = null;
        _readiness = null;
        _replica.NextLeader = NodeId.None;
        _copies.Reset();
        _report.Clear();
    }

    /// <summary>The target with the highest reassignment id, including the one in a joint configuration's marker.</summary>
    private ReplicaAssignment? LatestTarget(TopicInfo topic, VoterSets sets)
    {
        if (topic.TargetOf(_replica.Index) is { } target && target.ReassignmentId >= sets.ReassignmentId)
        {
            return target;
        }

        return sets.IsJoint ? new ReplicaAssignment(sets.Next, sets.ReassignmentId) : null;
    }

    /// <summary>
    /// The epoch marker must carry the target's reassignment id, even if the nodes stay the same. Otherwise a later leader that has not
    /// read this target could pursue an earlier one, whose learners are deleted when this target is reported. A marker that rolled a
    /// reassignment back has that reassignment's id but other nodes.
    /// </summary>
    private SettledVoters? SettledVotersIfReached(ReplicaAssignment? target)
    {
        RaftCore core = _replica.Core;
        VoterSets sets = core.VoterConfig;
        if (!core.IsMarkerCommitted || sets.IsJoint || target?.ReassignmentId != sets.ReassignmentId
            || !VoterSetRules.AreSame(sets.Voters, target.Nodes))
        {
            return null;
        }

        return _settled?.Epoch == core.Epoch
            ? _settled
            : new SettledVoters(core.Epoch, new ReplicaAssignment(sets.Voters, sets.ReassignmentId));
    }

    private (MoveCause, NodeId) Advance(ReplicaAssignment target, long nowMs)
    {
        RaftCore core = _replica.Core;
        VoterSets sets = core.VoterConfig;
        bool keepsNodes = !sets.IsJoint && VoterSetRules.AreSame(sets.Voters, target.Nodes);
        if (!core.IsMarkerCommitted || sets.IsJoint || keepsNodes)
        {
            _readiness = null;
            _copies.Reset();
        }

        if (_transfer.IsInProgress && _lastTransfer.Epoch == core.Epoch)
        {
            return (MoveCause.Transferring, _lastTransfer.To);
        }

        if (!core.IsMarkerCommitted || !_replica.View.Serves)
        {
            return (sets.IsJoint || keepsNodes || _replica.HasServed ? MoveCause.Changing : MoveCause.NoMajority, NodeId.None);
        }

        if (keepsNodes)
        {
            return Renew(VoterSets.Of(target.Nodes, target.ReassignmentId));
        }

        return sets.IsJoint ? LeaveJoint(sets, target, nowMs) : EnterJoint(sets, target, nowMs);
    }

    /// <summary>Starts the change from a single voter set. A departing leader first transfers to a voter that stays, if any.</summary>
    private (MoveCause, NodeId) EnterJoint(VoterSets sets, ReplicaAssignment target, long nowMs)
    {
        if (_readiness?.Matches(sets, target) != true)
        {
            _readiness = new TargetReadiness(_replica, _copies, _voters, sets, target);
        }

        TargetReadiness readiness = _readiness!;
        if (readiness.FindObstacle(nowMs) is { } obstacle)
        {
            return obstacle;
        }

        if (target.Nodes.All(sets.Voters.Contains))
        {
            return Shrink(sets, target, readiness, nowMs);
        }

        bool transfers = !target.Nodes.Contains(_replica.Self.Id) && _lastTransfer.Epoch != _replica.Core.Epoch;
        NodeId successor = transfers ? target.Nodes.FirstOrDefault(n => readiness.IsInSync(n) && MayLead(n), NodeId.None) : NodeId.None;
        return successor != NodeId.None
            ? TransferTo(successor, nowMs)
            : Renew(new VoterSets(sets.Voters, target.Nodes, target.ReassignmentId));
    }

    /// <summary>Starts a change that adds no replica. No copy verifies the log then, so a leader that stays scrubs its own (R38).</summary>
    private (MoveCause, NodeId) Shrink(VoterSets sets, ReplicaAssignment target, TargetReadiness readiness, long nowMs)
    {
        if (!target.Nodes.Contains(_replica.Self.Id))
        {
            return TransferToOneOf(target.Nodes.Where(readiness.IsInSync), nowMs);
        }

        return _replica.Hooks.MayRemoveReplicas(target.ReassignmentId)
            ? Renew(new VoterSets(sets.Voters, target.Nodes, target.ReassignmentId))
            : (MoveCause.Scrubbing, NodeId.None);
    }

    /// <summary>Leaves a joint configuration for the target, or else for the old set. The leader must be in that set (R33).</summary>
    private (MoveCause, NodeId) LeaveJoint(VoterSets sets, ReplicaAssignment target, long nowMs)
    {
        if (VoterSetRules.AreSame(sets.Next, target.Nodes) && sets.Next.Contains(_replica.Self.Id) && _producersFirst.MustWait(nowMs))
        {
            return (MoveCause.Changing, NodeId.None);
        }

        bool isOneOfThem = VoterSetRules.AreSame(sets.Next, target.Nodes) || VoterSetRules.AreSame(sets.Voters, target.Nodes);
        VoterSets next = isOneOfThem ? VoterSets.Of(target.Nodes, target.ReassignmentId) : sets with { Next = [] };
        if (next.Contains(_replica.Self.Id))
        {
            return Renew(next);
        }

        // A new node was ready a moment ago, even if it lacks the marker so far. A voter that stays may be far behind.
        return TransferToOneOf(
            next.Voters.Where(n => _replica.Core.FindPeer(n)?.MatchOffset is not null || !sets.Voters.Contains(n)), nowMs);
    }

    /// <summary>After a failed transfer it pauses, and prefers another node.</summary>
    private (MoveCause, NodeId) TransferToOneOf(IEnumerable<NodeId> nodes, long nowMs)
    {
        bool hasFailed = _lastTransfer.Epoch == _replica.Core.Epoch;
        if (hasFailed && nowMs - _lastTransfer.AtMs < TransferRetryMs)
        {
            return (MoveCause.Changing, NodeId.None);
        }

        NodeId successor = nodes.Where(MayLead).OrderBy(n => hasFailed && n == _lastTransfer.To).FirstOrDefault(NodeId.None);
        return successor == NodeId.None ? (MoveCause.Changing, NodeId.None) : TransferTo(successor, nowMs);
    }

    private bool MayLead(NodeId node) => _replica.Env.Peers.IsReachable(node)
        && _replica.Env.Peers.Liveness?.IsLeaving(node) != true
        && _replica.Env.Peers.Liveness?.ConditionOf(node) != NodeCondition.Unhealthy;

    private (MoveCause, NodeId) TransferTo(NodeId successor, long nowMs)
    {
        _lastTransfer = (_replica.Core.Epoch, successor, nowMs);
        _transfer.BeginNow(successor, TransferWaitMs);
        return (MoveCause.Transferring, successor);
    }

    private (MoveCause, NodeId) Renew(VoterSets sets)
    {
        _replica.Core.RenewEpoch(sets);
        return (MoveCause.Changing, NodeId.None);
    }
}
