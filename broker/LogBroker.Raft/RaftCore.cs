using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// The consensus of one replica of one partition, as a pure state machine: events go in, effects come out of <see cref="TakeReady"/>. It
/// reads no clock, does no I/O and never sees records. Its caller, the "driver", does the I/O. The core owns the hard state, the epoch
/// markers (Raft's no-op entries), the log positions and the role. Rules are cited by their numbers in docs/internals/replication.md. There
/// is a partial file for each role, and for time, messages, serving, quiet partitions and leaving.
/// <para>
/// Failure policy: an event that contradicts the state is a bug of the driver and breaks an invariant. There are no expected failures here,
/// because a failed write or flush ends the process before it is reported (R10). Messages are untrusted: a stale one is fenced or
/// dropped, an impossible one is counted and ignored. One message is fatal: this epoch's leader ordering a truncation or reset that is
/// impossible, or that removes committed records (R17, R26). With memory durability the latter is not fatal, because the other replicas may
/// have lost those records in a power failure.
/// </para>
/// Ownership: one driver, one thread at a time.
/// </summary>
public sealed partial class RaftCore
{
    private readonly RaftConfig _config;

    private HardState _persisted;
    private readonly Outbox _outbox = new();
    private readonly ElectionTimer _timer;

    private HardState? _persistNext;
    private EpochMarker? _markerNext;
    private Offset? _highWatermarkNext;
    private bool _requestsWatermark;
    private bool _leadershipLost;
    private (RaftRole Role, NodeId Leader, Epoch Epoch) _published;
    private Offset _batchStart; // base offset of the batch that contains LogStart; a log cannot begin inside a batch

    /// <summary>Starts as follower without a leader, whatever the stored vote says (R6).</summary>
    public RaftCore(RaftConfig config, RecoveredReplica recovered)
    {
        Invariant.Require(config.Voters.Count > 0);
        Invariant.RequireAtMost(config.Voters.Count, RaftConfig.VotersMax);
        _config = config;
        HasVotingRights = config.HasVotingRights;
        _timer = new ElectionTimer(config.Seed, config.ElectionTicksMin, config.ElectionTicksMax);
        _reassignmentId = config.ReassignmentId;
        Epochs = new EpochTable(recovered.Markers);
        VoterConfig = Epochs.LastVoters ?? VoterSets.Of(config.Voters);
        _ballot = new Ballot(config.Self, VoterConfig, mayRollBack: false);
        _followers = new Followers(config.Self, VoterConfig);
        _leader = new LeaderState(config);
        Invariant.RequireAtMost(Epochs.LastStart, recovered.End);
        End = recovered.End;
        LogStart = recovered.LogStart;
        _batchStart = recovered.BatchStart ?? LogStart;
        Durable = AppendedPosition; // R20 (4): recovery has flushed what it kept
        HighWatermark = Offset.Max(LogStart, Offset.Min(recovered.HighWatermarkCheckpoint, End)); // R20 (5), S22
        HardState = InitialHardState(recovered, Epochs.LastEpoch);
        _persisted = HardState;
        _published = (Role, Leader, Epoch);
        Invariant.RequireAtMost(Epochs.LastEpoch, HardState.Epoch); // R20 (2): no marker is newer than what was stored
        _epochInDoubt = recovered.EpochInDoubt;
        EndDoubtIfCaughtUp();
        RequireBoundsOrdered();
    }

    /// <summary>The present hard state; the driver may not have persisted it yet.</summary>
    public HardState HardState { get; private set; }

    /// <summary>The role in <see cref="Epoch"/>.</summary>
    public RaftRole Role { get; private set; }

    /// <summary>The leader of <see cref="Epoch"/> if it is known.</summary>
    public NodeId Leader { get; private set; }

    /// <summary>The newest epoch known.</summary>
    public Epoch Epoch => HardState.Epoch;

    /// <summary>The epoch markers of the log.</summary>
    public EpochTable Epochs { get; }

    /// <summary>The voter sets of this log's last marker, committed or not (R31). The same object until a marker changes them.</summary>
    public VoterSets VoterConfig { get; private set; }

