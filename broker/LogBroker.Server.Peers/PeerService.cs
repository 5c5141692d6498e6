using LogBroker.Rpc;
using LogBroker.Rpc.Server;
using LogBroker.Server.Security;
using Microsoft.Extensions.Logging;
using ServerCallContext = Grpc.Core.ServerCallContext;

namespace LogBroker.Server.Peers;

/// <summary>
/// logbroker.peer.v1.Peer: accepts the streams that peers dial. Failure policy: a stream that fails authentication or violates the protocol
/// ends with a status, and nothing more from it is delivered. Stateless; thread-safe.
/// </summary>
internal sealed class PeerService(PeerTransportSettings settings, PeerFrameMarshaller marshaller, ILogger log)
{
    private readonly LogRateLimiter _refused = new(settings.LogPeriod, settings.Time);
    private volatile PeerConnections? _connections;

    public void AddTo(GrpcServices services) => services.Duplex(PeerMethods.Link(marshaller), ServeStreamAsync);

    /// <summary>Starts accepting peer streams. Each becomes a <see cref="PeerLink"/> after its handshake.</summary>
    public void Open(PeerConnections connections) => _connections = connections;

    private async Task ServeStreamAsync(
        Grpc.Core.IAsyncStreamReader<PeerFrame> requests,
        Grpc.Core.IServerStreamWriter<PeerFrame> responses,
        ServerCallContext context)
    {
        var stream = new AcceptedStream(requests, responses, context);
        if (_connections is not { } connections)
        {
            throw PeerRefusals.NotReady($"node {settings.Self} is starting");
        }

        if (await HandshakeAsync(connections, stream, context) is not var (node, link))
        {
            return; // only a discovery handshake: a joining node learned about the cluster, and wants no link
        }

        PeerLog.Accepted(log, link.Peer.Node.Value, context.Peer);
        var failure = await link.RunAsync(stream, stream);
        connections.OnClosedInBackground(node, link, failure);
        if (link.CloseReason is { } reason)
        {
            throw reason;
        }

        if (failure is RpcException violation)
        {
            throw violation;
        }
    }

    private async ValueTask<(PeerNode Node, PeerLink Link)?> HandshakeAsync(
        PeerConnections connections, AcceptedStream stream, ServerCallContext context)
    {
        using var timeout = new CancellationTokenSource(settings.HandshakeTimeout, settings.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, context.CancellationToken, context.Stopping);
        (PeerNode Node, PeerLink Link)? registered = null;
        try
        {
            context.ReceiveBytesMax = settings.HandshakeFrameBytesMax;
            var tls = Grpc.Core.ServerCallContextExtensions.GetHttpContext(context).Features.Get<TlsPeer>();
            void RaiseFrameLimit() => context.ReceiveBytesMax = settings.RequestBytesMax;
            var peer = await connections.Handshake.AcceptAsync(stream, stream, tls, RaiseFrameLimit, linked.Token);
            RaiseFrameLimit();
            if (!peer.IsDiscovery)
            {
                var node = connections.NodeOf(peer.Identity.Node) ?? throw connections.Handshake.UnknownNodeError(peer.Identity.Node);
                registered = (node, connections.Register(node, LinkSide.Accepted, peer));
            }

            await stream.WriteAsync(PeerConnections.AcceptedFrame, WriteHint.Flush, linked.Token);
            return registered;
        }
        catch (Exception e)
        {
            if (registered is { } lost)
            {
                connections.OnClosedInBackground(lost.Node, lost.Link, e);
            }

            var status = e switch
            {
                RpcException rpc => rpc.Status,
                OperationCanceledException when timeout.IsCancellationRequested => new Status(
                    StatusCode.DeadlineExceeded, $"no handshake within {settings.HandshakeTimeout.TotalSeconds} s"),
                _ => (Status?)null,
            };
            if (status is null)
            {
                throw;
            }

            if (_refused.TryAcquire(out long suppressed))
            {
                PeerLog.Refused(log, context.Peer, PeerLog.Sanitize(status.Value.Detail), suppressed);
            }

            throw new RpcException(status.Value);
        }
    }
}
