using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <summary>The model of one replica, across all restarts of its node. Not thread-safe.</summary>
internal sealed partial class SimReplica(SimCluster cluster, SimNode node, SimPartition partition)
{
    private readonly SimVoterChecks _seat = new(node, partition);
    private SimLogModel? _log;
    private LogBounds? _bounds;
    private LogEpochs? _epochs;
    private LogPosition _durable;
    private Offset _highWatermark;
    private Epoch _epoch;
    private RaftRole _role;
    private Epoch _countedMarker;
    private bool _isUnreadable;
    private bool _mayBeCut;
    private int _compactions;

    public SimPartition Partition => partition;

    public NodeId Node => node.Id;

    /// <summary>The replica of the current process, or null.</summary>
    public PartitionReplica? Live { get; private set; }

    /// <summary>True while its contents are exempt from the checks, because its disk was lost or damaged.</summary>
    public bool IsExempt { get; set; }

    public LogPosition Position => _isUnreadable ? _bounds!.Appended : _log?.Position ?? LogPosition.Zero;

    public Offset HighWatermark => _highWatermark;

    public Offset DurableEnd => _durable.Offset;

    /// <summary>Zero if the replica was never opened, or was deleted.</summary>
    public Offset LogStart => _log is null ? Offset.Zero : _bounds!.LogStart;

    /// <summary>True while it leads and does not know yet what earlier leaders committed.</summary>
    public bool IsLeaderInWaiting => Live is { } live && live.Core.Role == RaftRole.Leader && !live.View.Serves;

    /// <summary>True while it leads and knows what earlier leaders committed.</summary>
    public bool Serves => Live is { View.Serves: true };

    /// <summary>True while it is open but not yet readmitted as a voter.</summary>
    public bool WaitsForVote => Live is { } live && !live.Core.HasVotingRights;

    /// <summary>True while it is open, may vote, and its log is known.</summary>
    public bool CanVote => Live is { HasFullVote: true } && !IsExempt && !_isUnreadable;

    public bool IsDamaged => Live?.Log.CloseReason is not null;

    /// <summary>True when it counts as a voter, and its node knows that its data directory is not stale.</summary>
    private bool HasVotingRights => Live!.Core.HasVotingRights && node.Broker is { MayParticipate: true };

    /// <summary>A process recovered it.</summary>
    public void Started(PartitionReplica replica)
    {
        SimLogModel? before = _log;
        Live = replica;
        _bounds = replica.Log.Bounds;
        _epochs = replica.Log.Epochs;
        _compactions = 0;
        _log = new SimLogModel(node.Disk, replica.Log.Directory, partition) { DeletedUpto = _bounds.LogStart };
        partition.Compaction?.DeletedUpto = Offset.Max(partition.Compaction.DeletedUpto, _bounds.LogStart);
        if (_wasDamaged || node.IsDamaged)
        {
            partition.Compaction?.RepairedFrom = Offset.Max(partition.Compaction.RepairedFrom, _bounds.LogStart);
        }

        _isUnreadable = partition.IsDeleted || (!TryRebuild(_bounds) && !TryAdvance(before, _bounds));
        _outlivedDeletion = _bounds.End > _bounds.LogStart && !replica.Core.HasVotingRights && (_outlivedDeletion || _seat.WasDeleted);
        RecordLoss(before);
        OnOpenedAfterDamage(replica);
        if (before is not null && !IsExempt && !partition.IsDeleted)
        {
            int durable = before.CountUpto(_durable);
            ulong chain = durable > 0 ? before.Items[durable - 1].Chain : 0;
            if (durable > 0 && !_mayBeCut && _durable > _log.Start && !_log.Has(_durable, chain))
            {
                throw new SimViolation(
                    "DurableIsPrefix", $"{partition.Name}: node {node.Id} had {_durable} durable and recovered {_bounds.Appended}");
            }
        }

        _durable = _bounds.Durable;
        RequireMarkerBeforeCheckpoint(_bounds);

        // A single node may commit while it starts, which the next observation then records.
        bool hasLed = cluster.IsStandalone && replica.Core.Role == RaftRole.Leader;
        _highWatermark = hasLed ? Offset.Min(_bounds.HighWatermark, partition.CommittedEnd) : _bounds.HighWatermark;
        _role = RaftRole.Follower;
        _epoch = replica.Core.Epoch;
        _countedMarker = Epoch.None;
        _seat.Started(replica, IsExempt || cluster.Checks.IsDeletionCommitted(partition));
        Note("recovered");
    }

