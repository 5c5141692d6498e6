namespace LogBroker.TestKit;

/// <summary>
/// A simulated file's bytes. Stores only the written prefix, so preallocation is free; the rest reads as zeros. Not thread-safe.
/// </summary>
internal sealed class SimContent
{
    private readonly List<(int At, byte Bit)> _flips = [];
    private byte[] _bytes = [];
    private int _written;

    public long Length { get; private set; }

    /// <summary>The length of the written prefix. Only zeros follow it.</summary>
    public int Written => _written;

    public ReadOnlySpan<byte> WrittenBytes => _bytes.AsSpan(0, _written);

    /// <summary>The positions of the flipped bits that have not been overwritten.</summary>
    public IEnumerable<int> Flips => _flips.Select(flip => flip.At);

    /// <summary>Copies bytes out, stopping at the end of the file.</summary>
    public int Read(long at, Span<byte> destination)
    {
        int count = (int)Math.Clamp(Length - at, 0, destination.Length);
        int known = (int)Math.Clamp(_written - at, 0, count);
        if (known > 0)
        {
            _bytes.AsSpan((int)at, known).CopyTo(destination);
        }

        destination[known..count].Clear();
        return count;
    }

    /// <summary>Copies bytes out as they were written, without flipped bits.</summary>
    public int ReadOriginal(long at, Span<byte> destination)
    {
        int count = Read(at, destination);
        foreach ((int position, byte bit) in _flips)
        {
            if (position >= at && position < at + count)
            {
                destination[(int)(position - at)] ^= bit;
            }
        }

        return count;
    }

    /// <summary>Flips a bit of a written byte, or flips it back.</summary>
    public void Flip(int at, byte bit)
    {
        if (at >= _written)
        {
            return;
        }

        _bytes[at] ^= bit;
        if (!_flips.Remove((at, bit)))
        {
            _flips.Add((at, bit));
        }
    }

    public void UndoFlips() => _flips.ToList().ForEach(flip => Flip(flip.At, flip.Bit));

    /// <summary>Returns a range as a mapping shows it: zeros follow the written bytes.</summary>
    public ReadOnlyMemory<byte> Slice(long at, int bytes)
    {
        if (at + bytes <= _written)
        {
            return _bytes.AsMemory((int)at, bytes);
        }

        var padded = new byte[bytes];
        Read(at, padded);
        return padded;
    }

    public void Write(long at, ReadOnlySpan<byte> bytes)
    {
        int end = checked((int)at + bytes.Length);
        if (end > _bytes.Length)
        {
            Array.Resize(ref _bytes, Math.Max(end, Math.Max(512, 2 * _bytes.Length)));
        }

        if (at > _written)
        {
            _bytes.AsSpan(_written, (int)at - _written).Clear();
        }

        bytes.CopyTo(_bytes.AsSpan((int)at));
        ForgetFlips(at, end);
        _written = Math.Max(_written, end);
        Length = Math.Max(Length, end);
    }

    public void SetLength(long length)
    {
        Length = length;
        _written = (int)Math.Min(_written, length);
        ForgetFlips(length, long.MaxValue);
    }

    public void CopyFrom(SimContent other)
    {
        if (_bytes.Length < other._written)
        {
            _bytes = new byte[other._bytes.Length];
        }

        other.WrittenBytes.CopyTo(_bytes);
        _written = other._written;
        Length = other.Length;
        _flips.Clear();
        _flips.AddRange(other._flips);
    }

    public byte[] ToArray()
    {
        var all = new byte[Length];
        Read(0, all);
        return all;
    }

    private void ForgetFlips(long from, long to)
    {
        for (int i = _flips.Count - 1; i >= 0; i--)
        {
            if (_flips[i].At >= from && _flips[i].At < to)
            {
                _flips.RemoveAt(i);
            }
        }
    }
}
