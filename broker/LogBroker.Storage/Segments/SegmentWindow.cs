using System.Buffers;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Reads ranges of a held segment: in its mapping, or else through a rented buffer. A span is valid until the next call. It reads little
/// after a seek, and more at a time while reads are sequential. Dispose of it to release the mapping and the buffer.
/// </summary>
internal ref struct SegmentWindow(Segment segment)
{
    /// <summary>The largest range that one call returns.</summary>
    public const int BytesMax = 64 * 1024;

    private const int BytesMin = 4 * 1024;

    /// <summary>Beyond it a populate call saves nothing, and the next batch may not be wanted.</summary>
    private const int PopulatedBytesMax = 256 * 1024;

    private MappedRange _mapped = new(segment);
    private byte[]? _buffer;
    private ReadOnlySpan<byte> _window;
    private long _start;

    /// <summary>Where the caller will stop reading, if it knows. Pages are then populated in few calls, and none after it.</summary>
    public long? ExpectedEnd { get; set; }

    /// <summary>
    /// Exactly <paramref name="bytes"/> bytes at a position, at most <see cref="BytesMax"/>; shorter only where the appended bytes end.
    /// </summary>
    public ReadOnlySpan<byte> At(long position, int bytes)
    {
        Invariant.Require(bytes <= BytesMax);
        if (position < _start || position + bytes > _start + _window.Length)
        {
            MoveWindow(position, bytes);
        }

        int from = (int)(position - _start);
        return _window.Slice(from, Math.Min(bytes, _window.Length - from));
    }

    /// <summary>The checksum over a range of any length.</summary>
    public uint Crc(long position, int bytes)
    {
        if (bytes > BytesMax && TryUseMapping(position, bytes, aheadBytes: BatchHeader.Bytes))
        {
            return Crc32C.Compute(_window[..bytes]);
        }

        uint crc = 0;
        while (bytes > 0)
        {
            ReadOnlySpan<byte> piece = At(position, Math.Min(bytes, BytesMax));
            if (piece.IsEmpty)
            {
                throw new DiskReadException("pread", segment.Path, 0, $"the file ends before byte {position + bytes}");
            }

            crc = Crc32C.Append(crc, piece);
            position += piece.Length;
            bytes -= piece.Length;
        }

        return crc;
    }

    /// <summary>Returns exactly these bytes, of any length. They are valid until the next call.</summary>
    public ReadOnlyMemory<byte> ReadWhole(long position, int bytes)
    {
        if (TryUseMapping(position, bytes, aheadBytes: 0))
        {
            return _mapped.From(position)[..bytes];
        }

        ReturnBuffer();
        _buffer = ArrayPool<byte>.Shared.Rent(Math.Max(bytes, BytesMax));
        segment.Copy(position, _buffer.AsSpan(0, bytes));
        return _buffer.AsMemory(0, bytes);
    }

    /// <summary>Hands over the mapping, if there is one, for a slice that ends at a position. Call last.</summary>
    public MappedRange DetachMapping(long end)
    {
        if (!segment.File.IsOpen)
        {
            segment.RequireLength(end); // the slice needs the descriptor, and a failure to open it now is still an error of the read
        }

        return _mapped.Move();
    }

    public void Dispose()
    {
        _mapped.Release();
        ReturnBuffer();
    }

    private bool TryUseMapping(long position, int bytes, int aheadBytes)
    {
        bool isMapped = _mapped.TryPopulate(position, bytes, aheadBytes);
        _window = isMapped ? _mapped.From(position).Span : default;
        _start = position;
        return isMapped;
    }

    private void ReturnBuffer()
    {
        if (_buffer is not null)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = null;
        }
    }

    private void MoveWindow(long position, int bytes)
    {
        bool isSequential = position > _start && position <= _start + _window.Length;
        int wanted = Math.Max(bytes, isSequential ? 2 * Math.Min(_window.Length, BytesMax / 2) : BytesMin);
        int count = (int)Math.Clamp(segment.Bytes - position, 0, wanted);
        bool isMapped = ExpectedEnd is { } end
            ? TryUseMapping(position, Math.Min(bytes, count), (int)Math.Clamp(end - position - bytes, 0, PopulatedBytesMax))
            : TryUseMapping(position, count, aheadBytes: isSequential ? 3 * count : 0);
        if (isMapped)
        {
            return;
        }

        _buffer ??= ArrayPool<byte>.Shared.Rent(BytesMax);
        count = segment.File.Read(position, _buffer.AsSpan(0, count));
        _window = _buffer.AsSpan(0, count);
        _start = position;
    }
}
