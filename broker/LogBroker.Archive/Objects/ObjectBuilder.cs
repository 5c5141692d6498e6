using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>Assembles one object in pooled memory. Not thread-safe. Format: docs/internals/archive.md.</summary>
/// <param name="partition">The partition.</param>
/// <param name="bytesMax">The bytes of batches to take, unless the first one is larger.</param>
/// <param name="blockBytes">The same for a block.</param>
internal sealed class ObjectBuilder(PartitionId partition, int bytesMax, int blockBytes) : IDisposable
{
    private readonly ObjectTrailer _trailer =
        new() { TopicId = partition.Topic.Value.ToBytes(), Partition = partition.Index };

    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(bytesMax + (bytesMax / 16));
    private int _length;
    private int _blockStart;
    private int _lastBatch;
    private long _blockTimestampMs = long.MinValue;

    public Offset First { get; private set; }

    public Offset Next { get; private set; }

    public int BytesLeft => Math.Max(0, bytesMax - _length);

    /// <summary>The batches; after <see cref="Finish"/>, the whole object.</summary>
    public ReadOnlyMemory<byte> Bytes => _bytes.AsMemory(0, _length);

    /// <summary>Copies the batches that follow the last ones, and checks the copy (A2). Returns false if they do not fit.</summary>
    /// <exception cref="IOException">They cannot be read, or are damaged.</exception>
    public bool TryAdd(LogSlice slice)
    {
        if (_length > 0 && slice.Length > BytesLeft)
        {
            return false;
        }

        int at = _length;
        slice.CopyTo(0, Append(slice.Length));
        if (at == 0)
        {
            First = slice.BaseOffset;
            Next = slice.BaseOffset;
        }

        while (at < _length)
        {
            if (RecordBatch.TryParse(_bytes.AsSpan(at.._length), int.MaxValue, out RecordBatch batch) != BatchFault.None
                || batch.Check() != BatchFault.None
                || (batch.IsEmpty ? batch.BaseOffset > Next || batch.NextOffset <= Next : batch.BaseOffset != Next))
            {
                throw new ArchiveException($"the local batch at offset {Next} is damaged, and was not uploaded");
            }

            if (at > _blockStart && at + batch.TotalBytes - _blockStart > blockBytes)
            {
                EndBlock(at);
            }

            Next = batch.NextOffset;
            _lastBatch = at;
            _blockTimestampMs = Math.Max(_blockTimestampMs, batch.MaxTimestampMs);
            at += batch.TotalBytes;
        }

        return true;
    }

    /// <summary>Appends the index files and the trailer to at least one batch.</summary>
    public ObjectName Finish(AbortedTransactions aborted, IReadOnlyList<BuiltIndexFile> indexFiles, long appendedMs)
    {
        var last = new RecordBatch(_bytes.AsSpan(_lastBatch));
        Epoch lastEpoch = last.LeaderEpoch;
        uint lastCrc = ObjectName.CrcOf(last);
        EndBlock(_length);
        foreach ((ProducerId producer, Offset first, Offset marker, Offset stableAfter) in aborted.Overlapping(First, Next) ?? [])
        {
            _trailer.Aborted.Add(new ObjectTrailer.Types.Aborted
            {
                ProducerId = producer.Value,
                FirstOffset = first.Value,
                MarkerOffset = marker.Value,
                StableAfter = stableAfter.Value,
            });
        }

        foreach ((Offset until, ReadOnlyMemory<byte> directory, ReadOnlyMemory<byte> pages) in indexFiles)
        {
            directory.Span.CopyTo(Append(directory.Length));
            pages.Span.CopyTo(Append(pages.Length));
            _trailer.IndexFiles.Add(new ObjectTrailer.Types.IndexFile
            {
                End = until.Value,
                Bytes = directory.Length + pages.Length,
                DirectoryBytes = directory.Length,
            });
        }

        int trailerBytes = _trailer.CalculateSize();
        Span<byte> tail = Append(trailerBytes + ObjectLayout.FooterBytes);
        _trailer.WriteTo(tail[..trailerBytes]);
        BinaryPrimitives.WriteInt32BigEndian(tail[trailerBytes..], trailerBytes);
        ObjectLayout.Magic.CopyTo(tail[^ObjectLayout.Magic.Length..]);
        long timestampMs = Math.Max(0, _trailer.BlockTimestamps.Max());
        return new ObjectName(First, Next, lastEpoch, lastCrc, timestampMs, Math.Max(0, appendedMs), Crc32C.Compute(tail[..trailerBytes]));
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(Interlocked.Exchange(ref _bytes, []));

    private void EndBlock(int end)
    {
        _trailer.BlockEnds.Add(Next.Value);
        _trailer.BlockBytes.Add(end - _blockStart);
        _trailer.BlockTimestamps.Add(_blockTimestampMs);
        _trailer.BlockCrcs.Add(Crc32C.Compute(_bytes.AsSpan(_blockStart..end)));
        _blockStart = end;
        _blockTimestampMs = long.MinValue;
    }

    private Span<byte> Append(int bytes)
    {
        if (bytes > _bytes.Length - _length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(_length + bytes);
            Bytes.CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = larger;
        }

        _length += bytes;
        return _bytes.AsSpan(_length - bytes, bytes);
    }
}
