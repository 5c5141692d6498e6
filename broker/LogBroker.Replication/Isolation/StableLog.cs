using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// The part of a log that read_committed consumers may see (T18, T19). Immutable. A reader takes the high watermark first, then this, and
/// reads the log last: a transaction is published here before it is appended, and an abort is dropped only after its records are gone.
/// Rule numbers refer to docs/internals/transactions.md.
/// </summary>
/// <param name="StableLimit">The first offset of an open transaction, or of what is not indexed yet; unlimited if there is neither.</param>
/// <param name="ReadableLimit">Like the stable limit, but ignoring transactions whose commit marker the leader has appended.</param>
/// <param name="Aborted">The aborted transactions whose records may still be in the log.</param>
public sealed record StableLog(Offset StableLimit, Offset ReadableLimit, AbortedTransactions Aborted) : ITransactionOutcomes
{
    public static Offset Unlimited { get; } = new(long.MaxValue);

    public static StableLog WithoutTransactions { get; } = new(Unlimited, Unlimited, default);

    /// <summary>
    /// The end of the transaction index, if transactions may follow. After a restart it can be far before the true last stable offset.
    /// </summary>
    public Offset UnindexedFrom { get; init; } = Unlimited;

    /// <summary>False if every offset of the log is known to be a record, or compacted.</summary>
    public bool MayHaveMarkers { get; init; }

    /// <summary>Completes once the markers appended so far are committed, or their leader has stepped down.</summary>
    public Task MarkersCommitted { get; init; } = Task.CompletedTask;

    public Offset LastStableOffset(LogBounds bounds) => Offset.Max(bounds.LogStart, Offset.Min(bounds.HighWatermark, StableLimit));

    /// <summary>Where read_committed fetches end: between the last stable offset and the high watermark.</summary>
    public Offset ReadableEnd(LogBounds bounds) => Offset.Max(bounds.LogStart, Offset.Min(bounds.HighWatermark, ReadableLimit));

    public bool IsAborted(RecordBatch batch) => Aborted.Include(batch);

    internal bool HasAborted(LogSlice slice) => slice.Length > 0 && Aborted.Overlapping(slice.BaseOffset, slice.NextOffset) is not null;

    /// <summary>Returns the slice itself if no aborted transaction overlaps it. Else disposes it, and returns a filtered copy.</summary>
    /// <exception cref="IOException">The disk could not be read; the slice is disposed.</exception>
    public LogSlice WithoutAborted(LogSlice slice)
    {
        if (slice.Length == 0 || Aborted.Overlapping(slice.BaseOffset, slice.NextOffset) is not { } aborted)
        {
            return slice;
        }

        using (slice)
        {
            return new FilteredSlice(slice, aborted);
        }
    }
}
