using System.Buffers;
using System.Runtime.InteropServices;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Queues;

/// <summary>The first batches of a slice, which it owns. They still reach a socket without a copy.</summary>
internal sealed class SlicePrefix(LogSlice slice, int length, Offset next) : LogSlice
{
    public override int Length => length;

    public override Offset BaseOffset => slice.BaseOffset;

    public override Offset NextOffset => next;

    public override void CopyTo(int start, Span<byte> destination) => slice.CopyTo(start, destination);

    public override int Send(SafeHandle socket, int start, int bytes) => slice.Send(socket, start, bytes);

    public override void Dispose() => slice.Dispose();
}

/// <summary>Batches from several places of a log, copied into pooled memory.</summary>
internal sealed class CopiedSlice(Offset from, Offset next) : LogSlice
{
    private byte[] _bytes = [];
    private int _length;

    public override int Length => _length;

    public override Offset BaseOffset => from;

    public override Offset NextOffset => next;

    public Span<byte> Bytes => _bytes.AsSpan(0, _length);

    public void Append(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Extend(bytes.Length));

    /// <summary>Appends this many bytes, and returns them for the caller to fill.</summary>
    public Span<byte> Extend(int count)
    {
        if (count > _bytes.Length - _length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(_length + count, 4_096));
            Bytes.CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = larger;
        }

        _length += count;
        return _bytes.AsSpan(_length - count, count);
    }

    public override void CopyTo(int start, Span<byte> destination) => Bytes.Slice(start, destination.Length).CopyTo(destination);

    public override void Dispose() => ArrayPool<byte>.Shared.Return(Interlocked.Exchange(ref _bytes, []));
}
