using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Serves consumer requests to one replica (R29), and holds its parked (waiting) fetches. Requests may come from any thread and use the
/// state that the log and the replica publish. <see cref="OnAppended"/>, <see cref="OnHighWatermark"/> and <see cref="Truncate"/> run on
/// the partition's loop. Rules: docs/internals/replication.md and docs/internals/transactions.md.
/// </summary>
public sealed class ReplicaReads(ReplicaContext replica)
{
    /// <summary>Groups of batches above the high watermark, in log order: where each ends, and its bytes.</summary>
    private readonly Queue<(Offset Next, int Bytes)> _uncommitted = new();
    private volatile bool _hasServedAsFollower;

    /// <summary>A leader that does not serve yet returns only records from here on: earlier ones may be deleted on a majority.</summary>
    private long _undeletedFrom = long.MaxValue;

    /// <summary>True once a consumer has read here while another node led. Any thread.</summary>
    internal bool HasServedAsFollower => _hasServedAsFollower;

    /// <summary>The fetches that are parked here.</summary>
    public FetchWaiters Waiters { get; } = new();

    public OffsetLookup Offsets { get; } = new(replica);

    /// <summary>Reads one partition of a fetch: an error, or a slice, which is empty at or after the high watermark.</summary>
    /// <param name="item">The partition and offset to read.</param>
    /// <param name="bytesMax">The size limit, which only the first batch may exceed.</param>
    /// <param name="options">How the local log is read; they do not apply to archived batches.</param>
    /// <param name="command">The whole fetch.</param>
    /// <param name="isConfirmed">True if leadership was confirmed; only then is an offset beyond the log end out of range.</param>
    public FetchedItem Fetch(in FetchItem item, int bytesMax, LogReadOptions options, FetchCommand command, bool isConfirmed)
    {
        (ReplicaView view, LogBounds bounds) = ConsistentState();
        BrokerError? error = replica.CheckReadable(view, item.LeaderEpoch, command.AllowsFollower);
        if (error is null && view.Leader != replica.Self.Id && view.Leader != NodeId.None)
        {
            _hasServedAsFollower = true;
        }

        error ??= LostTail(item);
        if (error is null && item.Offset > bounds.End && view.Leader == replica.Self.Id)
        {
            error = replica.Voters.Count == 1 || (isConfirmed && view.Serves)
                ? PartitionErrors.OutOfRange(replica.Name, item.Offset.Value, replica.Start, bounds.HighWatermark)
                : PartitionErrors.NotYetServing(replica.Name);
        }

        StableLog stable = replica.Stable;
        Offset stableEnd = stable.ReadableEnd(bounds);
        Offset end = command.ReadsUncommitted ? bounds.HighWatermark : stableEnd;
        var fetched = new FetchedItem(error, null!, replica.Start, bounds.HighWatermark, view.Epoch) { StableEnd = stableEnd, End = end };
        if (error is null && item.Offset < bounds.HighWatermark && MayBeDeleted(item.Offset, view))
        {
            error = PartitionErrors.NotYetServing(replica.Name);
            return fetched with { Error = error, Slice = LogSlice.Empty(item.Offset), AwaitsLeader = true };
        }

        if (error is null && item.Offset < bounds.LogStart)
        {
            return FetchArchived(item, bytesMax, command, fetched);
        }

        if (error is not null || item.Offset >= end || bytesMax <= 0)
        {
            return fetched with { Slice = LogSlice.Empty(item.Offset) };
        }

        Result<LogSlice> read = command.ReadsUncommitted
            ? Read(item, end, bytesMax, command, options)
            : ReadWithoutAborted(item, stable, end, bytesMax, command, options);
        if (read.IsOk)
        {
            return fetched with { Slice = read.Value, LogStart = replica.Start };
        }

        return read.Error.Code == ErrorCode.OffsetOutOfRange
            ? FetchArchived(item, bytesMax, command, fetched)
            : fetched with { Error = replica.ClientErrorOf(read.Error), Slice = LogSlice.Empty(item.Offset), LogStart = replica.Start };
    }

    /// <summary>True if an offset is not in the local log, and is not known to be deleted.</summary>
    public bool MayBeArchived(Offset offset) => offset < replica.Log.Bounds.LogStart && offset >= (replica.KnownStart ?? Offset.Zero);

    /// <summary>Updates the fetch metrics.</summary>
    public void OnFetched(in FetchedItem item, Offset from)
    {
        if (item.Slice.Length > 0)
        {
            replica.Env.Metrics.FetchedBytes.Add(item.Slice.Length, replica.TopicTag);
            replica.Env.Metrics.FetchedRecords.Add(item.Slice.NextOffset - from, replica.TopicTag);
        }
    }

    /// <summary>Where an epoch ends, see <c>IBroker.FindEpochEnd</c>.</summary>
    public Result<EpochEnd> FindEpochEnd(Epoch epoch, Epoch leaderEpoch)
    {
        while (true)
        {
            ReplicaView view = replica.View;
            if (replica.CheckServesAsLeader(view, leaderEpoch) is { } error)
            {
                return error;
            }

            LogEpochs epochs = replica.Log.Epochs;
            EpochEnd end = EndOf(epoch, epochs, replica.Log.Bounds.End);
            if (replica.View == view)
            {
                return end; // read under one leadership, because a client would mistake too low an end for a truncation
            }
        }
    }

