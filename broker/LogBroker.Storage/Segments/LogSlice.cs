using System.Buffers;
using System.Runtime.InteropServices;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Whole record batches of one segment, exactly as stored. They stay readable until the slice is disposed, whatever happens to the file.
/// Dispose exactly once. Not thread-safe, but it may move between threads.
/// </summary>
public abstract class LogSlice : IDisposable
{
    /// <summary>Bytes in the slice: whole batches, never an epoch marker; 0 for <see cref="Empty"/>.</summary>
    public abstract int Length { get; }

    /// <summary>False when compaction has left no record in any of the batches.</summary>
    public virtual bool HasRecords => Length > 0;

    /// <summary>True if two batches without records follow each other. See <see cref="LogReadOptions.FindsEmptyRuns"/>.</summary>
    public virtual bool HasEmptyRun => false;

    /// <summary>Base offset of the first batch; it may lie before the requested offset.</summary>
    public abstract Offset BaseOffset { get; }

    /// <summary>The offset after the last record in the slice.</summary>
    public abstract Offset NextOffset { get; }

    /// <summary>A slice without bytes, at an offset.</summary>
    public static LogSlice Empty(Offset at) => new EmptyLogSlice(at);

    /// <summary>Copies <c>destination.Length</c> bytes, beginning at <paramref name="start"/>.</summary>
    /// <exception cref="IOException">The disk could not be read.</exception>
    public abstract void CopyTo(int start, Span<byte> destination);

    /// <summary>
    /// Sends bytes from <paramref name="start"/> on to a socket without copying them, until the socket is full. Returns the number of bytes
    /// sent, or 0 if this is not supported. The caller must copy the rest. The socket refers to the file's pages until its peer has them,
    /// so use this only for committed batches: a truncation of others changes the file in place.
    /// </summary>
    /// <exception cref="IOException">The disk could not be read.</exception>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    public virtual int Send(SafeHandle socket, int start, int bytes) => 0;

    /// <summary>Gives access to all bytes for a short, non-blocking use: in place if the slice is mapped, else in a copy.</summary>
    /// <exception cref="IOException">The disk could not be read.</exception>
    public virtual SliceMemory Open()
    {
        byte[] rented = ArrayPool<byte>.Shared.Rent(Length);
        CopyTo(0, rented.AsSpan(0, Length));
        return new SliceMemory(rented, Length);
    }

    /// <summary>Releases the slice.</summary>
    public abstract void Dispose();

    private sealed class EmptyLogSlice(Offset at) : LogSlice
    {
        public override int Length => 0;

        public override Offset BaseOffset => at;

        public override Offset NextOffset => at;

        public override void CopyTo(int start, Span<byte> destination) => Invariant.Require(destination.IsEmpty);

        public override void Dispose()
        {
        }
    }
}
