using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// The leader's work on an archived partition: it lists the objects, stores the start, uploads, and deletes what is not needed. Created on
/// the partition's loop, once the node's metadata is current. Rules: docs/internals/archive.md.
/// </summary>
public sealed class TieredLeader : LeaderWork
{
    /// <summary>A reader makes it list again at most this often.</summary>
    private const int RelistMs = 1_000;

    /// <summary>A last object below this part of the usual size is uploaded again with the next records (A3).</summary>
    private const int SmallObjectDivisor = 16;

    /// <summary>An upload repeats at most this many bytes for each new one (A3).</summary>
    private const int RepeatedBytesFactorMax = 8;

    private static readonly TimeSpan StartCheckInterval = TimeSpan.FromSeconds(1);

    private readonly Uploader _uploader;
    private readonly StartMarkers _markers;
    private readonly StartRequests _requests = new();

    /// <summary>No replica has deleted beyond this offset by ordinary retention, before the archive was switched on (A6).</summary>
    private readonly Offset _archivedAt;
    private volatile Listing? _listing;
    private TaskCompletionSource _nextListing = NewSignal();
    private volatile bool _mustList = true;
    private volatile bool _mustListEnd;
    private volatile Survey? _survey;
    private volatile bool _isConfirmedAsArchived;
    private volatile bool _mustMakeRoom;
    private long _retentionStart;

    internal TieredLeader(ArchiveNode node, PartitionReplica replica)
        : base(node, replica)
    {
        _uploader = new Uploader(node, replica, Wake);
        _markers = new StartMarkers(node, replica);
        _archivedAt = replica.Log.Bounds.HighWatermark;
        Generation = replica.Topic.Archive.Generation;
    }

    internal long Generation { get; }

    /// <summary>The objects; null until they are listed in the store that the metadata names.</summary>
    internal ObjectChain? Chain =>
        _listing is { } listing && listing.StoreId == (Node.Catalog.StoreId ?? listing.StoreId) ? listing.Chain : null;

    /// <summary>The store to name in the metadata, once it has all that another replica may lack (A6); null before and after.</summary>
    internal Guid? StoreToRecord => !IsRecorded && _listing is { Fits: true, Chain: var chain } listing && chain.End > Offset.Zero
        && chain.FirstMissing(chain.Start) >= _archivedAt && Replica.LogStart.PendingDeletionCount == 0
        && chain.Start >= Replica.Log.DeletedBefore
            ? listing.StoreId
            : null;

    /// <summary>True once the metadata says that the local start may pass the start.</summary>
    private bool IsRecorded => Replica.Topic.Archive.Partitions.Contains(Replica.Index);

    private Offset LocalStart => Replica.Log.Bounds.LogStart;

    private TopicConfig Config => Replica.Topic.Config;

    private string Prefix => Node.Store.Keys.Partition(Replica.Id, Generation);

    private long UsualObjectBytes => Math.Min(Node.Settings.ObjectBytesMax, Config.SegmentBytesMax);

    /// <summary>Until the partition is recorded as archived, what was deleted from the local log is deleted here too.</summary>
    private Offset WantedStart
    {
        get
        {
            Offset deleted = Replica.Log.DeletedBefore; // before IsRecorded, which precedes every local deletion of archived records
            return Offset.Max(new Offset(Volatile.Read(ref _retentionStart)), IsRecorded ? Offset.Zero : deleted);
        }
    }

    private bool IsUploadDue
    {
        get
        {
            long ageMs = _uploader.AgeMs;
            return !Config.IsUploadDisabled && _uploader.Limit > _uploader.From
                && (_mustMakeRoom || _uploader.Bytes >= UsualObjectBytes || ageMs >= Node.Settings.UploadIntervalMs);
        }
    }

    /// <summary>
    /// The first offset of the last object, if the archive is long and uploads change nothing before that object (A24); otherwise null.
    /// </summary>
    private Offset? SettledBefore => _listing is { Fits: true, WasRecorded: true } && Chain is { LastOwn: { } last } chain
        && chain.Count > Node.Settings.Paging.PageObjects && chain.FirstMissing(LocalStart) >= chain.End
            ? last.Name.First
            : null;

    /// <summary>Returns a task that completes after the next listing or failure; null if the last listing is recent. Any thread.</summary>
    internal Task? RequestListing()
    {
        if (!_mustList && !_mustListEnd && Chain is not null && _listing!.WasRecorded && Node.NowMs - _listing.AtMs < RelistMs)
        {
            return null;
        }

        Task listed = Volatile.Read(ref _nextListing).Task;
        _mustList = true;
        Wake();
        return IsClosed ? Task.CompletedTask : listed;
    }

