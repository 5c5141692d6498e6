using System.Buffers;
using System.Security.Cryptography;
using System.Text.Json;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Features.Tests;

/// <summary><c>logbroker limit</c> and <c>topic clients</c>, and the limits as the SDK and Kafka's clients meet them.</summary>
public sealed class TopicLimitTests : IAsyncLifetime
{
    private LogBrokerTestServer _server = null!;
    private LogBrokerClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await ServerTests.StartAsync(new LogBrokerTestServerOptions { Nodes = 3, ServesKafka = true });
        _client = _server.CreateClient();
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task One_team_fills_its_limit_while_another_keeps_writing()
    {
        await RunAllAsync("limit set shop. bytes=1MiB", "limit set ads. bytes=1GiB");
        await RunAllAsync("topic create shop.orders -p 3", "topic create ads.views");
        await using Producer shop = _client.CreateProducer();
        await using Producer ads = _client.CreateProducer();
        Task WriteAsync(Producer producer, string topic, int partition) =>
            producer.ProduceAsync(topic, new ProducerRecord(RandomNumberGenerator.GetBytes(300_000)) { Partition = partition }).AsTask();

        // Each partition has another leader and three replicas, and counts once.
        await Task.WhenAll(Enumerable.Range(0, 3).Select(partition => WriteAsync(shop, "shop.orders", partition)));
        await UntilHealthAsync("prefix \"shop.\" uses 85 % of its limit bytes=1MiB");
        await WriteAsync(shop, "shop.orders", 0);
        await UntilEveryNodeRefusesAsync();
        await UntilHealthAsync("prefix \"shop.\" is above its limit bytes=1MiB");
        await RunAllAsync("cluster health --wait-healthy");
        Assert.Matches(@"shop\.\t1\t3\t\t12\d{5}\t1048576\t.*bytes", (await RunAsync("limit list")).MustSucceed().Output);

        Task waiting = WriteAsync(shop, "shop.orders", 1);
        await WriteAsync(ads, "ads.views", 0);
        var refused = await ProduceAsKafkaAsync("shop.orders");
        Assert.Equal(KafkaError.KafkaStorageError, (KafkaError)refused.ErrorCode);
        Assert.Contains("above their limit bytes=1MiB", refused.ErrorMessage, StringComparison.Ordinal);

        // Without a node, its partition still counts and gets a new leader.
        await _server.Nodes[2].StopAsync();
        await WriteAsync(ads, "ads.views", 0);
        Assert.Equal(4, await _client.ReadAsync("shop.orders", Position.Start, Position.End).CountAsync());
        Assert.False(waiting.IsCompleted);

        await _client.Topics.DeleteRecordsAsync("shop.orders", new Dictionary<int, long> { [0] = 2 });
        await waiting;
        Assert.Equal([2, 2, 1], (await _client.ListOffsetsAsync("shop.orders", Position.End)).Select(end => end.Offset));
    }

    [Fact]
    public async Task Markers_dead_letters_commits_and_gaps_pass_a_full_prefix_and_imports_do_not()
    {
        await RunAllAsync("topic create jobs -p 1", "queue create jobs --attempts 1", "topic create copy -p 1 -c mirror.source=east");
        (await RunAsync("produce jobs", "rejected")).MustSucceed();
        await using TransactionalProducer producer = _client.CreateTransactionalProducer("open");
        await using Transaction transaction = await producer.BeginAsync();
        await transaction.EnqueueAsync("jobs", "key", "open");
        await Wait.UntilAsync(async () => (await _client.Topics.GetAsync("jobs")).Partitions[0].HighWatermark == 2);
        await RunAllAsync("limit set * bytes=0 partitions=0");
        await UntilEveryNodeRefusesAsync();

        await transaction.CommitAsync();
        await RunAllAsync("consume jobs -g readers -n 2");
        Assert.Equal((int)ExitCode.Partial, (await RunAsync("queue work jobs -n 2 -- false")).ExitCode);
        await Wait.UntilAsync(async () => await _client.Queues.ReadDeadLettersAsync("jobs").CountAsync() == 2);

        await using MirrorImporter importer = _client.Mirrors.CreateImporter();
        await importer.ImportAsync(new TopicPartition("copy", 0), "east", 0, default, 10);
        var refused = await Assert.ThrowsAnyAsync<LogBrokerException>(
            () => importer.ImportAsync(new TopicPartition("copy", 0), "east", 10, SourceBatches.At(10, 1), 11));
        Assert.Equal((ErrorCode.PrefixFull, true), (refused.Reason, refused.IsRetriable));
    }

