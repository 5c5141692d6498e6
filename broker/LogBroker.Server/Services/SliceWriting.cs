using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.InteropServices;
using LogBroker.Rpc.Server;
using LogBroker.Storage;

namespace LogBroker.Server;

/// <summary>
/// Writes a slice into a response. A plaintext direct connection takes it without a copy. Otherwise it is copied once, in pieces of at
/// most <see cref="PieceBytesMax"/>, so that little is buffered.
/// </summary>
internal static class SliceWriting
{
    /// <summary>Bytes per copy.</summary>
    public const int PieceBytesMax = 64 * 1024;

    /// <summary>A smaller slice is copied, and goes out with its header in one system call.</summary>
    private const int SentBytesMin = 16 * 1024;

    /// <summary>.NET can wait for a full socket only by sending to it, so this many bytes are copied and sent for that.</summary>
    private const int WaitingBytes = 256;

    /// <summary>Writes all bytes of a slice without waiting.</summary>
    public static void Write(LogSlice slice, IBufferWriter<byte> output)
    {
        for (int at = 0; at < slice.Length;)
        {
            at += WritePiece(slice, at, output);
        }
    }

    /// <summary>
    /// Writes a whole slice, flushing whenever <see cref="GrpcServer.BufferedBytesMax"/> are buffered. A smaller message is not flushed
    /// here.
    /// </summary>
    public static async ValueTask WriteAsync(LogSlice slice, PipeWriter output, CancellationToken cancellationToken)
    {
        if (slice.Length >= SentBytesMin && output is ISocketOutput { PlainSocket: { } socket })
        {
            await SendAsync(slice, socket, output, cancellationToken);
            return;
        }

        for (int at = 0; at < slice.Length;)
        {
            await FlushIfFullAsync(output, cancellationToken);
            at += WritePiece(slice, at, output);
        }
    }

    /// <summary>Flushes if enough bytes are buffered.</summary>
    public static ValueTask FlushIfFullAsync(PipeWriter output, CancellationToken cancellationToken) =>
        output.UnflushedBytes >= GrpcServer.BufferedBytesMax ? FlushAsync(output, cancellationToken) : ValueTask.CompletedTask;

    /// <summary>Copies at most one piece of a slice from an offset. Returns the number of bytes.</summary>
    public static int WritePiece(LogSlice slice, int at, IBufferWriter<byte> output, int bytesMax = PieceBytesMax)
    {
        int count = Math.Min(bytesMax, slice.Length - at);
        slice.CopyTo(at, output.GetSpan(count)[..count]);
        output.Advance(count);
        return count;
    }

    private static async ValueTask SendAsync(LogSlice slice, SafeHandle socket, PipeWriter output, CancellationToken cancellationToken)
    {
        for (int at = 0; at < slice.Length;)
        {
            await FlushAsync(output, cancellationToken);
            int sent = slice.Send(socket, at, slice.Length - at);
            at += sent;
            if (at < slice.Length)
            {
                // A slice that sent nothing may be unable to, as on the portable disk.
                at += WritePiece(slice, at, output, sent > 0 ? WaitingBytes : PieceBytesMax);
            }
        }
    }

    private static async ValueTask FlushAsync(PipeWriter output, CancellationToken cancellationToken)
    {
        var flushed = await output.FlushAsync(cancellationToken);
        if (flushed.IsCompleted)
        {
            throw new OperationCanceledException("the client has disconnected");
        }
    }
}
