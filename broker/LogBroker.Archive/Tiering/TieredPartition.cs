using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// Attaches the archive to one replica. It runs a <see cref="TieredLeader"/> while the replica leads an archived topic, and answers for
/// the offsets before the local log. The hook's calls come from the partition's loop. Rules: docs/internals/archive.md.
/// </summary>
public sealed class TieredPartition(ArchiveNode node, ChainReader reader, NodeLeaders leaders, PartitionReplica replica)
    : IArchivedLog, IReplicaHook
{
    private const int CatchUpPauseMs = 100;

    private readonly ArchivedTimestamps _timestamps = new(replica);
    private volatile TieredLeader? _leader;
    private volatile CatchUp? _catchUp;

    public Offset? KnownStart
    {
        get
        {
            Offset localStart = replica.Log.Bounds.LogStart; // first: the topic is recorded as archived before it moves
            if (localStart == Offset.Zero)
            {
                return localStart;
            }

            if (!IsRecorded)
            {
                return IsMetadataCurrent && !IsRecorded ? localStart : null;
            }

            return _leader?.Chain is { } chain ? Offset.Min(chain.Start, localStart) : null;
        }
    }

    public Offset Start
    {
        get
        {
            Offset localStart = replica.Log.Bounds.LogStart; // first, as in KnownStart
            return IsRecorded ? KnownStart ?? Offset.Zero : localStart;
        }
    }

    public Offset? End => _leader?.Chain is { Ranges.Count: > 0 } chain ? chain.End : null;

    public long Bytes => _leader?.Chain?.Bytes ?? 0;

    private bool IsRecorded => replica.Topic.Archive.Partitions.Contains(replica.Index);

    /// <summary>True if this replica knows whether its topic is archived. In a cluster with a store only a leader can (A9).</summary>
    private bool IsMetadataCurrent => !node.MayMissArchives
        || (_catchUp is { Done.Task.IsCompleted: true } done && replica.View is { Serves: true } view && view.ServesSince == done.Since);

    public void OnLeaderChanged() => Reconcile();

    public void OnConfigured()
    {
        _leader?.OnConfigured();
        Reconcile();
    }

    public void Maintain()
    {
        Reconcile();
        if (IsRecorded && _leader is { Failure: null, Chain: { } chain })
        {
            _timestamps.OnListed(chain);
        }
    }

    public long? LargestTimestampBefore(Offset localStart) => _timestamps.Before(localStart);

    public void OnLocalStartAdvancing(Offset to)
    {
        if (replica.Topic.Config.IsArchived)
        {
            _timestamps.OnLocalStartAdvancing(to);
        }
    }

    public async Task<Result<Offset>> FindStart()
    {
        Result<LogSlice> found = await ArchiveRead.Await(
            node.Self, replica.Name, () => KnownStart is { } start ? new ArchiveRead(LogSlice.Empty(start)) : AwaitStart());
        return found.IsOk ? found.Value.BaseOffset : found.Error;
    }

    public ArchiveRead Read(Offset from, Offset limit, int bytesMax, bool skipsAborted)
    {
        Offset localStart = replica.Log.Bounds.LogStart;
        TieredLeader? leader = _leader;
        if (KnownStart is { } start && from < start)
        {
            return new(Error: PartitionErrors.OutOfRange(replica.Name, from.Value, start, replica.Log.Bounds.HighWatermark));
        }

        if (!IsRecorded || leader?.Chain is not { } chain || from < chain.Start)
        {
            return AwaitStart();
        }

        (LogSlice? slice, Exception? failure, Task? pending) =
            reader.TryRead(chain, from, Offset.Min(limit, localStart), bytesMax, skipsAborted);
        if (failure is null)
        {
            return new(slice, Pending: pending);
        }

        // Another leader may have replaced or deleted the object, or an operator has put it back (A11).
        bool isMissing = failure is ObjectNotFoundException or ArchiveDamageException { Key: "" };
        Task? listed = isMissing || failure is ArchiveDamageException ? leader.RequestListing() : null;
        return isMissing && listed is not null && leader.Failure is null
            ? new(Pending: listed)
            : new(Error: node.ErrorOf(replica.Name, isMissing && listed is not null ? leader.Failure ?? failure : failure));
    }

    public Task<Result<TimestampHit?>> FindTimestamp(long? timestampMs, Offset limit) => Use(chain =>
    {
        var search = new TimeSearch(reader, chain, limit);
        return timestampMs is { } ms ? search.Find(ms) : search.FindLargest();
    });

    public long AppendedMsOf(Offset offset)
    {
        ObjectChain chain = (IsRecorded ? _leader?.Chain : null) ?? ObjectChain.Empty;
        IReadOnlyList<ArchiveRange> ranges = chain.Ranges;
        int at = chain.IndexAfter(offset);
        while (at < ranges.Count && ranges[at].Object.IsGap)
        {
            at++;
        }

        if (at >= ranges.Count)
        {
            return 0;
        }

        // The records are taken to have arrived evenly since the end of the previous object or page.
        ArchiveRange range = ranges[at];
        long endMs = ranges[at].Object.Name.AppendedMs;
        long startMs = at > 0 && !ranges[at - 1].Object.IsGap ? Math.Min(ranges[at - 1].Object.Name.AppendedMs, endMs) : endMs;
        return startMs + (long)((endMs - startMs) * ((double)Math.Max(0, offset - range.From) / (range.Until - range.From)));
    }

    public Task<Result<ArchivedIndexFile>> FindIndexFile(Offset offset) => Use(async chain =>
    {
        ArchiveRange range = await reader.Find(chain, offset) ?? throw new ArchiveException($"no object has offset {offset}");
        ObjectLayout? layout = range.Object.IsGap ? null : await reader.LayoutOf(range.Object);
        Offset from = range.From;
        long position = layout?.PositionOf(layout.Blocks) ?? 0;
        foreach (ObjectTrailer.Types.IndexFile file in layout?.IndexFiles ?? [])
        {
            if (offset.Value < file.End)
            {
                return new ArchivedIndexFile(from, Offset.Min(new(file.End), range.Until), file.Bytes, file.DirectoryBytes, Download);
            }

            from = Offset.Max(from, new(file.End));
            position += file.Bytes;
        }

        return new ArchivedIndexFile(from, range.Until, 0, 0, Download);

        async Task<byte[]> Download(long at, int count)
        {
            var bytes = new byte[count];
            return bytes[..await node.Store.Read(range.Object.Key, position + at, bytes)];
        }
    });

    public Task<Result<Offset>> DeleteRecords(Offset before, bool validateOnly) =>
        node.Self.Settings.HasArchive || node.MayMissArchives || replica.Topic.Config.IsArchived
            ? DeleteFromBoth(before, validateOnly)
            : replica.LogStart.DeleteRecords(before, validateOnly);

    public Offset RetentionStart(Offset ofLocalLog, long retentionMs) => _leader is not { } leader
        ? (IsMetadataCurrent && !replica.Topic.Config.IsArchived ? ofLocalLog : Offset.Zero)
        : Offset.Max(leader.RetentionStart(retentionMs), ofLocalLog > replica.Log.Bounds.LogStart ? ofLocalLog : Offset.Zero);

    public Offset LocalStartFor(Offset start) =>
        _leader?.LocalStartFor(start) ?? (IsMetadataCurrent && !replica.Topic.Config.IsArchived ? start : Offset.Zero);

    /// <summary>Starts and ends the leader's work to match the leadership and the metadata.</summary>
    private void Reconcile()
    {
        if (replica.Topic.Config.IsArchived)
        {
            _timestamps.Load();
        }

        ReplicaView view = replica.View;
        if (_catchUp is { } earlier && !(view.Serves && view.ServesSince == earlier.Since))
        {
            _catchUp = null;
            earlier.Done.TrySetResult();
        }

        if (view.Serves && _catchUp is null && node.MayMissArchives)
        {
            CatchUpWithMetadata(_catchUp = new CatchUp(view.ServesSince));
        }

        bool leads = view.Serves && replica.Topic.Config.IsArchived && IsMetadataCurrent;
        if (_leader is { } ended
            && (!leads || ended.ServesSince != view.ServesSince || ended.Generation != replica.Topic.Archive.Generation))
        {
            _leader = null;
            leaders.Replace(ended, null);
        }

        if (leads && _leader is null)
        {
            leaders.Replace(null, _leader = new TieredLeader(node, replica));
        }
    }

    /// <summary>The result is posted, so that it follows the changes of the topic that the node has posted to the replica.</summary>
    private void CatchUpWithMetadata(CatchUp catchUp) => node.CatchUp(isCurrent => replica.Post(() =>
    {
        if (_catchUp == catchUp && isCurrent)
        {
            catchUp.Done.TrySetResult();
            Reconcile();
        }
        else if (_catchUp == catchUp)
        {
            node.Env.Threads.Start(async () =>
            {
                await node.Delay(CatchUpPauseMs);
                CatchUpWithMetadata(catchUp);
            });
        }
    }));

    /// <summary>What a reader gets while the start is not known: a redirect, the store's failure, or something to wait for.</summary>
    private ArchiveRead AwaitStart()
    {
        ReplicaView view = replica.View;
        if (!view.Serves)
        {
            return new(Error: view.Leader == node.Self.Id ? PartitionErrors.NotYetServing(replica.Name) : replica.Context.NotLeader(view));
        }

        if (_leader is not { } leader || !IsRecorded)
        {
            return new(Pending: _catchUp is { Done.Task: { IsCompleted: false } current } ? current : Reconciled());
        }

        Task listed = leader.RequestListing() ?? Reconciled();
        return leader.Failure is { } failure ? new(Error: node.ErrorOf(replica.Name, failure)) : new(Pending: listed);
    }

    /// <summary>Completes after the loop has published what it is about to.</summary>
    private Task Reconciled()
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.Post(() =>
        {
            Reconcile();
            done.SetResult();
        });
        return done.Task;
    }

    /// <summary>Runs a lookup in the objects, and waits a limited time for it.</summary>
    private async Task<Result<T>> Use<T>(Func<ObjectChain, Task<T>> lookup)
    {
        Result<Offset> start = await FindStart();
        if (!start.IsOk || _leader is not { Chain: { } chain } leader)
        {
            return start.Error ?? PartitionErrors.Downloading(replica.Name);
        }

        try
        {
            Task<T> running = lookup(chain);
            bool isInTime = await Waiting.InTime(running, ArchiveRead.WaitMax, node.Self.Time);
            return isInTime ? await running : PartitionErrors.Downloading(replica.Name);
        }
        catch (Exception e) when (node.IsExpected(e))
        {
            if (e is ObjectNotFoundException or ArchiveDamageException)
            {
                _ = leader.RequestListing();
            }

            return node.ErrorOf(replica.Name, e);
        }
    }

    /// <summary>Stores the start first (A14), then deletes from the local log as for any topic.</summary>
    private async Task<Result<Offset>> DeleteFromBoth(Offset before, bool validateOnly)
    {
        Result<LogSlice> ready = await ArchiveRead.Await(node.Self, replica.Name, () =>
            IsMetadataCurrent && (_leader is not null || !replica.Topic.Config.IsArchived) ? new(LogSlice.Empty(before)) : AwaitStart());
        Offset wanted = before == Offset.None ? replica.Context.LastStableOffset : before;
        if (!ready.IsOk || _leader is not { } leader)
        {
            return ready.Error ?? await replica.LogStart.DeleteRecords(wanted, validateOnly);
        }

        Result<Offset> result = await replica.LogStart.DeleteRecords(wanted, validateOnly: true);
        if (result.IsOk)
        {
            result = await FindStart();
        }

        if (!result.IsOk || validateOnly)
        {
            return result.IsOk ? Offset.Max(wanted, result.Value) : result;
        }

        if (!await leader.StoreStart(wanted))
        {
            return wanted > replica.Context.LastStableOffset
                ? PartitionErrors.DeletionBlocked(replica.Name, wanted, replica.Context.LastStableOffset)
                : PartitionErrors.Named(
                    replica.Name, ErrorCode.OutcomeUnknown,
                    $"the archive did not confirm offset {wanted} as the start of partition {replica.Name}: "
                    + (leader.Failure?.Message ?? "it did not respond in time"));
        }

        Result<Offset> local = await replica.LogStart.DeleteRecords(wanted, validateOnly: false);
        return local.IsOk
            ? Offset.Max(wanted, Start)
            : PartitionErrors.DeletionOutcomeUnknown(replica.Name, wanted, $"not on the other replicas: {local.Error.Message}");
    }

    /// <summary>A leadership's wait for current metadata.</summary>
    private sealed record CatchUp(Epoch Since)
    {
        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
