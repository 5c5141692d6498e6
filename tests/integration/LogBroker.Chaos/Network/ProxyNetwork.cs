using LogBroker.Testing;

namespace LogBroker.Chaos;

/// <summary>
/// One proxy for each ordered pair of nodes, and one per node for clients. A's connection to B carries A's requests up and B's responses
/// down, so blocking one direction between two nodes closes a valve in each of two proxies.
/// </summary>
internal sealed class ProxyNetwork : NodeNetwork
{
    private readonly HeldPorts _held = new((3 + NodesCount) * NodesCount);
    private readonly int[] _ports;
    private readonly Dictionary<(int From, int To), TcpProxy> _peers = [];
    private readonly Dictionary<int, TcpProxy> _clients = [];

    public ProxyNetwork()
    {
        _ports = [.. _held.Numbers.Take(2 * NodesCount)];
        var ports = new Queue<int>(_held.Numbers.Skip(2 * NodesCount));
        for (int to = 1; to <= NodesCount; to++)
        {
            _clients[to] = new TcpProxy(ports.Dequeue(), _ports[NodesCount + to - 1]);
            for (int from = 1; from <= NodesCount; from++)
            {
                if (from != to)
                {
                    _peers[(from, to)] = new TcpProxy(ports.Dequeue(), _ports[to - 1]);
                }
            }
        }
    }

    /// <summary>True gives Kafka clients a port on each node, without a proxy.</summary>
    public bool ServesKafka { get; init; }

    private IEnumerable<TcpProxy> All => [.. _peers.Values, .. _clients.Values];

    public override string PeerListen(int node) => $"127.0.0.1:{_ports[node - 1]}";

    /// <summary>A node advertises an unused port for itself. With its real port, peers would bypass a blocked proxy.</summary>
    public override string PeerAddress(int from, int to) => from == to ? $"127.0.0.1:{_held.Numbers[^to]}" : _peers[(from, to)].Address;

    public override string ClientListen(int node) => $"127.0.0.1:{_ports[NodesCount + node - 1]}";

    public override string ClientAddress(int node) => _clients[node].Address;

    public override string KafkaAddress(int node) => ServesKafka ? $"127.0.0.1:{_held.Numbers[^node]}" : "";

    public override void Closing(int node)
    {
        foreach (var proxy in To(node))
        {
            proxy.Refuse();
        }
    }

    public override void Opening(int node)
    {
        foreach (var proxy in To(node))
        {
            proxy.Listen();
        }
    }

    public override Task CutAsync(int from, int to)
    {
        _peers[(from, to)].Up.Close();
        _peers[(to, from)].Down.Close();
        return Task.CompletedTask;
    }

    public override Task DelayAsync(TimeSpan time)
    {
        foreach (var proxy in _peers.Values)
        {
            proxy.Up.Delay = proxy.Down.Delay = time;
        }

        return Task.CompletedTask;
    }

    public override Task ResetAsync()
    {
        foreach (var proxy in _peers.Values)
        {
            proxy.Reset();
        }

        return Task.CompletedTask;
    }

    public override Task DropResponsesAsync(int node)
    {
        _clients[node].Down.Close();
        return Task.CompletedTask;
    }

    public override Task HoldRequestsAsync(int node)
    {
        _clients[node].Up.Close();
        return Task.CompletedTask;
    }

    public override Task HealAsync(bool isLate)
    {
        foreach (var proxy in All)
        {
            if (!isLate)
            {
                proxy.Reset();
            }

            proxy.Up.Open();
            proxy.Down.Open();
        }

        return Task.CompletedTask;
    }

    public override async ValueTask DisposeAsync()
    {
        foreach (var proxy in All)
        {
            await proxy.DisposeAsync();
        }

        _held.Dispose();
    }

    private IEnumerable<TcpProxy> To(int node) => _peers.Where(p => p.Key.To == node).Select(p => p.Value).Append(_clients[node]);
}