    /// <summary>Checks whether the closed replica was deleted (R39). It holds no records from then on.</summary>
    /// <returns>True when it was.</returns>
    public bool TakeDeletion()
    {
        if (_log is null || IsExempt || partition.IsDeleted || !_seat.IsVacated)
        {
            return false;
        }

        if (_wasDamaged && node.Disk.PeekHasDirectory(Directory))
        {
            IsExempt = true; // it has given up its vote, and is rebuilt as a new replica
            return false;
        }

        cluster.Trace.Note("deleted", node.Id.Value, text: partition.Name.Topic, details: partition.Name.ToString());
        _log = null;
        _lostWithPower.Clear();
        _seat.Vacate();
        return true;
    }

    /// <summary>
    /// Records that the process died. If that was during a step, a follower may have been truncating, which removes even durable entries
    /// (R17). CommittedIsDurable checks that nothing committed was removed.
    /// </summary>
    public void Died(bool isInStep)
    {
        Live = null;
        _mayBeCut = isInStep && _role != RaftRole.Leader;
    }

    /// <summary>Checks the changes since the last step. True if they may affect what is durable.</summary>
    public bool Observe(bool isWhole)
    {
        if (partition.IsDeleted)
        {
            return false; // its files and votes are being deleted, and no guarantee applies any more
        }

        _seat.TakeBallot(Live!.Core.HardState);
        IsInDoubt = Live.Core.IsInDoubt;
        OnLogAbandoned(Live.Log.CloseReason);
        if (Live.Log.CloseReason is null || !node.IsDamaged)
        {
            return ObserveNow(isWhole);
        }

        IsExempt = true; // it gives up its vote, and is rebuilt as a new replica
        ObserveDamaged();
        return true;
    }

    /// <summary>Records what it committed or flushed in the step in which it was closed for a repair.</summary>
    public void ObserveLastCommit()
    {
        if (!partition.IsDeleted && IsDamaged && Live!.Log.Bounds is var bounds
            && (_role == RaftRole.Leader ? bounds.HighWatermark > _highWatermark : bounds.Durable > _durable))
        {
            ObserveDamaged();
        }
    }

    private void ObserveDamaged()
    {
        try
        {
            ObserveNow(isWhole: false);
        }
        catch (SimViolation)
        {
            // Best effort: check what it did in this step before it detected the damage.
        }
    }

    private bool ObserveNow(bool isWhole)
    {
        PartitionReplica replica = Live!;
        RaftCore core = replica.Core;
        LogBounds bounds = replica.Log.Bounds;
        bool hasCompacted = isWhole && replica.Log.Compactions != _compactions;
        bool hasMoved = hasCompacted || !ReferenceEquals(bounds, _bounds) || !ReferenceEquals(replica.Log.Epochs, _epochs);
        bool hasChanged = core.Role != _role || core.Epoch != _epoch || core.CommittedEpoch != _countedMarker || _seat.HasVoteChanged(core)
            || (IsExempt && HasVotingRights && !node.IsDamaged && !IsGivenUp);
        if (!hasMoved && !hasChanged)
        {
            return false;
        }

        // A crash during a truncation leaves the epoch table and the log bounds inconsistent.
        bool isConsistent = isWhole || replica.Log.Epochs.Last == bounds.Appended.Epoch;
        (Epoch markerBefore, Epoch epochBefore, Epoch countedBefore, RaftRole roleBefore) = (Position.Epoch, _epoch, _countedMarker, _role);
        if (hasMoved && isConsistent)
        {
            Follow(replica.Log, bounds);
        }

        if (core.Violations > 0)
        {
            throw new SimViolation(
                "DurableMarkerImpliesMatch",
                $"{partition.Name}: node {node.Id} met something that cannot be, as leader or follower of {core.Epoch}");
        }

        // One step may raise the watermark and give up leadership.
        Epoch ledEpoch = _role == RaftRole.Leader ? _epoch : Epoch.None;
        if (hasChanged)
        {
            TakeRole(core);
        }

        // A wiped replica is subject to the checks again once it is readmitted.
        IsExempt &= !HasVotingRights || node.IsDamaged || IsGivenUp || !HoldsItsPart();
        if (bounds.HighWatermark > _highWatermark)
        {
            Expose(core, bounds.HighWatermark, core.Role == RaftRole.Leader ? core.Epoch : ledEpoch);
        }
        else if (bounds.HighWatermark < _highWatermark)
        {
            throw new SimViolation(
                "HighWatermarkMonotonic", $"{partition.Name}: node {node.Id} went from {_highWatermark} to {bounds.HighWatermark}");
        }

        if (hasCompacted)
        {
            FollowCompaction(replica.Log); // after recording this step's commits
        }

        if (isWhole && node.State != SimNodeState.Stopping)
        {
            RequireAgreement(core, bounds);
        }

        if (hasChanged || Position.Epoch != markerBefore)
        {
            bool isStep = _seat.TakeVote(core, epochBefore)
                || (roleBefore == RaftRole.Leader && _role == RaftRole.Candidate)
                || (Position.Epoch != markerBefore && partition.Voters.IsChange(Position.Epoch))
                || (_countedMarker != countedBefore && partition.Voters.IsChange(_countedMarker));
            OnVotersChanged(isWhole, isStep);
        }

        return true;
    }

