using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// Keeps a backup of a compacted partition, or of the metadata log, while this node leads it. It adds new records to the backup, and begins
/// another when compaction has made the log much smaller than that (A18). Rules: docs/internals/archive.md.
/// </summary>
public sealed class BackupLeader : LeaderWork
{
    /// <summary>The metadata is small, and without it no object can be restored.</summary>
    private const int MetadataIntervalMs = 5_000;

    /// <summary>A backup may have this many objects, and one more for each download's worth of bytes.</summary>
    private const int ObjectsMin = 288;

    /// <summary>A backup that is this many listings old has been complete for long, even if this leader has not seen it before.</summary>
    private const int SettledListings = 24;

    private readonly Uploader _uploader;
    private volatile State? _state;
    private HashSet<string> _garbage = [];
    private volatile bool _mustList = true;
    private long _listedMs;

    /// <summary>The newest backup that was complete at the last listing.</summary>
    private long _completeId;

    /// <summary>The topic defaults that the store is known to have.</summary>
    private TopicConfig? _storedDefaults;

    /// <summary>The highest id that the store may have or have had.</summary>
    private long _lastId;

    internal BackupLeader(ArchiveNode node, PartitionReplica replica)
        : base(node, replica) => _uploader = new Uploader(node, replica, Wake);

    /// <summary>While a whole copy is under way, compaction must keep the tombstones that it has not reached. Any thread.</summary>
    internal Offset? KeepsTombstonesFrom => _state is { Target: not null } state && Failure is null ? state.Chain.End : null;

    private PartitionLog Log => Replica.Log;

    private long IntervalMs => Math.Min(Node.Settings.UploadIntervalMs, Replica.Context.IsMetadata ? MetadataIntervalMs : long.MaxValue);

    /// <summary>A backup of the metadata keeps the start that it began with: it may lack the snapshot at a later one (A18).</summary>
    private bool FollowsLogStart => !Replica.Context.IsMetadata;

    private bool IsUploadDue
    {
        get
        {
            long ageMs = _uploader.AgeMs;
            return _state is { Target: not null } state
                ? _uploader.Limit > state.Chain.End
                : _uploader.Limit > _uploader.From && ageMs >= IntervalMs;
        }
    }

    /// <summary>
    /// True if the backup is oversized, and no upload will replace it because it has every record. A new one ends at the same offset or
    /// later. A log without records gets none, because a backup needs an object to be complete.
    /// </summary>
    private bool IsIdleAndOversized => _state is { Id: > 0, Target: null } state && _uploader.Limit == state.Chain.End
        && Log.Bounds.LogStart < state.Chain.End && IsOversized(state);

    public override PartitionArchive Status()
    {
        PartitionArchive status = base.Status();
        status.Kind = PartitionArchive.Types.Kind.Backup;
        status.UnarchivedAgeMs = _uploader.AgeMs;
        if (_state is { Chain: var chain } state)
        {
            status.IsListed = true;
            status.ArchivedEndOffset = state.CompleteEnd.Value;
            status.ArchivedBytes = chain.Bytes;
            status.Objects = chain.Ranges.Count;
            status.UnarchivedBytes = _uploader.Bytes;
        }

        return status;
    }

    /// <summary>If this leader has completed a backup and the store has none, the holes of the newest are shown.</summary>
    public override async Task<ObjectChain> ListAgain() =>
        await Backup.List(Node.Store, Node.Store.Keys, Replica.Id) is [.., var newest] all
            ? (_state is { Target: null } ? newest : all.FindLast(backup => backup.Complete is not null) ?? newest).Chain
            : ObjectChain.Empty;

    /// <summary>All backups go, because the older ones lead up to the newest.</summary>
    public override async Task<OtherHistory?> FindOtherHistory()
    {
        List<Backup> all = await Backup.List(Node.Store, Node.Store.Keys, Replica.Id);
        await ConfirmLeadership();
        Backup? newest = all.FindLast(backup => backup.Complete is not null);
        return newest is null || await FindMismatch(newest) is null
            ? null
            : new OtherHistory([.. all.SelectMany(backup => backup.Objects)]);
    }

    protected override bool IsDue() => (IsUploadDue && !_uploader.IsWaiting) || MustList() || (_garbage.Count > 0 && MayDelete)
        || (_state is { Id: > 0 } state && Log.Bounds.LogStart > state.Chain.Start && FollowsLogStart) || IsIdleAndOversized;

    protected override async Task<bool> Step()
    {
        if (MustList())
        {
            await List();
        }

        await AdvanceStart(FollowsLogStart);
        HashSet<string> deleted = await DeleteSome(_garbage);
        _garbage.ExceptWith(deleted);
        if (IsIdleAndOversized)
        {
            await BeginAgain();
        }

        return (IsUploadDue && await TryUpload()) || deleted.Count > 0;
    }

    protected override void OnPaused(Exception? failure) => _uploader.ReturnUnused();

