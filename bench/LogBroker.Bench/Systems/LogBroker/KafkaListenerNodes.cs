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

    /// <summary>Starts it and returns it with a one-line description of its configuration.</summary>
    public static async Task<(KafkaBroker Broker, string Configuration)> StartAsync(
        string serverFile, string dataDirectory, Scenario scenario, IProcessStarter processes, CancellationToken cancellationToken)
    {
        int[] ports = FreePorts.Take(4 * scenario.Nodes);
        IReadOnlyList<IReadOnlyList<string>> arguments = scenario.Nodes == 1
            ? [["--grpc", "127.0.0.1:0", "--http", "127.0.0.1:0"]]
            : LogBrokerNodes.ClusterArguments(scenario.Nodes, ports[scenario.Nodes..], LogBrokerNodes.SecretFile(dataDirectory));
        string[] retention = scenario.RetentionBytes > 0 ? ["--storage:retentioncheckinterval", "1s"] : [];
        KafkaNode[] nodes =
        [
            .. arguments.Select((own, i) =>
            {
                string address = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{ports[i]}");
                string data = Path.Combine(dataDirectory, $"node{i + 1}");
                var program = new NodeProgram(serverFile, ["--data-dir", data, "--kafka", address, .. own, .. retention], NoEnvironment);
                return new KafkaNode(program, ports[i], processes);
            }),
        ];
        IReadOnlyDictionary<string, string> config = LoadTarget.TopicConfig(scenario);
        string shown = config.Count == 0 ? "durability=fsync (default)" : string.Join(' ', config.Select(c => $"{c.Key}={c.Value}"));
        string configuration = $"{scenario.Nodes} node(s), through the port for Kafka's clients; topic: {shown}; all else default";
        return (await KafkaBroker.StartAsync(nodes, config, cancellationToken), configuration);
    }
}
