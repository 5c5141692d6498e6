using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Cluster;

/// <summary>
/// Takes a partition to its wanted nodes while this replica leads it (R42). It compares the lists of the leader's row with the newest wish,
/// and takes one step: waits for learners, hands over, or begins an epoch with other lists. It remembers nothing that another leader would
/// need. It runs in every poll, so a step follows the commit of the one before at once, except for <see cref="ProducersFirst"/>.
/// Owned by the partition's loop; what other threads may read says so.
/// </summary>
internal sealed class VoterChange
{
    /// <summary>How long producers wait for a successor to have everything.</summary>
    private const int HandOverWaitMs = 500;

    /// <summary>From one hand-over to the next, when the first has failed.</summary>
    private const int HandOverEveryMs = 1_000;

    private readonly ReplicaContext _replica;
    private readonly LearnerCopies _copies;
    private readonly HandOver _handOver;
    private readonly MoveReport _report;
    private readonly ProducersFirst _producersFirst;
    private volatile SettledVoters? _settled;
    private WantedReadiness? _readiness;
    private (Epoch Epoch, NodeId To, long AtMs) _handedOver;
    private TopicInfo? _seenTopic;
    private (Epoch Epoch, bool IsInOffice, bool IsRowCommitted) _seenOffice;

    public VoterChange(ReplicaContext replica, LearnerCopies copies, HandOver handOver)
    {
        _replica = replica;
        _copies = copies;
        _handOver = handOver;
        _report = new MoveReport(replica, copies);
        _producersFirst = new ProducersFirst(replica);
    }

    /// <summary>The outcome that this leader may tell (R39), or null. Any thread.</summary>
    public SettledVoters? Settled => _settled;

    /// <summary>How far the move is; null unless this replica leads one. Any thread.</summary>
    public MoveProgress? Progress => _report.Progress;

    /// <summary>True while this replica leads, and a wish is open or its row has two lists. Any thread.</summary>
    public bool IsMoving => _report.IsShown;

    /// <summary>Takes the next step, if one is due. True when the core has something to be carried out.</summary>
    public bool Step()
    {
        RaftCore core = _replica.Core;
        TopicInfo topic = _replica.Topic;
        (Epoch, bool, bool) office = (core.Epoch, core.IsInOffice, core.IsRowCommitted);
        if (!IsMoving && ReferenceEquals(topic, _seenTopic) && office == _seenOffice && !core.Lists.IsJoint)
        {
            return false;
        }

        (_seenTopic, _seenOffice) = (topic, office);
        VoterWish? wish = core.IsInOffice && _replica.Life == ReplicaLife.Running ? NewestWish(topic, core.Lists) : null;
        if (wish is null)
        {
            Rest();
            _settled = SettledAs(topic.Wishes.GetValueOrDefault(_replica.Index)?.Outcome);
            return false;
        }

        _settled = SettledAs(wish);
        _replica.NextLeader = NextLeader.Of(_replica, wish);
        long nowMs = _replica.Env.RunningMs;
        bool wasLeader = core.IsLeader;
        (MoveCause cause, NodeId node) = _settled is null ? GoTowards(wish, nowMs) : (MoveCause.Telling, NodeId.None);
        _report.Show(cause, node, wish, nowMs);
        return wasLeader && !core.IsLeader;
    }

    /// <summary>A hand-over may have ended since the last step: the move is the successor's now.</summary>
    public void NoteOffice()
    {
        if (!_replica.Core.IsInOffice)
        {
            Rest();
        }
    }

    /// <summary>This replica leads no move, or it goes.</summary>
    public void Rest()
    {
        _settled = null;
        _readiness = null;
        _replica.NextLeader = NodeId.None;
        _copies.Rest();
        _report.Clear();
    }

    /// <summary>The wish with the greatest change number counts, the one in a row with two lists included.</summary>
    private VoterWish? NewestWish(TopicInfo topic, VoterLists lists) =>
        topic.WishOf(_replica.Index) is { } wish && wish.Change >= lists.Change ? wish
        : lists.IsJoint ? new VoterWish(lists.Next, lists.Change)
        : null;

    /// <summary>
    /// The row must have the change number of the wish, even where the nodes stay the same. Else a later leader that has not read that wish
    /// could go for an earlier one, whose learners the outcome deletes. A row that took a change back has its number, but other nodes.
    /// </summary>
    private SettledVoters? SettledAs(VoterWish? wish)
    {
        RaftCore core = _replica.Core;
        VoterLists lists = core.Lists;
        if (!core.IsRowCommitted || lists.IsJoint || wish?.Change != lists.Change || !VoterSets.AreSame(lists.Voters, wish.Nodes))
        {
            return null;
        }

        return _settled?.Epoch == core.Epoch ? _settled : new SettledVoters(core.Epoch, new VoterWish(lists.Voters, lists.Change));
    }

