using System.Net.Sockets;
using System.Text;
using LogBroker.Rpc;
using static LogBroker.EndToEnd.Tests.RawFetchStream;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The tickets and the closing of direct connections, on a real broker.</summary>
[Collection(ServerDefinition.Name)]
public sealed class DirectConnectionTests(ServerFixture fixture)
{
    [Fact]
    public async Task A_ticket_is_valid_once_while_its_call_runs_and_does_not_switch_the_call_by_itself()
    {
        await using var client = new TestClient(fixture.Server);
        using RawFetchStream first = await WithTicketAsync(client), second = await WithTicketAsync(client);
        await using NetworkStream holder = await PresentAsync(await first.TicketAsync(), "ACCEPTED");
        await using NetworkStream twice = await PresentAsync(await first.TicketAsync(), "REJECTED");
        await using NetworkStream invented = await PresentAsync(new string('A', 64), "REJECTED");
        await EndAsync(second);
        await using NetworkStream late = await PresentAsync(await second.TicketAsync(), "REJECTED");

        // The caller has sent no switch marker, so its responses stay on HTTP/2.
        await first.PingAsync("none");
        await first.PingAsync("none");
        await EndAsync(first);
        await Assert.AllAsync([holder, twice, invented, late], async closed => Assert.Equal(0, await closed.ReadAsync(new byte[1])));
        await MetricsPage.UntilAsync(fixture.Server, page => page.Value("logbroker_direct_connections_rejected_total") >= 3);
    }

    [Fact]
    public async Task A_direct_call_ends_with_its_status_and_a_broken_one_never_with_OK()
    {
        using var proxy = new DirectProxy(fixture.Server, ProxyMode.Forwards);
        await using var channel = GrpcChannel.ForAddress("http://" + proxy.Address);
        using RawFetchStream ended = new(channel), cut = new(channel);
        await ended.UntilDirectAsync("none");
        await EndAsync(ended);

        await cut.UntilDirectAsync("none");
        proxy.CloseDirect();
        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(cut.NextAsync)).StatusCode);
    }

    [Fact]
    public async Task A_connection_that_never_reads_does_not_delay_others_and_is_closed_at_its_time_limit()
    {
        await using ServerProcess server = await ServerProcess.StartAsync(arguments: ["--limits:messagewritetimeout", "3s"]);
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("t", 1, ("durability", "memory"));
        await client.ProduceAsync("t", 0, new string('v', 900_000));
        using var stalled = new RawFetchStream(client.Channel);
        await stalled.UntilDirectAsync("t");

        // The same partition 500 times: far more than the sockets hold.
        await stalled.SendAsync(new() { Add = { Enumerable.Range(0, 500).Select(id => Partition(id, "t")) }, CreditBytes = int.MaxValue });
        Assert.Equal(1, (await client.ProduceAsync("t", 0, "next")).Receipt.BaseOffset);
        Assert.Equal([(1, "next")], TestClient.Records((await client.FetchAsync("t", 0, 1)).Batches));
        MetricsPage page = await MetricsPage.UntilAsync(server, p => p.Value("logbroker_direct_connections") == 0);
        Assert.InRange(page.Samples.Where(s => s.Name == "logbroker_fetch_bytes_total").Sum(s => s.Value), 900_000, 100e6);
        await Assert.ThrowsAsync<RpcException>(async () => await stalled.Call.ResponseStream.ReadAllAsync().CountAsync());

        // No slice is left that keeps the file.
        await client.CallAsync(Protocol.V1.TopicMethods.DeleteTopic, new Protocol.V1.DeleteTopicRequest { Name = "t" });
        using var idle = new RawFetchStream(client.Channel);
        await idle.UntilDirectAsync("t");
        await Wait.UntilAsync(() => !File.ReadAllText($"/proc/{server.ProcessId}/maps").Contains("/topics/t~"));

        Task<int> stopping = server.StopAsync();
        Assert.Equal("SHUTTING_DOWN", TestClient.Explain(await Assert.ThrowsAsync<RpcException>(idle.NextAsync)).Reason);
        Assert.Equal(0, await stopping);
    }

    private static async Task<RawFetchStream> WithTicketAsync(TestClient client)
    {
        var stream = new RawFetchStream(client.Channel, allowsDirect: false, new Rpc.Metadata { { "logbroker-direct", "1" } });
        await stream.PingAsync("none");
        return stream;
    }

    private static async Task EndAsync(RawFetchStream stream)
    {
        await stream.Call.RequestStream.CompleteAsync();
        Assert.False(await stream.Call.ResponseStream.MoveNext());
    }

    private async Task<NetworkStream> PresentAsync(string? ticket, string expected)
    {
        NetworkStream connection = await SecuredServer.ConnectAsync(fixture.Server.GrpcAddress);
        await connection.WriteAsync(Encoding.ASCII.GetBytes("LOGBROKER DIRECT/1\r\n\r\n" + ticket));
        byte[] response = new byte[expected.Length];
        await connection.ReadExactlyAsync(response);
        Assert.Equal(expected, Encoding.ASCII.GetString(response));
        return connection;
    }
}
