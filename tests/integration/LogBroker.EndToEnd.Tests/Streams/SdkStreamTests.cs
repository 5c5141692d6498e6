using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The SDK's producers, readers and tables on their streams to a real broker.</summary>
[Collection(ServerDefinition.Name)]
public sealed class SdkStreamTests(ServerFixture fixture)
{
    private readonly string _topic = "sdk-" + Guid.NewGuid().ToString("N");

    [Theory]
    [InlineData(ProxyMode.Forwards)]
    [InlineData(ProxyMode.Refuses)]
    [InlineData(ProxyMode.Ignores)]
    public async Task Every_record_arrives_once_whatever_a_proxy_does_with_direct_connections(ProxyMode mode)
    {
        using var proxy = new DirectProxy(fixture.Server, mode);
        await using var client = new LogBrokerClient(proxy.Address);
        await using Table<string, string> table = await CreateAsync(client);
        await using var records = client.ReadAsync<string, string>(_topic, Position.Start).GetAsyncEnumerator();
        for (int i = 0; i < 120; i++)
        {
            string value = new((char)('a' + (i % 26)), i % 7 == 0 ? 300_000 : i * 300);
            ValueTask<ProduceReceipt> put = table.PutAsync("k", value);
            if (mode == ProxyMode.Forwards && i % 30 == 29)
            {
                proxy.CloseDirect();
            }

            Assert.Equal(i, (await put).Offset);
            Assert.True(await records.MoveNextAsync());
            Assert.Equal((i, value), (records.Current.Offset, records.Current.Value));
            await Wait.UntilAsync(async () => (await table.GetAsync("k")).Value == value);
        }

        await Wait.UntilAsync(() => proxy.DirectConnections >= 3);
    }

    /// <summary>A caller continues on the thread that has received its response, and that must not stop the next response.</summary>
    [Fact]
    public Task A_caller_may_block_on_its_next_operation() => Task.Run(async () =>
    {
        static T Block<T>(ValueTask<T> task) => task.AsTask().WaitAsync(TestClient.CallTime).GetAwaiter().GetResult();
        await using var client = new LogBrokerClient(fixture.Server.GrpcAddress);
        await using Table<string, string> table = await CreateAsync(client);
        await using var records = client.ReadAsync(_topic, Position.Start).GetAsyncEnumerator();
        for (int i = 0; i < 40; i++)
        {
            ValueTask<ProduceReceipt> put = table.PutAsync("k", "awaited");
            Assert.True(await records.MoveNextAsync());
            await put;
            Assert.Equal((2 * i) + 1, Block(table.PutAsync("k", "blocked")).Offset);
            Assert.True(Block(records.MoveNextAsync()));
            Assert.False((await table.GetAsync("none")).HasValue);
            Assert.False(Block(table.GetAsync("none")).HasValue);
        }
    });

    [Fact]
    public async Task Concurrent_callers_get_the_values_of_their_own_keys()
    {
        await using var client = new LogBrokerClient(fixture.Server.GrpcAddress);
        await using Table<string, string> table = await CreateAsync(client, partitions: 3);
        await Task.WhenAll(Enumerable.Range(0, 64).Select(caller => Task.Run(async () =>
        {
            await table.PutAsync($"k{caller}", $"v{caller}");
            for (int i = 0; i < 50; i++)
            {
                Assert.Equal($"v{caller}", (await table.GetAsync($"k{caller}", new() { Linearizable = i == 0 })).Value);
            }
        })));
    }

    [Fact]
    public async Task A_slow_reader_is_sent_no_more_than_its_buffer_and_its_credit()
    {
        const int ValueBytes = 50_000;
        await using var client = new LogBrokerClient(fixture.Server.GrpcAddress);
        await using Table<string, string> table = await CreateAsync(client);
        for (int i = 0; i < 40; i++)
        {
            await table.PutAsync($"k{i}", new string('v', ValueBytes));
        }

        async Task<double> FetchedAsync() => (await MetricsPage.ReadAsync(fixture.Server, "/metrics/detail")).Samples
            .Where(s => s.Name == "logbroker_fetch_records_total" && s.Labels.Contains(_topic)).Sum(s => s.Value);
        var options = new ReadOptions { PrefetchBytes = 2 * ValueBytes, FetchMaxBytes = 2 * ValueBytes };
        int read = 0;
        await foreach (ConsumedRecord record in client.ReadAsync(_topic, Position.Start, Position.End, options: options))
        {
            Assert.Equal(read++, record.Offset);
            Assert.InRange(await FetchedAsync(), read, read + 5);
        }

        Assert.Equal(40, read);
    }

    /// <summary>
    /// Other clients stalled on a message above their credit (nats-io/nats-server#3165), and lost the credit of messages that a seek
    /// discarded (fsprojects/pulsar-client-dotnet#351).
    /// </summary>
    [Fact]
    public async Task Neither_batches_above_the_credit_nor_seeks_stall_a_consumer()
    {
        await using var client = new LogBrokerClient(fixture.Server.GrpcAddress);
        await using Table<string, string> table = await CreateAsync(client, partitions: 2);
        int partition = 0;
        for (int i = 0; i < 20; i++)
        {
            partition = (await table.PutAsync("k", new string('v', 30_000))).Partition;
        }

        var small = new ReadOptions { PrefetchBytes = 64 * 1024, FetchMaxBytes = 1024 };
        await using Consumer consumer = client.CreateConsumer(new ConsumerOptions { GroupId = _topic, Topics = [_topic], Read = small });
        using var deadline = new CancellationTokenSource(TestClient.CallTime);
        await using var records = consumer.ConsumeAsync(deadline.Token).GetAsyncEnumerator();
        for (int i = 0; i < 50; i++)
        {
            Assert.True(await records.MoveNextAsync());
            Assert.Equal(i * 7 % 20, records.Current.Offset);
            await consumer.SeekAsync(new(_topic, partition), Position.At((i + 1) * 7 % 20));
        }
    }

    private async Task<Table<string, string>> CreateAsync(LogBrokerClient client, int partitions = 1)
    {
        await client.Topics.EnsureAsync(_topic, topic =>
        {
            topic.Partitions = partitions;
            topic.Config["cleanup.policy"] = "compact";
            topic.Config["durability"] = "memory";
        });
        return client.OpenTable<string, string>(_topic);
    }
}
