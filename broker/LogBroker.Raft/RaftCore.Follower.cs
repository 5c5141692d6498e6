using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>The follower, which every replica is at first: it fetches, takes answers and cuts its log.</summary>
public sealed partial class RaftCore
{
    private const int DroppedRetryTicks = 2;
    private const int RefusedRetryTicks = 10;

    private long _seenRound;
    private bool _fetchDue;
    private LogPosition? _wished; // items were asked for at this position
    private (int Ticks, LogPosition? At) _retry; // fetches again after so many ticks; with a position, only if it still stands there
    private bool _isRefusing;
    private bool _isHeldBack;
    private long _madeFor;
    private bool _isTaking;
    private LogPosition? _cut;
    private EpochRow? _reset;
    private LogPosition? _truncateNext;
    private EpochRow? _resetNext;
    private bool _giveUpNext;
    private bool _isGivenUp;
    private bool _storeReadmittedNext;
    private bool _isStoringReadmission;

    /// <summary>Set while nobody reads from this follower: its leader need not hurry with high watermarks (R13).</summary>
    public bool IsPatient { get; set; }

    /// <summary>True while the driver changes the log. Until it has reported, no answer is taken, and the position is not sent.</summary>
    private bool IsLogChanging => _isTaking || _cut is not null || _reset is not null || _isGivenUp;

    /// <summary>
    /// The leader that this replica names to others: itself, or one that it hears. A leader that is not heard must not keep a candidate
    /// from being elected (R5).
    /// </summary>
    private NodeId KnownLeader => IsLeader || _isLeaderHeard ? Leader : NodeId.None;

    /// <summary>
    /// Takes a leader's answer. When it returns true, the driver appends the items that came with it, if any, and must then call
    /// <see cref="ItemsTaken"/>.
    /// </summary>
    public bool Receive(in RaftSender from, FetchResult result)
    {
        if (!Admit(from, result) || result.RequesterDirectory != _config.SelfDirectory)
        {
            return false;
        }

        if (result.Outcome == FetchOutcome.NotLeader)
        {
            ReceiveNotLeader(from.Node, result);
            return false;
        }

        // R16: of exactly this epoch and this leader.
        if (Role != RaftRole.Follower || from.Node != Leader)
        {
            return false;
        }

        if (result.Round > _seenRound)
        {
            _seenRound = result.Round; // R22: also of a result that is dropped for its position
            _fetchDue = true;
        }

        if (IsLogChanging)
        {
            return false;
        }

        bool isHere = result.Echoed == AppendedPosition;
        if (!isHere)
        {
            // R16, S13: both parts. Fetched anew unless what is on its way comes first, so that copies do not breed.
            RetryIn(DroppedRetryTicks, AppendedPosition);
            return false;
        }

        return Take(result);
    }

    /// <summary>
    /// The items of a result are in the log.
    /// </summary>
    /// <param name="result">The result that <see cref="Receive(in RaftSender, FetchResult)"/> let in.</param>
    /// <param name="rows">Rows appended, in order, without restated ones (R9 c).</param>
    /// <param name="end">The end of the log now.</param>
    /// <param name="isRefused">The log could not take all that came: the rest is asked for later, not at once.</param>
    public void ItemsTaken(FetchResult result, IReadOnlyList<EpochRow> rows, Offset end, bool isRefused)
    {
        Invariant.Require(_isTaking);
        _isTaking = false;
        LogPosition before = AppendedPosition;
        foreach (EpochRow row in rows)
        {
            Invariant.Require(row.Epoch <= Epoch && row.Start >= before.Offset && row.Start <= end); // R10: none is newer, or elsewhere
            Table.Append(row);
            TakeLists();
        }

        Invariant.RequireAtMost(End, end);
        End = end;
        RaiseHighWatermark(Offset.Min(result.HighWatermark, End)); // R13: as far as the own log goes
        HasAllCommitted = HighWatermark == result.HighWatermark && Table.LastEpoch == Epoch && HighWatermark >= Table.LastStart;
        _asksWatermark &= !HasAllCommitted;
        _fetchDue |= AppendedPosition != before;
        if (isRefused)
        {
            _isRefusing = true;
            RetryIn(RefusedRetryTicks, null);
        }
    }

