using System.Buffers;

namespace LogBroker.Replication;

/// <summary>
/// One record batch in a pooled pinned buffer. A listener fills it and transfers ownership to the broker, which validates, stamps and
/// writes the same buffer. The owner calls <see cref="Return"/> exactly once.
/// </summary>
public readonly struct BatchBuffer
{
    private readonly byte[] _array;
    private readonly int _start;
    private readonly SharedBuffer? _shared;

    private BatchBuffer(byte[] array, int start, int length, SharedBuffer? whole)
    {
        _array = array;
        _start = start;
        _shared = whole;
        Length = length;
    }

    /// <summary>Size of the batch in bytes.</summary>
    public int Length { get; }

    /// <summary>The bytes of the batch.</summary>
    public Span<byte> Span => _array.AsSpan(_start, Length);

    public Memory<byte> Memory => _array.AsMemory(_start, Length);

    /// <summary>Rents an uninitialized buffer of the given length, at most 128 MiB.</summary>
    public static BatchBuffer Rent(int length) => new(PinnedBufferPool.Shared.Rent(length), 0, length, null);

    /// <summary>A buffer with a copy of these bytes.</summary>
    public static BatchBuffer CopyOf(in ReadOnlySequence<byte> bytes)
    {
        BatchBuffer buffer = Rent(checked((int)bytes.Length));
        bytes.CopyTo(buffer.Span);
        return buffer;
    }

    /// <summary>Returns the buffer to the pool; it must not be used afterwards. Does nothing for a default value.</summary>
    public void Return()
    {
        if (_shared is not null)
        {
            _shared.Release();
        }
        else if (_array is not null)
        {
            PinnedBufferPool.Shared.Return(_array);
        }
    }

    /// <summary>Wraps part of a shared buffer. The caller has already taken a reference for it.</summary>
    internal static BatchBuffer PartOf(SharedBuffer whole, ArraySegment<byte> part) => new(part.Array!, part.Offset, part.Count, whole);
}
