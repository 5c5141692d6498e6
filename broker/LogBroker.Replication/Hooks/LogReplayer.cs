using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Feeds a log to the state that is built from it: metadata, a coordinator's records, a table, or producer state. The owner of the state
/// stores the next offset together with the changes, in its own format. Stateless.
/// </summary>
public static class LogReplayer
{
    /// <summary>Bytes of log that one step reads, unless one batch is larger.</summary>
    internal const int StepBytesMax = 1024 * 1024;

    /// <summary>Applies whole batches; the first may begin before <paramref name="from"/>. They are valid only during the call.</summary>
    public delegate BrokerError? Apply(ReadOnlyMemory<byte> batches, Offset from, Offset next);

    /// <summary>Applies the next slice, skipping deleted records. Returns its size, or 0 at the limit or if the log is closed.</summary>
    public static Result<int> Step(PartitionLog log, Offset applied, Offset limit, Apply apply)
    {
        Offset from = Offset.Max(applied, log.Bounds.LogStart);
        if (from >= limit)
        {
            return 0;
        }

        Result<LogSlice> read = log.Read(from, limit, StepBytesMax);
        if (!read.IsOk)
        {
            bool wasDeletedMeanwhile = read.Error.Code == ErrorCode.OffsetOutOfRange && log.Bounds.LogStart > from;
            return wasDeletedMeanwhile ? Step(log, from, limit, apply) : read.Error;
        }

        using LogSlice slice = read.Value;
        try
        {
            using SliceMemory batches = slice.Open();
            return slice.Length > 0 && apply(batches.Bytes, from, slice.NextOffset) is { } error ? error : slice.Length;
        }
        catch (DiskReadException) when (log.CloseReason is not null)
        {
            // The slice has quarantined the log, which the next read reports.
            return Step(log, from, limit, apply);
        }
    }

    /// <summary>Applies all slices up to a limit, advancing <paramref name="applied"/>. Stops at the first error.</summary>
    public static BrokerError? Run(PartitionLog log, ref Offset applied, Offset limit, Apply apply)
    {
        while (Offset.Max(applied, log.Bounds.LogStart) < limit)
        {
            Offset reached = applied;
            Result<int> bytes = Step(log, applied, limit, (batches, from, next) => apply(batches, from, reached = next));
            if (!bytes.IsOk || Offset.Max(applied, log.Bounds.LogStart) >= limit)
            {
                return bytes.Error;
            }

            if (bytes.Value == 0)
            {
                return new BrokerError(ErrorCode.ShuttingDown, $"the log was closed at offset {applied}, before offset {limit} was read");
            }

            applied = reached;
        }

        return null;
    }

    /// <summary>Applies each record from an offset on. Stops at the first error, or at an unreadable batch.</summary>
    public static BrokerError? EachRecord(ReadOnlyMemory<byte> batches, Offset from, Func<LogRecord, BrokerError?> apply)
    {
        while (!batches.IsEmpty)
        {
            BrokerError? error = RecordReader.TryOpen(batches, Limits.BatchBytesMax, out RecordReader reader);
            while (error is null && reader.MoveNext())
            {
                error = reader.Current.Offset < from ? null : apply(reader.Current);
            }

            if ((error ?? reader.Error) is { } failure)
            {
                return failure;
            }

            batches = batches[reader.TotalBytes..];
        }

        return null;
    }

    /// <summary>
    /// False if a stored position is not in this log, because the log was truncated or emptied since. The state must be rebuilt.
    /// </summary>
    public static bool CanResume(PartitionLog log, LogBounds bounds, LogPosition applied) =>
        applied.Offset >= bounds.LogStart && applied.Offset <= bounds.End
        && applied.Epoch == (applied.Offset == bounds.LogStart ? bounds.Start.Epoch : log.Epochs.At(applied.Offset - 1));
}
