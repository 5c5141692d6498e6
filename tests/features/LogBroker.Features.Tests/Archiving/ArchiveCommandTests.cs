using System.Text.Json;
using LogBroker.Client;
using LogBroker.Rpc;
using Wire = LogBroker.Protocol.V1;

namespace LogBroker.Features.Tests;

/// <summary><c>archive status</c>, <c>archive verify</c> and <c>cluster restore</c>, against a store in a directory.</summary>
public sealed class ArchiveCommandTests : IDisposable
{
    private const int Records = 12;

    private readonly DirectoryInfo _store = Directory.CreateTempSubdirectory("logbroker-archive-");

    public void Dispose() => _store.Delete(recursive: true);

    [Fact]
    public async Task A_single_test_node_archives_without_a_store_being_set()
    {
        await using LogBrokerTestServer server = await StartAsync(nodes: 1, url: "");
        await FillAsync(server);

        JsonElement partition = (await JsonAsync(server, "topic", "describe", "orders")).GetProperty("partitions")[0];
        Assert.Equal(0, partition.GetProperty("logStartOffset").GetInt64());
        Assert.InRange(partition.GetProperty("localStartOffset").GetInt64(), 1, Records);
        Assert.InRange(partition.GetProperty("archivedBytes").GetInt64(), partition.GetProperty("sizeBytes").GetInt64() + 1, long.MaxValue);
        Assert.Matches("\nlocalBytes\t[0-9]+\narchivedBytes\t[1-9]", (await RunAsync(server, "topic", "describe", "orders")).Output);
        Assert.Equal(Records, (await RunAsync(server, "consume", "orders")).MustSucceed().Output.Count('\n'));
        Assert.Equal(3, (await RunAsync(server, "archive", "status", "mistyped")).ExitCode);
        Assert.Contains("KiB in the archive", (await RunAsync(server, "topic", "delete", "orders", "--dry-run")).MustSucceed().Error);
    }

    [Fact]
    public async Task Verify_distinguishes_unknown_objects_from_damage_and_holes()
    {
        await using LogBrokerTestServer server = await StartAsync(nodes: 1, _store.FullName);
        string topicId = await FillAsync(server);
        Assert.Contains("0 holes, 0 damaged, 0 unknown", (await RunAsync(server, "archive", "verify")).MustSucceed().Error);
        string[] objects =
            [.. Directory.GetFiles(_store.FullName, "*.log", SearchOption.AllDirectories).Where(path => path.Contains(topicId)).Order()];

        await File.WriteAllTextAsync(Path.Combine(Path.GetDirectoryName(objects[0])!, "notes.txt"), "not the broker's");
        Assert.Equal((10, "unknown"), await VerifyAsync());
        Assert.Equal((0, ""), await VerifyAsync("orders"));

        byte[] bytes = await File.ReadAllBytesAsync(objects[0]);
        bytes[bytes.Length / 2] ^= 1;
        await File.WriteAllBytesAsync(objects[0], bytes);
        Assert.Equal((9, "damaged"), await VerifyAsync("orders", "--read-records"));

        File.Delete(objects[1]);
        Assert.Equal((9, "hole"), await VerifyAsync("orders"));

        async Task<(int, string)> VerifyAsync(params string[] words)
        {
            CliRun run = await RunAsync(server, ["archive", "verify", .. words]);
            return (run.ExitCode, string.Join(' ', run.Output.Split('\n').Select(line => line.Split('\t')[0])).Trim());
        }
    }