    /// <summary>Handles a change of its last epoch marker, role or vote.</summary>
    private void OnVotersChanged(bool isWhole, bool isStepOfChange)
    {
        if (isWhole && !_isUnreadable && Live!.Log.CloseReason is null && node.State != SimNodeState.Stopping)
        {
            _seat.RequireVoterSetsOf(Position.Epoch, Live);
            cluster.Checks.RequireNotStuck(partition);
        }

        if (isStepOfChange)
        {
            cluster.Checks.StepOfChange?.Invoke(node);
        }
    }

    /// <summary>True when a prefix survives a power cut here, or this replica cannot help to elect a leader that lacks it.</summary>
    public bool HoldsDurably((LogPosition Position, ulong Chain) prefix) => IsExempt || IsInDoubt || Holds(prefix);

    /// <summary>True when a prefix survives a power cut here, if flipped bits are disregarded.</summary>
    public bool Holds((LogPosition Position, ulong Chain) prefix) =>
        (_log is not null && !_isUnreadable && _durable >= prefix.Position && _log.Has(prefix.Position, prefix.Chain));

    /// <summary>Reads the whole log. False when it is damaged, which is allowed only after a bit flip.</summary>
    private bool TryRebuild(LogBounds bounds)
    {
        try
        {
            _log!.Rebuild(bounds.Start, bounds.Appended);
            return true;
        }
        catch (SimViolation) when (node.IsDamaged)
        {
            return false;
        }
    }

    /// <summary>After a bit flip, the replica still counts as holding the original records until the broker detects the damage.</summary>
    private bool TryAdvance(SimLogModel? before, LogBounds bounds)
    {
        if (before is null || (before.Position > bounds.Appended && before.CountUpto(bounds.Appended) < 0))
        {
            return false;
        }

        try
        {
            if (before.Position > bounds.Appended)
            {
                before.Cut(bounds.Appended);
            }

            before.ReadUpto(bounds.Appended);
        }
        catch (SimViolation) when (node.IsDamaged)
        {
            return false;
        }

        _log = before;
        return true;
    }

    /// <summary>Rereads the log and checks the compacted batches against the originals.</summary>
    private void FollowCompaction(PartitionLog log)
    {
        _compactions = log.Compactions;
        LogBounds bounds = _bounds!;
        if (_isUnreadable)
        {
            return;
        }

        SimLogModel before = _log!;
        _log = new SimLogModel(node.Disk, log.Directory, partition) { DeletedUpto = bounds.LogStart };
        if (!TryRebuild(bounds))
        {
            _log = before;
        }
        else if (_log.Position != before.Position || _log.Chain != before.Chain)
        {
            throw new SimViolation(
                "CompactionKeepsTheNewest", $"{partition.Name}: node {node.Id} was at {before.Position} and is at {_log.Position}");
        }

        cluster.CompactionsSeen++;
        Note("compacted");
    }

    private void Follow(PartitionLog log, LogBounds bounds)
    {
        partition.Compaction?.DeletedUpto = Offset.Max(partition.Compaction.DeletedUpto, bounds.LogStart);
        if (_isUnreadable)
        {
            _isUnreadable = !TryRebuild(bounds);
            (_bounds, _epochs, _durable) = (bounds, log.Epochs, bounds.Durable);
            return;
        }

        SimLogModel shadow = _log!;
        bool isReset = bounds.Start > shadow.Position;
        if (isReset)
        {
            partition.Resets++;
            shadow.Rebuild(bounds.Start, bounds.Appended);
        }
        else
        {
            LogPosition kept = KeptOf(shadow, log.Epochs, bounds);
            if (kept < shadow.Position)
            {
                if (kept.Offset < _highWatermark)
                {
                    throw new SimViolation(
                        "TruncationAboveHighWatermark",
                        $"{partition.Name}: node {node.Id} cut {shadow.Position} to {kept}, below its high watermark {_highWatermark}");
                }

                shadow.Cut(kept);
                Note("cut");
            }

            shadow.ReadUpto(bounds.Appended);
        }

        if (bounds.Durable.Epoch > _durable.Epoch)
        {
            RequireMarkerBeforeCheckpoint(bounds);
        }

        _bounds = bounds;
        _epochs = log.Epochs;
        _durable = bounds.Durable;
        if (shadow.CountUpto(_durable) < 0)
        {
            throw new SimViolation("DurableIsPrefix", $"{partition.Name}: node {node.Id} names {_durable} durable, which is no prefix");
        }

        ForgetLostThatIsBack();

        Note("log");
    }

