using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Rpc;
using Wire = LogBroker.Protocol.V1;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Three nodes whose addresses change, or differ from client to client.</summary>
public sealed class AddressTests
{
    [Fact]
    public async Task One_node_moves_while_the_others_run_and_then_all_move_together()
    {
        await using ThreeKafkaNodes cluster = await ThreeKafkaNodes.StartAsync();
        (await cluster.RunAsync("topic create t --partitions 1")).MustSucceed();
        await cluster.KillAsync(2);
        string moved = cluster.Move(2);
        await cluster.StartAsync(2);
        (await cluster.RunAsync("cluster health --wait-healthy")).MustSucceed();
        Assert.Contains(moved, (await cluster.RunAsync("cluster nodes")).Output, StringComparison.Ordinal);

        // The moved node leads, so the others must fetch from its new address.
        (await cluster.RunAsync("cluster drain 1")).MustSucceed();
        await cluster.KillAsync(1);
        await cluster.UntilAsync(0, response => response.Topics[0].Partitions is [{ LeaderId: 3 }], "t");
        (await cluster.RunAsync("produce t", "kept\n")).MustSucceed();

        await Task.WhenAll(cluster.KillAsync(0), cluster.KillAsync(2));
        Array.ForEach([0, 1, 2], at => cluster.Move(at));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(cluster.StartAsync));
        Assert.Equal("kept\n", (await cluster.RunAsync("consume t --from start --until end -f %v")).MustSucceed().Output);
    }

    /// <summary>Another broker's metadata went wrong in the rolling restart that changed its listeners.</summary>
    [Fact]
    public async Task Clients_get_only_addresses_of_their_listener_also_when_a_node_lacks_it()
    {
        await using ThreeKafkaNodes cluster = await ThreeKafkaNodes.StartAsync(
            "--grpc-listeners", "out://127.0.0.1:0", "--kafka-listeners", "OUT://127.0.0.1:0", "--groups:offsetspartitions", "1");
        string[] grpc = [.. cluster.Nodes.Select(node => node!.Ready.Fields["grpc.out"])];
        string[] kafka = [.. cluster.Nodes.Select(node => node!.Ready.Fields["kafka.out"])];
        await using var client = new LogBrokerClient(grpc[0]);
        await client.Topics.CreateAsync("t", topic => topic.Partitions = 3);
        await cluster.SettleAsync();
        Assert.Equal(grpc, (await client.Cluster.GetMetadataAsync()).Nodes.Select(node => node.Address));

        await using KafkaConnection connection = await KafkaConnection.OpenAsync(kafka[0]);
        async Task<IEnumerable<string>> BrokersAsync() =>
            (await connection.RequestAsync<MetadataResponse>(new MetadataRequest(), 12)).Brokers.Select(b => $"{b.Host}:{b.Port}");
        Assert.Equal(kafka, await BrokersAsync());
        FindCoordinatorResponse found = null!;
        await Wait.UntilAsync(async () =>
            (found = await connection.RequestAsync<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = "g" }, 3)).ErrorCode == 0);
        Assert.Equal(kafka[found.NodeId - 1], $"{found.Host}:{found.Port}");

        // On a busy machine, node 2 may have won none of the first elections, and may not be in sync yet.
        await Wait.UntilAsync(async () =>
        {
            try
            {
                return await client.Cluster.TransferLeaderAsync("t", 0, toNodeId: 2) == 2;
            }
            catch (LogBrokerException e) when (e.Reason == Protocol.ErrorCode.Timeout)
            {
                return false;
            }
        });
        await using var channel = GrpcChannel.ForAddress("http://" + grpc[0]);
        var fetch = new Wire.FetchRequest
        {
            Partitions = { Enumerable.Range(0, 3).Select(partition => new Wire.FetchPartition { Topic = "t", Partition = partition }) },
        };
        await Wait.UntilAsync(async () => (await channel.Unary(Wire.ConsumerMethods.Fetch, fetch)).Partitions.Any(partition =>
            partition.Error is { } error && StatusDetails.TryGetDetail(error, out Google.Rpc.ErrorInfo? info)
            && info.Metadata.TryGetValue("leaderAddress", out string? leader) && leader == grpc[1]));

        await cluster.KillAsync(2);
        cluster.Flags = [];
        await cluster.StartAsync(2);
        await cluster.UntilAsync(0, response => response.Brokers.Any(b => $"{b.Host}:{b.Port}" == cluster.Nodes[2]!.KafkaAddress));
        Assert.Equal(kafka[..2], await BrokersAsync());
        Assert.Equal([grpc[0], grpc[1], ""], (await client.Cluster.ListNodesAsync(grpc[0])).Nodes.Select(node => node.Address));
    }
}
