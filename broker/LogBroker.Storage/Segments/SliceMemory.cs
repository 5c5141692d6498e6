using System.Buffers;

namespace LogBroker.Storage;

/// <summary>All bytes of a slice, in its mapping or in a rented copy. Dispose of it once, before any other use of the slice.</summary>
public readonly ref struct SliceMemory
{
    private readonly SegmentSlice? _slice;
    private readonly byte[]? _rented;

    internal SliceMemory(SegmentSlice slice, ReadOnlyMemory<byte> mapped)
    {
        _slice = slice;
        Bytes = mapped;
    }

    internal SliceMemory(byte[] rented, int length)
    {
        _rented = rented;
        Bytes = rented.AsMemory(0, length);
    }

    /// <summary>The batches. No reference to them may outlive the disposal.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>Ends the access.</summary>
    public void Dispose()
    {
        _slice?.EndAccess();
        if (_rented is not null)
        {
            ArrayPool<byte>.Shared.Return(_rented);
        }
    }
}