    /// <summary>Publishes what a new leader knows of deletions, and wakes the fetches that wait for it. Partition loop only.</summary>
    internal void PublishDeletions()
    {
        long from = replica.Core.KnowsDeletions ? replica.Core.PeersLogStart.Value : long.MaxValue;
        if (Interlocked.Exchange(ref _undeletedFrom, from) > from)
        {
            Waiters.WakeAll();
        }
    }

    /// <summary>Records bytes appended up to an offset.</summary>
    internal void OnAppended(Offset next, int bytes) => _uncommitted.Enqueue((next, bytes));

    /// <summary>Reports to parked fetches how many bytes the high watermark passed.</summary>
    internal void OnHighWatermark(Offset highWatermark)
    {
        long bytes = 0;
        while (_uncommitted.TryPeek(out (Offset Next, int Bytes) group) && group.Next <= highWatermark)
        {
            _uncommitted.Dequeue();
            bytes += group.Bytes;
        }

        if (bytes > 0)
        {
            Waiters.Arrived(bytes);
        }
    }

    /// <summary>Forgets the batches that a truncation to this end removed.</summary>
    internal void Truncate(Offset end) => _uncommitted.Keep(g => g.Next <= end);

    /// <summary>R26: a new leader may have missed a deletion that a majority has stored.</summary>
    private bool MayBeDeleted(Offset offset, ReplicaView view) =>
        !view.Serves && view.Leader == replica.Self.Id && offset.Value < Volatile.Read(ref _undeletedFrom);

    /// <summary>Fetches an offset that the local log does not have.</summary>
    private FetchedItem FetchArchived(in FetchItem item, int bytesMax, FetchCommand command, in FetchedItem fetched)
    {
        ArchiveRead read = default;
        if (!MayBeArchived(item.Offset))
        {
            read = new(Error: PartitionErrors.OutOfRange(replica.Name, item.Offset.Value, replica.Start, fetched.HighWatermark));
        }
        else if (bytesMax > 0)
        {
            read = replica.Archive!.Read(item.Offset, item.Until ?? fetched.End, bytesMax, skipsAborted: !command.ReadsUncommitted);
        }

        return fetched with
        {
            Error = read.Error,
            Slice = read.Slice ?? LogSlice.Empty(item.Offset),
            IsArchived = true,
            Download = read.Pending,
            LogStart = replica.Start,
        };
    }

    /// <summary>Reads up to the item's own limit, if it has one, but at least one batch.</summary>
    private Result<LogSlice> Read(in FetchItem item, Offset end, int bytesMax, FetchCommand command, LogReadOptions options)
    {
        if (command.SkipsEmptied)
        {
            return replica.Log.ReadRecords(item.Offset, end, bytesMax, options with { FindsEmptyRuns = !command.OnlyMeasures });
        }

        if (item.Until is not { } until || until >= end)
        {
            return replica.Log.Read(item.Offset, end, bytesMax, options);
        }

        Result<LogSlice> read = replica.Log.Read(item.Offset, until, bytesMax, options);
        return read.IsOk && read.Value.Length == 0 ? replica.Log.Read(item.Offset, end, 1, options) : read;
    }

    /// <summary>A range with aborted records is always verified, because the broker decides by its headers what to leave out.</summary>
    private Result<LogSlice> ReadWithoutAborted(
        in FetchItem item, StableLog stable, Offset end, int bytesMax, FetchCommand command, LogReadOptions options)
    {
        Result<LogSlice> read = Read(item, end, bytesMax, command, options);
        if (read.IsOk && options.Verification != Verification.OnRead && stable.HasAborted(read.Value))
        {
            read.Value.Dispose();
            read = Read(item, end, bytesMax, command, options with { Verification = Verification.OnRead });
        }

        try
        {
            return read.IsOk ? stable.WithoutAborted(read.Value) : read;
        }
        catch (IOException e)
        {
            return PartitionErrors.Named(replica.Name, ErrorCode.Busy, $"partition {replica.Name} cannot be read now: {e.Message}");
        }
    }

    /// <summary>A consistent leader state and log bounds: no record below the high watermark is from a later epoch.</summary>
    private (ReplicaView View, LogBounds Bounds) ConsistentState()
    {
        while (true)
        {
            ReplicaView view = replica.View;
            LogBounds bounds = replica.Log.Bounds;
            if (replica.View.Epoch == view.Epoch)
            {
                return (view, bounds);
            }
        }
    }

    /// <summary>
    /// R50: rejects a fetch whose offset is past the end of the epoch in which the client last read: those records were lost.
    /// </summary>
    private BrokerError? LostTail(in FetchItem item)
    {
        LogEpochs epochs = replica.Log.Epochs;
        if (item.LastFetchedEpoch <= Epoch.None || item.LastFetchedEpoch >= epochs.Last)
        {
            return null;
        }

        Offset end = EndOf(item.LastFetchedEpoch, epochs, item.Offset).End;
        return end < item.Offset ? PartitionErrors.LostTail(replica.Name, item.Offset, end) : null;
    }

    private static EpochEnd EndOf(Epoch epoch, LogEpochs epochs, Offset logEnd)
    {
        if (epoch > epochs.Last)
        {
            return new EpochEnd(Epoch.None, Offset.None);
        }

        Epoch known = epochs.Has(epoch) ? epoch : epochs.GreatestBelow(epoch);
        return epochs.EndOf(known, logEnd) is { } end
            ? new EpochEnd(known, end)
            : new EpochEnd(epoch, epochs.Markers.IsEmpty ? logEnd : epochs.Markers[0].Start);
    }
}
