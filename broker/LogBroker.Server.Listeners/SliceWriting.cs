using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.InteropServices;
using LogBroker.Rpc.Server;
using LogBroker.Storage;

namespace LogBroker.Server.Listeners;

/// <summary>
/// Writes a log slice into a response. A plaintext direct connection (a second socket, outside HTTP/2) sends it without a copy. Otherwise
/// it is copied once, in pieces of at most <see cref="ChunkBytesMax"/>, so that little is buffered.
/// </summary>
public static class SliceWriting
{
    /// <summary>Bytes per copy.</summary>
    public const int ChunkBytesMax = 64 * 1024;

    /// <summary>.NET can wait for a socket to become writable only by sending, so this many bytes are copied and sent.</summary>
    private const int SocketWaitBytes = 256;

    /// <summary>Writes all bytes of a slice without waiting.</summary>
    public static void Write(LogSlice slice, IBufferWriter<byte> output)
    {
        for (int at = 0; at < slice.Length;)
        {
            at += WriteChunk(slice, at, output);
        }
    }

    /// <summary>
    /// Writes a whole slice, flushing whenever <see cref="GrpcServer.BufferedBytesMax"/> are buffered. A smaller message is not flushed
    /// here.
    /// </summary>
    public static async ValueTask WriteAsync(LogSlice slice, PipeWriter output, CancellationToken cancellationToken)
    {
        if (slice.Length > ISocketOutput.CopiedBytesMax && output is ISocketOutput { PlainSocket: { } socket })
        {
            await SendAsync(slice, socket, output, cancellationToken);
            return;
        }

        for (int at = 0; at < slice.Length;)
        {
            await FlushIfFullAsync(output, cancellationToken);
            at += WriteChunk(slice, at, output);
        }
    }

    /// <summary>Flushes if enough bytes are buffered.</summary>
    public static ValueTask FlushIfFullAsync(PipeWriter output, CancellationToken cancellationToken) =>
        output.UnflushedBytes >= GrpcServer.BufferedBytesMax ? FlushAsync(output, cancellationToken) : ValueTask.CompletedTask;

    /// <summary>Copies at most one piece of a slice from an offset. Returns the number of bytes.</summary>
    public static int WriteChunk(LogSlice slice, int at, IBufferWriter<byte> output, int bytesMax = ChunkBytesMax)
    {
        int count = Math.Min(bytesMax, slice.Length - at);
        slice.CopyTo(at, output.GetSpan(count)[..count]);
        output.Advance(count);
        return count;
    }

    /// <summary>
    /// How much to copy after <see cref="LogSlice.Send"/> has sent only a part. If it sent nothing, it may be unsupported, as on the
    /// portable disk; otherwise the socket is full.
    /// </summary>
    public static int BytesToCopyAfter(int sent) => sent > 0 ? SocketWaitBytes : ChunkBytesMax;

    private static async ValueTask SendAsync(LogSlice slice, SafeHandle socket, PipeWriter output, CancellationToken cancellationToken)
    {
        for (int at = 0; at < slice.Length;)
        {
            await FlushAsync(output, cancellationToken);
            int sent = slice.Send(socket, at, slice.Length - at);
            at += sent;
            if (at < slice.Length)
            {
                at += WriteChunk(slice, at, output, BytesToCopyAfter(sent));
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
