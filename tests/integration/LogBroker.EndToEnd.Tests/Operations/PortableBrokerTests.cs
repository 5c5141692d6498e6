using LogBroker.EndToEnd.Tests.Cli;
using LogBroker.Rpc;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A real broker that is configured to run as it does on Windows and macOS.</summary>
[Collection(DevClusterDefinition.Name)]
public sealed class PortableBrokerTests
{
    private const string Variable = "LOGBROKER__Storage__Disk";
    private const int Eio = 5;

    private static readonly string[] Portable = ["--storage:disk", "portable"];

    [Fact]
    public async Task A_portable_broker_makes_no_libc_call()
    {
        string[] calls = await NativeCallsAsync(Portable);

        Assert.Empty(calls);
    }

    [Fact]
    public async Task Without_the_setting_the_same_trace_shows_libc_calls()
    {
        string[] calls = await NativeCallsAsync([]);

        Assert.Contains("native call: libc by LogBroker.Storage", calls);
        Assert.Contains("native call: libc by LogBroker.Rpc.Server", calls);
    }

    /// <summary>.NET's own flush does not report a failed fsync.</summary>
    [HeavyFact]
    public async Task A_failed_sync_ends_the_process_without_a_call_of_libc()
    {
        using var directory = new TestDirectory();
        var shim = await SyncShim.BuildAsync(directory);
        await using var server = await ServerProcess.StartAsync(arguments: Portable, environment: Watched(shim.Environment));
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("orders");
        await client.ProduceAsync("orders", 0, "kept");

        shim.Fail(Eio, "/topics/");

        await Assert.ThrowsAsync<RpcException>(() => client.ProduceAsync("orders", 0, "never acknowledged"));
        Assert.Equal(74, await server.WaitForExitAsync(TestClient.CallTime));
        Assert.DoesNotContain(server.ErrorLines, line => line.StartsWith("native call: libc", StringComparison.Ordinal));
    }

    [HeavyFact]
    public async Task A_local_cluster_is_started_paused_killed_and_stopped()
    {
        using var directory = new TestDirectory();
        async Task<string> Dev(params string[] words)
        {
            ProgramResult run = await ProgramRun.RunAsync(
                CliBroker.ProgramPath,
                ["dev", .. words, "--dir", directory.Path],
                new() { [Variable] = "portable", ["LOGBROKER_TIMEOUT"] = "50s" });
            Assert.True(run.ExitCode == 0, run.Error);
            return run.Output;
        }

        LogBroker.Cli.DevNode Node() => LogBroker.Cli.DevState.Load(directory.Path)!.Nodes[0];
        try
        {
            await Dev("up", "--nodes", "1", "--server-path", ServerProcess.ProgramPath);
            Assert.Equal("portable", Node().Process!.BootId);
            (await CliRun.Of("topic", "create", "orders", "-s", Node().Address)).MustSucceed();
            await Dev("pause", "1");
            await Wait.UntilAsync(() => Node().Condition == LogBroker.Cli.ProcessCondition.Paused);
            await Dev("resume", "1");
            Assert.Equal(LogBroker.Cli.ProcessCondition.Running, Node().Condition);
            await Dev("kill", "1");
            await Dev("up");
            Assert.Contains("orders", (await CliRun.Of("topic", "list", "-s", Node().Address)).MustSucceed().Output);
        }
        finally
        {
            await Dev("down");
        }

        Assert.True(File.Exists(directory.File("node-1/clean-shutdown")));
    }

    private static Dictionary<string, string> Watched(Dictionary<string, string> environment)
    {
        environment["DOTNET_STARTUP_HOOKS"] = typeof(Wait).Assembly.Location;
        return environment;
    }

    /// <summary>Covers a start, a roll, a compaction, a read, the deletion of a topic and a stop.</summary>
    private static async Task<string[]> NativeCallsAsync(string[] flags)
    {
        await using var server = await ServerProcess.StartAsync(
            arguments: [.. flags, "--storage:cleanerinterval", "100ms"], environment: Watched([]));
        string[] at = ["-s", server.GrpcAddress];
        await using (var client = new TestClient(server))
        {
            await client.CreateTopicAsync("states", 1, ("cleanup.policy", "compact"), ("segment.bytes", "65536"));
        }

        for (int round = 0; round < 3; round++)
        {
            string value = Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(20_000));
            (await CliRun.With(["produce", "states", "--key", "k", "--compression", "none", .. at], value + "\n")).MustSucceed();
        }

        await server.WaitForErrorAsync(line => line.Contains("[3029]", StringComparison.Ordinal), TestClient.CallTime);
        Assert.NotEmpty((await CliRun.Of(["consume", "states", .. at])).MustSucceed().Output);
        (await CliRun.Of(["topic", "delete", "states", "--yes", .. at])).MustSucceed();
        Assert.Equal(0, await server.StopAsync());
        return [.. server.ErrorLines.Where(line => line.StartsWith("native call: ", StringComparison.Ordinal)).Distinct()];
    }
}
