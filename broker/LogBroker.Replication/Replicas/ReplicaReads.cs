using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Serves consumer requests to one replica (R29), and holds its parked (waiting) fetches. Requests may come from any thread and use the
/// state that the log and the replica publish. <see cref="OnAppended"/>, <see cref="OnHighWatermark"/> and <see cref="Truncate"/> run on
/// the partition's loop. Rules: docs/internals/replication.md and docs/internals/transactions.md.
/// </summary>
internal sealed class ReplicaReads(ReplicaContext replica)
{
    /// <summary>Groups of batches above the high watermark, in log order: where each ends, and its bytes.</summary>
    private readonly Queue<(Offset Next, int Bytes)> _uncommitted = new();
    private volatile bool _hasServedAsFollower;

    /// <summary>True once a consumer has read here while another node led. Any thread.</summary>
    public bool HasServedAsFollower => _hasServedAsFollower;

    /// <summary>The fetches that are parked here.</summary>
    public FetchWaiters Waiters { get; } = new();

    /// <summary>Reads one partition of a fetch: an error, or a slice, which is empty at or after the high watermark.</summary>
    /// <param name="item">The partition and offset to read.</param>
    /// <param name="bytesMax">The size limit; at least one batch is returned.</param>
    /// <param name="command">The whole fetch.</param>
    /// <param name="isConfirmed">True if leadership was confirmed; only then is an offset beyond the log end out of range.</param>
    public FetchedItem Fetch(in FetchItem item, int bytesMax, FetchCommand command, bool isConfirmed)
    {
        (ReplicaView view, LogBounds bounds) = ConsistentState();
        BrokerError? error = replica.CheckReadable(view, item.LeaderEpoch, command.AllowsFollower);
        if (error is null && view.Leader != replica.Self.Id && view.Leader != NodeId.None)
        {
            _hasServedAsFollower = true;
        }

        error ??= LostTail(item);
        if (error is null && item.Offset < bounds.LogStart)
        {
            error = PartitionErrors.OutOfRange(replica.Name, item.Offset.Value, bounds.LogStart, bounds.HighWatermark);
        }
        else if (error is null && item.Offset > bounds.End && view.Leader == replica.Self.Id)
        {
            error = replica.Voters.Count == 1 || (isConfirmed && view.Serves)
                ? PartitionErrors.OutOfRange(replica.Name, item.Offset.Value, bounds.LogStart, bounds.HighWatermark)
                : PartitionErrors.NotYetServing(replica.Name);
        }

        StableLog stable = replica.Stable;
        Offset stableEnd = stable.ReadableEnd(bounds);
        Offset end = command.ReadsUncommitted ? bounds.HighWatermark : stableEnd;
        var fetched = new FetchedItem(error, null!, bounds.LogStart, bounds.HighWatermark, view.Epoch) { StableEnd = stableEnd, End = end };
        if (error is not null || item.Offset >= end || bytesMax <= 0)
        {
            return fetched with { Slice = LogSlice.Empty(item.Offset) };
        }

        Result<LogSlice> read = command.SkipsEmptied ? replica.Log.ReadRecords(item.Offset, end, bytesMax)
            : item.Until is { } until && until < end ? ReadUntil(item.Offset, until, end, bytesMax)
            : replica.Log.Read(item.Offset, end, bytesMax);
        read = read.IsOk && !command.ReadsUncommitted ? WithoutAborted(read.Value, stable) : read;
        if (!read.IsOk)
        {
            error = read.Error.Code == ErrorCode.OffsetOutOfRange
                ? PartitionErrors.OutOfRange(replica.Name, item.Offset.Value, replica.Log.Bounds.LogStart, bounds.HighWatermark)
                : read.Error;
        }

        LogSlice slice = read.IsOk ? read.Value : LogSlice.Empty(item.Offset);
        return fetched with { Error = error, Slice = slice, LogStart = replica.Log.Bounds.LogStart };
    }