    private bool MustList()
    {
        if (_mustList)
        {
            return true;
        }

        if (_state?.Target is null)
        {
            return Node.NowMs - _listedMs >= Node.Settings.ListIntervalMs;
        }

        // A copy cannot be completed once all its records are deleted. The listing returns to the old backup, which must get the new start.
        return Log.Bounds.LogStart >= _uploader.Limit;
    }

    private string PrefixOf(State state) => Node.Store.Keys.Backup(Replica.Id, state.Id);

    private async Task List()
    {
        List<Backup> all = await Backup.List(Node.Store, Node.Store.Keys, Replica.Id);
        await ConfirmLeadership();
        Backup? newest = all.FindLast(backup => backup.Complete is not null);
        _lastId = Math.Max(_lastId, all.LastOrDefault()?.Id ?? 0);
        if (newest is not null && await FindMismatch(newest) is { } mismatch)
        {
            throw new OtherHistoryException(Node.Store.Keys.Backups(Replica.Id), mismatch);
        }

        History.OnFitted();
        bool mayContinue = newest is not null && await MayContinue(newest);
        if (Replica.Context.IsMetadata)
        {
            await StoreDefaults();
        }

        // A restore may still be loading a backup that was replaced a short while ago.
        long settledId = Math.Max(_completeId, Node.Self.WallClockMs - (SettledListings * Node.Settings.ListIntervalMs));
        long keptId = all.FindLast(backup => backup.Complete is not null && backup.Id <= settledId)?.Id ?? 0;
        _garbage =
        [
            .. all.Where(backup => backup.Id < keptId).SelectMany(backup => backup.Objects).Select(stored => stored.Key),
            .. newest?.Complete is { Ranges.Count: > 0 } kept ? kept.Garbage : [], // without any object it would not count as complete
        ];
        ObjectChain chain = newest?.Complete ?? ObjectChain.Empty;
        _state = new State(mayContinue ? newest!.Id : 0, chain, chain.End);
        await _uploader.ContinueAt(_state.Id > 0 ? Offset.Max(chain.End, Log.Bounds.LogStart) : Log.Bounds.LogStart);
        _listedMs = Node.NowMs;
        _completeId = newest?.Id ?? 0;
        _mustList = false;
    }

    /// <summary>A failure is repeated at the next listing, and stops no backup: the metadata has the defaults too.</summary>
    private async Task StoreDefaults()
    {
        TopicConfig defaults = Node.Self.Defaults.Topic;
        try
        {
            if (defaults != _storedDefaults)
            {
                await StoredDefaults.Write(Node.Store, Node.Store.Keys, defaults);
                _storedDefaults = defaults;
            }
        }
        catch (IOException)
        {
            // The metric of the store's requests has counted it.
        }
    }

    /// <summary>Returns why a backup is of another history than the log, or null (A7).</summary>
    private async Task<string?> FindMismatch(Backup backup)
    {
        if (FollowsLogStart && Log.MissingBefore == Log.Bounds.LogStart && backup.Chain.Start < Log.MissingBefore)
        {
            return $"the log has lost its segments before offset {Log.MissingBefore}, and the backup starts at {backup.Chain.Start}";
        }

        // It is noted, because the log may grow past the backup, and compaction removes the batch that differs.
        string prefix = Node.Store.Keys.Backup(Replica.Id, backup.Id);
        var note = new OtherHistoryNote(Node.Store, prefix, backup);
        string? mismatch = Node.Store.Notes.MismatchOf(prefix) ?? await Compare(backup, note);
        if (mismatch is not null)
        {
            await note.Write(mismatch);
        }

        return mismatch;
    }

    private async Task<string?> Compare(Backup backup, OtherHistoryNote note)
    {
        string? mismatch = await Node.Work(() => History.FindMismatch(backup.Chain));
        if ((mismatch is not null || note.IsInStore) && await WasLoadedByRecovery(backup))
        {
            mismatch = await Node.Work(() => History.FindMismatch(backup.Chain));
        }

        if (mismatch is not null || !note.IsInStore)
        {
            return mismatch;
        }

        // The cluster may have returned to the history that made the backup.
        if (backup.Chain.LastOwn is { } last && await Node.Work(() => History.IsOwn(last)) == true)
        {
            await note.Delete();
            return null;
        }

        return "an earlier leader found that they differ from the log, and compaction may have removed the difference since";
    }

    /// <summary>A recovered partition may have a leader before that has the metadata record of the recovery, so it catches up.</summary>
    private async Task<bool> WasLoadedByRecovery(Backup backup)
    {
        await CatchUpWithMetadata();
        return backup.Chain.LastOwn is { } last && History.WasLoadedByRecovery(BatchId.Of(last.Name));
    }

