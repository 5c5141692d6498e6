using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests;

/// <summary>Scrubbing as an operator sees it, on real directories.</summary>
public sealed class ScrubTests
{
    private const string FirstSegment = "00000000000000000000.log";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_pass_is_followed_by_its_id_and_bad_requests_are_refused()
    {
        await using LogBrokerTestServer server = await ServerTests.StartAsync();
        await using LogBrokerClient client = server.CreateClient();
        await ServerTests.CreateAsync(client, "orders");
        await WriteAsync(client, "pay 100");

        ScrubProgress pass = await client.Cluster.StartScrubAsync(server.Servers, "orders", Cancellation);
        await Wait.UntilAsync(async () => (pass = (await client.Cluster.GetScrubAsync(server.Servers, pass.PassId))!).IsDone);
        Assert.Equal((1, 1, 0, 0), (pass.NodeId, pass.CheckedReplicas, pass.RepairedReplicas, pass.DamagedReplicas));
        Assert.Null(await client.Cluster.GetScrubAsync(server.Servers, Guid.NewGuid().ToString("N"), Cancellation));
        Assert.Equal(TimeSpan.FromDays(7), (await client.Cluster.GetStatusAsync(Cancellation)).Scrub!.Period);

        var unknown = await Assert.ThrowsAsync<LogBrokerException>(() => client.Cluster.StartScrubAsync(server.Servers, "nope"));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, unknown.Reason);
        var malformed = await Assert.ThrowsAsync<LogBrokerException>(() => client.Cluster.GetScrubAsync(server.Servers, "7"));
        Assert.Equal((ErrorCode.InvalidArgument, "pass_id"), (malformed.Reason, malformed.Details["field"]));
        CliRun run = await RunAsync(server.Servers, "scrub", "--topic", "nope", "--wait");
        Assert.Equal(3, run.ExitCode);
        Assert.Contains("topic nope does not exist", run.Error);
    }

    [Fact]
    public async Task A_single_node_reports_a_flipped_bit_and_keeps_serving()
    {
        using var directory = new TestDirectory();
        await using var server = await ServerProcess.StartAsync(directory.File("data"), ["--storage:scrubperiod", "0"]);
        await using var client = new LogBrokerClient(server.GrpcAddress);
        await ServerTests.CreateAsync(client, "orders");
        await WriteAsync(client, "pay 100");
        Assert.Contains("0 repaired, 0 still damaged", (await RunAsync(server.GrpcAddress, "scrub", "--wait")).MustSucceed().Error);

        FlipBit(server.DataDirectory);
        CliRun scrub = await RunAsync(server.GrpcAddress, "scrub", "--wait");
        Assert.True(scrub.ExitCode == 9, scrub.ToString());
        Assert.Matches($"orders/0 on node 1 is damaged, and still serves: .*{FirstSegment}", scrub.Error);

        CliRun health = await RunAsync(server.GrpcAddress, "health");
        Assert.Equal(10, health.ExitCode);
        Assert.Matches($"orders/0 .*{FirstSegment}.*damaged-data.md", health.Output);
        using var http = new HttpClient();
        string metrics = await http.GetStringAsync(server.HttpUri("/metrics"), Cancellation);
        Assert.Contains("\nlogbroker_damaged_replicas 1\n", metrics);
        Assert.Contains("\nlogbroker_scrub_period_seconds 0\n", metrics);
        Assert.StartsWith("ready", await http.GetStringAsync(server.HttpUri("/healthz/ready"), Cancellation));
        Assert.StartsWith("safe to stop", await http.GetStringAsync(server.HttpUri("/healthz/safe-to-stop"), Cancellation));

        await WriteAsync(client, "pay 200");
        CliRun newer = await CliRun.Of("consume", "orders", "--from", "1", "-s", server.GrpcAddress);
        Assert.Equal("pay 200\n", newer.MustSucceed().Output);
    }

    [Fact]
    public async Task A_cluster_repairs_a_flipped_bit_and_a_stopped_node_is_no_success()
    {
        var options = new LogBrokerTestServerOptions
        {
            Nodes = 3,
            InMemory = false,
            Configuration = new Dictionary<string, string> { ["Storage:ScrubPeriod"] = "0" },
        };
        await using LogBrokerTestServer cluster = await ServerTests.StartAsync(options);
        await using LogBrokerClient client = cluster.CreateClient();
        await ServerTests.CreateAsync(client, "orders");
        await WriteAsync(client, "pay 100");
        await Wait.UntilAsync(async () =>
        {
            var reports = await Task.WhenAll(cluster.Nodes.Select(node => client.Cluster.ListPartitionsAsync("orders", node.Server)));
            return reports.SelectMany(report => report).SelectMany(p => p.Replicas).Count(replica => replica.LagRecords == 0) == 3;
        });
        FlipBit(Path.Combine(cluster.DirectoryPath!, "node-2"));

        CliRun scrub = (await RunAsync(cluster.Servers, "scrub", "--wait")).MustSucceed();
        Assert.Matches(@"(?m)^2\tdone\t.*\t1\t0$", scrub.Output);
        Assert.Contains("1 repaired, 0 still damaged", scrub.Error);
        Assert.Contains("0 repaired, 0 still damaged", (await RunAsync(cluster.Servers, "scrub", "--wait")).MustSucceed().Error);
        Assert.Equal(["pay 100"], await ServerTests.ReadAsync(client, "orders"));

        await cluster.Nodes[2].StopAsync();
        CliRun partial = await RunAsync(cluster.Servers, "scrub", "--wait");
        Assert.Equal(8, partial.ExitCode);
        Assert.Contains("node 3 is not checked: cannot reach", partial.Error);
    }

    private static Task<CliRun> RunAsync(string servers, params string[] args) => CliRun.Of(["cluster", .. args, "-s", servers]);

    private static async Task WriteAsync(LogBrokerClient client, string value)
    {
        await using Producer<string, string> producer = client.CreateProducer<string, string>("orders");
        await producer.ProduceAsync("key", value);
    }

    /// <summary>Changes the record "pay 100" into "pay 900".</summary>
    private static void FlipBit(string dataDirectory)
    {
        string topic = Directory.GetDirectories(Path.Combine(dataDirectory, "topics"), "orders~*").Single();
        string segment = Path.Combine(topic, "0", FirstSegment);
        using var file = new FileStream(segment, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[4096];
        file.Position = bytes.AsSpan(0, file.Read(bytes)).IndexOf("pay 100"u8);
        file.Write("pay 900"u8);
    }
}
