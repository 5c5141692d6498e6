using System.Buffers;
using System.Runtime.InteropServices;

namespace LogBroker.Replication;

/// <summary>A reference-counted pooled pinned buffer; the last release returns it to the pool. The count is thread-safe.</summary>
public sealed class SharedBuffer
{
    private readonly Action<int>? _ended;
    private readonly byte[] _array;
    private int _holders = 1;

    private SharedBuffer(int length, Action<int>? ended)
    {
        _ended = ended;
        _array = PinnedBufferPool.Shared.Rent(length);
        Length = length;
    }

    /// <summary>Size in bytes.</summary>
    public int Length { get; }

    /// <summary>The bytes.</summary>
    public Memory<byte> Memory => new(_array, 0, Length);

    /// <summary>Rents an uninitialized buffer, with one reference held by the caller.</summary>
    /// <param name="length">How many bytes; at most 128 MiB.</param>
    /// <param name="ended">Called with the length when the buffer returns to the pool.</param>
    public static SharedBuffer Rent(int length, Action<int>? ended = null) => new(length, ended);

    /// <summary>
    /// Wraps part of this buffer as a batch without copying; the batch holds a reference until it is returned. Bytes from elsewhere are
    /// copied. The caller must hold a reference.
    /// </summary>
    public BatchBuffer BatchOf(in ReadOnlySequence<byte> bytes)
    {
        if (!bytes.IsSingleSegment || !MemoryMarshal.TryGetArray(bytes.First, out ArraySegment<byte> part) || part.Array != _array)
        {
            return BatchBuffer.CopyOf(bytes);
        }

        Interlocked.Increment(ref _holders);
        return BatchBuffer.PartOf(this, part);
    }

    /// <summary>Releases one reference.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _holders) == 0)
        {
            PinnedBufferPool.Shared.Return(_array);
            _ended?.Invoke(Length);
        }
    }
}
