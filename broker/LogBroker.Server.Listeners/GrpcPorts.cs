using System.Net;
using LogBroker.Rpc.Server;
using LogBroker.Server.Security;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace LogBroker.Server.Listeners;

/// <summary>
/// The ports of a node's gRPC server, and the listener that each belongs to. One server serves all ports, so they share its limits. A
/// restarted server gets the same ports. Used by one caller at a time, except for <see cref="Named"/>.
/// </summary>
public sealed class GrpcPorts(IReadOnlyList<IPEndPoint> endPoints, IReadOnlyList<ListenerPort> named, Authenticator auth)
{
    private volatile ListenerPort[] _named = [.. named.Where(port => port.Kind == ListenerKind.Grpc)];

    /// <summary>Where the default listener listens.</summary>
    public IReadOnlyList<IPEndPoint> Default { get; private set; } = endPoints;

    /// <summary>The ports of the named listeners.</summary>
    public IReadOnlyList<ListenerPort> Named => _named;

    /// <summary>Where the server listens, the default listener first.</summary>
    public IReadOnlyList<IPEndPoint> EndPoints => [.. Default, .. _named.SelectMany(port => port.EndPoints)];

    /// <summary>Secures one of <see cref="EndPoints"/>. Endpoints are compared by reference, because several may use port 0.</summary>
    public void SecurePort(ListenOptions listen)
    {
        bool ContainsPort(IReadOnlyList<IPEndPoint> some) => some.Any(at => ReferenceEquals(at, listen.EndPoint));
        auth.SecurePort(
            listen, ListenerKind.Grpc, ContainsPort(Default) ? null : _named.Single(port => ContainsPort(port.EndPoints)).Listener);
    }

    /// <summary>Starts a server that was made with <see cref="EndPoints"/>, and records the addresses that it has bound.</summary>
    /// <exception cref="IOException">An address cannot be bound.</exception>
    public async Task StartAsync(GrpcServer server)
    {
        await server.StartAsync();
        var bound = new Queue<IPEndPoint>(server.BoundEndPoints);
        Default = [.. Default.Select(_ => bound.Dequeue())];
        _named = Array.ConvertAll(_named, port => port.BoundTo([.. port.EndPoints.Select(_ => bound.Dequeue())]));
    }
}
