using System.Net.Sockets;
using LogBroker.Protocol;
using LogBroker.Rpc;

namespace LogBroker.Server;

/// <summary>How this node reaches another, for a link or for a visit: the connection, the call, the handshake. Thread-safe.</summary>
internal sealed class PeerDialer(PeerTransportSettings settings, PeerHandshake handshake, Method<PeerFrame, PeerFrame> method)
{
    /// <summary>Why an address is not dialed, or null. Addresses come from the cluster too, where no configuration was checked.</summary>
    public string? RefusalOf(string address) =>
        !HostPort.TryParse(address, out _) ? "that is no HOST:PORT"
        : settings.IsLoopbackOnly && !HostPort.IsLoopback(address)
            ? "it is on another machine, and peers prove nothing without a secret: give every node --peer-secret-file or --tls-dir"
        : null;

    /// <summary>A channel of its own: a lost link leaves no connection behind that the next one would be put on.</summary>
    public GrpcChannel ChannelTo(NodeId node, string address) =>
        GrpcChannel.ForAddress((settings.DialsWithTls ? "https://" : "http://") + address, new()
        {
            Tls = settings.DialsWithTls ? () => settings.Tls!.OptionsFor(node, address) : null,
            ConnectTimeout = settings.DialsWithTls ? settings.HandshakeTime : settings.ConnectTime,
            KeepAlivePingDelay = settings.PingDelay,
            KeepAlivePingTimeout = settings.PingTimeout,
            ReceiveBytesMax = settings.AnswerBytesMax,
        });

    public AsyncDuplexStreamingCall<PeerFrame, PeerFrame> Call(GrpcChannel channel, CancellationToken stop) =>
        channel.Duplex(method, new CallOptions(cancellationToken: stop));

    /// <summary>Who is at the other end: the expected node, or with none any member.</summary>
    /// <exception cref="RpcException">It is not reached, or one of the two refuses the other.</exception>
    public async Task<PeerFacts> HandshakeAsync(
        NodeId expected, AsyncDuplexStreamingCall<PeerFrame, PeerFrame> call, CancellationToken stop)
    {
        using var time = new CancellationTokenSource(settings.HandshakeTime, settings.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(time.Token, stop);
        call.ReceiveBytesMax = settings.HandshakeFrameBytesMax;
        return await handshake.DialAsync(
            expected, call.RequestStream, call.ResponseStream, () => call.ReceiveBytesMax = settings.AnswerBytesMax, both.Token);
    }

    /// <summary>What to say of an attempt that came to nothing.</summary>
    public string WhyUnreachable(Exception e)
    {
        for (Exception? cause = e; cause is not null; cause = cause.InnerException)
        {
            if (cause is SocketException socket)
            {
                return socket.Message;
            }
        }

        return e is OperationCanceledException ? $"no handshake within {settings.HandshakeTime.TotalSeconds} s" : e.Message;
    }
}
