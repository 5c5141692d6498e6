using System.Buffers;

namespace LogBroker.Protocol;

/// <summary>
/// A reusable buffer for the records of one compressed batch at a time. It comes from the shared pool and grows as needed;
/// <see cref="Dispose"/> gives it back, after which it may be used again. Not thread-safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RecordMemory : IDisposable
{
    private byte[] _array = [];

    /// <summary>Bytes written.</summary>
    internal int Length { get; private set; }

    /// <summary>The bytes that it holds.</summary>
    public int Capacity => _array.Length;

    /// <summary>The written bytes; valid until the next write or <see cref="Dispose"/>.</summary>
    internal Memory<byte> Written => _array.AsMemory(0, Length);

    /// <inheritdoc/>
    public void Dispose()
    {
        Length = 0;
        if (_array.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_array);
            _array = [];
        }
    }

    /// <summary>Forgets what was written, and keeps the memory.</summary>
    internal void Clear() => Length = 0;

    /// <summary>Returns the free space, at least this many bytes; report the used part with <see cref="Advance"/>.</summary>
    internal Span<byte> Reserve(int bytes)
    {
        if (bytes > _array.Length - Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent((int)Math.Max((long)Length + bytes, Math.Min(2L * Length, Array.MaxLength)));
            _array.AsSpan(0, Length).CopyTo(larger);
            if (_array.Length > 0)
            {
                ArrayPool<byte>.Shared.Return(_array);
            }

            _array = larger;
        }

        return _array.AsSpan(Length);
    }

    /// <summary>Counts free bytes as written.</summary>
    internal void Advance(int bytes)
    {
        Invariant.Require(bytes >= 0 && bytes <= _array.Length - Length);
        Length += bytes;
    }

    /// <summary>Appends bytes.</summary>
    internal void Write(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Reserve(bytes.Length));
        Advance(bytes.Length);
    }
}