    /// <summary>Stores a start, and confirms that every later leader will list it (A14). False after a timeout. Any thread.</summary>
    internal async Task<bool> StoreStart(Offset start)
    {
        Task stored = _requests.Add(start);
        Wake();
        bool isStored = await Waiting.InTime(stored, ArchiveRead.WaitMax, Node.Self.Time);
        _requests.Remove(stored);
        return isStored;
    }

    /// <summary>See <see cref="IArchivedLog.RetentionStart"/>.</summary>
    internal Offset RetentionStart(long retentionMs) =>
        _listing is { Fits: true } && Chain is { } chain ? RetentionStartOf(chain, Config with { RetentionMs = retentionMs }) : Offset.Zero;

    /// <summary>See <see cref="IArchivedLog.LocalStartFor"/>.</summary>
    internal Offset LocalStartFor(Offset start)
    {
        Volatile.Write(ref _retentionStart, start.Value);
        if (_listing is not { Fits: true } || Chain is not { } chain)
        {
            return Offset.Zero;
        }

        Offset archivedEnd = chain.FirstMissing(LocalStart);
        _mustMakeRoom = TieredRetention.LocalStartOf(Replica, StableLog.Unlimited) > archivedEnd;
        return _isConfirmedAsArchived ? Offset.Max(chain.Start, TieredRetention.LocalStartOf(Replica, archivedEnd)) : chain.Start;
    }

    /// <summary>Drops a start that an earlier configuration called for.</summary>
    internal void OnConfigured() => Volatile.Write(ref _retentionStart, 0);

    public override PartitionArchive Status()
    {
        PartitionArchive status = base.Status();
        status.UnarchivedAgeMs = Config.IsUploadDisabled ? 0 : _uploader.AgeMs;
        if (Chain is { } chain)
        {
            status.IsListed = true;
            status.ArchivedEndOffset = chain.End.Value;
            status.ArchivedBytes = chain.Bytes;
            status.Objects = chain.Count;
            status.UnarchivedBytes = _uploader.Bytes;
            if (status.Problem.Length == 0)
            {
                status.Problem = IsRecorded
                    ? chain.Holes(LocalStart).Select(hole => ArchiveDamageException.Hole(hole.From, hole.Until).Message).FirstOrDefault("")
                    : DescribeMissingSegments(chain);
            }
        }

        return status;
    }

    public override async Task<ObjectChain> ListAgain() => (await ListObjects()).From(IsRecorded ? Offset.Zero : LocalStart);

    public override async Task<OtherHistory?> FindOtherHistory()
    {
        ObjectChain listed = await ListObjects();
        await ConfirmLeadership();
        ObjectChain chain = listed.Without(await _markers.FindForeign(listed));
        if (await Node.Work(() => History.FindMismatch(chain)) is null)
        {
            return null;
        }

        ArchiveObject[] foreign = await FindForeignObjects(chain);
        if (foreign.MinBy(stored => stored.Name.First) is not { } first)
        {
            throw new ArchiveException("the log was changed while it was compared with the archive");
        }

        Offset localStart = LocalStart;
        bool isShared = first.Name.First < localStart && chain.Start < localStart;
        return new OtherHistory([.. foreign.Select(stored => new StoredObject(stored.Key, stored.Bytes))])
        {
            Start = (Prefix, Offset.Max(first.Name.First, listed.Start)),
            Shared = isShared ? (first, localStart) : null,
        };
    }

    public override void Close()
    {
        base.Close();
        SignalListing();
    }

    protected override bool IsDue() => (IsUploadDue && !_uploader.IsWaiting) || _mustListEnd || (_survey?.Chain.IsCompleted ?? MustList())
        || (_listing?.Chain is { } chain
            && (WantedStart > chain.Start || (chain.Garbage.Count > 0 && MayDelete) || PageToOpen(chain) is not null
                || IsRecorded != _isConfirmedAsArchived || _requests.Highest(Replica.Context.LastStableOffset) is not null));

    protected override async Task<bool> Step()
    {
        await ListIfDue();

        // Every later leader catches up with the metadata after this check, and so sees the record too.
        if (IsRecorded && !_isConfirmedAsArchived)
        {
            await ConfirmLeadership();
            _isConfirmedAsArchived = true;
            Replica.Maintain();
        }

        // Deletions come first, because a full store refuses uploads.
        await AdvanceStart();
        await OpenPages();
        HashSet<string> deleted = await DeleteSome(_listing!.Chain.Garbage);
        if (deleted.Count > 0)
        {
            _listing = _listing with { Chain = _listing.Chain.Without(deleted) };
        }

        return await TryUpload() || deleted.Count > 0;
    }

