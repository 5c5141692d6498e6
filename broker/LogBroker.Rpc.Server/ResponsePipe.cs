using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Passes a call's responses from Grpc.AspNetCore to Kestrel. A flush waits while the client's window is closed, which provides
/// back-pressure. The flush after a large message writes it in pieces, so at most <see cref="GrpcServer.BufferedBytesMax"/> unread bytes
/// stay in memory. When the client switches its requests to a direct connection (<see cref="DirectProtocol"/>), the responses follow after
/// the next flush. One writer at a time.
/// </summary>
internal sealed class ResponsePipe(IHttpResponseBodyFeature body, ServerCall call) : PipeWriter, IHttpResponseBodyFeature, ISocketOutput
{
    private PipeWriter _output = body.Writer;
    private DirectConnection? _direct;
    private Func<PipeWriter, CancellationToken, ValueTask>? _deferredBody;
    private bool _isWithinMessage;

    /// <summary>A larger message is written in pieces; see <see cref="DeferBody"/>.</summary>
    public int WholeMessageBytesMax => PlainSocket is null ? GrpcServer.BufferedBytesMax : ISocketOutput.CopiedBytesMax;

    public SafeHandle? PlainSocket => _direct?.PlainSocket;

    /// <summary>True when the direct connection has sent the last response and the switch marker after it.</summary>
    public bool HasEndedDirectly { get; private set; }

    /// <summary>True when enough data is buffered to flush, regardless of the write hint.</summary>
    public bool IsFull => _deferredBody is not null || _output.UnflushedBytes >= GrpcServer.BufferedBytesMax;

    /// <summary>True when Grpc.AspNetCore has sent status and trailers itself: the deadline has passed.</summary>
    public bool IsEnded { get; private set; }

    public PipeWriter Writer => this;

    public Stream Stream => body.Stream;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _output.UnflushedBytes;

    /// <summary>Defers the body of the message whose prefix was just written until the next flush.</summary>
    public void DeferBody(Func<PipeWriter, CancellationToken, ValueTask> writeBody) => _deferredBody = writeBody;

    /// <summary>Writes any deferred body and switch marker at the end of a call.</summary>
    public async ValueTask EndAsync()
    {
        if (_deferredBody is not null)
        {
            await WriteDeferredAsync(default);
        }

        if (_direct is not null && !call.IsAborted)
        {
            // The status follows on HTTP/2.
            _output.Write(DirectProtocol.SwitchMarker.Span);
            await FlushAsync();
            HasEndedDirectly = true;
        }
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_deferredBody is not null)
        {
            return FlushDeferredAsync(cancellationToken);
        }

        if (_direct is null && !_isWithinMessage && call.Request.HasSwitched && call.Direct is { IsAccepted: true } direct)
        {
            return SwitchAsync(direct, cancellationToken);
        }

        var flush = _output.FlushAsync(cancellationToken);
        return flush.IsCompletedSuccessfully ? new(ThrowIfClosed(flush.Result)) : WaitAsync(flush);
    }

    public override Memory<byte> GetMemory(int sizeHint = 0) => _output.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _output.GetSpan(sizeHint);

    public override void Advance(int bytes) => _output.Advance(bytes);

    public override void CancelPendingFlush() => _output.CancelPendingFlush();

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
        _direct = direct;
        _output = direct.Output;
        return await WaitAsync(flush);
    }

    private async ValueTask<FlushResult> FlushDeferredAsync(CancellationToken cancellationToken)
    {
        await WriteDeferredAsync(cancellationToken);
        return await FlushAsync(cancellationToken);
    }

    private async ValueTask WriteDeferredAsync(CancellationToken cancellationToken)
    {
        var writeBody = _deferredBody!;
        _deferredBody = null;
        try
        {
            _isWithinMessage = true;
            await writeBody(this, cancellationToken);
            _isWithinMessage = false;
        }
        catch when (_direct is not null)
        {
            throw call.OnDirectLost();
        }
        catch
        {
            // The message is partly written, so the client could not parse anything after it.
            call.Reset(GrpcProtocol.ErrorInternal);
            throw;
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<FlushResult> WaitAsync(ValueTask<FlushResult> flush)
    {
        call.Waits.BeginFlushWait(call.Options.TimeProvider.GetTimestamp());
        try
        {
            return ThrowIfClosed(await flush);
        }
        catch when (_direct is not null)
        {
            // Also when the flush was cancelled: a part of it may have been sent.
            throw call.OnDirectLost();
        }
        finally
        {
            call.Waits.OnFlushed();
        }
    }

    private FlushResult ThrowIfClosed(in FlushResult flushed) =>
        flushed.IsCompleted || call.Forced is not null
            ? throw (_direct is null ? call.CancelAndGetException() : call.OnDirectLost()) : flushed;
}
