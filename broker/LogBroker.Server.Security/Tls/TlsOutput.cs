using System.IO.Pipelines;

namespace LogBroker.Server.Security;

/// <summary>
/// Sends the TLS records of one flush together. SslStream flushes each record separately, which would wake the socket's sender and the
/// client for every 16 KiB. Stored in the connection's feature collection; for one writer at a time.
/// </summary>
public sealed class TlsOutput(IDuplexPipe socket)
{
    private readonly Records _records = new(socket.Output);

    /// <summary>The pipe between TLS and the socket.</summary>
    internal IDuplexPipe SocketSide => new Duplex(socket.Input, _records);

    /// <summary>The pipe between the listener and TLS.</summary>
    internal IDuplexPipe WrapPlaintextSide(IDuplexPipe tls) => new Duplex(tls.Input, new Plaintext(tls.Output, this));

    /// <summary>Buffers records until <see cref="SendAsync"/>.</summary>
    public void Hold() => _records.AreHeld = true;

    /// <summary>Sends the buffered records.</summary>
    public ValueTask<FlushResult> SendAsync(CancellationToken cancellation = default)
    {
        _records.AreHeld = false;
        return _records.FlushAsync(cancellation);
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private abstract class Forwarder(PipeWriter inner) : PipeWriter
    {
        public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

        public override long UnflushedBytes => inner.UnflushedBytes;

        public override void Advance(int bytes) => inner.Advance(bytes);

        public override Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => inner.GetSpan(sizeHint);

        public override void CancelPendingFlush() => inner.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
            inner.FlushAsync(cancellationToken);
    }

    private sealed class Records(PipeWriter socket) : Forwarder(socket)
    {
        public bool AreHeld { get; set; }

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
            AreHeld ? default : base.FlushAsync(cancellationToken);
    }

    private sealed class Plaintext(PipeWriter tls, TlsOutput output) : Forwarder(tls)
    {
        public override void CancelPendingFlush() => output._records.CancelPendingFlush();

        public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            output.Hold();
            await base.FlushAsync(cancellationToken);
            return await output.SendAsync(cancellationToken);
        }
    }
}