    protected override void OnPaused(Exception? failure)
    {
        _uploader.ReturnUnused();
        if (failure is not null)
        {
            _mustListEnd = true; // a failed request may have stored its object
            SignalListing();
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Empty unless segments went missing before they were uploaded, which keeps the partition from being recorded (A6).</summary>
    private string DescribeMissingSegments(ObjectChain chain)
    {
        Offset missing = chain.FirstMissing(Offset.Max(chain.Start, Replica.Log.DeletedBefore));
        Offset localStart = Replica.Log.MissingBefore;
        return missing < localStart
            ? $"offsets {missing} to {localStart - 1} are missing in the log and were never uploaded, so local retention waits. Put their "
                + $"segments back, or give up all earlier records with `logbroker topic trim {Replica.Name.Topic} -p {Replica.Index} "
                + $"--before {localStart}`"
            : "";
    }

    private void SignalListing() => Interlocked.Exchange(ref _nextListing, NewSignal()).SetResult();

    private bool MustList() => _mustList || Chain is null || Node.NowMs - _listing!.AtMs >= Node.Settings.ListIntervalMs;

    private Task<ObjectChain> ListObjects(KeyRange own = default) =>
        TieredListing.List(Node.Store, Node.Store.Keys, Node.Catalog, Replica.Topic, Replica.Index, own);

    /// <summary>Lists the objects that begin at or after an offset, and the start markers.</summary>
    private async Task<ObjectChain> ListEnd(ObjectChain earlier, Offset from)
    {
        var range = new KeyRange(After: ArchiveKeys.Before(Prefix, from));
        return earlier.ContinuedBy(from, await TieredListing.ListOne(Node.Store, Replica.Id, Prefix, range, StableLog.Unlimited));
    }

    /// <summary>Uploads wait only for the end of a long archive to be listed (A24).</summary>
    private async Task ListIfDue()
    {
        if (SettledBefore is not { } settled)
        {
            _survey = null;
            if (MustList() || _mustListEnd)
            {
                await List(() => ListObjects(), isWhole: true);
            }

            return;
        }

        if (_survey is { Chain.IsCompleted: true } survey)
        {
            _survey = null;
            await List(async () => await ListEnd(await survey.Chain, survey.Before), isWhole: true);
            return;
        }

        if (_mustListEnd)
        {
            await List(() => ListEnd(_listing!.Chain, settled), isWhole: false);
        }

        if (_survey is null && MustList())
        {
            _survey = new Survey(settled, ListObjects(new KeyRange(Last: ArchiveKeys.Before(Prefix, settled))));
        }
    }

    /// <param name="list">Lists the objects.</param>
    /// <param name="isWhole">False if it takes the earlier ones from the last listing.</param>
    private async Task List(Func<Task<ObjectChain>> list, bool isWhole)
    {
        bool wasRecorded = IsRecorded;
        Guid storeId = await Node.Store.Connect();
        ObjectChain chain = await list();
        await ConfirmLeadership();
        if (storeId != await Node.Store.Connect() || IsClosed)
        {
            throw new ArchiveException("the archive was changed while it was listed");
        }

        HashSet<string> foreignMarkers = await _markers.FindForeign(chain);
        string? mismatch = await Node.Work(() => History.FindMismatch(foreignMarkers.Count > 0 ? chain.Without(foreignMarkers) : chain));
        if (mismatch is null && foreignMarkers.Count > 0)
        {
            await ConfirmLeadership();
            chain = await _markers.Replace(chain, Prefix, foreignMarkers);
        }

        await _uploader.ContinueAt(chain.FirstMissing(LocalStart));
        _listing = new Listing(chain, storeId, isWhole ? Node.NowMs : _listing!.AtMs, Fits: mismatch is null, wasRecorded);
        _mustListEnd = false;
        if (isWhole)
        {
            _mustList = false;
        }

        SignalListing();
        if (mismatch is not null)
        {
            throw new OtherHistoryException(Prefix, mismatch);
        }

        History.OnFitted();
        Replica.Maintain();
    }

    /// <summary>Retention needs the first objects one by one, and so do deletions, once they have caught up.</summary>
    private ArchiveObject? PageToOpen(ObjectChain chain)
    {
        if (chain.Ranges is [{ Object: { IsPage: true } first }, ..])
        {
            return first;
        }

        return MayDeleteMoreThan(chain.Garbage.Count) ? chain.GarbagePage : null;
    }

    private async Task OpenPages()
    {
        while (PageToOpen(_listing!.Chain) is { } page && !IsClosed)
        {
            ObjectChain opened = _listing.Chain.Opened(page, await Node.Store.List(page));
            _listing = _listing with { Chain = opened.Folded(Node.Settings.Paging, RetentionStartOf(opened, Config)) };
            Replica.Maintain();
        }
    }

    private Offset RetentionStartOf(ObjectChain chain, TopicConfig config) =>
        TieredRetention.StartOf(chain, config, _uploader.From >= chain.End ? _uploader.Bytes : 0, Node.Self.DeletionClockMs);

    /// <summary>Returns this cluster's objects that the log contradicts, in order of their ends.</summary>
    private async Task<ArchiveObject[]> FindForeignObjects(ObjectChain chain)
    {
        List<ArchiveObject> foreign = [];
        foreach (ArchiveObject own in chain.Objects.Where(stored => !stored.IsInherited))
        {
            ArchiveObject[] objects = own.IsPage ? await Node.Store.List(own) : [own];
            foreign.AddRange(await Node.Work(() => Array.FindAll(objects, stored => History.IsOwn(stored) == false)));
        }

        return [.. foreign.DistinctBy(stored => stored.Key).OrderBy(stored => stored.Until)];
    }

    /// <summary>The start is stored before anything is deleted or acknowledged, and only by a confirmed leader (A14).</summary>
    private async Task AdvanceStart()
    {
        Offset? requested = _requests.Highest(Replica.Context.LastStableOffset);
        Offset start = Offset.Max(WantedStart, requested ?? Offset.Zero);
        if (start > _listing!.Chain.Start)
        {
            await ConfirmLeadership();
            _listing = _listing with { Chain = await _markers.Store(_listing.Chain, Prefix, start) };
            Replica.Maintain();
        }

        if (requested is { } done)
        {
            await ConfirmLeadership();
            _requests.Complete(done);
        }
    }

    private async Task<bool> TryUpload()
    {
        ObjectChain chain = _listing!.Chain;
        Offset missing = chain.FirstMissing(LocalStart);
        if (missing != _uploader.From)
        {
            await _uploader.ContinueAt(missing);
        }

        if (!IsUploadDue || (chain.LastOwn is null && !await FirstUpload.MayBegin()))
        {
            return false;
        }

        ArchiveObject? small = await FindObjectToExtend(chain, missing);
        if (await AdvanceStartDuring(_uploader.TryUpload(Prefix, small?.Name.First ?? missing, small?.Bytes ?? 0)) is not { } stored)
        {
            return false;
        }

        _listing = _listing with { Chain = _listing.Chain.With(stored, Node.Settings.Paging) };
        await _uploader.ContinueAt(_listing.Chain.FirstMissing(LocalStart));
        _mustMakeRoom = false;
        Replica.Maintain();
        return true;
    }

    /// <summary>An upload may take longer than a request to delete records can wait.</summary>
    private async Task<ArchiveObject?> AdvanceStartDuring(Task<ArchiveObject?> upload)
    {
        try
        {
            while (!await Waiting.InTime(upload, StartCheckInterval, Node.Self.Time))
            {
                await AdvanceStart();
            }
        }
        finally
        {
            await upload;
        }

        return await upload;
    }

    /// <summary>Returns the last object if the next upload is to replace it, or null (A3).</summary>
    private async Task<ArchiveObject?> FindObjectToExtend(ObjectChain chain, Offset missing)
    {
        if (chain.LastOwn is not { } last || last.Until != missing || !MayExtend(last, chain))
        {
            return null;
        }

        long newBytes = await _uploader.MeasureStableBytes();
        return last.Bytes <= RepeatedBytesFactorMax * newBytes ? last : null;
    }

    /// <summary>An object that keeps growing would keep its oldest records beyond their retention.</summary>
    private bool MayExtend(ArchiveObject last, ObjectChain chain) => last.Bytes < UsualObjectBytes / SmallObjectDivisor
        && last.Name.First >= Offset.Max(LocalStart, chain.Start)
        && _uploader.Bytes + last.Bytes < UsualObjectBytes
        && Node.Self.WallClockMs - Replica.Log.AppendedMsOf(last.Name.First, timestampMs: 0)
            < Math.Min(Config.SegmentAgeMsMax, Config.RetentionMs < 0 ? long.MaxValue : Config.RetentionMs);

    /// <param name="Chain">The objects.</param>
    /// <param name="StoreId">The store that has them.</param>
    /// <param name="AtMs">When they were listed, in monotonic time.</param>
    /// <param name="Fits">False if they were made from another log (A7). They are then only read.</param>
    /// <param name="WasRecorded">False if an earlier leader may have added objects since, and got the partition recorded.</param>
    private sealed record Listing(ObjectChain Chain, Guid StoreId, long AtMs, bool Fits, bool WasRecorded);

    /// <summary>A listing of the objects that begin before an offset, which runs beside the uploads (A24).</summary>
    private sealed record Survey(Offset Before, Task<ObjectChain> Chain);
}