    /// <summary>
    /// The position up to which the log is unchanged: before any epoch marker missing from its table, and within its end.
    /// </summary>
    private static LogPosition KeptOf(SimLogModel shadow, LogEpochs epochs, LogBounds bounds)
    {
        LogPosition kept = shadow.Position;
        for (int i = shadow.Items.Count - 1; i >= 0; i--)
        {
            SimLogEntry item = shadow.Items[i];
            bool isGone = item.Position > bounds.Appended || (item.IsEpochMarker && !epochs.Has(item.Position.Epoch));
            if (isGone)
            {
                kept = i == 0 ? shadow.Start : shadow.Items[i - 1].Position;
            }
            else if (item.IsEpochMarker)
            {
                break; // markers before a surviving one survive too
            }
        }

        return kept;
    }

    private void TakeRole(RaftCore core)
    {
        bool isNewLeader = core.Role == RaftRole.Leader && (_role != RaftRole.Leader || core.Epoch != _epoch);
        if (core.Epoch < _epoch)
        {
            throw new SimViolation("EpochMonotonic", $"{partition.Name}: node {node.Id} went from epoch {_epoch} to {core.Epoch}");
        }

        (_role, _epoch) = (core.Role, core.Epoch);
        string details = cluster.Trace.IsText
            ? $"{partition.Name} {_role} {Live!.VoterConfig}{(core.HasVotingRights ? "" : " no vote")}" : "";
        cluster.Trace.Note("role", node.Id.Value, (long)_role, _epoch.Value, core.Leader.Value, partition.Name.Topic, details);
        if (isNewLeader && !_isUnreadable)
        {
            partition.Leads(_epoch, node.Id, node.Lives, _log!);
        }

        // One step may commit the epoch marker and campaign for the next epoch.
        if (core.CommittedEpoch == _countedMarker)
        {
            return;
        }

        _countedMarker = core.CommittedEpoch;
        partition.Voters.OnCommitted(_countedMarker);
        if (!_isUnreadable && core.Epochs.LastEpoch == _countedMarker)
        {
            partition.Commit(_log!, new LogPosition(_countedMarker, core.Epochs.LastStart), _countedMarker, node.Id);
        }
    }

    private void Expose(RaftCore core, Offset highWatermark, Epoch ledEpoch)
    {
        _highWatermark = highWatermark;
        if (_isUnreadable)
        {
            return;
        }

        if (ledEpoch > Epoch.None && core.Epochs.LastEpoch == ledEpoch && highWatermark >= core.Epochs.LastStart)
        {
            partition.Commit(_log!, new LogPosition(ledEpoch, highWatermark), ledEpoch, node.Id);
        }

        partition.RequireSame(_log!, node.Id, highWatermark);
    }

    private void RequireAgreement(RaftCore core, LogBounds bounds)
    {
        bool agree = Live!.Log.CloseReason is not null
            || (core.AppendedPosition == bounds.Appended && core.HighWatermark == bounds.HighWatermark
                && core.LogStart == bounds.LogStart && core.Durable == bounds.Durable);
        if (!agree)
        {
            throw new SimViolation(
                "CoreAgreesWithLog",
                $"{partition.Name}: node {node.Id} has {core.LogStart} {core.HighWatermark} {core.Durable} {core.AppendedPosition}, "
                + $"its log {bounds.LogStart} {bounds.HighWatermark} {bounds.Durable} {bounds.Appended}");
        }
    }

    private void Note(string what) => cluster.Trace.Note(
        what, node.Id.Value, _bounds!.Appended.Offset.Value, _bounds.Durable.Offset.Value, _bounds.HighWatermark.Value,
        partition.Name.Topic,
        cluster.Trace.IsText ? $"{partition.Name} {_bounds.Appended} durable {_bounds.Durable} hw {_bounds.HighWatermark}" : "");
}
