using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>The follower role, in which every replica starts: fetches, applies responses and truncates its log.</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
public sealed partial class RaftCore
{
    private const int DroppedRetryTicks = 2;
    private const int RefusedRetryTicks = 10;
    private const int FlushWaitTicksMax = 2;

    private long _seenLeadershipCheck;
    private bool _fetchDue;
    private int _flushWaitTicks; // until the fetch that waits for a flush is sent without it
    private LogPosition? _requestedAt; // log entries were requested at this position
    private (int Ticks, LogPosition? At) _retry; // fetches again after this many ticks; with a position, only if the log still ends there
    private bool _isAppendRefused;
    private bool _isFetchPaused;
    private long _reassignmentId;
    private bool _isAppending;
    private LogPosition? _truncation;
    private EpochMarker? _reset;
    private LogPosition? _truncateNext;
    private EpochMarker? _resetNext;
    private bool _abandonNext;
    private bool _isAbandoned;
    private bool _storeVotingRightsNext;
    private bool _isStoringVotingRights;

    /// <summary>Set while no consumer reads from this follower, so its leader may defer high watermark updates (R13).</summary>
    public bool AcceptsDeferredWatermark { get; set; }

    /// <summary>
    /// True while the driver (the core's caller) changes the log. Until it reports completion, responses are ignored and no fetch is sent.
    /// </summary>
    private bool IsLogChanging => _isAppending || _truncation is not null || _reset is not null || _isAbandoned;

    /// <summary>The leader reported to peers: itself, or a reachable one. An unreachable one must not block an election (R5).</summary>
    private NodeId KnownLeader => IsLeader || _isLeaderReachable ? Leader : NodeId.None;

    /// <summary>
    /// Handles a fetch response. If it returns true, the driver appends the response's log entries, if any, and must then call
    /// <see cref="EntriesAppended"/>.
    /// </summary>
    public bool Receive(in RaftSender from, FetchResult result)
    {
        if (!CheckEpoch(from, result) || result.RequesterDirectory != _config.SelfDirectory)
        {
            return false;
        }

        if (result.Outcome == FetchOutcome.NotLeader)
        {
            ReceiveNotLeader(from.Node, result);
            return false;
        }

        // R16: accept only responses from this epoch's leader.
        if (Role != RaftRole.Follower || from.Node != Leader)
        {
            return false;
        }

        if (result.LeadershipCheck > _seenLeadershipCheck)
        {
            _seenLeadershipCheck = result.LeadershipCheck; // R22: even from a response that is dropped for its position
            _fetchDue = true;
        }

        if (IsLogChanging)
        {
            return false;
        }

        bool matchesPosition = result.RequestedPosition == AppendedPosition;
        if (!matchesPosition)
        {
            // R16, S13: epoch and offset must match. Refetch unless an in-flight response comes first, so duplicates do not multiply.
            RetryIn(DroppedRetryTicks, AppendedPosition);
            return false;
        }

        return ApplyFetchResult(result);
    }

    /// <summary>Reports that the log entries of a fetch response were appended.</summary>
    /// <param name="result">The result that <see cref="Receive(in RaftSender, FetchResult)"/> accepted.</param>
    /// <param name="markers">The epoch markers appended, in order, without the copies that start a segment (R9 c).</param>
    /// <param name="end">The end of the log now.</param>
    /// <param name="isRefused">The log could not append all entries; the rest is requested after a delay.</param>
    /// <param name="isSmall">
    /// The entries are few, and a flush follows. A follower that was idle then sends one fetch after that flush, instead of one before
    /// and one after it. It waits for at most two ticks.
    /// </param>
    public void EntriesAppended(FetchResult result, IReadOnlyList<EpochMarker> markers, Offset end, bool isRefused, bool isSmall = false)
    {
        Invariant.Require(_isAppending);
        _isAppending = false;
        LogPosition before = AppendedPosition;
        foreach (EpochMarker marker in markers)
        {
            Invariant.Require(marker.Epoch <= Epoch && marker.Start >= before.Offset && marker.Start <= end); // R10: no later epoch, no gap
            Epochs.Append(marker);
            UpdateVoters();
        }

        Invariant.RequireAtMost(End, end);
        End = end;
        RaiseHighWatermark(Offset.Min(result.HighWatermark, End)); // R13: capped at the local log end
        HasAllCommitted = HighWatermark == result.HighWatermark && Epochs.LastEpoch == Epoch && HighWatermark >= Epochs.LastStart;
        _requestsWatermark &= !HasAllCommitted;
        if (AppendedPosition != before)
        {
            bool awaitsFlush = isSmall && !CommitsBeforeFsync && markers.Count == 0 && Durable == before && End >= result.HighWatermark;
            _flushWaitTicks = awaitsFlush ? FlushWaitTicksMax : 0;
            _fetchDue |= !awaitsFlush;
        }

        if (isRefused)
        {
            _isAppendRefused = true;
            RetryIn(RefusedRetryTicks, null);
        }
    }

