using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.Features.Tests.Moves;

/// <summary>Nodes 1, 2 and 3 are replaced by 4, 5 and 6, while clients have only the first three as bootstrap servers.</summary>
public sealed class ReplacedClusterTests
{
    [HeavyFact]
    [Guarantee("Planned changes lose nothing")]
    public async Task Clients_continue_when_all_their_bootstrap_nodes_are_replaced()
    {
        await using var cluster = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions { Nodes = 3, ServesKafka = true });
        string first = cluster.Servers;
        await using LogBrokerClient writing = new(first), reading = new(first), grouped = new(first), keyed = new(first);
        await keyed.Topics.EnsureAsync("orders", t => t.Partitions = 1);
        await keyed.Topics.EnsureAsync("stock", t => t.Config["cleanup.policy"] = "compact");
        await using var producer = writing.CreateProducer<string, long>("orders");
        await using var member = grouped.CreateConsumer<string, long>(
            new ConsumerOptions { GroupId = "billing", Topics = ["orders"], AutoOffsetReset = AutoOffsetReset.Earliest });
        await using var stock = keyed.OpenTable<string, long>("stock");
        using var stop = new CancellationTokenSource();
        ConcurrentQueue<long> read = [], consumed = [];
        Task[] readers =
        [
            CollectAsync(reading.ReadAsync<string, long>("orders", Position.Start, cancellationToken: stop.Token), read),
            CollectAsync(member.ConsumeAsync(stop.Token), consumed),
        ];
        long written = 0;
        try
        {
            for (int old = 1; old <= 3; old++)
            {
                LogBrokerTestNode added = await cluster.AddNodeAsync();
                Task<CliRun> replacing = CliRun.Of("cluster", "replace-node", $"{old}", $"{added.Id}", "--wait", "-y", "-s", first);
                await Wait.UntilAsync(
                    async () =>
                    {
                        await UseAsync();
                        return replacing.IsCompleted;
                    },
                    TimeSpan.FromMinutes(3));
                (await replacing).MustSucceed();
                await cluster.Nodes[old - 1].Ended.WaitAsync(TimeSpan.FromMinutes(1));
            }

            await UseAsync();
            await Wait.UntilAsync(() => read.Count >= written && consumed.Contains(written - 1));
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(readers);
        }

        Assert.Equal(Enumerable.Range(0, (int)written).Select(n => (long)n), read);
        Assert.Equal(read, consumed.Distinct());
        await keyed.Topics.EnsureAsync("later");
        ClusterNodes left = await keyed.Cluster.ListNodesAsync();
        Assert.Equal([4, 5, 6], left.Nodes.Select(n => n.NodeId));
        (await CliRun.Of("cluster", "health", "--wait-healthy", "-s", cluster.Servers)).MustSucceed();
        await using KafkaConnection kafka = await KafkaConnection.OpenAsync(cluster.Nodes[5].KafkaServer);
        var metadata = await kafka.RequestAsync<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = "orders" }] }, 12);
        Assert.Equal([4, 5, 6], metadata.Brokers.Select(b => b.NodeId));
        Assert.Equal([4, 5, 6], metadata.Topics[0].Partitions[0].ReplicaNodes.Order());

        async Task UseAsync()
        {
            Assert.Equal(written, (await producer.ProduceAsync("key", written)).Offset);
            await stock.PutAsync("apples", ++written);
            Assert.Equal(written, (await stock.GetAsync("apples", new TableReadOptions { Linearizable = true })).Value);
        }
    }

    private static async Task CollectAsync(IAsyncEnumerable<Record<string, long>> records, ConcurrentQueue<long> values)
    {
        try
        {
            await foreach (Record<string, long> record in records)
            {
                values.Enqueue(record.Value);
            }
        }
        catch (OperationCanceledException)
        {
            // The test is over.
        }
    }
}
