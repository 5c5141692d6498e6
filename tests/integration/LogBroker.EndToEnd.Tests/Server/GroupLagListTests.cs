using System.Globalization;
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
