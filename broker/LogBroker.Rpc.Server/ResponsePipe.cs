using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Passes a call's responses from the gRPC package to Kestrel. A flush waits while the client's window is closed, which provides
/// back-pressure. The flush after a large message writes it in pieces, so at most <see cref="GrpcServer.BufferedBytesMax"/> unread bytes
/// stay in memory. When the client switches its requests to a direct connection, the responses follow after the next flush. One writer at a
/// time.
/// </summary>
internal sealed class ResponsePipe(IHttpResponseBodyFeature body, ServerCall call) : PipeWriter, IHttpResponseBodyFeature, ISocketOutput
{
    /// <summary>On a plaintext direct connection a smaller message costs less as a copy than as a further system call.</summary>
    private const int CopiedBytesMax = 16 * 1024;

    private PipeWriter _output = body.Writer;
    private DirectConnection? _direct;
    private Func<PipeWriter, CancellationToken, ValueTask>? _rest;
    private bool _isWithinMessage;

    /// <summary>A larger message is written in pieces; see <see cref="Follow"/>.</summary>
    public int WholeMessageBytesMax => PlainSocket is null ? GrpcServer.BufferedBytesMax : CopiedBytesMax;

    /// <inheritdoc/>
    public SafeHandle? PlainSocket => _direct?.PlainSocket;

    /// <summary>True when the direct connection has taken the last response and the marker after it.</summary>
    public bool HasEndedDirectly { get; private set; }

    /// <summary>True when enough waits to be worth a flush, whatever follows.</summary>
    public bool IsFull => _rest is not null || _output.UnflushedBytes >= GrpcServer.BufferedBytesMax;

    /// <summary>True when the package has sent status and trailers itself: the deadline has passed.</summary>
    public bool IsEnded { get; private set; }

    public PipeWriter Writer => this;

    public Stream Stream => body.Stream;

    /// <inheritdoc/>
    public override bool CanGetUnflushedBytes => true;

    /// <inheritdoc/>
    public override long UnflushedBytes => _output.UnflushedBytes;

    /// <summary>The message whose prefix was just written follows with the next flush.</summary>
    public void Follow(Func<PipeWriter, CancellationToken, ValueTask> rest) => _rest = rest;

    /// <summary>Writes what still has to follow at the end of a call.</summary>
    public async ValueTask EndAsync()
    {
        if (_rest is not null)
        {
            await WriteRestAsync(default);
        }

        if (_direct is not null && !call.IsOver)
        {
            // The status follows on HTTP/2.
            _output.Write(DirectProtocol.SwitchMarker.Span);
            await FlushAsync();
            HasEndedDirectly = true;
        }
    }

    /// <inheritdoc/>
    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_rest is not null)
        {
            return FlushRestAsync(cancellationToken);
        }

        if (_direct is null && !_isWithinMessage && call.Request.HasSwitched && call.Direct is { IsAccepted: true } direct)
        {
            return SwitchAsync(direct, cancellationToken);
        }

        var flush = _output.FlushAsync(cancellationToken);
        return flush.IsCompletedSuccessfully ? new(Look(flush.Result)) : WaitAsync(flush);
    }

    /// <inheritdoc/>
    public override Memory<byte> GetMemory(int sizeHint = 0) => _output.GetMemory(sizeHint);

    /// <inheritdoc/>
    public override Span<byte> GetSpan(int sizeHint = 0) => _output.GetSpan(sizeHint);

    /// <inheritdoc/>
    public override void Advance(int bytes) => _output.Advance(bytes);

    /// <inheritdoc/>
    public override void CancelPendingFlush() => _output.CancelPendingFlush();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => _output.Complete(exception);

    public void DisableBuffering() => body.DisableBuffering();

    public Task StartAsync(CancellationToken cancellationToken = default) => body.StartAsync(cancellationToken);

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        body.SendFileAsync(path, offset, count, cancellationToken);

    public Task CompleteAsync()
    {
        IsEnded = true;
        return body.CompleteAsync();
    }

    private async ValueTask<FlushResult> SwitchAsync(DirectConnection direct, CancellationToken cancellationToken)
    {
        _output.Write(DirectProtocol.SwitchMarker.Span);
        ValueTask<FlushResult> flush = _output.FlushAsync(cancellationToken);
        (_direct, _output) = (direct, direct.Output);
        return await WaitAsync(flush);
    }

    private async ValueTask<FlushResult> FlushRestAsync(CancellationToken cancellationToken)
    {
        await WriteRestAsync(cancellationToken);
        return await FlushAsync(cancellationToken);
    }

    private async ValueTask WriteRestAsync(CancellationToken cancellationToken)
    {
        var rest = _rest!;
        _rest = null;
        try
        {
            _isWithinMessage = true;
            await rest(this, cancellationToken);
            _isWithinMessage = false;
        }
        catch when (_direct is not null)
        {
            throw call.DirectLost();
        }
        catch
        {
            // The message has begun: what would follow could not be read.
            call.Reset(GrpcProtocol.ErrorInternal);
            throw;
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<FlushResult> WaitAsync(ValueTask<FlushResult> flush)
    {
        call.Waits.ForFlush(call.Options.TimeProvider.GetTimestamp());
        try
        {
            return Look(await flush);
        }
        catch when (_direct is not null)
        {
            // Also when the flush was cancelled: a part of it may have been sent.
            throw call.DirectLost();
        }
        finally
        {
            call.Waits.Flushed();
        }
    }

    private FlushResult Look(in FlushResult flushed) =>
        flushed.IsCompleted || call.Forced is not null ? throw (_direct is null ? call.Cancelled() : call.DirectLost()) : flushed;
}