    [Fact]
    public async Task Every_way_to_make_or_shrink_a_topic_is_checked()
    {
        await RunAllAsync("topic create t.old -p 1 -r 1", "topic create t.good -p 1", "limit set t. min-replicas=3");
        await AssertViolatesAsync("topic create t.thin -r 1", "min-replicas=3");
        await AssertViolatesAsync("topic add-partitions t.old 2 --yes", "min-replicas=3");
        var shrunk = await Assert.ThrowsAsync<LogBrokerException>(() => _client.Cluster.ReassignAsync([new("t.good", 0, [1])]));
        Assert.Equal(ErrorCode.PolicyViolation, shrunk.Reason);
        await _server.SettleAsync();
        int other = ((await _client.Topics.GetAsync("t.old")).Partitions[0].LeaderNodeId % 3) + 1;
        await _client.Cluster.ReassignAsync([new("t.old", 0, [other])]);

        await RunAllAsync("limit set t. partitions=2");
        await _server.SettleAsync();
        await using KafkaConnection kafka = await KafkaConnection.OpenAsync(_server.Nodes[1].KafkaServer);
        var creation = new CreateTopicsRequest
        {
            Topics = [new() { Name = "t.kafka", NumPartitions = 1, ReplicationFactor = 3, Assignments = [], Configs = [] }],
        };
        var created = (await kafka.RequestAsync<CreateTopicsResponse>(creation, 5)).Topics[0];
        Assert.Equal(KafkaError.PolicyViolation, (KafkaError)created.ErrorCode);
        Assert.Contains("partitions=2", created.ErrorMessage, StringComparison.Ordinal);
        var automatic = new MetadataRequest { Topics = [new() { Name = "t.auto" }], AllowAutoTopicCreation = true };
        await Wait.UntilAsync(async () =>
            (await kafka.RequestAsync<MetadataResponse>(automatic, 9)).Topics[0].ErrorCode == (short)KafkaError.PolicyViolation);

        await AssertViolatesAsync("queue create t.queue -t t.good", "partitions=2");
        await AssertViolatesAsync("queue create t.queue -t t.good --dry-run", "partitions=2");
        Assert.Empty(await _client.Queues.ListAsync().ToArrayAsync());
        Assert.Equal(2, Assert.Single(await _client.Cluster.ListLimitsAsync()).Partitions);
    }

    [Fact]
    public async Task The_commands_change_only_the_named_limits_and_refuse_bad_input()
    {
        await RunAllAsync("topic create a1 -p 2", "limit set a bytes=5GiB allow-memory=false");
        Assert.Contains("already breaks partitions", (await RunAsync("limit set a partitions=1")).MustSucceed().Error);
        await RunAllAsync("limit delete a allow-memory");
        foreach (string line in new[] { "set a byte=1", "set a bytes=-1", "set a bytes=much", "set a* bytes=1", "delete a size" })
        {
            Assert.Equal((line, (int)ExitCode.Usage), (line, (await RunAsync($"limit {line}")).ExitCode));
        }

        PrefixLimits expected = new("a") { PartitionsMax = 1, BytesMax = 5L << 30 };
        Assert.Equal(expected, Assert.Single(await _client.Cluster.ListLimitsAsync()).Limits);
        await RunAllAsync("limit delete a");
        Assert.Empty(await _client.Cluster.ListLimitsAsync());
        Assert.Equal((int)ExitCode.NotFound, (await RunAsync("limit delete a")).ExitCode);
    }