    [Fact]
    public async Task A_restore_stores_offsets_with_their_metadata_and_a_second_restore_keeps_newer_offsets_and_deletions()
    {
        await using (LogBrokerTestServer source = await StartAsync(nodes: 1, _store.FullName))
        {
            await using var old = new LogBrokerClient(source.Servers);
            await FillAsync(source);
            await ServerTests.CreateAsync(old, "plain");
            await (await old.Groups.PlanResetAsync("audit", Position.At(7), ["orders"])).ApplyAsync();
            await CommitWithMetadataAsync(source.Servers, "billing", 5, "half way");
            await Wait.UntilAsync(async () => (await old.Archive.GetStatusAsync()).Partitions is var all
                && all.Any(p => p.Topic == "__consumer_offsets") && all.All(p => p.ArchivedEndOffset == p.HighWatermark));
        }

        await using LogBrokerTestServer target = await StartAsync(nodes: 3, _store.FullName);
        await using var client = new LogBrokerClient(target.Servers);
        Assert.Equal(2, (await RunAsync(target, "cluster", "restore", "/elsewhere")).ExitCode);
        JsonElement preview = await JsonAsync(target, "cluster", "restore", _store.FullName, "--dry-run", "--gap", "100");
        JsonElement partition = preview.GetProperty("partitions")[0];
        Assert.Equal(Records, partition.GetProperty("endOffset").GetInt32());
        Assert.Equal(Records + 100, partition.GetProperty("nextOffset").GetInt32());
        Assert.InRange(partition.GetProperty("lastRecordMs").GetInt64(), 1, long.MaxValue);
        Assert.Contains("plain", preview.GetProperty("notRestored").ToString());
        Assert.Empty(await client.Topics.ListAsync().ToListAsync());

        Assert.Equal([1, 1], (await client.Archive.RestoreAsync(_store.FullName)).Groups.Select(group => group.Stored));
        Assert.Equal([(5, "half way")], (await client.Groups.GetCommittedAsync("billing")).Select(o => (o.Offset, o.Metadata)));

        await (await client.Groups.PlanResetAsync("billing", Position.At(9))).ApplyAsync();
        await client.Groups.DeleteAsync("audit");
        RestoreReport again = await client.Archive.RestoreAsync(_store.FullName, new RestoreOptions { TakeOver = true });
        Assert.Empty(again.Groups);
        Assert.Equal(["billing"], (await client.Groups.ListAsync()).Select(group => group.Group));
        Assert.True(again.IsTakenOver);
        Assert.Equal(9, (await client.Groups.GetCommittedAsync("billing"))[0].Offset);

        await target.Nodes[2].KillAsync();
        Assert.Equal([true, true, false], (await client.Archive.GetStatusAsync()).Nodes.Select(node => node.HasResponded));
    }

    [HeavyTheory]
    [InlineData("remote.storage.enable=true")]
    [InlineData("cleanup.policy=compact")]
    public async Task A_restored_queue_has_its_settings_and_continues_at_its_oldest_unfinished_record(string setting)
    {
        QueueDefinition before;
        await using (LogBrokerTestServer source = await StartAsync(nodes: 1, _store.FullName))
        {
            await using LogBrokerClient old = source.CreateClient();
            var lost = new Mirroring.Site(source, old);
            await lost.RunAsync($"topic create jobs -p 2 -c {setting} -c retention.queues=wait -c retention.ms=3600000");
            await lost.RunAsync("topic create jobs.dead -p 1 -c remote.storage.enable=true");
            await lost.RunAsync("queue create work -t jobs --attempts 3");
            await lost.ProduceAsync("jobs -K : -p 0", "a:done b:bad");
            await lost.ProduceAsync("jobs -K : -p 0 --delay 1h", "c:scheduled");
            await lost.ProduceAsync("jobs -K : -p 0", "d:again");
            await lost.ProduceAsync("jobs -K : -p 1", "e:done");
            await lost.WorkAsync("work", "jobs");
            await lost.ProduceAsync("jobs -K : -p 0", "f:open");
            before = await old.Queues.GetAsync("work");
            await Wait.UntilAsync(async () => (await old.Archive.GetStatusAsync()).Partitions is var all
                && all.Any(p => p.Topic == "__share_group_state") && all.All(p => p.ArchivedEndOffset == p.HighWatermark));
        }

        await using LogBrokerTestServer target = await StartAsync(nodes: 1, _store.FullName);
        await using LogBrokerClient client = target.CreateClient();
        var restored = new Mirroring.Site(target, client);
        await restored.RunAsync("cluster restore " + _store.FullName);
        Assert.Equal(before.Settings, (await client.Queues.GetAsync("work")).Settings);
        Assert.Contains((await client.Topics.GetAsync("jobs")).Config, c => c is { Key: "retention.ms", Value: "3600000" });
        await restored.ProduceAsync("jobs -K : -p 1", "g:later");
        Assert.Equal("again later open", await restored.WorkAsync("work", "jobs"));

        await restored.RunAsync("cluster restore " + _store.FullName);
        await restored.RunAsync("queue redrive work --yes");
        Assert.Equal("bad", await restored.WorkAsync("work", "jobs", rejectsBad: false));
        Assert.Equal(1, (await client.Queues.DescribeAsync("work")).Total.Waiting);
    }

