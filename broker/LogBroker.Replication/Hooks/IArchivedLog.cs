using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// The part of a partition before its local log. Raft knows only the local log; clients see both. Thread-safe, unless a member says
/// otherwise. Rules: docs/internals/archive.md.
/// </summary>
public interface IArchivedLog
{
    /// <summary>The first offset that clients can read; null while this replica cannot be sure of it (A9).</summary>
    Offset? KnownStart { get; }

    /// <summary>The start to show: <see cref="KnownStart"/>, or else an estimate that nothing may be skipped by.</summary>
    Offset Start { get; }

    /// <summary>The offset after the last object; null unless this replica leads, and has listed any.</summary>
    Offset? End { get; }

    /// <summary>The size of the objects from the start on; 0 unless this replica leads and has listed them.</summary>
    long Bytes { get; }

    /// <summary>Waits a limited time for <see cref="KnownStart"/>.</summary>
    Task<Result<Offset>> FindStart();

    /// <summary>
    /// Reads at least one batch from an offset before the local start, without waiting. Later batches end at a limit. A
    /// <paramref name="bytesMax"/> of 0 announces a read: the batch is then kept for it.
    /// </summary>
    ArchiveRead Read(Offset from, Offset limit, int bytesMax, bool skipsAborted);

    /// <summary>The first record before a limit with at least this timestamp; without a timestamp, the first with the largest.</summary>
    Task<Result<TimestampHit?>> FindTimestamp(long? timestampMs, Offset limit);

    /// <summary>No record before this local start has a later timestamp; null if this replica does not know. Needs no store.</summary>
    long? LargestTimestampBefore(Offset localStart);

    /// <summary>Called before the local start advances. Partition loop only.</summary>
    void OnLocalStartAdvancing(Offset to);

    /// <summary>Estimates when the first record from an offset on was appended; 0 if the archive has none, or is not listed.</summary>
    long AppendedMsOf(Offset offset);

    /// <summary>The search index of the object that has an offset. Without one, its file is empty.</summary>
    Task<Result<ArchivedIndexFile>> FindIndexFile(Offset offset);

    /// <summary>Deletes records from the archive and from the local log, like <see cref="ReplicaLogStart.DeleteRecords"/>.</summary>
    Task<Result<Offset>> DeleteRecords(Offset before, bool validateOnly);

    /// <summary>Returns the start that retention calls for, given the one for the local log alone. Partition loop only.</summary>
    /// <param name="ofLocalLog">The start for the local log alone.</param>
    /// <param name="retentionMs">The time limit to apply in place of the topic's; -1 for none.</param>
    Offset RetentionStart(Offset ofLocalLog, long retentionMs);

    /// <summary>Requests this start, and returns how far the local start may advance now (A5). Partition loop only.</summary>
    Offset LocalStartFor(Offset start);
}

/// <summary>The result of a read from the archive: exactly one of the three is set.</summary>
/// <param name="Slice">The batches, which the caller disposes.</param>
/// <param name="Error">Why they cannot be read.</param>
/// <param name="Pending">Completes, never with an exception, when the read should be repeated.</param>
public readonly record struct ArchiveRead(LogSlice? Slice = null, BrokerError? Error = null, Task? Pending = null)
{
    /// <summary>How long a request that needs the store waits for it.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10);

    /// <summary>Repeats a read until it has a result, for at most <see cref="WaitMax"/>.</summary>
    public static async Task<Result<LogSlice>> Await(LocalNode self, TopicPartition partition, Func<ArchiveRead> read)
    {
        long deadlineMs = self.MonotonicMs + (long)WaitMax.TotalMilliseconds;
        while (true)
        {
            (LogSlice? slice, BrokerError? error, Task? pending) = read();
            if (pending is null)
            {
                return error is null ? slice! : error;
            }

            long leftMs = deadlineMs - self.MonotonicMs;
            if (leftMs <= 0 || !await Waiting.InTime(pending, TimeSpan.FromMilliseconds(leftMs), self.Time))
            {
                return PartitionErrors.Downloading(partition);
            }
        }
    }
}

/// <summary>A file of the search index inside an object.</summary>
/// <param name="From">The first offset for which it is to be used.</param>
/// <param name="Until">The offset after the last one.</param>
/// <param name="Bytes">Its size; 0 if these offsets are not indexed.</param>
/// <param name="DirectoryBytes">The bytes before its pages.</param>
/// <param name="Read">Downloads a number of bytes from a position in the file; throws <see cref="IOException"/>.</param>
public sealed record ArchivedIndexFile(Offset From, Offset Until, int Bytes, int DirectoryBytes, Func<long, int, Task<byte[]>> Read);

/// <summary>A file of the search index for the batches of an object, up to an offset.</summary>
public sealed record BuiltIndexFile(Offset Until, ReadOnlyMemory<byte> Directory, ReadOnlyMemory<byte> Pages);
