using System.Buffers;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// A copy of a log slice in which each run of aborted batches is replaced by one empty batch (T19). Transaction markers are kept, because
/// librdkafka advances its position only over markers. Rules: docs/internals/transactions.md.
/// </summary>
internal sealed class FilteredSlice : LogSlice
{
    private byte[]? _bytes;
    private int _length;
    private SliceContents _contents;

    /// <exception cref="IOException">The disk could not be read.</exception>
    public FilteredSlice(LogSlice slice, List<AbortedTransaction> aborted)
    {
        BaseOffset = slice.BaseOffset;
        NextOffset = slice.NextOffset;
        using SliceMemory batches = slice.Open();
        _bytes = ArrayPool<byte>.Shared.Rent(slice.Length);
        Copy(batches.Bytes.Span, aborted);
    }

    public override int Length => _length;

    public override bool HasRecords => _contents.HasRecords;

    public override bool HasEmptyRun => _contents.HasEmptyRun;

    public override Offset BaseOffset { get; }

    public override Offset NextOffset { get; }

    public override void CopyTo(int start, Span<byte> destination) => _bytes.AsSpan(start, destination.Length).CopyTo(destination);

    public override void Dispose()
    {
        if (Interlocked.Exchange(ref _bytes, null) is { } bytes)
        {
            ArrayPool<byte>.Shared.Return(bytes);
        }
    }

    private void Copy(ReadOnlySpan<byte> batches, List<AbortedTransaction> aborted)
    {
        // A producer's transactions do not overlap, so only its next abort can include a batch.
        var abortsByProducer = new Dictionary<ProducerId, Stack<AbortedTransaction>>();
        for (int i = aborted.Count - 1; i >= 0; i--)
        {
            abortsByProducer.TryAdd(aborted[i].Producer, []);
            abortsByProducer[aborted[i].Producer].Push(aborted[i]);
        }

        Offset? runFrom = null;
        while (!batches.IsEmpty)
        {
            var batch = new RecordBatch(batches);
            batches = batches[batch.TotalBytes..];
            if (!abortsByProducer.TryGetValue(batch.ProducerId, out Stack<AbortedTransaction>? aborts) || !IsAborted(batch, aborts))
            {
                batch.Bytes.CopyTo(_bytes.AsSpan(_length));
                _length += batch.TotalBytes;
                _contents.Add(isEmpty: batch.RecordsCount == 0);
                runFrom = null;
                continue;
            }

            if (runFrom is null)
            {
                _length += EmptyBatch.Bytes;
                _contents.Add(isEmpty: true);
            }

            runFrom ??= batch.BaseOffset;
            EmptyBatch.Write(_bytes.AsSpan(_length - EmptyBatch.Bytes), batch.LeaderEpoch, runFrom.Value, batch.NextOffset);
        }
    }

    private static bool IsAborted(RecordBatch batch, Stack<AbortedTransaction> aborts)
    {
        while (aborts.TryPeek(out AbortedTransaction ended) && ended.MarkerAt < batch.BaseOffset)
        {
            aborts.Pop();
        }

        return aborts.TryPeek(out AbortedTransaction transaction) && transaction.Includes(batch);
    }
}
