using System.Diagnostics.CodeAnalysis;
using LogBroker.Rpc;
using LogBroker.Rpc.Server;
using ServerCallContext = Grpc.Core.ServerCallContext;

namespace LogBroker.Server.Peers;

/// <summary>Adapts an accepted stream to the client-side interfaces, so that dialer and acceptor run the same code.</summary>
internal sealed class AcceptedStream(
    Grpc.Core.IAsyncStreamReader<PeerFrame> requests, Grpc.Core.IServerStreamWriter<PeerFrame> responses, ServerCallContext context)
    : Rpc.IAsyncStreamReader<PeerFrame>, Rpc.IAsyncStreamWriter<PeerFrame>
{
    private readonly BufferedResponses<PeerFrame> _responses = new(responses, context);

    public PeerFrame Current => requests.Current;

    public async ValueTask<bool> MoveNext(CancellationToken cancellationToken = default)
    {
        try
        {
            return await requests.MoveNext(cancellationToken);
        }
        catch (Grpc.Core.RpcException e)
        {
            var status = new Rpc.Status((Rpc.StatusCode)e.StatusCode, e.Status.Detail);
            throw new Rpc.RpcException(status, new Rpc.Metadata(), e.Status.DebugException);
        }
    }

    public bool TryRead([MaybeNullWhen(false)] out PeerFrame message)
    {
        // gRPC has no non-blocking read, so callers fall back to MoveNext.
        message = null;
        return false;
    }

    public async ValueTask WriteAsync(PeerFrame message, WriteHint hint = WriteHint.Flush, CancellationToken cancellationToken = default)
    {
        try
        {
            await _responses.WriteAsync(message, hint, cancellationToken);
        }
        finally
        {
            message.Release();
        }
    }

    public ValueTask FlushAsync(CancellationToken cancellationToken = default) => _responses.FlushAsync(cancellationToken);
}
