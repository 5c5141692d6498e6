using System.Runtime.CompilerServices;
using Grpc.Core;

namespace LogBroker.Rpc.Server;

/// <summary>Writes many responses of a stream before one flush. For one writer at a time.</summary>
public sealed class BufferedResponses<T> : IAsyncStreamWriter<T>
{
    private readonly Grpc.Core.IServerStreamWriter<T> _responses;
    private readonly ResponsePipe _pipe;

    /// <summary>Takes the writer over: nothing else may write to it.</summary>
    public BufferedResponses(Grpc.Core.IServerStreamWriter<T> responses, ServerCallContext context)
    {
        _responses = responses;
        _responses.WriteOptions = new WriteOptions(WriteFlags.BufferHint);
        _pipe = context.Call.Response;
    }

    public ValueTask WriteAsync(T message, WriteHint hint = WriteHint.Flush, CancellationToken cancellationToken = default)
    {
        // No token is passed, because Grpc.AspNetCore resets a call whose write is cancelled.
        var written = _responses.WriteAsync(message);
        return written.IsCompletedSuccessfully && hint is WriteHint.Buffer && !_pipe.IsFull
            ? default
            : FinishAsync(written, hint, cancellationToken);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask FlushAsync(CancellationToken cancellationToken = default) => await _pipe.FlushAsync(cancellationToken);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask FinishAsync(Task written, WriteHint hint, CancellationToken cancellationToken)
    {
        await written;
        if (hint is WriteHint.Flush || _pipe.IsFull)
        {
            await _pipe.FlushAsync(cancellationToken);
        }
    }
}
