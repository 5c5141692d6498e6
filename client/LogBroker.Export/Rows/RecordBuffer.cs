using System.Collections.Concurrent;
using LogBroker.Protocol;

namespace LogBroker.Export.Rows;

/// <summary>The records of one future file. For one thread at a time.</summary>
/// <param name="partition">Their partition.</param>
/// <param name="start">The offset at which the previous file ends.</param>
/// <param name="freeBlocks">The memory that the buffers of a run share.</param>
internal sealed class RecordBuffer(int partition, long start, ConcurrentStack<byte[]> freeBlocks) : IDisposable
{
    private const int BlockBytes = 16 * 1024;

    private readonly List<ArraySegment<byte>> _blocks = [];

    public int Partition => partition;

    public long Start { get; } = start;

    /// <summary>The offset after its last record, or after the offsets without a record that follow that.</summary>
    public long End { get; set; } = start;

    public int Count { get; private set; }

    public long RecordBytes { get; private set; }

    public long MemoryBytes { get; private set; }

    public IEnumerable<LogRecord> Records
    {
        get
        {
            foreach (ArraySegment<byte> block in _blocks)
            {
                for (ReadOnlyMemory<byte> rest = block; !rest.IsEmpty;)
                {
                    var record = LogRecord.FromCopy(rest);
                    rest = rest[record.CopyBytes..];
                    yield return record;
                }
            }
        }
    }

    public void Add(in LogRecord record)
    {
        int bytes = record.CopyBytes;
        if (_blocks.Count == 0 || _blocks[^1].Count + bytes > BlockBytes)
        {
            AddBlock(bytes);
        }

        ArraySegment<byte> block = _blocks[^1];
        record.CopyTo(block.Array.AsSpan(block.Count));
        _blocks[^1] = new ArraySegment<byte>(block.Array!, 0, block.Count + bytes);
        End = record.Offset.Value + 1;
        Count++;
        RecordBytes += bytes;
    }

    /// <summary>Returns the memory of the records.</summary>
    public void Dispose()
    {
        foreach (ArraySegment<byte> block in _blocks.Where(b => b.Array!.Length == BlockBytes))
        {
            freeBlocks.Push(block.Array!);
        }

        _blocks.Clear();
    }

    private void AddBlock(int recordBytes)
    {
        if (recordBytes > BlockBytes || !freeBlocks.TryPop(out byte[]? block))
        {
            // Pinned, because the collector would otherwise copy every block twice as it ages.
            block = GC.AllocateUninitializedArray<byte>(Math.Max(recordBytes, BlockBytes), pinned: true);
        }

        _blocks.Add(new ArraySegment<byte>(block, 0, 0));
        MemoryBytes += block.Length;
    }
}
