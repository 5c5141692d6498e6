using System.Buffers;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Server.Kafka;

/// <summary>
/// A copy of a log slice in which each run of batches without records is one batch. Compaction keeps five of them for each producer where
/// Kafka keeps one, and kafka-go panics at two in a row (segmentio/kafka-go#874).
/// </summary>
internal sealed class MergedEmptyBatches : LogSlice
{
    private byte[]? _bytes;
    private int _length;

    /// <exception cref="IOException">The disk could not be read.</exception>
    public MergedEmptyBatches(LogSlice slice)
    {
        BaseOffset = slice.BaseOffset;
        NextOffset = slice.NextOffset;
        using SliceMemory batches = slice.Open();
        _bytes = ArrayPool<byte>.Shared.Rent(slice.Length);
        Copy(batches.Bytes.Span);
    }

    public override int Length => _length;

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

    private void Copy(ReadOnlySpan<byte> batches)
    {
        Offset? runFrom = null;
        while (!batches.IsEmpty)
        {
            var batch = new RecordBatch(batches);
            batches = batches[batch.TotalBytes..];
            if (batch.IsEmpty && runFrom is { } from)
            {
                // Kafka's clients accept a gap before a batch, so a run may be longer than one batch can cover.
                from = Offset.Max(from, batch.NextOffset - EmptyBatch.SpanMax);
                EmptyBatch.Write(_bytes.AsSpan(_length - EmptyBatch.Bytes), batch.LeaderEpoch, from, batch.NextOffset);
                continue;
            }

            batch.Bytes.CopyTo(_bytes.AsSpan(_length));
            _length += batch.TotalBytes;
            runFrom = batch.IsEmpty ? batch.BaseOffset : null;
        }
    }
}
