using System.Buffers;
using System.Runtime.InteropServices;

namespace LogBroker.Replication;

/// <summary>A reference-counted pooled pinned buffer; the last release returns it to the pool. The count is thread-safe.</summary>
public sealed class SharedBuffer
{
    private readonly Action<int>? _onReturned;
    private readonly byte[] _array;
    private int _references = 1;

    private SharedBuffer(byte[] array, int length, Action<int>? onReturned)
    {
        _onReturned = onReturned;
        _array = array;
        Length = length;
    }

    /// <summary>Size in bytes.</summary>
    public int Length { get; }

    /// <summary>The bytes.</summary>
    public Memory<byte> Memory => new(_array, 0, Length);

    /// <summary>Rents an uninitialized buffer, with one reference held by the caller.</summary>
    /// <param name="length">How many bytes; at most 128 MiB.</param>
    /// <param name="onReturned">Called with the length when the buffer returns to the pool.</param>
    public static SharedBuffer Rent(int length, Action<int>? onReturned = null) =>
        new(PinnedBufferPool.Shared.Rent(length), length, onReturned);

    /// <summary>Like <see cref="Rent"/>, but takes over a whole array of <see cref="PinnedBufferPool.Shared"/>.</summary>
    public static SharedBuffer Adopt(byte[] pooled, Action<int>? onReturned) => new(pooled, pooled.Length, onReturned);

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

        Interlocked.Increment(ref _references);
        return BatchBuffer.PartOf(this, part);
    }

    /// <summary>Releases one reference.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _references) == 0)
        {
            PinnedBufferPool.Shared.Return(_array);
            _onReturned?.Invoke(Length);
        }
    }
}
