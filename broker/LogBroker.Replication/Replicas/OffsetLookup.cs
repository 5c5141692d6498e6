using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Looks up offsets in a leader's partition, by timestamp or relative to its start or end. It waits only if the archive may have the
/// result. Any thread. Rules: docs/internals/transactions.md and docs/internals/archive.md.
/// </summary>
public sealed class OffsetLookup(ReplicaContext replica)
{
    private IReadOnlyList<OffsetGap> Gaps => replica.Topic.GapsOf(replica.Log.Id.Index);

    public async ValueTask<Result<FoundOffset>> Find(LogQuery query)
    {
        while (true)
        {
            ReplicaView view = replica.View;
            if (Refusal(query, view) is { } error)
            {
                return error;
            }

            LogBounds bounds = replica.Log.Bounds;
            Offset end = query.ReadsUncommitted ? bounds.HighWatermark : replica.Stable.LastStableOffset(bounds);
            Result<Offset> start = await StartFor(query, bounds.LogStart, end);
            if (!start.IsOk)
            {
                return start.Error;
            }

            bool isByTime = query.Kind is LogQueryKind.Timestamp or LogQueryKind.LargestTimestamp;
            Result<FoundOffset> found = isByTime
                ? await FindByTime(query, start.Value, bounds.LogStart, end)
                : FindByPosition(query, Offset.Min(start.Value, end), end, bounds.HighWatermark);

            // Records that left the local log during a search by time may have been searched in neither place.
            if (!found.IsOk || !isByTime || replica.Log.Bounds.LogStart == bounds.LogStart || !replica.Topic.Config.IsArchived)
            {
                return found.IsOk
                    ? found.Value with { LeaderEpoch = view.Epoch, RecordEpoch = replica.Log.Epochs.At(found.Value.Offset) }
                    : found;
            }
        }
    }

    private static FoundOffset At(Offset offset, long timestampMs = -1) => new(offset, timestampMs, Epoch.None);

    /// <summary>The offset from which to search: the local start if the result cannot be before it, else the partition's start.</summary>
    private async ValueTask<Result<Offset>> StartFor(LogQuery query, Offset localStart, Offset end)
    {
        bool isLocal = query.Kind switch
        {
            LogQueryKind.BeforeEnd => query.Value <= Gaps.RecordsBetween(localStart.Value, end.Value),
            LogQueryKind.Offset => query.Value >= localStart.Value,
            LogQueryKind.Timestamp => query.Value > replica.Archive?.LargestTimestampBefore(localStart),
            LogQueryKind.LocalStart => true,
            _ => false,
        };
        if (isLocal)
        {
            return localStart;
        }

        return replica.KnownStart is { } known ? Offset.Min(known, localStart) : await replica.Archive!.FindStart();
    }

    private BrokerError? Refusal(LogQuery query, ReplicaView view) => replica.CheckServesAsLeader(view, query.LeaderEpoch)
        ?? (!query.ReadsUncommitted && replica.Stable.UnindexedFrom < replica.Log.Epochs.Markers[^1].Start
            ? PartitionErrors.NotYetServing(replica.Name) // an earlier leader may have reported a later end (T18)
            : null);

    private Result<FoundOffset> FindByPosition(LogQuery query, Offset start, Offset end, Offset highWatermark) => query.Kind switch
    {
        LogQueryKind.AfterStart when query.Value >= 0 => At(new Offset(Gaps.AfterStart(start.Value, end.Value, query.Value))),
        LogQueryKind.BeforeEnd when query.Value >= 0 => At(new Offset(Gaps.BeforeEnd(start.Value, end.Value, query.Value))),
        LogQueryKind.LocalStart => At(Offset.Min(replica.Log.Bounds.LogStart, end)),
        LogQueryKind.ArchivedEnd => At(replica.Archive?.End ?? Offset.None),
        LogQueryKind.Offset when query.Value >= start.Value && query.Value <= highWatermark.Value => At(new Offset(query.Value)),
        LogQueryKind.Offset => PartitionErrors.OutOfRange(replica.Name, query.Value, replica.Start, highWatermark),
        _ => new BrokerError(ErrorCode.InvalidArgument, $"position: {query.Value} records must not be negative"),
    };

    private async ValueTask<Result<FoundOffset>> FindByTime(LogQuery query, Offset start, Offset localStart, Offset end)
    {
        long? timestampMs = query.Kind == LogQueryKind.Timestamp ? query.Value : null;
        Result<TimestampHit?> found =
            start < localStart ? await replica.Archive!.FindTimestamp(timestampMs, localStart) : (TimestampHit?)null;
        if (found.IsOk && (timestampMs is null || found.Value is null))
        {
            Result<TimestampHit?> Scan() =>
                timestampMs is { } ms ? replica.Log.FindTimestamp(ms, end) : replica.Log.FindLargestTimestamp(end);
            Result<TimestampHit?> local = replica.Env.Threads.Cold is { } cold ? await cold.Run(Scan) : Scan();
            if (!local.IsOk)
            {
                return replica.ClientErrorOf(local.Error);
            }

            if (found.Value is not { } archived || local.Value?.TimestampMs > archived.TimestampMs)
            {
                found = local;
            }
        }

        if (!found.IsOk)
        {
            return found.Error;
        }

        if (found.Value is { } hit)
        {
            return At(hit.Offset, hit.TimestampMs);
        }

        if (timestampMs is null)
        {
            return At(Offset.None);
        }

        // A log that was closed meanwhile also finds nothing, so check that this replica still serves.
        return replica.CheckServesAsLeader(replica.View, Epoch.None) is { } error ? error : At(end);
    }
}