    /// <summary>
    /// A <see cref="RaftReady.Truncate"/> was carried out (R17).
    /// </summary>
    /// <param name="appended">The appended position now.</param>
    /// <param name="durable">The durable position now, a prefix of it.</param>
    public void Truncated(LogPosition appended, LogPosition durable)
    {
        Invariant.Require(_cut is { } ordered && appended <= ordered); // lower where a batch of several records lies across the cut
        Invariant.RequireAtMost(HighWatermark, appended.Offset);
        Invariant.RequireAtMost(durable, appended);
        _cut = null;
        Table.Truncate(appended);
        TakeLists();
        End = appended.Offset;
        Durable = durable;
        RequireBoundsOrdered();
        AskAnew();
    }

    /// <summary>A <see cref="RaftReady.Reset"/> was carried out: the log is empty and begins at <paramref name="start"/> (R26).</summary>
    public void ResetDone(LogPosition start)
    {
        Invariant.Require(_reset?.Position == start);
        Table.Reset(_reset!.Value); // S17, S18: the position is the pair
        _reset = null;
        TakeLists();
        LogStart = start.Offset;
        _itemStart = start.Offset;
        End = start.Offset;
        Durable = AppendedPosition;
        RaiseHighWatermark(start.Offset); // R13: what the leader has deleted was committed
        AskAnew();
    }

    /// <summary>A <see cref="RaftReady.StoreReadmitted"/> is durable: from now on this replica votes and counts (R24).</summary>
    public void ReadmissionStored()
    {
        IsReadmitted = true;
        _isStoringReadmission = false;
        _fetchDue = true;
    }

    /// <summary>It is stored that a later wish keeps this replica (R39). Its leader is told, for a change waits for that (R38).</summary>
    public void KeptFor(long change)
    {
        _madeFor = change;
        _fetchDue = true;
    }

    /// <summary>While it is held back, a replica reports its position and asks for no more items.</summary>
    public void HoldBack(bool isHeldBack)
    {
        _fetchDue |= _isHeldBack && !isHeldBack;
        _isHeldBack = isHeldBack;
    }

    /// <summary>
    /// Sends the present fetch again, because a connection came back or nothing was heard for long. A leader that resigned repeats that
    /// (R18).
    /// </summary>
    public void Refresh()
    {
        AskAnew();
        if (_farewell is { } farewell && farewell.Epoch == Epoch && Leader == NodeId.None)
        {
            SendToVoters(farewell);
        }
    }

    /// <summary>
    /// Asks the leader for its high watermark, even if this follower has the same one. The answer shows whether this replica has everything
    /// that is committed (<see cref="HasAllCommitted"/>).
    /// </summary>
    public void AskForWatermark()
    {
        _asksWatermark = true;
        AskAnew();
    }

    private bool Take(FetchResult result)
    {
        if (result.Readmit && !IsReadmitted && !_isStoringReadmission)
        {
            _isStoringReadmission = true;
            _storeReadmittedNext = true;
        }

        switch (result.Outcome)
        {
            case FetchOutcome.Diverging:
                OrderCut(result.Target);
                return false;
            case FetchOutcome.Reset when CountsAppended && result.Target.Offset < HighWatermark:
                GiveUp();
                return false;
            case FetchOutcome.Reset:
                // R26: a greater position, and nothing below the high watermark goes.
                Invariant.RequireAtMost(HighWatermark, result.Target.Offset);
                Invariant.Require(result.Target > AppendedPosition);
                _reset = new EpochRow(result.Target.Epoch, result.Target.Offset) { Lists = result.TargetLists };
                _resetNext = _reset;
                return false;
            default:
                _isTaking = true;
                return true;
        }
    }

    /// <summary>R17. The high watermark of such a result is not taken (R13, S12).</summary>
    private void OrderCut(LogPosition target)
    {
        bool isLost = CountsAppended && IsCommittedBehind(target);
        if (isLost)
        {
            GiveUp();
            return;
        }

        Invariant.RequireAtMost(Table.First.Epoch, target.Epoch);
        LogPosition cut = Table.CutAt(target.Epoch, target.Offset, End);
        if (cut.Offset < HighWatermark)
        {
            Invariant.Require(
                false,
                $"node {Leader} leads epoch {Epoch} without the records from offset {cut.Offset} on, and those in front of "
                + $"{HighWatermark} were committed: another node came back with an old copy of its disk, or without it, while this one "
                + "was away; copy this data directory before you change it, for it has them");
        }

        Invariant.Require(cut < AppendedPosition);
        _cut = cut;
        _truncateNext = target;
    }

