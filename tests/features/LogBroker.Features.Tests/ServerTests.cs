using System.Diagnostics.Metrics;
using LogBroker.Client;
using LogBroker.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Features.Tests;

/// <summary>The in-process test server keeps acknowledged records, and injects the requested faults.</summary>
public sealed class ServerTests
{
    private static bool IsMeasured(string topic)
    {
        bool isMeasured = false;
        using var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, l) =>
            {
                if (instrument.Name == "logbroker_topic_partition_bytes")
                {
                    l.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<long>((_, _, tags, _) =>
        {
            foreach (KeyValuePair<string, object?> tag in tags)
            {
                isMeasured |= topic.Equals(tag.Value);
            }
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return isMeasured;
    }

    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Acknowledged_records_survive_a_kill_and_a_clean_stop(bool inMemory)
    {
        await using LogBrokerTestServer broker = await StartAsync(new LogBrokerTestServerOptions { InMemory = inMemory });
        await using LogBrokerClient client = broker.CreateClient();
        await CreateAsync(client, "t");
        await using Producer producer = client.CreateProducer();
        LogBrokerTestNode node = broker.Nodes[0];
        string server = node.Server;
        for (int restarts = 0; restarts < 4; restarts++)
        {
            Assert.Equal(restarts, (await ProduceAsync(producer, "t", $"{restarts}")).Offset);
            await (restarts % 2 == 0 ? node.KillAsync() : node.StopAsync());
            Assert.False(node.IsRunning);
            Assert.True(node.Ended.IsCompleted);
            Assert.Null(node.Failure);
            await node.StartAsync(Cancellation);
            Assert.Equal(server, node.Server);
        }

        Assert.Equal(["0", "1", "2", "3"], await ReadAsync(client, "t"));
    }

    /// <summary>The server's public Program made <c>WebApplicationFactory&lt;Program&gt;</c> ambiguous in the tests of users.</summary>
    [Fact]
    public void The_server_has_no_public_type_outside_a_namespace() =>
        Assert.DoesNotContain(System.Reflection.Assembly.Load("logbrokerd").GetExportedTypes(), type => type.Namespace is null);

    [Fact]
    public async Task With_the_disk_and_the_ports_of_Windows_and_macOS_a_killed_node_comes_back()
    {
        var portable = new Dictionary<string, string> { ["storage:disk"] = "Portable" };
        await using LogBrokerTestServer broker = await StartAsync(new() { InMemory = false, Configuration = portable });
        await using LogBrokerClient client = broker.CreateClient();
        await CreateAsync(client, "t");
        await using Producer producer = client.CreateProducer();
        await ProduceAsync(producer, "t", "kept");

        // The Linux disk implementation would have preallocated a whole segment.
        string segment = Directory.GetFiles(broker.DirectoryPath!, "*.log", SearchOption.AllDirectories)
            .Single(f => f.Contains($"{Path.DirectorySeparatorChar}t~"));
        Assert.InRange(new FileInfo(segment).Length, 1, 1_000);
        await broker.Nodes[0].KillAsync();
        await broker.Nodes[0].StartAsync(Cancellation);

        Assert.Equal(["kept"], await ReadAsync(client, "t"));
    }

    /// <summary>Regression: each kill leaked a broker, because the runtime keeps meters that are not disposed of.</summary>
    [Fact]
    public async Task A_killed_node_publishes_no_metrics()
    {
        await using LogBrokerTestServer broker = await StartAsync();
        await using LogBrokerClient client = broker.CreateClient();
        string topic = $"t-{Guid.NewGuid():N}";
        await CreateAsync(client, topic);
        await using Producer producer = client.CreateProducer();
        await ProduceAsync(producer, topic, "a");
        Assert.True(IsMeasured(topic));
        await broker.Nodes[0].KillAsync();
        Assert.False(IsMeasured(topic));
    }

    [Fact]
    public async Task A_temporary_directory_is_removed()
    {
        string path;
        await using (LogBrokerTestServer broker = await StartAsync(new LogBrokerTestServerOptions { InMemory = false }))
        {
            path = broker.DirectoryPath!;
            Assert.True(File.Exists(Path.Combine(path, "node-1", "meta.json")));
        }

        Assert.False(Directory.Exists(path));
    }

    [Fact]
    public async Task Two_test_servers_share_no_state()
    {
        await using LogBrokerTestServer one = await StartAsync();
        await using LogBrokerTestServer other = await StartAsync();
        await using LogBrokerClient client = one.CreateClient();
        await using LogBrokerClient otherClient = other.CreateClient();
        await CreateAsync(client, "t");
        LogBrokerException refused = await Assert.ThrowsAsync<LogBrokerException>(() => otherClient.Topics.GetAsync("t", Cancellation));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, refused.Reason);
    }

    [Fact]
    public async Task A_client_retries_until_the_node_accepts_connections_again()
    {
        await using LogBrokerTestServer broker = await StartAsync();
        await using LogBrokerClient client = broker.CreateClient();
        await CreateAsync(client, "t");
        await using Producer producer = client.CreateProducer();
        await ProduceAsync(producer, "t", "before");
        await broker.Nodes[0].RefuseConnectionsAsync();
        Task<ProduceReceipt> during = ProduceAsync(producer, "t", "during");
        await Assert.ThrowsAsync<TimeoutException>(() => during.WaitAsync(TimeSpan.FromMilliseconds(200), Cancellation));
        await broker.Nodes[0].AcceptConnectionsAsync();
        Assert.Equal(1, (await during.WaitAsync(WaitLimit, Cancellation)).Offset);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_with_a_paused_disk_acknowledges_nothing_until_the_disk_resumes(bool inMemory)
    {
        await using LogBrokerTestServer broker = await StartAsync(new LogBrokerTestServerOptions { InMemory = inMemory });
        await using LogBrokerClient client = broker.CreateClient();
        await CreateAsync(client, "t");
        await using Producer producer = client.CreateProducer();
        await ProduceAsync(producer, "t", "before");
        broker.Nodes[0].PauseDisk();
        Task<ProduceReceipt> during = ProduceAsync(producer, "t", "during");
        await Assert.ThrowsAsync<TimeoutException>(() => during.WaitAsync(TimeSpan.FromMilliseconds(200), Cancellation));
        broker.Nodes[0].ResumeDisk();
        Assert.Equal(1, (await during.WaitAsync(WaitLimit, Cancellation)).Offset);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_failed_fsync_stops_the_node_and_the_record_is_stored_once(bool inMemory)
    {
        await using LogBrokerTestServer broker = await StartAsync(new LogBrokerTestServerOptions { InMemory = inMemory });
        await using LogBrokerClient client = broker.CreateClient();
        await CreateAsync(client, "t");
        await using Producer producer = client.CreateProducer();
        await ProduceAsync(producer, "t", "before");
        LogBrokerTestNode node = broker.Nodes[0];
        node.FailNextFsync();
        Task<ProduceReceipt> during = ProduceAsync(producer, "t", "during");
        await node.Ended.WaitAsync(WaitLimit, Cancellation);
        Assert.Contains("fail this sync", node.Failure, StringComparison.Ordinal);
        Assert.False(node.IsRunning);
        Assert.False(during.IsCompleted);
        await node.StartAsync(Cancellation);
        Assert.Null(node.Failure);
        Assert.Equal(1, (await during.WaitAsync(WaitLimit, Cancellation)).Offset);
        Assert.Equal(["before", "during"], await ReadAsync(client, "t"));
    }

    /// <summary>Regression: the shutdown for a failed fsync ran only after the node had restarted, and stopped the new instance.</summary>
    [Fact]
    public async Task An_fsync_failure_during_shutdown_does_not_stop_the_restarted_node()
    {
        await using LogBrokerTestServer broker = await StartAsync();
        await using LogBrokerClient client = broker.CreateClient();
        await CreateAsync(client, "t");
        await using Producer producer = client.CreateProducer();
        await ProduceAsync(producer, "t", "before");
        LogBrokerTestNode node = broker.Nodes[0];
        node.PauseDisk();
        node.FailNextFsync();
        Task stop = Task.Run(node.StopAsync, Cancellation);
        Assert.True(SpinWait.SpinUntil(() => !node.IsRunning, WaitLimit));
        Task start = node.StartAsync(Cancellation);
        node.ResumeDisk();
        Assert.NotNull(await Record.ExceptionAsync(() => stop.WaitAsync(WaitLimit, Cancellation)));
        await start.WaitAsync(WaitLimit, Cancellation);
        Task ended = node.Ended;
        await node.StartAsync(Cancellation); // runs after any pending shutdown of the node
        Assert.False(ended.IsCompleted);
        await ProduceAsync(producer, "t", "behind");
        Assert.Equal(["before", "behind"], await ReadAsync(client, "t"));
    }

    [HeavyFact]
    public async Task A_full_disk_refuses_producers_until_space_is_free()
    {
        await using LogBrokerTestServer broker = await StartAsync();
        await using LogBrokerClient client = broker.CreateClient();
        await CreateAsync(client, "t");

        // Connects the client first, because the short timeout of the second producer may not allow for that.
        await using Producer patient = client.CreateProducer();
        await ProduceAsync(patient, "t", "first");
        await using (Producer hasty = client.CreateProducer(new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(5) }))
        {
            await ProduceAsync(hasty, "t", "before");
            broker.Nodes[0].IsDiskFull = true;
            LogBrokerException refused = await Assert.ThrowsAsync<LogBrokerException>(() => ProduceAsync(hasty, "t", "lost"));
            Assert.Equal(ErrorCode.DiskFull, refused.Reason);
        }

        Task<ProduceReceipt> during = ProduceAsync(patient, "t", "during");
        broker.Nodes[0].IsDiskFull = false;
        Assert.Equal(2, (await during.WaitAsync(WaitLimit, Cancellation)).Offset);
        Assert.Equal(["first", "before", "during"], await ReadAsync(client, "t"));
        Assert.Null(broker.Nodes[0].Failure);
    }

    [Fact]
    public async Task Append_timestamps_come_from_the_time_provider_of_the_test()
    {
        var time = new FakeTimeProvider(new DateTimeOffset(2031, 5, 6, 7, 8, 9, TimeSpan.Zero));
        await using LogBrokerTestServer broker = await LogBrokerTestServer.StartAsync(time, Cancellation);
        await using LogBrokerClient client = broker.CreateClient();
        await CreateAsync(client, "t", ("message.timestamp.type", "LogAppendTime"));
        await using Producer producer = client.CreateProducer();
        Assert.Equal(time.GetUtcNow(), (await ProduceAsync(producer, "t", "now")).Timestamp);
        time.Advance(TimeSpan.FromDays(3));
        Assert.Equal(time.GetUtcNow(), (await ProduceAsync(producer, "t", "later")).Timestamp);
    }

    [Fact]
    public async Task Three_nodes_survive_the_kill_of_a_leader()
    {
        await using LogBrokerTestServer broker = await StartAsync(new LogBrokerTestServerOptions { Nodes = 3 });
        await using LogBrokerClient client = broker.CreateClient();
        await CreateAsync(client, "t");
        await using Producer producer = client.CreateProducer();
        Assert.Equal(Durability.QuorumFsync, (await ProduceAsync(producer, "t", "0")).Durability);
        for (int i = 0; i < 3; i++)
        {
            LogBrokerTestNode node = broker.Nodes[await LeaderOfAsync(client, "t") - 1];
            await node.KillAsync();
            Assert.Equal(i + 1, (await ProduceAsync(producer, "t", $"{i + 1}")).Offset);
            await node.StartAsync(Cancellation);
            await broker.UntilReadyAsync(Cancellation);
        }

        Assert.Equal(["0", "1", "2", "3"], await ReadAsync(client, "t"));
    }

    [Fact]
    public async Task A_server_that_cannot_start_reports_the_reason()
    {
        LogBrokerException refused = await Assert.ThrowsAsync<LogBrokerException>(() => StartAsync(
            new LogBrokerTestServerOptions { Configuration = new Dictionary<string, string> { ["TopicDefaults:Partitons"] = "1" } }));
        Assert.Contains("TopicDefaults:Partitions", refused.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => StartAsync(new LogBrokerTestServerOptions { Nodes = 2 }));
    }

    internal static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    internal static Task<LogBrokerTestServer> StartAsync(LogBrokerTestServerOptions? options = null) =>
        LogBrokerTestServer.StartAsync(options ?? new LogBrokerTestServerOptions(), Cancellation);

    internal static Task<TopicDescription> CreateAsync(LogBrokerClient client, string topic, params (string Key, string Value)[] config) =>
        client.Topics.CreateAsync(
            topic,
            spec =>
            {
                spec.Partitions = 1;
                foreach ((string key, string value) in config)
                {
                    spec.Config[key] = value;
                }
            },
            cancellationToken: Cancellation);

    /// <summary>
    /// Waits for the leader of a topic's only partition. There is briefly none while leadership moves to a restarted node.
    /// </summary>
    private static async Task<int> LeaderOfAsync(LogBrokerClient client, string topic)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        patience.CancelAfter(WaitLimit);
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(2));
        while (true)
        {
            int leader = (await client.Topics.GetAsync(topic, patience.Token)).Partitions[0].LeaderNodeId;
            if (leader > 0)
            {
                return leader;
            }

            await ticks.WaitForNextTickAsync(patience.Token);
        }
    }

    private static Task<ProduceReceipt> ProduceAsync(Producer producer, string topic, string value) =>
        producer.ProduceAsync(topic, new ProducerRecord(System.Text.Encoding.UTF8.GetBytes(value)), Cancellation).AsTask();

    internal static async Task<List<string>> ReadAsync(LogBrokerClient client, string topic)
    {
        var read = new List<string>();
        await foreach (ConsumedRecord record in client.ReadAsync(topic, Position.Start, Position.End, cancellationToken: Cancellation))
        {
            read.Add(System.Text.Encoding.UTF8.GetString(record.Value!.Value.Span));
        }

        return read;
    }
}