    /// <summary>Updates the fetch metrics.</summary>
    public void OnFetched(in FetchedItem item, Offset from)
    {
        if (item.Slice.Length > 0)
        {
            replica.Env.Metrics.FetchedBytes.Add(item.Slice.Length, replica.TopicTag);
            replica.Env.Metrics.FetchedRecords.Add(item.Slice.NextOffset - from, replica.TopicTag);
        }
    }

    /// <summary>Looks up an offset by timestamp, or relative to the start or end of the log.</summary>
    public Result<FoundOffset> FindOffset(LogQuery query)
    {
        ReplicaView view = replica.View;
        if (replica.CheckServesAsLeader(view, query.LeaderEpoch) is { } error)
        {
            return error;
        }

        if (!query.ReadsUncommitted && replica.Stable.UnindexedFrom < replica.Log.Epochs.Markers[^1].Start)
        {
            return PartitionErrors.NotYetServing(replica.Name); // an earlier leader may have reported a later end (T18)
        }

        Result<FoundOffset> found = FindOffset(query, view);
        return found.IsOk ? found.Value with { RecordEpoch = replica.Log.Epochs.At(found.Value.Offset) } : found;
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

    /// <summary>Records bytes appended up to an offset.</summary>
    public void OnAppended(Offset next, int bytes) => _uncommitted.Enqueue((next, bytes));

    /// <summary>Reports to parked fetches how many bytes the high watermark passed.</summary>
    public void OnHighWatermark(Offset highWatermark)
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
    public void Truncate(Offset end) => _uncommitted.Keep(g => g.Next <= end);

    private Result<LogSlice> ReadUntil(Offset from, Offset until, Offset end, int bytesMax) =>
        replica.Log.Read(from, until, bytesMax) is var read && read.IsOk && read.Value.Length == 0 ? replica.Log.Read(from, end, 1) : read;

    private Result<LogSlice> WithoutAborted(LogSlice slice, StableLog stable)
    {
        try
        {
            return stable.WithoutAborted(slice);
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

    private Result<FoundOffset> FindOffset(LogQuery query, ReplicaView view)
    {
        LogBounds bounds = replica.Log.Bounds;
        Offset start = bounds.LogStart;
        Offset end = query.ReadsUncommitted ? bounds.HighWatermark : replica.Stable.LastStableOffset(bounds);
        switch (query.Kind)
        {
            case LogQueryKind.AfterStart when query.Value >= 0:
                return new FoundOffset(query.Value < end - start ? start + query.Value : end, -1, view.Epoch);
            case LogQueryKind.BeforeEnd when query.Value >= 0:
                return new FoundOffset(query.Value < end - start ? end - query.Value : start, -1, view.Epoch);
            case LogQueryKind.Offset when query.Value >= start.Value && query.Value <= bounds.HighWatermark.Value:
                return new FoundOffset(new Offset(query.Value), -1, view.Epoch);
            case LogQueryKind.Offset:
                return PartitionErrors.OutOfRange(replica.Name, query.Value, start, bounds.HighWatermark);
            case LogQueryKind.Timestamp:
                return FindTimestamp(query.Value, end, view);
            case LogQueryKind.LargestTimestamp:
                Result<TimestampHit?> largest = replica.Log.FindLargestTimestamp(end);
                return largest.IsOk
                    ? new FoundOffset(largest.Value?.Offset ?? Offset.None, largest.Value?.TimestampMs ?? -1, view.Epoch)
                    : largest.Error;
            default:
                return new BrokerError(ErrorCode.InvalidArgument, $"position: {query.Value} records must not be negative");
        }
    }

    private Result<FoundOffset> FindTimestamp(long timestampMs, Offset end, ReplicaView view)
    {
        Result<TimestampHit?> found = replica.Log.FindTimestamp(timestampMs, end);
        if (!found.IsOk)
        {
            return found.Error;
        }

        if (found.Value is { } hit)
        {
            return new FoundOffset(hit.Offset, hit.TimestampMs, view.Epoch);
        }

        // A log that was closed meanwhile also finds nothing, so check that this replica still serves.
        return replica.CheckServesAsLeader(replica.View, Epoch.None) is { } error ? error : new FoundOffset(end, -1, view.Epoch);
    }
}