    [Fact]
    public async Task The_clients_of_a_topic_are_listed_from_all_nodes()
    {
        await RunAllAsync("topic create used -p 3", "topic create unused");
        await using var writer = new LogBrokerClient(new LogBrokerClientOptions { Servers = _server.Servers, ClientId = "writer" });
        await using var reader = new LogBrokerClient(new LogBrokerClientOptions { Servers = _server.Servers, ClientId = "reader" });
        await using Producer producer = writer.CreateProducer();
        for (int partition = 0; partition < 3; partition++)
        {
            await producer.ProduceAsync("used", new ProducerRecord("x"u8.ToArray()) { Partition = partition });
        }

        Assert.Equal(3, await reader.ReadAsync("used", Position.Start, Position.End).CountAsync());
        IReadOnlyList<TopicClient> clients = (await _client.Cluster.ListClientsAsync("used")).Clients;
        Assert.Equal([("reader", false, true), ("writer", true, false)], clients.Select(c => (c.ClientId, c.Writes, c.Reads)));
        Assert.Equal([1, 2, 3], clients[1].NodeIds);
        using JsonDocument json = JsonDocument.Parse((await RunAsync("topic clients used -o json")).MustSucceed().Output);
        Assert.Equal("127.0.0.1", json.RootElement.GetProperty("clients")[0].GetProperty("hosts")[0].GetString());
        Assert.Empty((await _client.Cluster.ListClientsAsync("unused")).Clients);
        Assert.Equal((int)ExitCode.NotFound, (await RunAsync("topic clients missing")).ExitCode);

        await _server.Nodes[2].KillAsync();
        CliRun partial = await RunAsync("topic clients used");
        Assert.Equal((int)ExitCode.Partial, partial.ExitCode);
        Assert.Contains("no response from node 3", partial.Error, StringComparison.Ordinal);
    }

    private Task<CliRun> RunAsync(string line, string input = "") => CliRun.With(["-s", _server.Servers, .. line.Split(' ')], input);

    private async Task RunAllAsync(params string[] lines)
    {
        foreach (string line in lines)
        {
            (await RunAsync(line)).MustSucceed();
        }
    }

    private async Task AssertViolatesAsync(string line, string limit)
    {
        CliRun run = await RunAsync(line);
        Assert.Contains(limit, run.Error, StringComparison.Ordinal);
        Assert.Equal((int)ExitCode.Conflict, run.ExitCode);
    }

    private Task UntilHealthAsync(string sentence) => Wait.UntilAsync(async () =>
        await RunAsync("cluster health") is { ExitCode: (int)ExitCode.CheckWarning } run
        && (run.Output + run.Error).Contains(sentence, StringComparison.Ordinal));

    private Task UntilEveryNodeRefusesAsync() => Task.WhenAll(_server.Nodes.Select(node => Wait.UntilAsync(async () =>
        (await _client.Cluster.GetStatusAsync(node.Server)).LimitWarnings.Any(w => w.Contains("refused", StringComparison.Ordinal)))));

    private async Task<ProduceResponse.PartitionProduceResponse> ProduceAsKafkaAsync(string topic)
    {
        await _server.SettleAsync();
        int leader = (await _client.Topics.GetAsync(topic)).Partitions[0].LeaderNodeId;
        await using KafkaConnection kafka = await KafkaConnection.OpenAsync(_server.Nodes[leader - 1].KafkaServer);
        ProduceRequest.PartitionProduceData data = new() { Records = new KafkaRecords(new ReadOnlySequence<byte>(TestBatches.Of(1))) };
        var produce = new ProduceRequest { Acks = -1, TimeoutMs = 30_000, TopicData = [new() { Name = topic, PartitionData = [data] }] };
        return (await kafka.RequestAsync<ProduceResponse>(produce, 9)).Responses[0].PartitionResponses[0];
    }
}
