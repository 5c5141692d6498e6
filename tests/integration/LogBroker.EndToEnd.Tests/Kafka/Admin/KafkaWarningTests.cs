using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>What a node logs about clients whose users get no message.</summary>
public sealed class KafkaWarningTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    /// <summary>Terraform's provider creates a topic with two replicas, finds three, and reassigns it.</summary>
    [Fact]
    public async Task A_reassignment_to_two_replicas_is_executed_and_logged_by_the_node_of_its_client()
    {
        await using ThreeKafkaNodes cluster = await ThreeKafkaNodes.StartAsync();
        var creation = new CreateTopicsRequest { Topics = [new() { Name = "orders", NumPartitions = 3, ReplicationFactor = 2 }] };
        await cluster.CreateAsync(0, creation);
        int at = (await cluster.MetadataAsync(0)).ControllerId % 3;
        await cluster.UntilAsync(at, metadata => metadata.Topics[0].Partitions is [{ ReplicaNodes.Length: 3 }, _, _], "orders");

        int[][] replicas = [[1, 2], [2, 3], [1, 9]];
        var reassignment = new AlterPartitionReassignmentsRequest
        {
            Topics = [new() { Name = "orders", Partitions = [.. replicas.Select(PartitionOf)] }],
        };
        await using KafkaConnection client = await KafkaConnection.OpenAsync(cluster.Nodes[at]!.KafkaAddress);
        await client.SendBytesAsync(KafkaConnection.FrameOf(new((short)KafkaApi.AlterPartitionReassignments, 0, 1, "tf"), reassignment));
        string line = await cluster.Nodes[at]!.WaitForErrorAsync(line => line.Contains("reassigns", StringComparison.Ordinal), Deadline);
        Assert.Matches("client \"tf\" .* 2 partitions of topic orders to 2 replicas.* stop with 1 of those nodes down. Ask for 3", line);
        await cluster.UntilAsync(at, metadata => metadata.Topics[0].Partitions[0].ReplicaNodes.Length == 2, "orders");
    }

    /// <summary>Produce 2 lacks a field of later versions, so it must be refused before it is parsed.</summary>
    [Fact]
    public async Task A_producer_that_is_too_old_is_logged_with_its_id()
    {
        using var directory = new TestDirectory();
        await using ServerProcess node = await ServerProcess.StartAsync(directory.File("data"), []);
        await using KafkaConnection client = await KafkaConnection.OpenAsync(node.KafkaAddress);
        byte[] request = [0, 0, 0, 22, 0, 0, 0, 2, 0, 0, 0, 1, 0, 2, .. "kn"u8, 0, 1, 0, 0, 39, 16, 0, 0, 0, 0];
        await client.SendBytesAsync(request);
        Assert.Null(await client.ReceiveFrameAsync());
        string line = await node.WaitForErrorAsync(line => line.Contains("Closed a Kafka connection", StringComparison.Ordinal), Deadline);
        Assert.Matches("client \"kn\" sent Produce version 2; supported are 3 to .* too old", line);
    }

    private static AlterPartitionReassignmentsRequest.ReassignablePartition PartitionOf(int[] replicas, int partition) =>
        new() { PartitionIndex = partition, Replicas = replicas };
}