    [Fact]
    public async Task Adding_the_store_in_a_rolling_restart_keeps_the_cluster_healthy()
    {
        var settings = new Dictionary<string, string>();
        await using LogBrokerTestServer server =
            await ServerTests.StartAsync(new LogBrokerTestServerOptions { Nodes = 3, Configuration = settings });
        await using var client = new LogBrokerClient(server.Servers);
        int controller = (await client.Cluster.GetStatusAsync()).ControllerNodeId;
        LogBrokerTestNode node = server.Nodes.First(other => other.Id != controller);
        settings["Archive:Url"] = _store.FullName;
        await node.StopAsync();
        await node.StartAsync();

        await Wait.UntilAsync(async () => (await client.Archive.GetStatusAsync()).Nodes[node.Id - 1].Problem.Contains("the controller"));
        (await RunAsync(server, "cluster", "health", "--wait-healthy")).MustSucceed();
    }

    private static Task<LogBrokerTestServer> StartAsync(int nodes, string url) => ServerTests.StartAsync(new LogBrokerTestServerOptions
    {
        Nodes = nodes,
        Configuration = new Dictionary<string, string>
        {
            ["Archive:Url"] = url,
            ["Archive:UploadInterval"] = "100ms",
            ["Archive:ObjectBytes"] = "32KiB",
            ["Storage:RetentionCheckInterval"] = "50ms",
            ["Groups:OffsetsPartitions"] = "1",
        },
    });

    /// <summary>Fills a topic until its first records are only in the archive, and returns its id.</summary>
    private static async Task<string> FillAsync(LogBrokerTestServer server)
    {
        string[] keys = ["-c", "remote.storage.enable=true", "-c", "local.retention.bytes=64KiB", "-c", "segment.bytes=64KiB"];
        (await RunAsync(server, ["topic", "create", "orders", "-p", "1", .. keys])).MustSucceed();
        await using var client = new LogBrokerClient(server.Servers);
        await using Producer producer = client.CreateProducer();
        for (int i = 0; i < Records; i++)
        {
            await producer.ProduceAsync("orders", new ProducerRecord(new byte[20_000]));
        }

        await Wait.UntilAsync(async () => (await client.Archive.GetStatusAsync()).Partitions
            .Any(p => p is { Topic: "orders", ArchivedEndOffset: Records, LocalStartOffset: >= Records / 2 }));
        return (await client.Topics.GetAsync("orders")).TopicId;
    }

    /// <summary>The SDK's consumers commit no metadata.</summary>
    private static async Task CommitWithMetadataAsync(string server, string group, long offset, string metadata)
    {
        var commit = Wire.GroupMethods.CommitOffsets;
        var committed = new Wire.CommittedOffset { Topic = "orders", Offset = offset, LeaderEpoch = -1, Metadata = metadata };
        using GrpcChannel channel = GrpcChannel.ForAddress("http://" + server);
        using var call = channel.Unary(commit, new Wire.CommitOffsetsRequest { Group = group, Offsets = { committed } }, new CallOptions());
        Assert.Null((await call.ResponseAsync).Offsets[0].Error);
    }

    private static Task<CliRun> RunAsync(LogBrokerTestServer server, params string[] words) => CliRun.Of([.. words, "-s", server.Servers]);

    private static async Task<JsonElement> JsonAsync(LogBrokerTestServer server, params string[] words) =>
        JsonElement.Parse((await RunAsync(server, [.. words, "-o", "json"])).MustSucceed().Output);
}
