using System.Net;
using LogBroker.Testing;

namespace LogBroker.Chaos;

/// <summary>Forwards connections to the nodes round-robin, without health checks.</summary>
internal sealed class LoadBalancer : IAsyncDisposable
{
    private readonly HeldPorts _port = new(1);
    private readonly TcpProxy _proxy;
    private int _connections;

    /// <param name="servers">The nodes' addresses, in the order of their ids.</param>
    public LoadBalancer(string servers)
    {
        int[] ports = [.. servers.Split(',').Select(server => IPEndPoint.Parse(server).Port)];
        _proxy = new TcpProxy(_port.Numbers[0], () => ports[(Interlocked.Increment(ref _connections) - 1) % ports.Length]);
    }

    public string Address => _proxy.Address;

    public void LeadNextConnectionTo(int node) => Volatile.Write(ref _connections, node - 1);

    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync();
        _port.Dispose();
    }
}
