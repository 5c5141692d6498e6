using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Features.Tests;

/// <summary>
/// Every version must open this data directory of format version 2, from a node that replaced the only other node.
/// tests/golden/data-directory-v2/README.md describes it.
/// </summary>
[Guarantee("Planned changes lose nothing")]
public sealed class DataDirectoryV2Tests
{
    internal const string Name = "data-directory-v2";
    private const int RolledFrom = 90;

    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(90);
    private static readonly (string Topic, int Partition)[] Partitions =
        [("long", 0), ("packed", 0), ("packed", 1), ("trimmed", 0), ("plain", 0)];

    [Fact]
    public async Task Every_record_the_state_and_the_voters_are_read()
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using var directory = GoldenDirectory.Copy(Name);
        Assert.Matches("\"formatVersion\": *2", await File.ReadAllTextAsync(directory.File("data/meta.json")));
        await CheckAsync(directory.File("data"));
    }

    [HeavyFact]
    public async Task Without_its_state_store_the_voters_are_read_from_the_files()
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using var directory = GoldenDirectory.Copy(Name);
        Directory.Delete(directory.File("data/state"), recursive: true);
        await CheckAsync(directory.File("data"));
    }

    [HeavyFact]
    public async Task A_single_node_with_a_version_1_directory_is_replaced_without_losing_records()
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using var directory = GoldenDirectory.Copy(DataDirectoryV1Tests.Name);
        await ReplaceAsync(directory.File("data"), directory.File("new"));
        await CheckAsync(directory.File("new"));
    }

    /// <summary>Starts node 1 as a single-node cluster, replaces it with node 2, and shuts node 2 down cleanly.</summary>
    private static async Task ReplaceAsync(string original, string fresh)
    {
        using var ports = new HeldPorts(2);
        string[] peers = [.. ports.Numbers.Select(port => $"127.0.0.1:{port}")];
        await using var first = await ServerProcess.StartAsync(original, [GoldenDirectory.NeverForget, "--cluster", $"1@{peers[0]}"]);
        await using var admin = new LogBrokerClient(first.GrpcAddress);
        await admin.Cluster.AddNodeAsync(2, peers[1]);
        await admin.Cluster.ThrottleMovesAsync(100 << 20);
        await using (var client = new TestClient(first))
        {
            await client.CreateTopicAsync("rolled", 1, ("retention.ms", "-1"), ("segment.bytes", "65536"));
            await GoldenDirectory.SendAsync(client, "rolled", 0, GoldenRecords.Batch("long", 0, 3));
        }

        await using var second = await ServerProcess.StartAsync(fresh, [GoldenDirectory.NeverForget, "--node-id", "2", "--join", peers[0]]);
        await admin.Cluster.ReplaceNodeAsync(1, 2);
        await first.WaitForExitAsync(WaitLimit);
        await ServesAsync(second);
        await RollAsync(second);
        Assert.Equal(0, await second.StopAsync());
    }

    /// <summary>
    /// Deletes the segment with the move's epoch markers. The voter sets then remain only in a repeated marker and with the log start.
    /// </summary>
    private static async Task RollAsync(ServerProcess server)
    {
        await using var client = new TestClient(server);
        await Wait.UntilAsync(() => HasRecordsAsync(client, "rolled", 0, offset: 0), WaitLimit);
        for (int offset = 3; offset < GoldenDirectory.LongCount; offset += 3)
        {
            await GoldenDirectory.SendAsync(client, "rolled", 0, GoldenRecords.Batch("long", offset, 3));
        }

        var trim = new DeleteRecordsRequest { Topic = "rolled", Partitions = { new DeleteRecordsPartition { BeforeOffset = RolledFrom } } };
        await client.CallAsync(TopicMethods.DeleteRecords, trim);
    }

    private static async Task CheckAsync(string data)
    {
        Assert.EndsWith("no damage\n", (await CliRun.Of("storage", "verify", data)).MustSucceed().Error);
        Assert.Equal(["[] []", "[1] [2]", "[2] []"], (await VoterSetsAsync(data, "long")).Distinct());
        Assert.Equal(["[2] []"], await VoterSetsAsync(data, "rolled"));

        using var ports = new HeldPorts(1);
        await using var server = await ServerProcess.StartAsync(
            data, [GoldenDirectory.NeverForget, "--node-id", "2", "--cluster", $"2@127.0.0.1:{ports.Numbers[0]}"]);
        await ServesAsync(server);
        await using var client = new TestClient(server);
        await GoldenDirectory.CheckRecordsAsync(client, GoldenDirectory.TrimmedTo);
        await Wait.UntilAsync(() => HasRecordsAsync(client, "rolled", 0, RolledFrom), WaitLimit);
        var rolled = await client.FetchAsync("rolled", 0, RolledFrom);
        Assert.Equal(RolledFrom, rolled.LogStartOffset);
        Assert.Equal(GoldenRecords.Expected("long", RolledFrom, GoldenDirectory.LongCount), GoldenRecords.Read(rolled.Batches.Memory));
        await GoldenDirectory.CheckProducerAsync(client);
        await GoldenDirectory.CheckAppendAndStopAsync(server, client);
    }

    /// <summary>Returns the voter sets of each epoch marker of a topic, as <c>storage dump</c> shows them.</summary>
    private static async Task<string[]> VoterSetsAsync(string data, string topic)
    {
        static string Nodes(JsonElement row, string field) => $"[{string.Join(',', row.GetProperty(field).EnumerateArray())}]";
        using var dump = JsonDocument.Parse((await CliRun.Of("storage", "dump", data, "-t", topic, "-o", "json")).MustSucceed().Output);
        return
        [
            .. dump.RootElement.GetProperty("batches").EnumerateArray().Where(b => b.GetProperty("kind").GetString() == "epoch")
                .Select(row => $"{Nodes(row, "voters")} {Nodes(row, "nextVoters")}"),
        ];
    }

    /// <summary>Waits until node 2 is the controller, no move is open, and it leads every partition.</summary>
    internal static async Task ServesAsync(ServerProcess server)
    {
        await using var admin = new LogBrokerClient(server.GrpcAddress);
        await Wait.UntilAsync(async () => (await admin.Cluster.ListMovesAsync()).IsAtRest, WaitLimit);
        await using var client = new TestClient(server);
        foreach ((string topic, int partition) in Partitions)
        {
            int offset = topic == "trimmed" ? GoldenDirectory.TrimmedTo : 0;
            await Wait.UntilAsync(() => HasRecordsAsync(client, topic, partition, offset), WaitLimit, () => $"{topic} is served");
        }
    }

    private static async Task<bool> HasRecordsAsync(TestClient client, string topic, int partition, int offset)
    {
        try
        {
            return await client.FetchAsync(topic, partition, offset) is { Error: null, Batches.Length: > 0 };
        }
        catch (RpcException)
        {
            return false; // it does not know the metadata yet
        }
    }
}
