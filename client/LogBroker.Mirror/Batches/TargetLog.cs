using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Batches;

/// <summary>The bounds of a partition of the target, which are the mirror's only checkpoint.</summary>
/// <param name="Start">The log start offset.</param>
/// <param name="End">The offset of the next record.</param>
/// <param name="LastBatch">The last batch with records, or null if there is none.</param>
internal sealed record TargetLog(long Start, long End, (long Offset, long TimestampMs)? LastBatch)
{
    private const int FetchBytes = 64 * 1024;

    /// <summary>True if no record was ever copied, so that the copy may begin wherever the source starts.</summary>
    public bool IsNew => Start == 0 && LastBatch is null;

    public static async Task<long> GetOffsetAsync(LogBrokerClient target, TopicPartition partition, Position at, CancellationToken ct)
    {
        try
        {
            return (await target.ListOffsetsAsync(partition.Topic, at, [partition.Partition], ct))[0].Offset;
        }
        catch (LogBrokerException e) when (e is { Reason: ErrorCode.UnknownTopicOrPartition, Partition: not null })
        {
            // The client's metadata is older than a partition that was added. Unlike a listing, a fetch refreshes it.
            await ((Task)target.Mirrors.FetchAsync(partition, 0, 1, ct)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return (await target.ListOffsetsAsync(partition.Topic, at, [partition.Partition], ct))[0].Offset;
        }
    }

    public static async Task<TargetLog> ReadAsync(LogBrokerClient target, TopicPartition partition, CancellationToken ct)
    {
        long end = await GetOffsetAsync(target, partition, Position.End, ct);
        long start = end == 0 ? 0 : await GetOffsetAsync(target, partition, Position.Start, ct);
        (long, long)? last = null;

        // The log may end in gaps, so this searches backwards in growing ranges.
        for (long until = end, step = 1; last is null && until > start; step *= 2)
        {
            long from = Math.Max(start, until - step);
            for (long at = from; at < until;)
            {
                FetchedBatches fetched = await target.Mirrors.FetchAsync(partition, at, FetchBytes, ct);
                last = FindLast(fetched.Batches.Span, until) ?? last;
                if (!fetched.Batches.IsEmpty)
                {
                    from = Math.Min(from, new RecordBatch(fetched.Batches.Span).BaseOffset.Value);
                }

                at = NextOffsetOf(fetched, partition, at);
            }

            until = from;
        }

        return new TargetLog(start, end, last);
    }

    /// <summary>Returns where to fetch next, and fails if a fetch before the log's end made no progress.</summary>
    public static long NextOffsetOf(FetchedBatches fetched, TopicPartition partition, long offset) => fetched.NextOffset > offset
        ? fetched.NextOffset
        : throw new LogBrokerException(ErrorCode.OffsetNotAvailable, $"{partition} does not serve offset {offset} yet");

    private static (long, long)? FindLast(ReadOnlySpan<byte> bytes, long until)
    {
        (long, long)? last = null;
        while (RecordBatch.TryParse(bytes, int.MaxValue, out RecordBatch batch) == BatchFault.None && batch.BaseOffset.Value < until)
        {
            if (CommittedBatches.HasRecords(batch))
            {
                last = (batch.BaseOffset.Value, batch.MaxTimestampMs);
            }

            bytes = bytes[batch.TotalBytes..];
        }

        return last;
    }
}
