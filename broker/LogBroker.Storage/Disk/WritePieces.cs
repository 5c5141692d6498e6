using System.Buffers;

namespace LogBroker.Storage;

/// <summary>
/// Splits a large write into the pieces of single system calls. They end at multiples of <see cref="BytesMax"/> in the file, so a kill
/// between two of them leaves whole sectors blank, as a torn write does (R67 in docs/internals/replication.md).
/// </summary>
/// <param name="at">Where the write begins.</param>
/// <param name="parts">Its bytes.</param>
internal ref struct WritePieces(long at, ReadOnlySpan<ReadOnlyMemory<byte>> parts)
{
    /// <summary>
    /// The page cache keeps a write in folios of up to its size, and writes each back as a whole. A folio of megabytes would go to the
    /// disk with the first piece that <see cref="IDiskFile.WriteBack"/> asks for.
    /// </summary>
    public const int BytesMax = 256 * 1024;

    private readonly long _end = at + LengthOf(parts);
    private ReadOnlySpan<ReadOnlyMemory<byte>> _parts = parts;
    private ReadOnlyMemory<byte> _rest; // of the part in which the last piece ended

    /// <summary>Where the current piece begins.</summary>
    public long At { get; private set; } = at;

    /// <summary>The length of the current piece.</summary>
    public int Bytes { get; private set; }

    /// <summary>The bytes of the current piece.</summary>
    public List<ReadOnlyMemory<byte>> Parts { get; } = [];

    /// <summary>The length of the piece at a position, if this many bytes are left to write.</summary>
    public static int BytesAt(long at, long left) => left <= BytesMax ? (int)left : BytesMax - (int)(at % BytesMax);

    public static long LengthOf(ReadOnlySpan<ReadOnlyMemory<byte>> parts)
    {
        long total = 0;
        foreach (ReadOnlyMemory<byte> part in parts)
        {
            total += part.Length;
        }

        return total;
    }

    /// <summary>Copies at most <see cref="BytesMax"/> bytes together, and writes them at once.</summary>
    public static void WriteCopied(IDiskFile file, long at, ReadOnlySpan<ReadOnlyMemory<byte>> parts, int bytes)
    {
        byte[] combined = ArrayPool<byte>.Shared.Rent(bytes);
        int filled = 0;
        foreach (ReadOnlyMemory<byte> part in parts)
        {
            part.Span.CopyTo(combined.AsSpan(filled));
            filled += part.Length;
        }

        try
        {
            file.Write(at, combined.AsSpan(0, bytes));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(combined);
        }
    }

    public bool MoveNext()
    {
        At += Bytes;
        Bytes = BytesAt(At, _end - At);
        Parts.Clear();
        for (int left = Bytes; left > 0;)
        {
            while (_rest.IsEmpty)
            {
                _rest = _parts[0];
                _parts = _parts[1..];
            }

            int taken = Math.Min(left, _rest.Length);
            Parts.Add(_rest[..taken]);
            _rest = _rest[taken..];
            left -= taken;
        }

        return Bytes > 0;
    }
}
