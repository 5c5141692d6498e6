using System.Runtime.InteropServices;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The result of appending entries from a leader.</summary>
/// <param name="Position">The appended position now; entries before a refused one were appended.</param>
/// <param name="Error">Why an entry was refused, or null.</param>
public readonly record struct ReplicationOutcome(LogPosition Position, BrokerError? Error);

/// <summary>Implements <see cref="PartitionLog.AppendReplicated"/>. Used only by the log's single writer.</summary>
internal sealed class ReplicatedAppender(PublishedLog log, LogAppender appender)
{
    /// <summary>The newest bytes of a partition that stay in the page cache while a replica catches up, for consumers.</summary>
    internal const long CachedBytes = 64 * 1024 * 1024;

    public ReplicationOutcome Append(Memory<byte> entries, Epoch epochMax, AppendTime now, long? sinceMs, Offset committed)
    {
        log.RequireUsable();
        if (log.CloseReason is { } damage)
        {
            return new ReplicationOutcome(log.Bounds.Appended, LogErrors.Quarantined(damage));
        }

        var pendingBatches = new List<Memory<byte>>();
        BrokerError? error = null;
        Offset next = log.Bounds.End;
        while (!entries.IsEmpty && error is null)
        {
            BatchFault fault = RecordBatch.TryParse(entries.Span, BatchScanner.BatchBytesMax, out RecordBatch batch);
            if (fault == BatchFault.None)
            {
                fault = batch.Check();
            }

            if (fault != BatchFault.None)
            {
                error = Refused($"an entry after {next} is not a valid batch: {BatchScanner.Describe(fault)}");
            }
            else if (!batch.IsEpochMarker)
            {
                if (EmptyBatch.CanCutFront(batch, next))
                {
                    EmptyBatch.CutFront(entries.Span[..batch.TotalBytes], next);
                }

                error = CheckOrder(batch, next);
                if (error is null)
                {
                    pendingBatches.Add(entries[..batch.TotalBytes]);
                    next = batch.NextOffset;
                }
            }
            else if (batch.LeaderEpoch != log.Epochs.Last)
            {
                error = AppendPending(pendingBatches, now, sinceMs ?? now.Ms, committed) ?? AppendMarker(batch, epochMax);
            }

            if (error is null)
            {
                entries = entries[batch.TotalBytes..];
            }
        }

        BrokerError? last = AppendPending(pendingBatches, now, sinceMs ?? now.Ms, committed);
        return new ReplicationOutcome(log.Bounds.Appended, error ?? last);
    }

    private BrokerError? CheckOrder(RecordBatch batch, Offset next)
    {
        if (batch.BaseOffset != next)
        {
            return Refused($"batch base offset is {batch.BaseOffset}, expected {next}");
        }

        return batch.LeaderEpoch == log.Epochs.Last
            ? null
            : Refused($"batch leader epoch is {batch.LeaderEpoch}, expected {log.Epochs.Last}");
    }

    private BrokerError? AppendMarker(RecordBatch batch, Epoch epochMax)
    {
        if (batch.BaseOffset != log.Bounds.End)
        {
            return Refused($"epoch marker offset is {batch.BaseOffset}, expected {log.Bounds.End}");
        }

        if (batch.LeaderEpoch < log.Epochs.Last || batch.LeaderEpoch > epochMax)
        {
            return Refused($"a marker of epoch {batch.LeaderEpoch} after epoch {log.Epochs.Last}, at most {epochMax} is known");
        }

        EpochMarker marker = EpochMarker.Of(batch);
        return log.Epochs.LacksVoters(marker)
            ? Refused($"a marker of epoch {batch.LeaderEpoch} without voter sets after one with {log.Epochs.LastVoters}")
            : appender.AppendMarker(marker, batch.Bytes);
    }

    private BrokerError? AppendPending(List<Memory<byte>> pendingBatches, AppendTime now, long sinceMs, Offset committed)
    {
        if (pendingBatches.Count == 0)
        {
            return null;
        }

        long bytes = pendingBatches.Sum(b => (long)b.Length);
        bool isBacklog = IsBacklog(bytes, new RecordBatch(pendingBatches[^1].Span).NextOffset, committed);
        AppendOutcome outcome = appender.AppendStamped(
            CollectionsMarshal.AsSpan(pendingBatches), bytes, now, sinceMs, isBacklog, isUncommittedCopy: committed <= log.Bounds.End);
        pendingBatches.Clear();
        return outcome.Error;
    }

    /// <summary>
    /// True when a large backlog follows these bytes, assuming records of similar size. Caching it would evict the newest records of all
    /// partitions. Compacted logs are exempt, because their materialized table and the cleaner reread them immediately.
    /// </summary>
    private bool IsBacklog(long bytes, Offset next, Offset committed) =>
        !log.Config.IsCompacted && (double)bytes * (committed - next) / (next - log.Bounds.End) > CachedBytes;

    private static BrokerError Refused(string why) => new(ErrorCode.CorruptBatch, why);
}
