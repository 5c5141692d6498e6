using System.Net;
using Google.Protobuf.WellKnownTypes;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Probes, metrics, status and configuration of a running broker.</summary>
public sealed class HealthAndMetricsTests(ServerFixture fixture) : IClassFixture<ServerFixture>, IAsyncDisposable
{
    private static readonly string[] Promised =
    [
        "logbroker_build_info", "logbroker_uptime_seconds", "logbroker_nodes", "logbroker_controller_active",
        "logbroker_leaderless_partitions",
        "logbroker_under_replicated_partitions", "logbroker_produce_records_total", "logbroker_produce_bytes_total",
        "logbroker_fetch_records_total", "logbroker_fetch_bytes_total", "logbroker_request_duration_seconds",
        "logbroker_requests_in_flight",
        "logbroker_leader_elections_total", "logbroker_fsync_duration_seconds", "logbroker_append_duration_seconds", "logbroker_segments",
        "logbroker_pacer_window_bytes",
        "logbroker_disk_free_bytes", "logbroker_disk_total_bytes", "logbroker_corrupt_batches_total",
        "logbroker_recovery_duration_seconds", "logbroker_consumer_group_commits_total",
        "logbroker_consumer_group_members", "logbroker_consumer_group_rebalances_total", "logbroker_consumer_group_lag",
        "logbroker_consumer_group_lag_max", "logbroker_consumer_group_lag_seconds",
        "logbroker_cleaner_runs_total", "logbroker_cleaner_abandoned_total", "logbroker_cleaner_read_bytes_total",
        "logbroker_cleaner_written_bytes_total", "logbroker_cleaner_records_removed_total", "logbroker_cleaner_max_dirty_percent",
        "logbroker_cleaner_lag_seconds",
        "logbroker_table_gets_total", "logbroker_table_scans_total", "logbroker_table_rebuilds_total", "logbroker_table_entries",
    ];

    private static readonly string[] PromisedOfPartitions =
    [
        "logbroker_topic_partition_start_offset", "logbroker_topic_partition_high_watermark",
        "logbroker_topic_partition_log_end_offset", "logbroker_topic_partition_bytes", "logbroker_topic_partition_leader",
        "logbroker_topic_partition_in_sync_replicas",
    ];

    private readonly TestClient _client = new(fixture.Server);
    private readonly HttpClient _http = new();

