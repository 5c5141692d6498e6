using System.Text.Json;
using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>
/// Every version must open this data directory of format version 3, from the survivor of a recovery.
/// tests/golden/data-directory-v3/README.md describes it.
/// </summary>
public sealed class DataDirectoryV3Tests
{
    private const string Name = "data-directory-v3";

    [Fact]
    public async Task Every_record_is_read_and_the_recovery_is_remembered()
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using var directory = GoldenDirectory.Copy(Name);
        Assert.Matches("\"formatVersion\": *3", await File.ReadAllTextAsync(directory.File("data/meta.json")));
        await CheckAsync(directory.File("data"));
    }

    [HeavyFact]
    public async Task A_directory_of_version_2_is_recovered_and_nothing_is_lost()
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using var directory = GoldenDirectory.Copy(DataDirectoryV2Tests.Name);
        await RecoverAsync(directory.File("data"), directory.File("lost"));
        await CheckAsync(directory.File("data"));
    }

    /// <summary>Gives node 3 one of two replicas of a partition, loses that node, and recovers node 2.</summary>
    private static async Task RecoverAsync(string data, string lost)
    {
        using var ports = new HeldPorts(2);
        string[] peers = [.. ports.Numbers.Select(port => $"127.0.0.1:{port}")];
        await using (var survivor = await StartAsync(data, peers[0]))
        {
            await DataDirectoryV2Tests.ServesAsync(survivor);
            await RunAsync(survivor, "cluster", "add-node", "3", peers[1]);
            await using var third = await ServerProcess.StartAsync(lost, ["--node-id", "3", "--join", peers[0]]);
            await RunAsync(survivor, "cluster", "reassign", "-t", "plain", "--to", "2,3", "--apply", "--wait");
            await third.KillAsync();
            Assert.Equal(0, await survivor.StopAsync());
        }

        (await CliRun.Of("storage", "recover", data, "--lost", "3", "--apply")).MustSucceed();

        await using var recovered = await StartAsync(data, peers[0]);
        await RunAsync(recovered, "cluster", "reassign", "-t", "plain", "--to", "2", "--apply", "--wait");
        await RunAsync(recovered, "cluster", "remove-node", "3", "--yes", "--wait");
        await DataDirectoryV2Tests.ServesAsync(recovered);
        Assert.Equal(0, await recovered.StopAsync());
    }

    private static async Task CheckAsync(string data)
    {
        Assert.EndsWith("no damage\n", (await CliRun.Of("storage", "verify", data)).MustSucceed().Error);
        int recoveryEpoch = NumberIn(data, "nodes.json", "recoveryEpoch");
        Assert.InRange(recoveryEpoch, 10_000, 11_000);

        using var ports = new HeldPorts(1);
        await using var server = await StartAsync(data, $"127.0.0.1:{ports.Numbers[0]}");
        await DataDirectoryV2Tests.ServesAsync(server);
        await using var client = new TestClient(server);
        await GoldenDirectory.CheckRecordsAsync(client, GoldenDirectory.TrimmedTo);
        await GoldenDirectory.CheckProducerAsync(client);
        await using (var sdk = new LogBrokerClient(server.GrpcAddress))
        {
            await using Producer<string, string> producer = sdk.CreateProducer<string, string>("plain");
            Assert.True((await producer.ProduceAsync("key", "after the recovery")).Offset > 0);
        }

        Assert.Equal(0, await server.StopAsync());
        Assert.Equal(recoveryEpoch, NumberIn(data, "nodes.json", "recoveryEpoch"));
    }

    private static Task<ServerProcess> StartAsync(string data, string peer) =>
        ServerProcess.StartAsync(data, [GoldenDirectory.NeverForget, "--node-id", "2", "--cluster", $"2@{peer}"]);

    private static async Task RunAsync(ServerProcess server, params string[] args) =>
        (await CliRun.Of([.. args, "-s", server.GrpcAddress])).MustSucceed();

    private static int NumberIn(string data, string file, string field)
    {
        using var json = JsonDocument.Parse(File.ReadAllBytes(Path.Combine(data, file)));
        return json.RootElement.GetProperty(field).GetInt32();
    }
}