    /// <summary>True when this replica is in one of its voter sets; else it is a learner, as far as it knows.</summary>
    public bool IsVoter => VoterConfig.Contains(_config.Self);

    /// <summary>True when this log's last marker omits the replica, and is of a later reassignment than the replica's (R39).</summary>
    public bool IsRemoved => !IsVoter && VoterConfig.ReassignmentId > _reassignmentId;

    /// <summary>First offset kept.</summary>
    public Offset LogStart { get; private set; }

    /// <summary>The offset after the last record appended.</summary>
    public Offset End { get; private set; }

    /// <summary>The position after all appended log entries.</summary>
    public LogPosition AppendedPosition => new(Epochs.LastEpoch, End);

    /// <summary>The position after the log entries that are known to be flushed.</summary>
    public LogPosition Durable { get; private set; }

    /// <summary>Everything before it is committed. It may be above this replica's durable offset (R12).</summary>
    public Offset HighWatermark { get; private set; }

    /// <summary>
    /// True when the last fetch response showed that this follower's high watermark is its leader's, and that the leader knows all that was
    /// ever committed (R29).
    /// </summary>
    public bool HasAllCommitted { get; private set; }

    /// <summary>
    /// True when appended entries count as durable, for topics with durability=memory. An epoch's marker must still be durable before
    /// anything of that epoch counts.
    /// </summary>
    public bool CommitsBeforeFsync { get; private set; }

    /// <summary>
    /// False for a wiped or new replica until its leader has granted it voting rights, and they are stored (R23, R24, R37).
    /// </summary>
    public bool HasVotingRights { get; private set; }

    /// <summary>Messages that were ignored because their epoch is implausibly far ahead: their sender is faulty.</summary>
    public long ImplausibleEpochs { get; private set; }

    /// <summary>Messages ignored because they contradict what this replica knows for certain: a bug, to be logged (R11).</summary>
    public long Violations { get; private set; }

    /// <summary>False if <see cref="TakeReady"/> would return nothing. Much cheaper than that call, so it must name each effect.</summary>
    public bool MayHaveReady =>
        _fetchDue || !_outbox.IsEmpty || _highWatermarkNext is not null || _persistNext is not null || _markerNext is not null
        || _truncateNext is not null || _resetNext is not null || _leadershipLost || _abandonNext || _storeVotingRightsNext
        || _published != (Role, Leader, Epoch);

    /// <summary>Takes the effects since the last call.</summary>
    public RaftReady TakeReady()
    {
        AddFetch();
        HardState persisted = _persisted;
        var ready = new RaftReady
        {
            Persist = _persistNext,
            AppendMarker = _markerNext,
            HighWatermark = _highWatermarkNext,
            LeadershipLost = _leadershipLost,
            Messages = _outbox.DequeueSendable(persisted),
            Truncate = _truncateNext,
            Reset = _resetNext?.Position,
            ResetVoters = _resetNext?.VoterSets,
            AbandonLog = _abandonNext,
            StoreVotingRights = _storeVotingRightsNext,
            LeaderChanged = _published != (Role, Leader, Epoch),
        };
        _persistNext = null;
        _markerNext = null;
        _highWatermarkNext = null;
        _leadershipLost = false;
        _truncateNext = null;
        _resetNext = null;
        _abandonNext = false;
        _storeVotingRightsNext = false;
        _published = (Role, Leader, Epoch);
        return ready;
    }

    /// <summary>
    /// The hard state of a <see cref="RaftReady"/> is durable (R2). It may be older than the present one; states are confirmed in order.
    /// </summary>
    public void HardStatePersisted(HardState state)
    {
        Invariant.Require(state.Covers(_persisted) && HardState.Epoch >= state.Epoch);
        _persisted = state;
        if (Role == RaftRole.Candidate && state == HardState)
        {
            CountVote(_config.Self, IsInDoubtAbout(AppendedPosition));
        }
    }