    /// <summary>A <see cref="RaftReady.Truncate"/> was carried out (R17).</summary>
    /// <param name="appended">The appended position now.</param>
    /// <param name="durable">The durable position now, a prefix of it.</param>
    public void Truncated(LogPosition appended, LogPosition durable)
    {
        Invariant.Require(_truncation is { } requested && appended <= requested); // lower if a batch spans the truncation point
        Invariant.RequireAtMost(HighWatermark, appended.Offset);
        Invariant.RequireAtMost(durable, appended);
        _truncation = null;
        Epochs.Truncate(appended);
        UpdateVoters();
        End = appended.Offset;
        Durable = durable;
        RequireBoundsOrdered();
        Refetch();
    }

    /// <summary>A <see cref="RaftReady.Reset"/> was carried out: the log is empty and begins at <paramref name="start"/> (R26).</summary>
    public void ResetDone(LogPosition start)
    {
        Invariant.Require(_reset?.Position == start);
        Epochs.Reset(_reset!.Value); // S17, S18: the position is the pair
        _reset = null;
        UpdateVoters();
        LogStart = start.Offset;
        _batchStart = start.Offset;
        End = start.Offset;
        Durable = AppendedPosition;
        EndDoubtIfCaughtUp();
        RaiseHighWatermark(start.Offset); // R13: what the leader has deleted was committed
        Refetch();
    }

    /// <summary>True once the leader has granted voting rights, also before they are stored (R24).</summary>
    public bool IsGrantedVotingRights => HasVotingRights || _isStoringVotingRights;

    /// <summary>A <see cref="RaftReady.StoreVotingRights"/> is durable: from now on this replica votes and counts (R24).</summary>
    public void VotingRightsStored()
    {
        HasVotingRights = true;
        _isStoringVotingRights = false;
        _fetchDue = true;
    }

    /// <summary>
    /// Reports that the replica has stored the id of a later reassignment that includes it (R39). The leader waits for that id (R38).
    /// </summary>
    public void OnKeptByReassignment(long reassignmentId)
    {
        _reassignmentId = reassignmentId;
        _fetchDue = true;
    }

    /// <summary>Pauses or resumes fetching. A paused replica still reports its position, but requests no log entries.</summary>
    public void PauseFetching(bool isPaused)
    {
        _fetchDue |= _isFetchPaused && !isPaused;
        _isFetchPaused = isPaused;
    }

    /// <summary>Resends the fetch after a reconnect. A leader that resigned resends its resignation (R18).</summary>
    public void Refresh()
    {
        Refetch();
        if (_resignation is { } resignation && resignation.Epoch == Epoch && Leader == NodeId.None)
        {
            SendToVoters(resignation);
        }
    }

    /// <summary>
    /// Asks the leader for its high watermark, even if this follower has the same one. The response shows whether this replica has
    /// everything that is committed (<see cref="HasAllCommitted"/>).
    /// </summary>
    public void RequestWatermark()
    {
        _requestsWatermark = true;
        Refetch();
    }

    private bool ApplyFetchResult(FetchResult result)
    {
        if (result.GrantsVotingRights && !HasVotingRights && !_isStoringVotingRights)
        {
            _isStoringVotingRights = true;
            _storeVotingRightsNext = true;
        }

        switch (result.Outcome)
        {
            case FetchOutcome.Diverging:
                RequestTruncation(result.Target);
                return false;
            case FetchOutcome.Reset when CommitsBeforeFsync && result.Target.Offset < HighWatermark:
                AbandonLog();
                return false;
            case FetchOutcome.Reset:
                // R26: the reset moves forward, to the high watermark or beyond.
                Invariant.RequireAtMost(HighWatermark, result.Target.Offset);
                Invariant.Require(result.Target > AppendedPosition);
                _reset = new EpochMarker(result.Target.Epoch, result.Target.Offset) { VoterSets = result.TargetVoters };
                _resetNext = _reset;
                return false;
            default:
                ReceiveConfirmation(result);
                _isAppending = true;
                return true;
        }
    }

