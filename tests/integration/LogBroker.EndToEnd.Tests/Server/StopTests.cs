using System.Diagnostics;
using System.Net;
using Google.Protobuf.WellKnownTypes;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.EndToEnd.Tests;

/// <summary>After a signal the broker finishes requests in flight, trims its logs, and exits with 0.</summary>
[Guarantee("Planned changes lose nothing")]
public sealed class StopTests
{
    private static readonly TimeSpan StopTime = TimeSpan.FromSeconds(10);

    [Theory]
    [InlineData(15)]
    [InlineData(2)]
    public async Task A_signal_stops_the_broker_within_ten_seconds_and_trims_its_logs(int signal)
    {
        using var directory = new TestDirectory();
        string data = directory.File("data");
        await using var server = await ServerProcess.StartAsync(data);
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("t", 1, ("segment.bytes", "2MiB"));
        await client.ProduceAsync("t", 0, "x");
        server.Signal(signal);
        Assert.Equal(0, await server.WaitForExitAsync(StopTime));
        string log = Assert.Single(
            Directory.GetFiles(data, "*.log", SearchOption.AllDirectories),
            file => file.Contains("/t~", StringComparison.Ordinal));
        Assert.InRange(new FileInfo(log).Length, 1, 1000);
        Assert.Contains(server.ErrorLines, line => line.Contains("[1005]", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Streams_get_a_GoAway_and_their_pending_responses()
    {
        await using var server = await ServerProcess.StartAsync(arguments: ["--node:stoptimeout", "60s"]);
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("t");
        using var produce = client.Channel.Duplex(ProducerMethods.Produce);
        await produce.RequestStream.WriteAsync(new ProduceRequest { Open = new ProduceOpen() });
        Assert.NotNull((await TestClient.NextAsync(produce)).Opened);
        using var read = client.Channel.ServerStreaming(
            ConsumerMethods.Read, new ReadRequest { Topic = "t", From = new Position { Start = new Position.Types.Anchor() } });
        Assert.True(await read.ResponseStream.MoveNext());

        var batch = new ProduceBatch { CorrelationId = 7, Topic = "t", Records = TestClient.Batch("last") };
        server.Signal(15);
        Assert.NotNull((await TestClient.NextAsync(produce)).GoAway);
        // A batch that was in flight when the client got the GoAway is still accepted.
        await produce.RequestStream.WriteAsync(new ProduceRequest { Batch = batch });
        var ack = (await TestClient.NextAsync(produce)).Ack;
        Assert.Equal((7UL, ProduceAck.ResultOneofCase.Receipt), (ack.CorrelationId, ack.ResultCase));
        await produce.RequestStream.CompleteAsync();
        Assert.False(await produce.ResponseStream.MoveNext());
        Assert.Equal(StatusCode.OK, produce.GetStatus().StatusCode);

        var events = new List<ReadEvent>();
        while (await read.ResponseStream.MoveNext())
        {
            events.Add(read.ResponseStream.Current);
        }

        Assert.NotNull(events[^1].GoAway);
        Assert.Equal(0, await server.WaitForExitAsync(StopTime));
    }

    [Fact]
    public async Task Probes_report_that_a_stopping_node_is_not_ready()
    {
        await using var server = await ServerProcess.StartAsync(arguments: ["--node:stoptimeout", "60s"]);
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("t");
        string large = new('x', 900_000);
        for (int i = 0; i < 4; i++)
        {
            await client.ProduceAsync("t", 0, large);
        }

        // A stalled reader. Its responses in flight keep the node in the stopping state for as long as the test needs.
        await using var narrow = GrpcChannel.ForAddress(server.GrpcUri, new GrpcChannelOptions { StreamWindowBytes = 65_535 });
        using var read = narrow.ServerStreaming(
            ConsumerMethods.Read, new ReadRequest { Topic = "t", From = new Position { Start = new Position.Types.Anchor() } });
        Assert.True(await read.ResponseStream.MoveNext());
        var watch = new Method<StringValue, Int32Value>(
            MethodType.ServerStreaming,
            "grpc.health.v1.Health",
            "Watch",
            Marshaller.Protobuf(StringValue.Parser),
            Marshaller.Protobuf(Int32Value.Parser));
        string[] services = ["", "logbroker.v1.Producer", "logbroker.v1.Consumer"];
        var watches = services.Select(name => client.Channel.ServerStreaming(watch, new StringValue { Value = name })).ToArray();
        foreach (var statuses in watches)
        {
            Assert.Equal(1, await NextStatusAsync(statuses));
        }

        using var http = new HttpClient();
        Assert.Contains("ready", await http.GetStringAsync(server.HttpUri("/healthz/ready")), StringComparison.Ordinal);

        server.Signal(15);
        foreach (var statuses in watches)
        {
            Assert.Equal(2, await NextStatusAsync(statuses));
        }

        using var ready = await http.GetAsync(server.HttpUri("/healthz/ready"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.StatusCode);
        Assert.Equal("not ready: draining\n", await ready.Content.ReadAsStringAsync());
        using var live = await http.GetAsync(server.HttpUri("/healthz/live"));
        Assert.Equal(HttpStatusCode.OK, live.StatusCode);

        foreach (var statuses in watches)
        {
            statuses.Dispose();
        }

        read.Dispose();
        Assert.Equal(0, await server.WaitForExitAsync(StopTime));
    }

    [Fact]
    public async Task Clients_that_stay_connected_do_not_block_the_stop()
    {
        await using var server = await ServerProcess.StartAsync();
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("t");
        using var staying = client.Channel.Duplex(ProducerMethods.Produce);
        await staying.RequestStream.WriteAsync(new ProduceRequest { Open = new ProduceOpen() });
        Assert.NotNull((await TestClient.NextAsync(staying)).Opened);
        var parked = client.FetchAsync("t", 0, 0, waitMs: 60_000);
        long start = Stopwatch.GetTimestamp();
        Assert.Equal(0, await server.StopAsync(StopTime));
        Assert.True(Stopwatch.GetElapsedTime(start) < StopTime);
        await Assert.ThrowsAsync<RpcException>(() => parked);
    }

    [Fact]
    public async Task A_stopped_broker_starts_clean()
    {
        using var directory = new TestDirectory();
        string data = directory.File("data");
        for (int start = 0; start < 3; start++)
        {
            await using var server = await ServerProcess.StartAsync(data);
            await using var client = new TestClient(server);
            if (start == 0)
            {
                await client.CreateTopicAsync("t");
            }

            Assert.Equal(start, (await client.ProduceAsync("t", 0, "x")).Receipt.BaseOffset);
            Assert.Equal(0, await server.StopAsync());
            Assert.DoesNotContain(server.ErrorLines, line => line.Contains("warn:", StringComparison.Ordinal));
        }
    }

    private static async Task<int> NextStatusAsync(AsyncServerStreamingCall<Int32Value> statuses)
    {
        using var timeout = new CancellationTokenSource(TestClient.CallTime);
        Assert.True(await statuses.ResponseStream.MoveNext(timeout.Token));
        return statuses.ResponseStream.Current.Value;
    }
}