    /// <summary>Reports a completed flush that began at this appended position (R10). Flushes may complete out of order.</summary>
    public void Flushed(LogPosition position)
    {
        Invariant.RequireAtMost(position, AppendedPosition);
        if (position > Durable)
        {
            Invariant.Require(Epochs.IsPrefix(position, End)); // the driver does not report a flush that a truncation overtook
            bool couldServe = MayServe;
            Durable = position;
            EndDoubtIfCaughtUp();
            _fetchDue |= Role == RaftRole.Follower; // report it to the leader
            CountSelf();
            if (!couldServe)
            {
                StartServing(); // R30: it waited until its marker was durable
            }
        }
    }

    /// <summary>Sets <see cref="CommitsBeforeFsync"/>. A high watermark that was reached stays.</summary>
    public void CommitBeforeFsync(bool commitsBeforeFsync)
    {
        CommitsBeforeFsync = commitsBeforeFsync;
        CountSelf();
    }

    /// <summary>
    /// How far the log start may advance towards <paramref name="wanted"/>: never beyond what is committed and flushed here, and never back
    /// (R26). Store the result, synced, before the files before it are deleted; then call <see cref="LogStartAdvanced"/>.
    /// </summary>
    public LogPosition LogStartFor(Offset wanted)
    {
        Offset start = Offset.Min(wanted, Offset.Min(HighWatermark, Durable.Offset));
        return Epochs.StartPosition(Offset.Max(start, LogStart));
    }

    /// <summary>The log start is stored (R26).</summary>
    /// <param name="start">The log start.</param>
    /// <param name="firstMarker">The epoch marker that the remaining files begin with.</param>
    /// <param name="batchStart">Base offset of the batch that the start lies in; null where that is the start itself.</param>
    public void LogStartAdvanced(LogPosition start, EpochMarker firstMarker, Offset? batchStart = null)
    {
        Invariant.RequireAtMost(LogStart, start.Offset);
        Invariant.RequireAtMost(start.Offset, Offset.Min(HighWatermark, Durable.Offset));
        _fetchDue |= Role == RaftRole.Follower && start.Offset > LogStart; // report it to the leader
        LogStart = start.Offset;
        _batchStart = batchStart ?? LogStart;
        Invariant.RequireAtMost(_batchStart, LogStart);
        Epochs.DropBefore(firstMarker);
        RequireBoundsOrdered();
        ResetPeersLeftBehind();
    }

    private HardState InitialHardState(RecoveredReplica recovered, Epoch lastEpoch)
    {
        if (recovered.HardState is { } stored)
        {
            return stored;
        }

        // R30, R40: a sole voter that lost its state store continues above every epoch in its log; R23 otherwise.
        Epoch epoch = HasVotingRights && VoterConfig.IsOnly(_config.Self) && lastEpoch > Epoch.None ? lastEpoch.Next : lastEpoch;
        return new HardState(epoch, NodeId.None, default);
    }

    /// <summary>R2: the message is sent when the hard state that it reveals is durable.</summary>
    private void Send(NodeId to, RaftMessage message) => _outbox.Add(to, message, HardState);

    private void SendToVoters(RaftMessage message)
    {
        foreach (NodeId voter in VoterConfig.All.Where(v => v != _config.Self))
        {
            Send(voter, message);
        }
    }

    /// <summary>R31: updates the voter sets after markers were added or removed.</summary>
    private void UpdateVoters()
    {
        VoterSets voterSets = Epochs.LastVoters ?? VoterSets.Of(_config.Voters);
        if (voterSets != VoterConfig)
        {
            VoterConfig = voterSets;
            _isPreVoting = false;
        }
    }

    private void RaiseHighWatermark(Offset to)
    {
        if (to > HighWatermark)
        {
            HighWatermark = to;
            _highWatermarkNext = to;
            RequireBoundsOrdered();
        }
    }

    private void RequireBoundsOrdered()
    {
        Invariant.RequireAtMost(LogStart, HighWatermark);
        Invariant.RequireAtMost(HighWatermark, End);
        Invariant.RequireAtMost(LogStart, Durable.Offset);
        Invariant.RequireAtMost(Durable, AppendedPosition);
    }
}
