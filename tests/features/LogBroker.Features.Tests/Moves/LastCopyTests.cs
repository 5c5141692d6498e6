using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests;

/// <summary>Recoveries on three nodes with real directories and connections, as clients see them.</summary>
public sealed class LastCopyTests : IAsyncLifetime
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromMinutes(1);

    private LogBrokerTestServer _cluster = null!;
    private LogBrokerClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        var few = new Dictionary<string, string> { ["Groups:OffsetsPartitions"] = "1", ["Transactions:Partitions"] = "1" };
        _cluster = await ServerTests.StartAsync(new LogBrokerTestServerOptions { Nodes = 3, InMemory = false, Configuration = few });
        _client = new LogBrokerClient(new LogBrokerClientOptions { Servers = _cluster.Servers, RequestTimeout = WaitLimit });
        await ServerTests.CreateAsync(_client, "t");
        await WriteAsync("kept", 2);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [HeavyFact]
    public async Task A_consumer_that_had_read_a_lost_tail_is_notified_and_reads_every_new_record()
    {
        ConsumerOptions options = new() { GroupId = "g", Topics = ["t"], SessionTimeout = TimeSpan.FromMinutes(5) };
        await using Consumer consumer = _client.CreateConsumer(options);
        await using IAsyncEnumerator<string> values = ValuesOf(consumer.ConsumeAsync()).GetAsyncEnumerator();
        await using IAsyncEnumerator<string> plain = ValuesOf(_client.ReadAsync("t", Position.Start)).GetAsyncEnumerator();
        await ExpectAsync(values, "kept", 2);
        await StopWhenInSyncAsync(1);
        await WriteAsync("lost", 3);
        await ExpectAsync(values, "lost", 3);
        await ExpectAsync(plain, "kept", 2);
        await ExpectAsync(plain, "lost", 3);
        consumer.Pause([new("t", 0)]);
        await Task.WhenAll(Node(2).KillAsync(), Node(3).KillAsync());

        (await RecoverAsync(1, "2,3", "--apply")).MustSucceed();
        await Node(1).StartAsync();
        await WriteAsync("new", 10); // the readers' offset exists again
        consumer.Resume([new("t", 0)]);
        foreach (IAsyncEnumerator<string> reader in new[] { plain, values })
        {
            var outOfRange = await Assert.ThrowsAsync<LogBrokerException>(() => ExpectAsync(reader, "nothing", 1));
            Assert.Equal((ErrorCode.OffsetOutOfRange, "2"), (outOfRange.Reason, outOfRange.Details["nextOffset"]));
        }

        Assert.Equal(2, await consumer.ConsumeAsync().Select(record => record.Offset).FirstAsync());
    }

    [Fact]
    public async Task A_recovery_from_two_survivors_rewinds_a_commit_in_lost_records_and_fences_the_lost_directory()
    {
        await RunAsync("cluster", "reassign", "-t", "t", "--to", "3", "--apply", "--wait");
        await RunAsync("group", "reset", "g", "t", "--to", "end", "--apply");
        await Wait.UntilAsync(() => Task.FromResult(!TopicDirectories(1).Concat(TopicDirectories(2)).Any()));
        await Task.WhenAll(_cluster.Nodes.Select(node => node.StopAsync()));

        CliRun plan = (await RecoverAsync(1, "3", "--apply")).MustSucceed();
        Assert.Contains("that lose all: 1", plan.Error);
        (await RecoverAsync(2, "3", "--apply")).MustSucceed();
        await Task.WhenAll(Node(1).StartAsync(), Node(2).StartAsync());
        await WriteAsync("new", 5);
        Assert.Equal(0, Assert.Single(await _client.Groups.GetCommittedAsync("g")).Offset);
        await RunAsync("group", "reset", "g", "--to", "4", "--apply");
        Assert.Equal(4, Assert.Single(await _client.Groups.GetCommittedAsync("g")).Offset);

        await Node(3).StartAsync();
        await Wait.UntilAsync(() => Task.FromResult(!Node(3).IsRunning));
        Assert.Contains("node 3 is fenced", Node(3).Failure);
        await RunAsync("cluster", "remove-node", "3", "--move", "--yes", "--wait");
        Assert.Equal(5, (await ServerTests.ReadAsync(_client, "t")).Count);
    }

    [HeavyFact]
    public async Task A_plan_and_a_refusal_change_nothing_and_an_unknown_partition_is_kept()
    {
        Assert.Contains("stop node 1 first", (await RecoverAsync(1, "2,3", "--apply")).Error);
        await StopWhenInSyncAsync(1);
        await Task.WhenAll(Node(2).KillAsync(), Node(3).KillAsync());
        string topic = TopicDirectories(1).Single();
        const string Segment = "00000000000000000000.log";
        File.Copy(Path.Combine(topic, "0", Segment), Path.Combine(Directory.CreateDirectory(Path.Combine(topic, "7")).FullName, Segment));

        (string, DateTime)[] Files() =>
            [.. Directory.GetFiles(DirectoryOf(1), "*", SearchOption.AllDirectories).Order().Select(f => (f, File.GetLastWriteTimeUtc(f)))];
        (string, DateTime)[] before = Files();
        CliRun plan = (await RecoverAsync(1, "2,3")).MustSucceed();
        Assert.Matches(@"(?m)^t\t0\t[123,]+\t\d+\t2\t.*tail-at-risk$", plan.Output);
        Assert.Matches(@"(?m)^t~\w+\t7\t.*unknown$", plan.Output);
        Assert.Contains("Deleted users, ACLs", plan.Error);
        Assert.Contains("not among the survivors", (await RecoverAsync(1, "1,2", "--apply")).Error);
        Assert.Contains("node 9 is not a member", (await RecoverAsync(1, "2,9", "--apply")).Error);
        Assert.Equal(before, Files());

        (await RecoverAsync(1, "2", "--apply")).MustSucceed();
        (await RecoverAsync(1, "2,3", "--apply")).MustSucceed();
        await Node(1).StartAsync();
        await WriteAsync("new", 1);
        CliRun kept = await CliRun.Of("storage", "dump", Directory.GetDirectories(topic, "7~orphaned-*").Single(), "-r", "-f", "%v");
        Assert.Equal("kept\nkept\n", kept.MustSucceed().Output);
    }

    [HeavyFact]
    public async Task Schemas_survive_and_the_id_of_a_lost_one_is_not_given_again()
    {
        async Task<int> RegisterAsync(string type) =>
            (await _client.Schemas.RegisterAsync(type, new SchemaDefinition(SchemaFormat.Avro, $"\"{type}\""))).Version.Id;
        int kept = await RegisterAsync("int");
        await using (var first = new LogBrokerClient(Node(1).Server))
        {
            await first.Schemas.GetAsync(kept);
        }

        await StopWhenInSyncAsync(1);
        int lost = await RegisterAsync("long");
        await Task.WhenAll(Node(2).KillAsync(), Node(3).KillAsync());
        (await RecoverAsync(1, "2,3", "--apply")).MustSucceed();
        await Node(1).StartAsync();

        Assert.True(await RegisterAsync("string") > lost);
        Assert.Equal("\"int\"", (await _client.Schemas.GetAsync(kept)).Schema.Definition.Text);
        Assert.Equal(ErrorCode.UnknownSchema, (await Assert.ThrowsAsync<LogBrokerException>(() => _client.Schemas.GetAsync(lost))).Reason);
    }

    [Fact]
    public async Task The_recovery_of_a_partition_shows_and_keeps_its_trim_and_aborts_its_open_transaction()
    {
        await using TransactionalProducer producer = _client.CreateTransactionalProducer("till");
        await using Transaction transaction = await producer.BeginAsync();
        await transaction.EnqueueAsync("t", "key", "open");
        await transaction.FlushAsync();
        await StopWhenInSyncAsync(1);
        await WriteAsync("lost", 1); // without it, the others would repair their logs from node 1
        await RunAsync("topic", "trim", "t", "--before", "1", "--yes");
        await Task.WhenAll(Node(2).StopAsync(), Node(3).StopAsync());
        foreach (string topic in TopicDirectories(2).Concat(TopicDirectories(3)))
        {
            File.Delete(Path.Combine(topic, "0", "00000000000000000000.log"));
        }

        await Task.WhenAll(_cluster.Nodes.Select(node => node.StartAsync()));
        PartitionRecovery plan = await _client.Cluster.RecoverPartitionAsync("t", 0, validateOnly: true);
        Assert.Equal((1, 1, 3), (plan.SourceNodeId, plan.StartOffset, plan.EndOffset));
        Assert.Equal([0, 1, 1], plan.Replicas.Select(replica => replica.DeletedBeforeOffset));
        PartitionRecoveryTransaction open = Assert.Single(plan.AbortedTransactions);
        Assert.Equal(2, open.FirstOffset);

        CliRun run = await CliRun.Of("cluster", "recover-partition", "t/0", "--apply", "-o", "json", "-s", _cluster.Servers);
        Assert.Contains("firstOffset", run.MustSucceed().Output);
        Assert.Contains("t/0 starts at offset 1: a trim or retention stored that on node 2", run.Error);
        Assert.Contains($"producer id {open.ProducerId} from offset 2, and fences that producer. The transaction may have been", run.Error);
        await WriteAsync("new", 1);
        Assert.Equal(["kept", "new"], await ServerTests.ReadAsync(_client, "t"));
    }

    private static IAsyncEnumerable<string> ValuesOf(IAsyncEnumerable<ConsumedRecord> records) =>
        records.Select(record => Encoding.UTF8.GetString(record.Value!.Value.Span));

    private static async Task ExpectAsync(IAsyncEnumerator<string> values, string value, int count)
    {
        for (int i = 0; i < count; i++)
        {
            Assert.True(await values.MoveNextAsync().AsTask().WaitAsync(WaitLimit));
            Assert.Equal(value, values.Current);
        }
    }

    private LogBrokerTestNode Node(int id) => _cluster.Nodes[id - 1];

    private string DirectoryOf(int node) => Path.Combine(_cluster.DirectoryPath!, $"node-{node}");

    private string[] TopicDirectories(int node) => Directory.GetDirectories(Path.Combine(DirectoryOf(node), "topics"), "t~*");

    private Task<CliRun> RecoverAsync(int node, string lost, params string[] more) =>
        CliRun.Of(["storage", "recover", DirectoryOf(node), "--lost", lost, .. more]);

    private async Task RunAsync(params string[] args) => (await CliRun.Of([.. args, "-s", _cluster.Servers])).MustSucceed();

    /// <summary>Stops a node once the plan shows the same ends in all directories.</summary>
    private async Task StopWhenInSyncAsync(int node)
    {
        await Wait.UntilAsync(async () => (await Task.WhenAll(RecoverAsync(1, "2,3"), RecoverAsync(2, "1,3"), RecoverAsync(3, "1,2")))
            .DistinctBy(plan => plan.MustSucceed().Output).Count() == 1);
        await Node(node).StopAsync();
    }

    private async Task WriteAsync(string value, int count)
    {
        await using Producer<string, string> producer = _client.CreateProducer<string, string>("t");
        await Task.WhenAll(Enumerable.Range(0, count).Select(_ => producer.ProduceAsync("key", value).AsTask()));
    }
}
