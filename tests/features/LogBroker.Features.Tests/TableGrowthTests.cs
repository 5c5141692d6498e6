using System.Security.Cryptography;
using System.Text;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests;

/// <summary>Regression: a table that got more partitions had no value for most keys, and compare-and-set booked seats twice.</summary>
[Guarantee("A table equals its log")]
public sealed class TableGrowthTests : IAsyncLifetime
{
    private const string WayOut = "topic copy t NEW --repartition";

    private static readonly string[] Keys = [.. Enumerable.Range(0, 60).Select(i => $"user-{i}")];

    private LogBrokerTestServer _broker = null!;
    private LogBrokerClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _broker = await ServerTests.StartAsync(new LogBrokerTestServerOptions { ServesKafka = true });
        _client = _broker.CreateClient();
        await CreateAsync(_client, "t", 3);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _broker.DisposeAsync();
    }

    [Fact]
    public async Task Our_tools_add_no_partitions_to_a_table_with_records()
    {
        await PutAllAsync("old");
        await AssertRefusedAsync(() => _client.Topics.AddPartitionsAsync("t", 8, validateOnly: true));
        await AssertRefusedAsync(() => _client.Topics.AddPartitionsAsync("t", 8));
        Assert.Contains(WayOut, (await RunAsync("topic add-partitions t 8 --yes")).Error);
        Assert.Equal(3, (await _client.Topics.AddPartitionsAsync("t", 3)).Partitions.Count);
        Assert.All(await ValuesAsync("t"), value => Assert.Equal("old", value));
    }

    [HeavyFact]
    public async Task The_controller_learns_from_other_nodes_whether_a_table_has_records()
    {
        await using LogBrokerTestServer cluster = await ServerTests.StartAsync(new LogBrokerTestServerOptions { Nodes = 3 });
        await using LogBrokerClient client = cluster.CreateClient();
        await using Producer producer = client.CreateProducer();
        for (int partition = 0; partition < 3; partition++)
        {
            string topic = $"table-{partition}";
            await CreateAsync(client, topic, 3);
            await client.Topics.AddPartitionsAsync(topic, 4);
            await producer.ProduceAsync(topic, new ProducerRecord("k"u8.ToArray(), "v"u8.ToArray()) { Partition = partition });
            var refusal = await Assert.ThrowsAsync<LogBrokerException>(() => client.Topics.AddPartitionsAsync(topic, 5));
            Assert.Equal(ErrorCode.InvalidPartitions, refusal.Reason);
        }
    }

    [Fact]
    public async Task An_empty_table_grows_also_for_clients_that_have_read_it()
    {
        await using LogBrokerClient other = _broker.CreateClient();
        await using LogBrokerClient third = _broker.CreateClient();
        await using var reader = other.OpenTable<string, string>("t");
        await using var bulkReader = third.OpenTable<string, string>("t");
        Assert.False((await reader.GetAsync("k")).HasValue || (await bulkReader.GetAsync("k")).HasValue);
        Assert.All(await ValuesAsync("t"), Assert.Null);
        await other.Topics.AddPartitionsAsync("t", 5);
        await GrowAsKafkaDoesAsync(8);

        await PutAllAsync("new");
        Assert.All(await bulkReader.GetManyAsync(Keys), entry => Assert.Equal("new", entry.Value));
        foreach (string key in Keys)
        {
            Assert.Equal("new", (await reader.GetAsync(key)).Value);
        }
    }

    [Theory]
    [InlineData("compact")]
    [InlineData("delete")]
    public async Task After_CreatePartitions_reads_and_conditions_are_refused(string policyMeanwhile)
    {
        await PutAllAsync("old");
        await _client.Topics.UpdateAsync("t", new Dictionary<string, string> { ["cleanup.policy"] = policyMeanwhile });
        await GrowAsKafkaDoesAsync(8);
        await _client.Topics.UpdateAsync("t", new Dictionary<string, string> { ["cleanup.policy"] = "compact" });

        await using Producer producer = _client.CreateProducer();
        var table = producer.OpenTable<string, string>("t");
        var booking = new ProducerRecord(Encoding.UTF8.GetBytes(Keys[0]), "twice"u8.ToArray()) { ExpectedKeyVersion = -1 };
        await AssertRefusedAsync(() => table.GetAsync(Keys[0]).AsTask());
        await AssertRefusedAsync(() => table.ScanAsync().CountAsync().AsTask());
        await AssertRefusedAsync(() => producer.ProduceAsync("t", booking).AsTask());
        await table.PutAsync(Keys[0], "new");

        (await RunAsync("topic alter t --unset table.keys.misplaced --yes")).MustSucceed();
        Assert.Equal("new", (await table.GetAsync(Keys[0])).Value);
    }

    [Theory]
    [InlineData("murmur2", "")]
    [InlineData("crc32", " --partitioner crc32")]
    public async Task A_repartitioned_copy_has_the_newest_value_of_each_key(string partitioner, string option)
    {
        await PutAllAsync("old", partitioner);
        await GrowAsKafkaDoesAsync(8);
        await PutAllAsync("new", partitioner);
        if (option.Length > 0)
        {
            Assert.Contains("--partitioner", (await RunAsync("topic copy t wide --repartition")).Error);
        }

        CliRun copy = (await RunAsync("topic copy t wide --repartition -o json" + option)).MustSucceed();
        Assert.Matches("\"recordsCopied\": ?120", copy.Output);
        Assert.All(await ValuesAsync("wide"), value => Assert.Equal("new", value));
    }

    /// <summary>A resumed run must not copy an old record after the newer one that the first run has copied.</summary>
    [Fact]
    public async Task A_repartitioned_copy_that_stops_among_misplaced_records_resumes_at_its_start()
    {
        await using (Producer producer = _client.CreateProducer())
        {
            int home = KeyPartitioner.Instance.Choose("k"u8, 3);
            int elsewhere = (home + 1) % 3;
            await producer.ProduceAsync("t", new ProducerRecord("k"u8.ToArray(), "old"u8.ToArray()) { Partition = elsewhere });
            byte[] tooLarge = RandomNumberGenerator.GetBytes(5_000);
            await producer.ProduceAsync("t", new ProducerRecord("k"u8.ToArray(), tooLarge) { Partition = elsewhere });
        }

        (await RunAsync("topic create wide -c cleanup.policy=compact -c max.message.bytes=1000")).MustSucceed();
        CliRun stopped = await RunAsync("topic copy t wide --repartition");
        Assert.Equal(8, stopped.ExitCode);
        Assert.Contains("0=0,1=0,2=0", stopped.Error);
    }

    [Fact]
    public async Task A_plain_copy_is_no_table_either()
    {
        await PutAllAsync("old");
        await GrowAsKafkaDoesAsync(8);
        (await RunAsync("topic copy t created")).MustSucceed();
        Assert.Equal(ErrorCode.InvalidPartitions, (await Assert.ThrowsAsync<LogBrokerException>(() => ValuesAsync("created"))).Reason);

        await CreateAsync(_client, "existing", 8);
        Assert.Equal(4, (await RunAsync("topic copy t existing")).ExitCode);
    }

    private static Task<TopicDescription> CreateAsync(LogBrokerClient client, string topic, int partitions) =>
        client.Topics.CreateAsync(topic, spec =>
        {
            spec.Partitions = partitions;
            spec.Config["cleanup.policy"] = "compact";
        });

    private static async Task AssertRefusedAsync(Func<Task> call)
    {
        LogBrokerException refusal = await Assert.ThrowsAsync<LogBrokerException>(call);
        Assert.Equal(ErrorCode.InvalidPartitions, refusal.Reason);
        Assert.Contains(WayOut, refusal.Message);
    }

    private Task<CliRun> RunAsync(string line) => CliRun.Of([.. line.Split(' '), "-s", _broker.Servers]);

    private async Task PutAllAsync(string value, string partitioner = "murmur2")
    {
        var options = new TableReadOptions { Partitioner = StockPartitioners.Find(partitioner) };
        await using var table = _client.OpenTable<string, string>("t", options: options);
        await Task.WhenAll(Keys.Select(key => table.PutAsync(key, value).AsTask()));
    }

    private async Task<string?[]> ValuesAsync(string topic)
    {
        await using var table = _client.OpenTable<string, string>(topic);
        return [.. (await table.GetManyAsync(Keys)).Select(entry => entry.Value)];
    }

    private async Task GrowAsKafkaDoesAsync(int partitions)
    {
        await using KafkaConnection kafka = await KafkaConnection.OpenAsync(_broker.KafkaServers);
        var request = new CreatePartitionsRequest { Topics = [new() { Name = "t", Count = partitions }], TimeoutMs = 30_000 };
        Assert.Equal(0, (await kafka.RequestAsync<CreatePartitionsResponse>(request, 3)).Results[0].ErrorCode);
    }
}