    [Theory]
    [InlineData("/healthz/live", "live")]
    [InlineData("/healthz/ready", "ready")]
    [InlineData("/healthz/startup", "100%")]
    public async Task Probes_of_a_healthy_broker_return_OK(string path, string expected)
    {
        using var response = await _http.GetAsync(fixture.Server.HttpUri(path));
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Contains(expected, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Other_paths_and_methods_are_refused()
    {
        using var missing = await _http.GetAsync(fixture.Server.HttpUri("/admin"));
        Assert.Equal(HttpStatusCode.NotFound, missing.StatusCode);
        using var post = await _http.PostAsync(fixture.Server.HttpUri("/healthz/live"), null);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, post.StatusCode);
        Assert.Contains("/metrics", await _http.GetStringAsync(fixture.Server.HttpUri("/")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Metrics_have_the_promised_names_and_count_what_happened()
    {
        await _client.CreateTopicAsync("metered", 2);
        await _client.ProduceAsync("metered", 0, "a", "b", "c");
        await _client.FetchAsync("metered", 0, 0);
        using var member = await JoinAsync("metering", "first", "metered");
        await FillTableAsync("metered-table");
        await UntilAsync(samples => samples.Has("logbroker_consumer_group_members", "group=\"metering\""));
        var samples = await ScrapeAsync("/metrics");
        Assert.All(Promised, name => Assert.Contains(samples.Samples, sample => sample.Name == name || sample.Name == name + "_count"));
        Assert.Equal(3, samples.Value("logbroker_produce_records_total", "topic=\"metered\""));
        Assert.Equal(3, samples.Value("logbroker_fetch_records_total", "topic=\"metered\""));
        Assert.True(samples.Value("logbroker_fsync_duration_seconds_count", "") >= 1);
        Assert.True(samples.Value("logbroker_disk_free_bytes", "") > 0);
        Assert.True(samples.Value("logbroker_request_duration_seconds_count",
            "method=\"logbroker.v1.Topics/CreateTopic\",code=\"OK\"") >= 1);
        await UntilAsync(s => s.Value("logbroker_requests_in_flight", "method=\"logbroker.v1.Producer/Produce\"") == 1);
        Assert.DoesNotContain(samples.Samples, sample => sample.Name.StartsWith("logbroker_topic_partition_", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Members_rebalances_and_lag_of_a_group_are_counted()
    {
        const string Group = "group=\"counted\"";
        await _client.CreateTopicAsync("counted", 2);
        await _client.ProduceAsync("counted", 0, "a", "b", "c");
        await _client.ProduceAsync("counted", 1, "d");
        using var first = await JoinAsync("counted", "first", "counted");
        await UntilAsync(s => s.Has("logbroker_consumer_group_members", Group) && s.Value("logbroker_consumer_group_lag_max", Group) == 3);
        var samples = await ScrapeAsync("/metrics");
        Assert.Equal(1, samples.Value("logbroker_consumer_group_members", Group));
        Assert.Equal(4, samples.Value("logbroker_consumer_group_lag", Group + ",topic=\"counted\""));
        double rebalances = samples.Value("logbroker_consumer_group_rebalances_total", Group);
        Assert.Equal(1, rebalances);
        using var second = await MemberStream.OpenAsync(_client, MemberStream.Open("counted", "second", "counted"));
        await UntilAsync(s => s.Value("logbroker_consumer_group_members", Group) == 2);
        await UntilAsync(s => s.Value("logbroker_consumer_group_rebalances_total", Group) == 2);
    }

    /// <summary>Every partition of every topic used to have a series of its own, tables or not.</summary>
    [Fact]
    public async Task Keys_gets_and_scans_of_tables_are_counted_by_topic()
    {
        const string Topic = "topic=\"counted-table\"";
        await _client.CreateTopicAsync("no-table", 2);
        await FillTableAsync("counted-table");
        var samples = await ScrapeAsync("/metrics");
        Assert.Equal(5, samples.Value("logbroker_table_entries", Topic));
        Assert.Equal(2, samples.Value("logbroker_table_gets_total", Topic));
        Assert.True(samples.Value("logbroker_table_scans_total", Topic) >= 1);
        Assert.True(samples.Value("logbroker_table_rebuilds_total") >= 2);
        Assert.DoesNotContain(
            samples.Samples, s => s.Name == "logbroker_table_entries" && s.Labels.Contains("no-table", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Compaction_reads_writes_and_removals_are_counted()
    {
        await using var server = await ServerProcess.StartAsync(arguments: ["--storage:cleanerinterval", "50ms"]);
        await using var client = new LogBrokerClient(server.GrpcAddress);
        await client.Topics.CreateAsync("compacted", static t =>
        {
            t.Partitions = 1;
            t.Config["cleanup.policy"] = "compact";
            t.Config["min.cleanable.dirty.ratio"] = "0";
            t.Config["segment.bytes"] = "65536";
        });
        await using var producer = client.CreateProducer<string, string>("compacted");
        string large = new('x', 20_000);
        var samples = await MetricsPage.ReadAsync(server, "/metrics");
        Assert.Equal(0, samples.Value("logbroker_cleaner_runs_total"));
        for (int i = 0; i < 10; i++)
        {
            await producer.ProduceAsync("same", large);
        }

        samples = await MetricsPage.UntilAsync(server, s => s.Value("logbroker_cleaner_records_removed_total") > 0);
        Assert.True(samples.Value("logbroker_cleaner_runs_total") >= 1);
        Assert.True(samples.Value("logbroker_cleaner_read_bytes_total") > large.Length);
        Assert.InRange(samples.Value("logbroker_cleaner_written_bytes_total"), 1, samples.Value("logbroker_cleaner_read_bytes_total"));
        Assert.Equal(0, samples.Value("logbroker_cleaner_abandoned_total"));
        Assert.InRange(samples.Value("logbroker_cleaner_max_dirty_percent"), 0, 100);
        Assert.InRange(samples.Value("logbroker_cleaner_lag_seconds"), 0, 60);
    }

    [Fact]
    public async Task Counters_without_events_are_exported_as_0()
    {
        var samples = await ScrapeAsync("/metrics");
        string[] never =
        [
            "logbroker_corrupt_batches_total", "logbroker_torn_tails_total", "logbroker_segments_rolled_total",
            "logbroker_segments_deleted_total", "logbroker_disk_full_refusals_total", "logbroker_produce_duplicates_total",
        ];
        Assert.All(never, name => Assert.Equal(0, samples.Value(name, "")));
        Assert.Equal(
            samples.Value("logbroker_recovery_duration_seconds_count", ""),
            samples.Value("logbroker_recovery_duration_seconds_bucket", "le=\"+Inf\""));
    }

    [Fact]
    public async Task Producers_that_are_remembered_are_counted()
    {
        double before = (await ScrapeAsync("/metrics")).Value("logbroker_idempotent_producers");
        await _client.CreateTopicAsync("remembered", 2);
        long id = (await _client.CallAsync(ProducerMethods.InitProducer, new InitProducerRequest())).ProducerId;
        for (int partition = 0; partition < 2; partition++)
        {
            var records = TestClient.Batch(new ProducerId(id), 0, 0, "a");
            await _client.ProduceAsync(new ProduceBatch { Topic = "remembered", Partition = partition, Records = records });
        }

        Assert.Equal(before + 2, (await ScrapeAsync("/metrics")).Value("logbroker_idempotent_producers"));
    }

    [Fact]
    public async Task Detailed_metrics_have_every_partition()
    {
        await _client.CreateTopicAsync("detailed", 2);
        await _client.ProduceAsync("detailed", 1, "a", "b");
        var samples = await ScrapeAsync("/metrics/detail");
        const string Labels = "topic=\"detailed\",partition=\"1\"";
        Assert.Equal(2, samples.Value("logbroker_topic_partition_high_watermark", Labels));
        Assert.Equal(0, samples.Value("logbroker_topic_partition_start_offset", Labels));
        Assert.Equal(2, samples.Value("logbroker_topic_partition_log_end_offset", Labels));
        Assert.Equal(1, samples.Value("logbroker_topic_partition_leader", Labels));
        Assert.Equal(1, samples.Value("logbroker_topic_partition_in_sync_replicas", Labels));
        Assert.True(samples.Value("logbroker_topic_partition_bytes", Labels) > 0);
        Assert.All(PromisedOfPartitions, name => Assert.Contains(samples.Samples, sample => sample.Name == name));
    }

    [Fact]
    public async Task The_exposition_is_well_formed()
    {
        string text = await _http.GetStringAsync(fixture.Server.HttpUri("/metrics/detail"));
        string[] lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var typed = new List<string>();
        var seen = new HashSet<string>();
        foreach (string line in lines)
        {
            if (line.StartsWith("# TYPE ", StringComparison.Ordinal))
            {
                typed.Add(line.Split(' ')[2]);
            }
            else if (!line.StartsWith('#'))
            {
                Assert.Matches("^[a-zA-Z_:][a-zA-Z0-9_:]*(\\{[^{}]*\\})? [-+0-9.eEInfNa]+$", line);
                Assert.True(seen.Add(line[..line.LastIndexOf(' ')]), "twice: " + line);
            }
        }

        Assert.Equal(typed.Count, typed.Distinct().Count());
    }

    [Theory]
    [InlineData("")]
    [InlineData("logbroker.v1.Producer")]
    [InlineData("logbroker.v1.Consumer")]
    public async Task Grpc_health_serves(string service)
    {
        // The messages of grpc.health.v1 have one field each, numbered 1: the well-known wrappers are the same bytes.
        var check = new Method<StringValue, Int32Value>(
            MethodType.Unary,
            "grpc.health.v1.Health",
            "Check",
            Marshaller.Protobuf(StringValue.Parser),
            Marshaller.Protobuf(Int32Value.Parser));
        Assert.Equal(1, (await _client.CallAsync(check, new StringValue { Value = service })).Value);
    }

    [Fact]
    public async Task Status_and_metadata_describe_the_node()
    {
        await _client.CreateTopicAsync("described", 2);
        var status = await _client.CallAsync(ClusterMethods.GetStatus, new GetStatusRequest());
        Assert.True(status.Healthy, status.Summary);
        Assert.Equal(LogBroker.Server.Configuration.ServerVersion.Text, status.Version);
        Assert.True(status.Partitions >= 2);
        var request = new GetMetadataRequest();
        request.Topics.Add(["described", "nowhere"]);
        var metadata = await _client.CallAsync(ClusterMethods.GetMetadata, request);
        Assert.Equal(fixture.Server.GrpcAddress, Assert.Single(metadata.Nodes).GrpcAddress);
        var topic = Assert.Single(metadata.Topics);
        Assert.Equal(("described", 2), (topic.Name, topic.Partitions.Count));
        Assert.All(topic.Partitions, partition => Assert.Equal(metadata.NodeId, partition.LeaderNodeId));
    }

    [Fact]
    public async Task The_effective_configuration_is_listed_with_its_origin()
    {
        var config = await _client.CallAsync(ClusterMethods.ListConfig, new ListConfigRequest());
        Assert.Equal(LogBroker.Server.Configuration.ConfigTable.All.Select(key => key.Name), config.Entries.Select(entry => entry.Key));
        Assert.Equal("flag", config.Entries.Single(entry => entry.Key == "Storage:DataDirectory").Origin);
        Assert.Equal("default", config.Entries.Single(entry => entry.Key == "Limits:MaxCalls").Origin);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _client.DisposeAsync();
    }

    private async Task<MemberStream> JoinAsync(string group, string member, string topic)
    {
        await _client.CallAsync(GroupMethods.FindCoordinator, new FindCoordinatorRequest { Group = group });
        var stream = await MemberStream.OpenAsync(_client, MemberStream.Open(group, member, topic));
        await stream.HoldAsync(await stream.AssignmentAsync());
        return stream;
    }

    /// <summary>Writes five keys, gets two of them, and scans all.</summary>
    private async Task FillTableAsync(string topic)
    {
        await using var client = new LogBrokerClient(fixture.Server.GrpcAddress);
        await client.Topics.CreateAsync(topic, static t =>
        {
            t.Partitions = 2;
            t.Config["cleanup.policy"] = "compact";
        });
        await using var table = client.OpenTable<string, string>(topic, options: new TableReadOptions { Linearizable = true });
        for (int i = 0; i < 5; i++)
        {
            await table.PutAsync($"{i}", "v");
        }

        Assert.True((await table.GetAsync("1")).HasValue);
        Assert.True((await table.GetAsync("2")).HasValue);
        Assert.Equal(5, await table.ScanAsync("").CountAsync());
    }

    private Task<MetricsPage> UntilAsync(Func<MetricsPage, bool> holds) => MetricsPage.UntilAsync(fixture.Server, holds);

    private Task<MetricsPage> ScrapeAsync(string path) => MetricsPage.ReadAsync(fixture.Server, path);
}
