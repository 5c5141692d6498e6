using System.Buffers;
using System.Runtime.CompilerServices;

namespace LogBroker.Rpc;

/// <summary>
/// Buffers and sends requests. Small messages are batched; a message is copied once, and a large tail (<see cref="Marshaller{T}.TailOf"/>)
/// is not copied. After a message is released, only its tail is read, until the write completes. One writer at a time.
/// </summary>
internal sealed class RequestStreamWriter<T>(ClientCall call, Marshaller<T> marshaller, int bytesMax) : IClientStreamWriter<T>
{
    /// <summary>Buffered messages are sent when they reach this size, regardless of the hint.</summary>
    private const int BufferedBytesMax = 64 * 1024;

    /// <summary>A larger array goes back to the pool when it is empty.</summary>
    private const int KeptBytesMax = 256 * 1024;

    /// <summary>A shorter tail is copied after its message, so that small messages travel together.</summary>
    private const int CopiedTailBytesMax = 8 * 1024;

    private readonly PooledBuffer _buffer = new();

    /// <summary>
    /// Held while HTTP/2 is written, because the switch to a direct connection (<see cref="DirectProtocol"/>) comes from another thread.
    /// </summary>
    private readonly SemaphoreSlim _http2Lock = new(1);
    private Stream? _stream;
    private volatile Stream? _direct;
    private bool _completed;

    public ValueTask WriteAsync(T message, WriteHint hint = WriteHint.Flush, CancellationToken cancellationToken = default)
    {
        if (_completed || call.CurrentEnd is not null)
        {
            marshaller.Release(message);
            return ValueTask.FromException(_completed
                ? new InvalidOperationException("The request stream is complete.")
                : CallEndedError(call.RequireEnd()));
        }
        var tail = MessageWriting.Write(_buffer, marshaller, message, bytesMax);
        if (tail.Length <= CopiedTailBytesMax)
        {
            _buffer.Write(tail.Span);
            tail = default;
        }
        return hint == WriteHint.Buffer && tail.IsEmpty && _buffer.Length < BufferedBytesMax
            ? ValueTask.CompletedTask
            : SendAsync(tail, flush: hint == WriteHint.Flush, cancellationToken);
    }

    public ValueTask FlushAsync(CancellationToken cancellationToken = default) => SendAsync(default, flush: true, cancellationToken);

    public async ValueTask CompleteAsync()
    {
        if (_completed)
        {
            return;
        }

        await _http2Lock.WaitAsync().ConfigureAwait(false);
        _completed = true;
        _http2Lock.Release();
        if (_direct is not null)
        {
            // Switch back, because the request stream must end on HTTP/2.
            _buffer.Write(DirectProtocol.SwitchMarker.Span);
        }

        if (_buffer.Length > 0)
        {
            await SendAsync(default, flush: false, default).ConfigureAwait(false);
        }

        _buffer.Dispose();
        call.Content.Complete();
    }

    /// <summary>Sends all later requests on a direct connection. Any thread.</summary>
    public async Task SwitchAsync(Stream direct)
    {
        await _http2Lock.WaitAsync().ConfigureAwait(false);
        try
        {
            if (!_completed)
            {
                _stream ??= await call.Content.TakeStreamAsync().ConfigureAwait(false);
                await _stream.WriteAsync(DirectProtocol.SwitchMarker, call.Cancelled).ConfigureAwait(false);
                await _stream.FlushAsync(call.Cancelled).ConfigureAwait(false);
                _direct = direct;
            }
        }
        finally
        {
            _http2Lock.Release();
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask SendAsync(ReadOnlyMemory<byte> tail, bool flush, CancellationToken cancellationToken)
    {
        // A message that was broken off in its middle cannot be taken back: cancelling a write ends the call.
        var registration = cancellationToken.CanBeCanceled
            ? cancellationToken.UnsafeRegister(static state => ((ClientCall)state!).End(Status.Cancelled), call)
            : default;
        bool maySwitch = call.Direct is not null && _direct is null;
        if (maySwitch)
        {
            await _http2Lock.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        }

        try
        {
            Stream stream = _direct ?? (_stream ??= await call.Content.TakeStreamAsync().ConfigureAwait(false));
            if (_buffer.Length > 0)
            {
                await stream.WriteAsync(_buffer.Written, call.Cancelled).ConfigureAwait(false);
            }

            _buffer.Clear(KeptBytesMax);
            if (!tail.IsEmpty)
            {
                await stream.WriteAsync(tail, call.Cancelled).ConfigureAwait(false);
            }

            if (flush)
            {
                await stream.FlushAsync(call.Cancelled).ConfigureAwait(false);
            }
        }
        catch (Exception exception)
        {
            _buffer.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
            throw WriteFailure(exception);
        }
        finally
        {
            registration.Unregister();
            if (maySwitch)
            {
                _http2Lock.Release();
            }
        }
    }

    private RpcException WriteFailure(Exception exception)
    {
        // The server may have ended the call with a status: that status is read with the responses, so it is not replaced here.
        if (call.CurrentEnd is { } end)
        {
            return CallEndedError(end);
        }

        var status = HttpErrors.StatusOf(exception, call.Channel.Address);
        return new RpcException(
            new Status(status.StatusCode, $"The request stream broke; read the responses for the call's status. {status.Detail}"),
            Metadata.None, exception);
    }

    private static RpcException CallEndedError(CallEnd end) => end.Status.IsOk
        ? new RpcException(new Status(StatusCode.Unavailable, "The server has ended the call with OK and takes no more requests."))
        : end.ToException();
}
