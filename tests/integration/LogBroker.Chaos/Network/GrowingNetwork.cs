using LogBroker.Testing;

namespace LogBroker.Chaos;

/// <summary>
/// A network for any number of nodes. Joining nodes learn a single address for each peer, so each node has one proxy for all peers, which
/// identifies the connecting process. A node can be isolated from its peers while clients still reach it. Thread-safe.
/// </summary>
/// <param name="servesKafka">True gives Kafka clients a port of their own, too.</param>
internal sealed class GrowingNetwork(bool servesKafka) : NodeNetwork
{
    private readonly Lock _gate = new();
    private readonly Dictionary<int, NodePortSet> _plugs = [];

    private NodePortSet[] Plugs
    {
        get
        {
            lock (_gate)
            {
                return [.. _plugs.Values];
            }
        }
    }

    public override string PeerListen(int node) => Of(node).Address(Port.Peer);

    public override string PeerAddress(int from, int to) => Of(to).Proxy.Address;

    public override string ClientListen(int node) => Of(node).Address(Port.Client);

    public override string ClientAddress(int node) => ClientListen(node);

    public override string KafkaAddress(int node) => servesKafka ? Of(node).Address(Port.Kafka) : "";

    public override void Closing(int node)
    {
        Of(node).Proxy.Refuse();
        Of(node).ProcessId = 0;
    }

    public override void Opening(int node) => Of(node).Proxy.Listen();

    public override void Started(int node, int processId) => Of(node).ProcessId = processId;

    public override Task IsolateAsync(int node)
    {
        Of(node).IsCut = true;
        Array.ForEach(Of(node).Valves, valve => valve.Close());
        return Task.CompletedTask;
    }

    public override Task HealAsync(bool isLate)
    {
        foreach (var cut in Plugs.Where(plug => plug.IsCut))
        {
            if (!isLate)
            {
                Array.ForEach(Plugs, plug => plug.Proxy.Reset(plug == cut ? null : cut.Dialed));
            }

            cut.IsCut = false;
            Array.ForEach(cut.Valves, valve => valve.Open());
        }

        return Task.CompletedTask;
    }

    public override async ValueTask DisposeAsync()
    {
        foreach (var plug in Plugs)
        {
            await plug.DisposeAsync();
        }
    }

    private NodePortSet Of(int node)
    {
        lock (_gate)
        {
            return _plugs.TryGetValue(node, out var plug) ? plug : _plugs[node] = new NodePortSet(ValveOfDialer);
        }
    }

    private Valve? ValveOfDialer(int fromPort, int toPort)
    {
        NodePortSet[] running = [.. Plugs.Where(plug => plug.ProcessId != 0)];
        int dialer = SocketOwners.DialerOf(fromPort, toPort, running.Select(plug => plug.ProcessId));
        return dialer == 0 ? null : running.FirstOrDefault(plug => plug.ProcessId == dialer)?.Dialed;
    }

    private enum Port
    {
        Proxy,
        Peer,
        Client,
        Kafka,
    }

    /// <summary>The ports of one node, and the valves of all its links.</summary>
    private sealed class NodePortSet : IAsyncDisposable
    {
        private readonly HeldPorts _ports = new(Enum.GetValues<Port>().Length);

        public NodePortSet(Func<int, int, Valve?> valveOfDialer)
        {
            int port = _ports.Numbers[(int)Port.Proxy];
            Proxy = new TcpProxy(port, _ports.Numbers[(int)Port.Peer], fromPort => valveOfDialer(fromPort, port));
        }

        public TcpProxy Proxy { get; }

        /// <summary>Controls this node's outbound connections.</summary>
        public Valve Dialed { get; } = new();

        public Valve[] Valves => [Proxy.Up, Proxy.Down, Dialed];

        public bool IsCut { get; set; }

        /// <summary>0 while it does not run.</summary>
        public int ProcessId { get; set; }

        public string Address(Port port) => $"127.0.0.1:{_ports.Numbers[(int)port]}";

        public async ValueTask DisposeAsync()
        {
            await Proxy.DisposeAsync();
            _ports.Dispose();
        }
    }
}
