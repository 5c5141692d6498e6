using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// Opens the committed data directories, of one node and of three, from the last version without consumer groups. Every later version
/// must continue their logs and producers, and create groups on their records. tests/golden/before-groups/README.md describes their
/// contents, and the write.sh next to it creates them.
/// </summary>
[Guarantee("Planned changes lose nothing")]
public sealed class DirectoryBeforeGroupsTests
{
    private const string SingleNode = "before-groups/lone";
    private const string Nodes = "before-groups/nodes";

    [Fact]
    public async Task One_node_reads_old_records_resumes_producers_and_creates_groups()
    {
        using var directory = GoldenDirectory.Copy(SingleNode);
        await using var server = await ServerProcess.StartAsync(directory.File("data"), [GoldenDirectory.NeverForget]);
        await using var client = new TestClient(server);
        await GoldenDirectory.CheckRecordsAsync(client, GoldenDirectory.TrimmedTo);
        var refused = await client.FetchAsync("trimmed", 0, 0);
        Assert.Equal("OFFSET_OUT_OF_RANGE", TestClient.Explain(refused.Error).Reason);
        await GoldenDirectory.CheckProducerAsync(client);
        await CheckGroupAsync(server.GrpcAddress, "packed", 2 * GoldenDirectory.PackedCount);
        await GoldenDirectory.CheckAppendAndStopAsync(server, client);

        // The directory opens again now that it has groups.
        await using var again = await ServerProcess.StartAsync(directory.File("data"), [GoldenDirectory.NeverForget]);
        await using var later = new LogBrokerClient(again.GrpcAddress);
        Assert.Equal(2 * GoldenDirectory.PackedCount, (await later.Groups.GetCommittedAsync("packed")).Sum(static o => o.Offset));
    }

    [Fact]
    public async Task Without_its_state_store_one_node_reads_everything()
    {
        using var directory = GoldenDirectory.Copy(SingleNode);
        Directory.Delete(directory.File("data/state"), recursive: true);
        await using var server = await ServerProcess.StartAsync(directory.File("data"), [GoldenDirectory.NeverForget]);
        await using var client = new TestClient(server);
        await GoldenDirectory.CheckRecordsAsync(client, 0);
        await GoldenDirectory.CheckProducerAsync(client);
        await CheckGroupAsync(server.GrpcAddress, "packed", 2 * GoldenDirectory.PackedCount);
    }

    [HeavyFact]
    public async Task Three_nodes_read_old_records_on_each_replica_resume_a_producer_and_create_groups()
    {
        using var directory = new TestDirectory();
        GoldenDirectory.CopyTree(GoldenDirectory.PathOf(Nodes), directory.Path);
        await using var cluster = await GoldenCluster.StartAsync(directory.Path);
        foreach (var node in cluster.Nodes)
        {
            await GoldenCluster.ReadsAsync(cluster, node.Id);
        }

        var producer = await GoldenCluster.ReadsAsync(cluster, 1);
        var (last, _) = await GoldenCluster.SendAsync(cluster, GoldenCluster.Batch(producer, GoldenCluster.Count - 3));
        Assert.Equal((GoldenCluster.Count - 3, true), (last.Receipt.BaseOffset, last.Receipt.Duplicate));
        var (next, mayBeRepeated) = await GoldenCluster.SendAsync(cluster, GoldenCluster.Batch(producer, GoldenCluster.Count));
        Assert.Equal((GoldenCluster.Count, false), (next.Receipt.BaseOffset, next.Receipt.Duplicate && !mayBeRepeated));
        await CheckGroupAsync(cluster.Servers, GoldenCluster.Topic, GoldenCluster.Count + 3);
    }

    /// <summary>Writes the directories with the broker that LOGBROKER_OLD names. write.sh builds that broker and runs this test.</summary>
    [Fact(Explicit = true)]
    public async Task Write_the_directories()
    {
        string program = Environment.GetEnvironmentVariable("LOGBROKER_OLD")
            ?? throw new InvalidOperationException("LOGBROKER_OLD names no logbrokerd: run tests/golden/before-groups/write.sh");
        using var directory = new TestDirectory();

        // The wrapper gets the path of the current broker as its first argument, and drops it to run the old one.
        await GoldenDirectory.WriteAsync(directory.File("lone"), ["/bin/sh", "-c", "shift; exec \"$0\" \"$@\"", program]);
        GoldenDirectory.Keep(directory.File("lone"), SingleNode);
        Directory.CreateDirectory(directory.File("nodes"));
        await GoldenCluster.WriteAsync(directory.File("nodes"), program);
        foreach (string node in Directory.GetDirectories(directory.File("nodes"), "node?"))
        {
            GoldenDirectory.Keep(node, $"{Nodes}/{Path.GetFileName(node)}");
        }
    }

    private static async Task CheckGroupAsync(string servers, string topic, int count)
    {
        await using var client = new LogBrokerClient(servers);
        int seen = 0;
        await using (Consumer consumer = client.CreateConsumer(topic, topic))
        {
            using var enough = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
            {
                await foreach (ConsumedRecord _ in consumer.ConsumeAsync(enough.Token))
                {
                    if (++seen == count)
                    {
                        await enough.CancelAsync();
                    }
                }
            });
        }

        Assert.Equal(count, seen);
        Assert.Equal(count, (await client.Groups.GetCommittedAsync(topic)).Sum(static o => o.Offset));
    }
}