    /// <summary>True when a cut there would remove something that is known to be committed, or reach before the files.</summary>
    private bool IsCommittedBehind(LogPosition target) =>
        target.Epoch < Table.First.Epoch
        || target.Offset < Table.First.Start
        || Table.CutAt(target.Epoch, target.Offset, End).Offset < HighWatermark;

    /// <summary>
    /// Gives the log up: records that were committed in memory alone were lost with the power elsewhere, and only the leader's log counts.
    /// </summary>
    private void GiveUp()
    {
        _isGivenUp = true;
        _giveUpNext = true;
    }

    /// <summary>The supposed leader answers that it does not lead. By R6 it never will in this epoch.</summary>
    private void ReceiveNotLeader(NodeId from, FetchResult result)
    {
        if (result.Epoch != Epoch)
        {
            return;
        }

        if (from == Leader && result.Leader != from)
        {
            LeaderGone(from);
        }

        FollowIfLeaderless(result.Leader);
    }

    private void ReceiveBeginEpoch(NodeId from)
    {
        if (FollowSender(from))
        {
            AskAnew(); // it is repeated because no fetch was heard
        }
    }

    /// <summary>A node says itself that it leads the present epoch. False when that cannot be so.</summary>
    private bool FollowSender(NodeId leader)
    {
        _goneLeader = NodeId.None; // it knows best
        if (Leader != NodeId.None && Leader != leader)
        {
            Breaches++; // OneLeaderPerEpoch
            return false;
        }

        FollowIfLeaderless(leader);
        return Leader == leader;
    }

    /// <summary>
    /// Follows a leader that another replica names, if none is known. That replica may not know yet that the leader is gone.
    /// </summary>
    private void FollowIfLeaderless(NodeId leader)
    {
        bool isOver = _endedEpoch == Epoch || leader == _goneLeader;
        if (Leader != NodeId.None || leader == NodeId.None || leader == _config.Self || isOver)
        {
            return;
        }

        BecomeFollower(leader);
        _isLeaderHeard = true;
        _timer.Stop();
        AskAnew();
    }

    private void BecomeFollower(NodeId leader)
    {
        if (IsInOffice)
        {
            _leadershipLost = true; // R18: producers that wait are told
            _rowNext = null;
            _timer.Restart();
        }

        Role = RaftRole.Follower;
        Leader = leader;
        _isLeaderHeard = false;
        _isPreVoting = false;
    }

    private void AskAnew()
    {
        _fetchDue = true;
        _wished = null;
        _retry.Ticks = 0;
        _isRefusing = false;
    }

    private void RetryIn(int ticks, LogPosition? at)
    {
        if (_retry.Ticks == 0 || at is null)
        {
            _retry = (ticks, at);
        }
    }

    private void TickRetry()
    {
        if (_retry.Ticks > 0 && --_retry.Ticks == 0 && (_retry.At is not { } at || at == AppendedPosition))
        {
            AskAnew();
        }
    }

    /// <summary>
    /// Sends a fetch with the present state; at most one is in flight. It shows the epoch, which must be durable first (R2).
    /// </summary>
    private void AddFetch()
    {
        if (!_fetchDue || Role != RaftRole.Follower || Leader == NodeId.None || IsLogChanging || !_persisted.Covers(HardState))
        {
            return;
        }

        bool wantsItems = !_isRefusing && !_isHeldBack && _wished != AppendedPosition;
        _wished = wantsItems ? AppendedPosition : _wished;
        _fetchDue = false;
        Offset known = _asksWatermark ? LogStart : HighWatermark; // a leader is silent about what is known already
        Send(Leader, new FetchRequest(Epoch, AppendedPosition, Durable, known, _seenRound, IsReadmitted, wantsItems, LogStart)
        {
            MadeFor = _madeFor,
            IsPatient = IsPatient,
        });
    }
}
