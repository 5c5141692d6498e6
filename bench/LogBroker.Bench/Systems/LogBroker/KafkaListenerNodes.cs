using System.Globalization;
using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.Nodes;

namespace LogBroker.Bench.Systems.LogBroker;

/// <summary>Our own broker, one node or several, as Kafka's clients see it.</summary>
internal static class KafkaListenerNodes
{
    private static readonly Dictionary<string, string> NoEnvironment = [];

    public static string Configuration(Scenario scenario)
    {
        string shown = LoadTarget.TopicConfigText(scenario);
        string nodes = scenario.Nodes == 1 ? "one node" : $"{scenario.Nodes} nodes";
        return $"{nodes}, through the listener for Kafka's clients; topic: {shown}; all else default";
    }

    public static async Task<KafkaBroker> StartAsync(
        string serverFile, string dataDirectory, Scenario scenario, IProcessStarter processes, CancellationToken cancellationToken)
    {
        int[] ports = FreePorts.Take(4 * scenario.Nodes);
        IReadOnlyList<IReadOnlyList<string>> arguments = scenario.Nodes == 1
            ? [["--grpc", Loopback(ports[1]), "--http", "127.0.0.1:0"]]
            : LogBrokerNodes.ClusterArguments(scenario.Nodes, ports[scenario.Nodes..], LogBrokerNodes.SecretFile(dataDirectory));
        string[] retention = scenario.RetentionBytes > 0 ? ["--storage:retentioncheckinterval", "1s"] : [];
        KafkaNode[] nodes =
        [
            .. arguments.Select((own, i) =>
            {
                string address = Loopback(ports[i]);
                string data = Path.Combine(dataDirectory, $"node{i + 1}");
                var program = new NodeProgram(serverFile, ["--data-dir", data, "--kafka", address, .. own, .. retention], NoEnvironment);
                return new KafkaNode(program, ports[i], processes);
            }),
        ];
        KafkaBroker broker = await KafkaBroker.StartAsync(nodes, LoadTarget.TopicConfig(scenario), cancellationToken);
        broker.GrpcServers = string.Join(',', ports.Skip(scenario.Nodes).Take(scenario.Nodes).Select(Loopback));
        return broker;
    }

    private static string Loopback(int port) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");
}
