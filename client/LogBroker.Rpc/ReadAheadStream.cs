using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace LogBroker.Rpc;

/// <summary>
/// Reads a connection 64 KiB at a time, or more once that fills the buffer. SocketsHttpHandler requests little more than one 16 KiB frame,
/// which costs two receives and often a thread hop per frame; buffered data is returned synchronously. One reader and one writer at a time.
/// </summary>
internal sealed class ReadAheadStream(Stream inner) : Stream
{
    private const int BufferBytes = 64 * 1024;
    private const int BusyBufferBytes = 256 * 1024;

    private byte[] _buffer = [];
    private int _start;
    private int _end;
    private bool _expectsSettings;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Connects for SocketsHttpHandler.</summary>
    public static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        Socket socket =
            await HostConnector.ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, cancellationToken).ConfigureAwait(false);
        return new ReadAheadStream(new NetworkStream(socket, ownsSocket: true))
        {
            _expectsSettings = context.InitialRequestMessage.RequestUri?.Scheme == Uri.UriSchemeHttp,
        };
    }

    public override int Read(Span<byte> buffer)
    {
        if (!HasDataOrPrepare(buffer.Length))
        {
            OnFilled(inner.Read(_buffer));
        }

        return CopyBuffered(buffer);
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (HasDataOrPrepare(buffer.Length))
        {
            return new ValueTask<int>(CopyBuffered(buffer.Span));
        }

        // A zero-byte read waits for data without a buffer.
        return buffer.IsEmpty ? inner.ReadAsync(buffer, cancellationToken) : FillAsync(buffer, cancellationToken);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(ReadOnlySpan<byte> buffer) => inner.Write(buffer);

    public override void Write(byte[] buffer, int offset, int count) => inner.Write(buffer, offset, count);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        inner.WriteAsync(buffer, cancellationToken);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        inner.WriteAsync(buffer, offset, count, cancellationToken);

    public override void Flush() => inner.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            inner.Dispose();
        }

        base.Dispose(disposing);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> FillAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        OnFilled(await inner.ReadAsync(_buffer, cancellationToken).ConfigureAwait(false));
        return CopyBuffered(buffer.Span);
    }

    /// <summary>True if data is buffered. Otherwise allocates or enlarges the buffer if the read needs one.</summary>
    private bool HasDataOrPrepare(int wanted)
    {
        if (_end > _start)
        {
            return true;
        }

        if (_end == _buffer.Length && _buffer.Length < BusyBufferBytes && wanted > 0)
        {
            _buffer = GC.AllocateUninitializedArray<byte>(_buffer.Length == 0 ? BufferBytes : BusyBufferBytes);
        }

        return false;
    }

    private void OnFilled(int bytes)
    {
        // HTTP/2 begins with a short SETTINGS frame, whose first byte is zero. These bytes are the type and version of a TLS alert.
        if (_expectsSettings && _buffer.AsSpan(0, bytes) is [0x15, 0x03, ..])
        {
            throw new TlsRequiredException();
        }

        _expectsSettings = false;
        _start = 0;
        _end = bytes;
    }

    private int CopyBuffered(Span<byte> buffer)
    {
        int count = Math.Min(buffer.Length, _end - _start);
        _buffer.AsSpan(_start, count).CopyTo(buffer);
        _start += count;
        return count;
    }
}
