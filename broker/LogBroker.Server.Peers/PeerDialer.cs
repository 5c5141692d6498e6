using System.Net.Sockets;
using LogBroker.Protocol;
using LogBroker.Rpc;
using LogBroker.Server.Configuration;

namespace LogBroker.Server.Peers;

/// <summary>
/// Dials another node: opens the connection, starts the call and runs the handshake. Used for lasting peer links, and for the one-off
/// handshakes by which a joining node discovers its cluster. Thread-safe.
/// </summary>
internal sealed class PeerDialer(PeerTransportSettings settings, PeerHandshake handshake, Method<PeerFrame, PeerFrame> method)
{
    /// <summary>Returns why an address must not be dialed, or null. Addresses learned from the cluster bypass config validation.</summary>
    public async Task<string?> RefusalOfAsync(string address, CancellationToken stop)
    {
        if (!HostPort.TryParse(address, out HostPort at))
        {
            return "that is not HOST:PORT";
        }

        if (settings.IsLoopbackOnly && !HostPort.AreLoopback(await at.ResolveAsync(stop)))
        {
            return "it is on another machine, and peers are not authenticated: give every node --peer-secret-file or --tls-dir";
        }

        return null;
    }

    /// <summary>Creates a dedicated channel, so that a new link never reuses the connection of a lost one.</summary>
    public GrpcChannel ChannelTo(NodeId node, string address) =>
        GrpcChannel.ForAddress((settings.DialsWithTls ? "https://" : "http://") + address, new()
        {
            Tls = settings.DialsWithTls ? () => settings.Tls!.OptionsFor(node, address) : null,
            ConnectTimeout = settings.DialsWithTls ? settings.HandshakeTimeout : settings.ConnectTimeout,
            KeepAlivePingDelay = settings.PingDelay,
            KeepAlivePingTimeout = settings.PingTimeout,
            ReceiveBytesMax = settings.ResponseBytesMax,
            StreamWindowBytes = settings.ResponseWindowBytes,
        });

    public AsyncDuplexStreamingCall<PeerFrame, PeerFrame> Call(GrpcChannel channel, CancellationToken stop) =>
        channel.Duplex(method, new CallOptions(cancellationToken: stop));

    /// <summary>Authenticates the peer: the expected node, or any member if none is expected.</summary>
    /// <exception cref="RpcException">The peer is unreachable, or one side rejects the other.</exception>
    public async Task<PeerInfo> HandshakeAsync(
        NodeId expected, AsyncDuplexStreamingCall<PeerFrame, PeerFrame> call, CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(settings.HandshakeTimeout, settings.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
        call.ReceiveBytesMax = settings.HandshakeFrameBytesMax;
        return await handshake.DialAsync(
            expected, call.RequestStream, call.ResponseStream, () => call.ReceiveBytesMax = settings.ResponseBytesMax, linked.Token);
    }

    /// <summary>Describes a failed attempt for the log.</summary>
    public string WhyUnreachable(Exception e)
    {
        for (Exception? cause = e; cause is not null; cause = cause.InnerException)
        {
            if (cause is SocketException socket)
            {
                return socket.Message;
            }
        }

        return e is OperationCanceledException ? $"no handshake within {settings.HandshakeTimeout.TotalSeconds} s" : e.Message;
    }
}