    /// <summary>False if the new records belong into a new backup.</summary>
    private async Task<bool> MayContinue(Backup backup)
    {
        // Such a start may be of another history, and would hide the records that have its offsets now.
        if (backup.Chain.Start > Log.Bounds.LogStart)
        {
            return false;
        }

        // The topic was not compacted for a while, and the controller may be deleting the backups of the time before (A25).
        if (_state is not { Id: > 0 } && Node.Catalog.Removals.Exists(removal => removal.IsOfBackupsOf(Replica.Topic.Id)))
        {
            return false;
        }

        // New objects would overlap parts that a recovery has loaded, with other checksums.
        ObjectChain complete = backup.Complete!;
        if (backup.Chain.End > complete.End && await WasLoadedByRecovery(backup))
        {
            return false;
        }

        return _state is not null || !MayHaveMissedTombstones(complete);
    }

    /// <summary>A replica that copied a compacted log does not know which tombstones its leader had removed.</summary>
    private bool MayHaveMissedTombstones(ObjectChain chain) => !Replica.Context.IsMetadata && Log.Bounds.HighWatermark > chain.End
        && Node.Self.WallClockMs - chain.LastOwn?.Name.AppendedMs > Replica.Topic.Config.DeleteRetentionMs;

    /// <summary>Records that were deleted from the log must not come back with a restore.</summary>
    private async Task AdvanceStart(bool inBackup)
    {
        Offset start = Log.Bounds.LogStart;
        if (inBackup && _state is { Id: > 0 } state && start > state.Chain.Start)
        {
            string key = ArchiveKeys.Start(PrefixOf(state), start);
            await Node.Store.Put(key, ReadOnlyMemory<byte>.Empty);
            _state = state with { Chain = state.Chain.WithStart(start, key) };
        }

        if (start > _uploader.From)
        {
            await _uploader.ContinueAt(start);
        }
    }

    private async Task<bool> TryUpload()
    {
        if (_state!.Id == 0 && !Replica.Context.IsMetadata && !await FirstUpload.MayBegin())
        {
            return false;
        }

        if (MustBeginAgain(_state))
        {
            await BeginAgain();
            return true;
        }

        State state = _state = _state with { Target = _state.Target ?? _uploader.Limit };
        if (await _uploader.TryUpload(PrefixOf(state), state.Chain.End, replacedBytes: 0, next => IsPart(state, next)) is not { } stored)
        {
            return false;
        }

        state = state with { Chain = state.Chain.With(stored) };
        _state = stored.Name.IsPart ? state : state with { Target = null, CompleteEnd = stored.Until };
        await _uploader.ContinueAt(stored.Until);
        return true;
    }

    /// <summary>Begins a new backup. The old one stays until a listing finds that the new one is complete.</summary>
    private async Task BeginAgain()
    {
        _lastId = Math.Max(Node.Self.WallClockMs, _lastId + 1);
        _state = new State(_lastId, ObjectChain.Empty, _state!.CompleteEnd)
        {
            Target = _uploader.Limit,
            TombstonesDropped = Log.TombstonesDroppedUpTo,
        };
        await AdvanceStart(inBackup: true);
        if (Replica.Context.IsMetadata)
        {
            _state = _state with { Target = Log.Bounds.HighWatermark }; // past the snapshot at that start
        }

        await _uploader.ContinueAt(_state.Chain.End);
    }

    private bool MustBeginAgain(State state) => state.Id == 0 || MayLackTombstones(state)
        || (!FollowsLogStart && Log.Bounds.LogStart > state.Chain.End)
        || (state.Target is null
            && (IsOversized(state) || state.Chain.Ranges.Count > ObjectsMin + (state.Chain.Bytes / Node.Settings.DownloadBytesMax)));

    private bool IsOversized(State state) => state.Chain.Bytes + _uploader.Bytes > (2 * Log.SizeBytes) + Node.Settings.DownloadBytesMax;

    /// <summary>True if compaction has removed a tombstone that the backup lacks, of a key that the backup may have.</summary>
    private bool MayLackTombstones(State state)
    {
        Offset dropped = Log.TombstonesDroppedUpTo;
        return dropped > state.Chain.End && dropped != state.TombstonesDropped;
    }

    /// <summary>A backup that ended before a record would lack the record's key altogether, if compaction has removed older ones.</summary>
    private bool IsPart(State state, Offset next) => MayLackTombstones(state) || IsClosed || !Replica.View.Serves
        ? throw new ArchiveException("the log was changed while it was read for a backup")
        : next < Offset.Max(state.Target!.Value, Log.SupersededUpto);

    /// <param name="Id">The backup that is added to; 0 if a new one must be begun.</param>
    /// <param name="Chain">Its objects.</param>
    /// <param name="CompleteEnd">The end of the last complete backup.</param>
    private sealed record State(long Id, ObjectChain Chain, Offset CompleteEnd)
    {
        /// <summary>While uploads are under way, the offset that they must reach.</summary>
        public Offset? Target { get; init; }

        /// <summary>How far tombstones had been removed when this leader began the backup.</summary>
        public Offset TombstonesDropped { get; init; }
    }
}
