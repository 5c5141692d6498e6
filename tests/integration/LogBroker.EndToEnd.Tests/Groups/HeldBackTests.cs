using System.Net;
using System.Text.Json;
using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests.Groups;

/// <summary>A stopped group behind an open transaction. Its lag is 0, and it used to be shown as caught up.</summary>
public sealed class HeldBackTests
{
    [Fact]
    public async Task The_SDK_the_commands_the_metrics_and_the_console_show_the_offsets_held_back()
    {
        await using var server = await ServerProcess.StartAsync(arguments:
            ["--console:sampleinterval", "500ms", "--groups:offsetspartitions", "1", "--transactions:partitions", "1"]);
        await using var client = new LogBrokerClient(server.GrpcAddress);
        await using var writer = new TestClient(server);
        using var http = new HttpClient { BaseAddress = server.HttpUri("/") };
        await writer.CreateTopicAsync("t", 1);
        await writer.ProduceAsync("t", 0, "a", "b");
        await using TransactionalProducer producer = client.CreateTransactionalProducer("id");
        await using Transaction open = await producer.BeginAsync();
        await open.EnqueueAsync("t", "key", "open");
        await open.FlushAsync();
        await writer.ProduceAsync("t", 0, "c", "d", "e");
        await (await client.Groups.PlanResetAsync("held", Position.End, ["t"])).ApplyAsync();
        await (await client.Groups.PlanResetAsync("uncommitted", Position.At(6), ["t"])).ApplyAsync();

        Assert.Equal([(0, 4), (0, 0)], (await client.Groups.ListWithLagAsync()).Select(g => (g.Lag!.Records, g.Lag.HeldBack)));
        Assert.Contains("\nheldBack\t4\n", (await CliRun.Of("group", "describe", "held", "-s", server.GrpcAddress)).Output);
        Assert.Matches(@"held +0 \(\+4\) ", (await CliRun.Of("top", "-o", "table", "-d", "100ms", "-s", server.GrpcAddress)).Output);
        await Wait.UntilAsync(async () =>
            (await http.GetStringAsync("/metrics")).Contains("logbroker_consumer_group_held_back{group=\"held\",topic=\"t\"} 4\n"));
        await Wait.UntilAsync(async () => await TrendsAsync(http) == "heldBack 4, caughtUp 0");

        Assert.Contains("an open transaction holds back", await http.GetStringAsync("/console/api/reset?group=held&to=end"));
        using HttpResponseMessage refused = await http.GetAsync("/console/api/reset?group=held&to=7");
        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
        Assert.Contains("write @7", await refused.Content.ReadAsStringAsync());

        await open.CommitAsync();
        await Settling.SettleAsync([server.GrpcAddress]);
        GroupLag lag = await client.Groups.GetLagAsync("held");
        Assert.Equal((5, 0), (lag.Records, lag.HeldBack));
    }

    private static async Task<string> TrendsAsync(HttpClient http) => string.Join(
        ", ",
        JsonElement.Parse(await http.GetStringAsync("/console/api/groups")).GetProperty("groups").EnumerateArray()
            .Select(group => group.GetProperty("lag"))
            .Where(lag => lag.ValueKind == JsonValueKind.Object)
            .Select(lag => $"{lag.GetProperty("trend")} {lag.GetProperty("heldBack")}"));
}
