using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Opens and repairs the logs of closed replicas. A damaged log stays as it is until its caller has evidence that allows a change (R21, R40
/// and R57 in docs/internals/replication.md). Stateless; never called concurrently for the same partition. Throws the disk's failures.
/// Invariant: a voter that may lose committed entries first gives up its voting rights, or is in doubt, unless it is the only one.
/// </summary>
public sealed class ReplicaLogs(LocalNode self, LogEnvironment logs, DataDirectory directory)
{
    private readonly ReplicaIdentities _identities = new(self, logs, directory);

    /// <summary>A clock that no peer has confirmed must not date records: if it is behind, they would expire at once (R60).</summary>
    private long NowMs => self.AppendTime is { Certainty: TimeCertainty.Final } now ? now.Ms : -1;

    internal ClosedLog Of(PartitionInfo partition) =>
        Of(partition.Id, directory.PathOf(partition.Topic.Name, partition.Topic.Id, partition.Index), partition.Topic.Config);

    public ClosedLog Of(PartitionId id, string path, TopicConfig config) => new(logs, id, path, config, NowMs);

    public Epoch? StoredEpochOf(PartitionId id) => HardStateStore.Load(logs.State, id)?.Epoch;

    /// <summary>True if a closed replica has voting rights, and is not in doubt (R68).</summary>
    internal bool HasFullVote(PartitionInfo partition)
    {
        LogEpochs epochs = Of(partition).LoadEpochs();
        return HasFullVote(partition.Id, _identities.Of(partition), epochs.Last, partition.VoterSetsOf(epochs.LastVoters));
    }

    /// <summary>The same for a log that ends in this epoch, with these voter sets.</summary>
    public bool HasFullVote(PartitionId id, ReplicaIdentity identity, Epoch last, VoterSets sets) =>
        Votes.IsFull(identity.HasVotingRights, StoredDoubt.Exists(logs.State, id, last), sets.IsOnly(self.Id));

    /// <summary>An offset before which a closed log is committed. A sole voter has committed all that it has flushed.</summary>
    internal Offset CommittedEndOf(PartitionInfo partition)
    {
        ClosedLog closed = Of(partition);
        return self.IsStandalone || partition.VoterSetsOf(closed.LoadEpochs().LastVoters).IsOnly(self.Id)
            ? closed.LoadCheckpoint()
            : HardStateStore.LoadHighWatermark(logs.State, partition.Id);
    }

    /// <summary>True if the stored epoch does not show that this replica has applied the partition's last recovery (R59).</summary>
    internal bool IsRecoveryDue(PartitionInfo partition) => partition.Topic.LastRecoveryOf(partition.Index) is { Source: not null } recovery
        && (StoredEpochOf(partition.Id) ?? Epoch.None) < recovery.Position.Epoch;

    /// <summary>Returns the log, or why it stays closed.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="known">The reason for which its last replica was closed, or null.</param>
    /// <param name="isDirectoryNew">See <see cref="LogOpenOptions.IsDirectoryNew"/>.</param>
    internal LogOpening Open(PartitionInfo partition, CloseReason? known, bool isDirectoryNew)
    {
        ClosedLog closed = Of(partition);
        LogOpenOptions options = closed.Options with { IsDirectoryNew = isDirectoryNew };
        if (self.IsStandalone)
        {
            // It wrote every epoch marker itself, so one above the stored epoch only means that the state store is older than the log.
            return known is LogDamage ? new LogOpening(null, known, new RecoveryReport()) : closed.Open(options);
        }

        switch (known)
        {
            case AbandonedTail:
                logs.StoreState(
                    new StateBatch().Delete(StateKey.Of(partition.Id, StateKind.HighWatermark)), "high watermark of lost records");
                break;
            case AbandonedLog:
                _identities.RevokeVotes([partition]);
                ForgetCommitted(partition.Id);
                closed.Delete();
                logs.StoreState(StaleLogs.Remove(new StateBatch(), partition.Id), "end of a discarded log");
                break;
            case not null:
                return new LogOpening(null, known, new RecoveryReport());
        }

        // A replica without voting rights may have lost its checkpoint, which tells damage from a torn tail.
        bool hasVote = _identities.Of(partition).HasVotingRights;
        options = options with
        {
            EpochMax = StoredEpochOf(partition.Id),
            RequiresStart = true,
            OnCorruptEntry = hasVote ? CorruptEntryPolicy.SaveAndTruncate : CorruptEntryPolicy.TruncateOnlyLastSegment,
        };
        LogOpening opening = closed.Open(options);
        if (opening.Log is { } log && log.Epochs.Last > options.EpochMax)
        {
            // A crash has interrupted the recovery of this partition. It is repeated once the node has read that record again (R59).
            log.Dispose();
            string reason = $"it ends in epoch {log.Epochs.Last}, above the stored epoch {options.EpochMax}";
            return new LogOpening(null, new LogDamage(closed.Directory, 0, reason), opening.Report);
        }

        if (opening.CloseReason is LogDamage and not UnreadableFile && IsSoleVoter(partition))
        {
            return OpenAsSoleVoter(partition, options, opening);
        }

        if (!hasVote && partition.Nodes.Any(node => node != self.Id) && MayStartInsideBatch(opening.Log))
        {
            opening.Log!.Dispose();
            closed.Delete();
            return closed.Open(options);
        }

        return opening;
    }

    /// <summary>
    /// Opens a log for a recovery from a lost majority. Damage leaves it untouched. The exception is a log that only lacks its last
    /// segments or has none, because an operator repairs a log by removing them.
    /// </summary>
    public LogOpening OpenLastCopy(PartitionId id, string path, TopicConfig config, ref ReplicaIdentity identity)
    {
        ClosedLog closed = Of(id, path, config);
        string last = LogTail.SegmentsOf(logs.Disk, path).LastOrDefault("");
        LogOpening opening = closed.Open(closed.Options);
        if (opening.CloseReason is not LogDamage damage || damage is UnreadableFile || string.CompareOrdinal(damage.File, last) <= 0)
        {
            return opening;
        }

        identity = _identities.NewIdentity(identity.ReassignmentId);
        var batch = new StateBatch();
        ReplicaIdentityStore.Put(batch, id, identity);
        logs.StoreState(batch, "new identity of a damaged partition");
        return closed.KeepIntactPrefix();
    }

    /// <summary>Frees the damaged part of a log, so that it is fetched again. Call only once a leader is confirmed (R21).</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="leadersHighWatermark">If this replica knows of later commits, the leader lacks them, and the files are kept.</param>
    internal void PrepareRefetch(PartitionInfo partition, Offset leadersHighWatermark)
    {
        _identities.RevokeVotes([partition]);
        bool knowsLaterCommits = HardStateStore.LoadHighWatermark(logs.State, partition.Id) > leadersHighWatermark
            && partition.Topic.Config.Durability != TopicDurability.Memory;
        Invariant.Require(!_identities.Of(partition).HasVotingRights); // R21: it may be about to delete committed records
        if (knowsLaterCommits || IsRecoveryDue(partition))
        {
            Of(partition).SetAside();
        }
        else
        {
            Of(partition).DeleteFromDamage(StoredEpochOf(partition.Id));
        }
    }

    /// <summary>
    /// Remembers that a log may have lost its end. Call it before the replica starts. A voter is then in doubt (R68). A sole voter has no
    /// leader that would bring the end back (T28 in docs/internals/transactions.md); without its hard state it has also lost the checkpoint
    /// that would show a loss. Any other replica without its hard state may be an old copy that no peer can recognize (C7).
    /// </summary>
    internal void RecordLostEnd(PartitionInfo partition, PartitionLog log)
    {
        TailLoss loss = StoredTailLoss.Load(logs.State, partition.Id);
        Epoch stored = StoredEpochOf(partition.Id) ?? Epoch.None;
        Epoch last = log.Epochs.Last;
        if (loss == TailLoss.None && stored >= last)
        {
            return;
        }

        var batch = new StateBatch();
        VoterSets sets = self.IsStandalone ? VoterSets.Of([self.Id]) : partition.VoterSetsOf(log.Epochs.LastVoters);
        if (sets.IsOnly(self.Id))
        {
            bool lacksCommitted = HardStateStore.LoadHighWatermark(logs.State, partition.Id) > log.Bounds.End
                && partition.Topic.Config.Durability != TopicDurability.Memory;
            LostEnd.Put(batch, logs.State, partition.Id, lacksCommitted ? EndLoss.Assumed : EndLoss.Possible, new Epoch(last.Value + 1));
        }
        else if (stored == Epoch.None && log.Bounds.LogStart < log.Bounds.End)
        {
            StaleLogs.Mark(batch, partition.Id);
        }
        else if (StoredDoubt.CausesDoubt(loss) && stored > Epoch.None
            && sets.Contains(self.Id) && _identities.Of(partition).HasVotingRights)
        {
            StoredDoubt.Put(batch, partition.Id, stored);
            HostingLog.InDoubt(self.Log, partition.Name.ToString(), log.Bounds.End.Value);
        }

        if (loss != TailLoss.None || batch.Count > 0)
        {
            StoredTailLoss.Delete(batch, partition.Id);
            logs.StoreState(batch, "end of a log that may have lost records");
        }
    }

    /// <summary>Opens the intact prefix of a log whose rest no other replica will bring back.</summary>
    internal LogOpening KeepIntactPrefix(PartitionInfo partition)
    {
        ForgetCommitted(partition.Id);
        return Of(partition).KeepIntactPrefix();
    }

    /// <summary>Deletes the state that was derived from committed records, because new records may get their offsets.</summary>
    internal void ForgetCommitted(PartitionId id)
    {
        var batch = new StateBatch();
        RestoredCluster.ForgetCommitted(logs.State, StateKey.OfPartition(id), batch);
        logs.StoreState(batch, "state of lost records");
    }

    /// <summary>The change that makes a sole voter rebuild its table, because its log has lost records.</summary>
    internal StateBatch ForgetTable(PartitionInfo partition)
    {
        var batch = new StateBatch();
        ReplicaIdentity identity = _identities.NewIdentity(_identities.Of(partition).ReassignmentId) with { HasVotingRights = true };
        ReplicaIdentityStore.Put(batch, partition.Id, identity);
        return batch;
    }

    /// <summary>Adds to a batch the note that makes a sole voter abort its open transactions, and fence their producers (T28).</summary>
    internal void AssumeLostEnd(PartitionId id, StateBatch batch) =>
        LostEnd.Put(batch, logs.State, id, EndLoss.Assumed, new Epoch((StoredEpochOf(id)?.Value ?? 0) + 1));

    /// <summary>Adds to a batch the deletion of the stored transaction index, which is then rebuilt from the log.</summary>
    internal StateBatch ForgetTransactions(PartitionId id, StateBatch batch)
    {
        var index = new StoredTransactionIndex(logs.State, id);
        if (index.Load() is not null)
        {
            index.Delete(batch);
        }

        return batch;
    }

    /// <summary>False for a metadata log that has no whole snapshot after its missing segments, and so no topics (R52).</summary>
    internal bool IsUsableWithoutStart(PartitionInfo partition)
    {
        if (!partition.IsMetadata)
        {
            return true;
        }

        ClosedLog closed = Of(partition);
        using PartitionLog? log = closed.Open(closed.Options with { OnCorruptEntry = CorruptEntryPolicy.TruncateOnlyLastSegment }).Log;
        if (log is null)
        {
            return false;
        }

        var replay = MetadataReplay.Begin(self.Settings, directory.Meta.BootstrapVoters);
        log.RaiseHighWatermark(log.Bounds.End); // only to make the whole log readable; not stored
        return replay.Apply(log, log.Bounds.End) is null && replay.Snapshot is not null;
    }

    /// <summary>Either the log or the metadata may be the older one, so both must say it. Reads the last segment.</summary>
    private bool IsSoleVoter(PartitionInfo partition)
    {
        if ((!partition.IsMetadata && partition.Nodes.Count > 1) || Of(partition).TryReadTail() is not { } tail)
        {
            return false;
        }

        VoterSets sets = partition.VoterSetsOf(tail.VoterSets);
        return sets.IsOnly(self.Id) && partition.ReassignmentId <= sets.ReassignmentId;
    }

    /// <summary>
    /// A log start may lie inside a batch. A log that has lost all its segments would fetch from there, and the leader would take the
    /// batch that begins earlier for damage of its own (R21).
    /// </summary>
    private static bool MayStartInsideBatch(PartitionLog? log) => log is { SegmentCount: 0 } && log.Bounds.LogStart > Offset.Zero;

    /// <summary>No other replica can help. It goes on without its first segments (R57), or without what its journal had (R40).</summary>
    private LogOpening OpenAsSoleVoter(PartitionInfo partition, LogOpenOptions options, LogOpening damaged)
    {
        if (damaged.CloseReason is MissingSegments)
        {
            return IsUsableWithoutStart(partition) ? Of(partition).Open(options with { RequiresStart = false }) : damaged;
        }

        if (StoredTailLoss.Load(logs.State, partition.Id) != TailLoss.JournalDamaged)
        {
            return damaged;
        }

        var batch = new StateBatch();
        AssumeLostEnd(partition.Id, batch);
        logs.StoreState(batch, "end of a log that has lost records");
        return KeepIntactPrefix(partition);
    }
}
