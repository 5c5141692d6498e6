using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.LogBroker;
using LogBroker.Bench.Systems.Nodes;

namespace LogBroker.Bench.Tests.Nodes;

/// <summary>The cluster configuration that the bench generates for each system.</summary>
public sealed class ClusterSettingsTests
{
    private static Scenario Named(string name) => WorkloadCatalogue.All.SelectMany(w => w.Scenarios).Single(s => s.Name == name);

    [Fact]
    public void Kafka_acknowledges_by_two_of_three()
    {
        string[] lines = KafkaProperties.Broker(new KafkaMembers([1, 2, 3], [4, 5, 6]), 1, "d", Named("W10-B")).Split('\n');
        Assert.Contains("node.id=2", lines);
        Assert.Contains("controller.quorum.voters=1@127.0.0.1:4,2@127.0.0.1:5,3@127.0.0.1:6", lines);
        Assert.Contains("min.insync.replicas=2", lines);
        Assert.Contains("offsets.topic.replication.factor=3", lines);
    }

    [Fact]
    public void Kafka_has_TLS_only_on_a_second_listener_for_clients()
    {
        var members = new KafkaMembers([1, 2, 3], [4, 5, 6], new TlsListeners("t", [7, 8, 9]));
        string[] lines = KafkaProperties.Broker(members, 1, "d", DefaultsScenarios.WriteWithTls).Split('\n');
        Assert.Contains("listeners=PLAINTEXT://127.0.0.1:2,CONTROLLER://127.0.0.1:5,SSL://127.0.0.1:8", lines);
        Assert.Contains("listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL", lines);
        Assert.DoesNotContain(lines, line => line.Contains("inter.broker", StringComparison.Ordinal));
    }

    [Fact]
    public void A_single_Kafka_node_needs_only_one_in_sync_replica()
    {
        string[] lines = KafkaProperties.Broker(new KafkaMembers([1], [4]), 0, "d", Named("W1-A")).Split('\n');
        Assert.Contains("controller.quorum.bootstrap.servers=127.0.0.1:4", lines);
        Assert.Contains("min.insync.replicas=1", lines);
        Assert.Contains("transaction.state.log.min.isr=1", lines);
    }

    [Fact]
    public void Kgo_makes_topics_with_three_replicas()
    {
        Scenario scenario = Named("KEYED-100-partitions-3-nodes");
        var target = new KafkaTarget("a,b,c", "bench", KafkaProperties.Topic(scenario.Class));
        string command = string.Join(' ', KgoCommands.FixedRate(target, scenario));
        Assert.StartsWith("-brokers a,b,c -rf 3 -prefix bench", command);
    }

    [Fact]
    public void LogBroker_nodes_are_configured_with_all_their_peers()
    {
        IReadOnlyList<string> second = LogBrokerNodes.ClusterArguments(3, [1, 2, 3, 4, 5, 6, 7, 8, 9], "s")[1];
        Assert.Equal(
            "--node-id 2 --cluster 1@127.0.0.1:7,2@127.0.0.1:8,3@127.0.0.1:9 --peer-secret-file s --grpc 127.0.0.1:2 --http 127.0.0.1:5",
            string.Join(' ', second));
    }

    [Fact]
    public void Node_ports_are_outside_the_ephemeral_range()
    {
        int[] ports = FreePorts.Take(9);
        Assert.Equal(9, ports.Distinct().Count());
        Assert.All(ports, p => Assert.InRange(p, 15_000, 32_000));
    }
}