    /// <summary>R17: requests a truncation. The high watermark of a diverging response is ignored (R13, S12).</summary>
    private void RequestTruncation(LogPosition target)
    {
        bool isLost = CommitsBeforeFsync && IsCommittedAfter(target);
        if (isLost)
        {
            AbandonLog();
            return;
        }

        Invariant.RequireAtMost(Epochs.First.Epoch, target.Epoch);
        LogPosition newEnd = Epochs.TruncationPoint(target.Epoch, target.Offset, End);
        if (newEnd.Offset < HighWatermark)
        {
            Invariant.Require(
                false,
                $"node {Leader} leads epoch {Epoch} without the records from offset {newEnd.Offset} on, and those before "
                + $"{HighWatermark} were committed: another node came back with a stale or empty data directory, while this one "
                + "was away; back up this data directory before you change it, because it has those records");
        }

        Invariant.Require(newEnd < AppendedPosition);
        _truncation = newEnd;
        _truncateNext = target;
    }

    /// <summary>True when truncating there would remove committed records, or reach before the first segment.</summary>
    private bool IsCommittedAfter(LogPosition target) =>
        target.Epoch < Epochs.First.Epoch
        || target.Offset < Epochs.First.Start
        || Epochs.TruncationPoint(target.Epoch, target.Offset, End).Offset < HighWatermark;

    /// <summary>Abandons the log: other replicas lost memory-only commits in a power failure, and the leader's log wins.</summary>
    private void AbandonLog()
    {
        _isAbandoned = true;
        _abandonNext = true;
    }

    /// <summary>Handles a "not leader" response from the presumed leader. By R6 that node will never lead this epoch again.</summary>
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
            Refetch(); // the leader repeats it because no fetch arrived
        }
    }

    /// <summary>Follows a node that itself claims to lead the current epoch. False if that is impossible.</summary>
    private bool FollowSender(NodeId leader)
    {
        _goneLeader = NodeId.None; // its own claim overrides what was assumed
        if (Leader != NodeId.None && Leader != leader)
        {
            Violations++; // OneLeaderPerEpoch
            return false;
        }

        FollowIfLeaderless(leader);
        return Leader == leader;
    }

    /// <summary>Follows a leader named by another replica, if none is known. That replica may not know the leader is gone.</summary>
    private void FollowIfLeaderless(NodeId leader)
    {
        bool isLeaderGone = _endedEpoch == Epoch || leader == _goneLeader;
        if (Leader != NodeId.None || leader == NodeId.None || leader == _config.Self || isLeaderGone)
        {
            return;
        }

        BecomeFollower(leader);
        _isLeaderReachable = true;
        _timer.Stop();
        Refetch();
    }

    private void BecomeFollower(NodeId leader)
    {
        if (HoldsLeadership)
        {
            _leadershipLost = true; // R18: waiting producers are notified
            _markerNext = null;
            _timer.Restart();
        }

        Role = RaftRole.Follower;
        Leader = leader;
        _isLeaderReachable = false;
        _isPreVoting = false;
    }

    private void Refetch()
    {
        _fetchDue = true;
        _requestedAt = null;
        _retry.Ticks = 0;
        _isAppendRefused = false;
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
        if (_flushWaitTicks > 0 && --_flushWaitTicks == 0)
        {
            _fetchDue = true;
        }

        if (_retry.Ticks > 0 && --_retry.Ticks == 0 && (_retry.At is not { } at || at == AppendedPosition))
        {
            Refetch();
        }
    }

    /// <summary>Sends a fetch with the current state; at most one is in flight. Its epoch must be durable first (R2).</summary>
    private void AddFetch()
    {
        if (!_fetchDue || Role != RaftRole.Follower || Leader == NodeId.None || IsLogChanging || !_persisted.Covers(HardState))
        {
            return;
        }

        bool wantsEntries = !_isAppendRefused && !_isFetchPaused && _requestedAt != AppendedPosition;
        if (wantsEntries)
        {
            _requestedAt = AppendedPosition;
        }

        _fetchDue = false;
        _flushWaitTicks = 0;
        Offset known = _requestsWatermark ? LogStart : HighWatermark; // the leader sends only a high watermark above this
        Send(Leader, new FetchRequest(
            Epoch, AppendedPosition, Durable, known, _seenLeadershipCheck, HasVotingRights, wantsEntries, LogStart)
        {
            ReassignmentId = _reassignmentId,
            AcceptsDeferredWatermark = AcceptsDeferredWatermark,
            Repetition = NumberNextFetch(),
        });
    }
}
