using LogBroker.Testing;

namespace LogBroker.Chaos;

/// <summary>Direct loopback connections. Supports no network faults.</summary>
/// <param name="servesKafka">True gives Kafka clients a port of their own, too.</param>
internal sealed class DirectNetwork(bool servesKafka = false) : NodeNetwork
{
    private readonly HeldPorts _ports = new(3 * NodesCount);

    public override string PeerListen(int node) => $"127.0.0.1:{_ports.Numbers[node - 1]}";

    public override string PeerAddress(int from, int to) => PeerListen(to);

    public override string ClientListen(int node) => $"127.0.0.1:{_ports.Numbers[NodesCount + node - 1]}";

    public override string ClientAddress(int node) => ClientListen(node);

    public override string KafkaAddress(int node) => servesKafka ? $"127.0.0.1:{_ports.Numbers[(2 * NodesCount) + node - 1]}" : "";

    /// <summary>Sets the shortest session timeout for Kafka members that take it from the broker, to match the other members.</summary>
    public override string[] Flags => servesKafka ? ["--Groups:SessionTimeout=6s"] : [];

    public override ValueTask DisposeAsync()
    {
        _ports.Dispose();
        return ValueTask.CompletedTask;
    }
}
