using System.Globalization;
using System.Text.Json;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The lag of all groups at once, as <c>top</c> requests it.</summary>
public sealed class GroupLagListTests
{
    private const int Groups = 100;
    private const int Partitions = 4;

    [Fact]
    public async Task Many_groups_on_several_pages_take_few_calls()
    {
        await using var server = await ServerProcess.StartAsync(arguments: ["--groups:offsetspartitions", "2"]);
        await using var client = new LogBrokerClient(server.GrpcAddress);
        await using var writer = new TestClient(server);
        await writer.CreateTopicAsync("t", Partitions);
        await writer.ProduceAsync("t", 0, "a");
        await writer.ProduceAsync("t", 0, "b");
        await using KafkaConnection kafka = await KafkaConnection.OpenAsync(server.KafkaAddress);
        await client.Groups.GetCommittedAsync("g000"); // creates the offsets topic
        for (int group = 0; group < Groups; group++)
        {
            OffsetCommitRequest commit = CommitOf(group);
            await Wait.UntilAsync(
                async () => (await kafka.RequestAsync<OffsetCommitResponse>(commit, 2)).Topics[0].Partitions[0].ErrorCode == 0);
        }

        long before = await CallsAsync(server);
        IReadOnlyList<GroupWithLag> listed = await client.Groups.ListWithLagAsync();
        Assert.InRange(await CallsAsync(server) - before, 1, 12);
        Assert.Equal(Enumerable.Range(0, Groups).Select(g => (long?)(2 - (g % 3))), listed.Select(g => g.Lag?.Records));
        Assert.All(listed, g => Assert.NotNull(g.Lag!.Time));
    }

    [HeavyFact]
    public async Task Abandoned_groups_are_listed_in_pages_and_with_a_bounded_number_of_times_and_rows()
    {
        const int Abandoned = 10_100;
        static string NameOf(int group) => $"{group:00000}".PadRight(200, 'g');
        await using var server = await ServerProcess.StartAsync(arguments: ["--groups:offsetspartitions", "2"]);
        await using var client = new LogBrokerClient(server.GrpcAddress);
        await using var writer = new TestClient(server);
        await writer.CreateTopicAsync("t", 1);
        await writer.ProduceAsync("t", 0, [.. Enumerable.Repeat("a", Abandoned)]);
        await client.Groups.GetCommittedAsync("g"); // creates the offsets topic
        await Task.WhenAll(Enumerable.Range(0, Abandoned).Chunk(Abandoned / 20).Select(async groups =>
        {
            await using KafkaConnection kafka = await KafkaConnection.OpenAsync(server.KafkaAddress);
            foreach (int group in groups)
            {
                var commit = new OffsetCommitRequest
                {
                    GroupId = NameOf(group),
                    Topics = [new() { Name = "t", Partitions = [new() { CommittedOffset = group }] }],
                };
                await Wait.UntilAsync(
                    async () => (await kafka.RequestAsync<OffsetCommitResponse>(commit, 2)).Topics[0].Partitions[0].ErrorCode == 0);
            }
        }));

        await using var channel = Rpc.GrpcChannel.ForAddress(server.GrpcUri);
        var list = Rpc.Method.Create(
            Rpc.MethodType.Unary, "logbroker.v1.Groups", "ListGroups",
            Protocol.V1.ListGroupsRequest.Parser, Protocol.V1.ListGroupsResponse.Parser);
        using var call = channel.Unary(list, new Protocol.V1.ListGroupsRequest());
        Assert.InRange((await call.ResponseAsync).CalculateSize(), 1, 1_100_000);
        Assert.Equal(Abandoned, (await client.Groups.ListAsync()).Count);

        IReadOnlyList<GroupWithLag> listed = await client.Groups.ListWithLagAsync();
        Assert.Equal(Enumerable.Range(0, Abandoned).Select(g => (long?)(Abandoned - g)), listed.Select(g => g.Lag?.Records));
        Assert.Equal(2_000, listed.Count(g => g.Lag!.Time is not null));

        using var http = new HttpClient();
        JsonElement shown = JsonElement.Parse(await http.GetStringAsync(server.HttpUri("/console/api/groups?filter=10099")));
        Assert.Equal(10_000, shown.GetProperty("groups").GetArrayLength());
        Assert.Equal(NameOf(10_099), shown.GetProperty("groups")[0].GetProperty("group").GetString());
        Assert.Contains("10,000 of 10,100 groups", shown.GetProperty("gaps")[0].GetString());
    }

    private static OffsetCommitRequest CommitOf(int group)
    {
        var partitions = Enumerable.Range(0, Partitions).Select(p => new OffsetCommitRequest.OffsetCommitRequestPartition
        {
            PartitionIndex = p,
            CommittedOffset = p == 0 ? group % 3 : 0,
            CommittedMetadata = new string('x', 4_000),
        });
        return new OffsetCommitRequest { GroupId = $"g{group:000}", Topics = [new() { Name = "t", Partitions = [.. partitions] }] };
    }

    private static async Task<long> CallsAsync(ServerProcess server)
    {
        using var http = new HttpClient();
        return (await http.GetStringAsync(server.HttpUri("/metrics"))).Split('\n')
            .Where(line => line.StartsWith("logbroker_request_duration_seconds_count", StringComparison.Ordinal))
            .Sum(line => long.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
    }
}
