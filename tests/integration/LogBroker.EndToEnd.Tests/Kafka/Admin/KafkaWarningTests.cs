using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>What a node logs about clients whose users get no message.</summary>
public sealed class KafkaWarningTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    /// <summary>Terraform's provider creates a topic with two replicas, finds three, and reassigns it.</summary>
    [Fact]
    public async Task A_reassignment_to_two_replicas_is_refused()
    {
        await using ThreeKafkaNodes cluster = await ThreeKafkaNodes.StartAsync();
        var creation = new CreateTopicsRequest { Topics = [new() { Name = "orders", NumPartitions = 3, ReplicationFactor = 2 }] };
        await cluster.CreateAsync(0, creation);
        await cluster.SettleAsync();
        int at = (await cluster.MetadataAsync(0)).ControllerId % 3;
        Assert.True((await cluster.MetadataAsync(at, "orders")).Topics[0].Partitions is [{ ReplicaNodes.Length: 3 }, _, _]);

        int[][] replicas = [[1, 2], [2, 3], [1]];
        var reassignment = new AlterPartitionReassignmentsRequest
        {
            Topics = [new() { Name = "orders", Partitions = [.. replicas.Select(PartitionOf)] }],
        };
        await using KafkaConnection client = await KafkaConnection.OpenAsync(cluster.Nodes[at]!.KafkaAddress);
        var results = (await client.RequestAsync<AlterPartitionReassignmentsResponse>(reassignment, 0)).Responses[0].Partitions;
        Assert.Equal([38, 38, 0], results.Select(result => (int)result.ErrorCode));
        Assert.Matches("from 3 to 2 replicas is refused.* Ask for 3", results[0].ErrorMessage);
        await cluster.UntilAsync(
            at,
            metadata => metadata.Topics[0].Partitions.Select(p => p.ReplicaNodes.Length).SequenceEqual([3, 3, 1]),
            "orders");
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