    private (MoveCause, NodeId) GoTowards(VoterWish wish, long nowMs)
    {
        RaftCore core = _replica.Core;
        VoterLists lists = core.Lists;
        bool keepsNodes = !lists.IsJoint && VoterSets.AreSame(lists.Voters, wish.Nodes);
        if (!core.IsRowCommitted || lists.IsJoint || keepsNodes)
        {
            _readiness = null;
            _copies.Rest();
        }

        if (_handOver.IsUnderWay && _handedOver.Epoch == core.Epoch)
        {
            return (MoveCause.HandingOver, _handedOver.To);
        }

        if (!core.IsRowCommitted || !_replica.View.Serves)
        {
            return (lists.IsJoint || keepsNodes || _replica.HasServed ? MoveCause.Changing : MoveCause.NoMajority, NodeId.None);
        }

        return keepsNodes ? Renew(VoterLists.Of(wish.Nodes, wish.Change))
            : lists.IsJoint ? Finish(lists, wish, nowMs)
            : Begin(lists, wish, nowMs);
    }

    /// <summary>One list, not as wished. A leader that will leave lets a voter that stays make the change, if there is one.</summary>
    private (MoveCause, NodeId) Begin(VoterLists lists, VoterWish wish, long nowMs)
    {
        if (_readiness?.IsAbout(lists, wish) != true)
        {
            _readiness = new WantedReadiness(_replica, _copies, lists, wish);
        }

        WantedReadiness readiness = _readiness!;
        if (readiness.Look(nowMs) is { } obstacle)
        {
            return obstacle;
        }

        bool handsOver = !wish.Nodes.Contains(_replica.Env.Node) && _handedOver.Epoch != _replica.Core.Epoch;
        NodeId stayer = handsOver ? wish.Nodes.FirstOrDefault(n => readiness.IsFit(n) && MayLead(n), NodeId.None) : NodeId.None;
        return stayer != NodeId.None ? HandOverTo(stayer, nowMs) : Renew(new VoterLists(lists.Voters, wish.Nodes, wish.Change));
    }

    /// <summary>Two lists: on to the wanted one, or back to the old one if neither is wanted. The leader must be in it (R33).</summary>
    private (MoveCause, NodeId) Finish(VoterLists lists, VoterWish wish, long nowMs)
    {
        if (VoterSets.AreSame(lists.Next, wish.Nodes) && lists.Next.Contains(_replica.Env.Node) && _producersFirst.Holds(nowMs))
        {
            return (MoveCause.Changing, NodeId.None);
        }

        bool isOneOfThem = VoterSets.AreSame(lists.Next, wish.Nodes) || VoterSets.AreSame(lists.Voters, wish.Nodes);
        VoterLists next = isOneOfThem ? VoterLists.Of(wish.Nodes, wish.Change) : lists with { Next = [] };
        if (next.Contains(_replica.Env.Node))
        {
            return Renew(next);
        }

        bool hasFailed = _handedOver.Epoch == _replica.Core.Epoch;
        if (hasFailed && nowMs - _handedOver.AtMs < HandOverEveryMs)
        {
            return (MoveCause.Changing, NodeId.None);
        }

        // A new node was ready a moment ago, though it may not have the row yet. One that stays may be far behind.
        NodeId successor = next.Voters
            .Where(n => MayLead(n) && (_replica.Core.FindPeer(n)?.Counted is not null || !lists.Voters.Contains(n)))
            .OrderBy(n => hasFailed && n == _handedOver.To)
            .FirstOrDefault(NodeId.None);
        return successor == NodeId.None ? (MoveCause.Changing, NodeId.None) : HandOverTo(successor, nowMs);
    }

    private bool MayLead(NodeId node) => _replica.Env.Peers.IsHeard(node)
        && _replica.Env.Peers.Liveness?.IsLeaving(node) != true
        && _replica.Env.Peers.Liveness?.ConditionOf(node) != NodeCondition.Sick;

    private (MoveCause, NodeId) HandOverTo(NodeId successor, long nowMs)
    {
        _handedOver = (_replica.Core.Epoch, successor, nowMs);
        _handOver.BeginNow(successor, HandOverWaitMs);
        return (MoveCause.HandingOver, successor);
    }

    private (MoveCause, NodeId) Renew(VoterLists lists)
    {
        _replica.Core.Renew(lists);
        return (MoveCause.Changing, NodeId.None);
    }
}
