using System.Diagnostics;
using System.Text.Json;
using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>Three real brokers that the CLI starts, kills, pauses and restarts.</summary>
[Collection(DevClusterDefinition.Name)]
public sealed class DevThreeNodesTests : IAsyncLifetime
{
    private readonly TestDirectory _directory = new();
    private string _servers = "";

    public async ValueTask InitializeAsync()
    {
        CliRun up = (await Dev("up", "--server-path", ServerProcess.ProgramPath, "--timeout", "3m")).MustSucceed();
        _servers = up.Output.Trim().Split('=')[1];
    }

    public async ValueTask DisposeAsync()
    {
        await Dev("down", "--wipe", "--timeout", "10s");
        _directory.Dispose();
    }

    [Fact]
    public async Task Health_stays_accurate_while_nodes_die_hang_drain_and_return()
    {
        (await Run("topic", "create", "orders", "-p", "3")).MustSucceed();
        (await Run("cluster", "health", "--wait-healthy", "--timeout", "2m")).MustSucceed();
        await TransferLeader("orders/1", "--to", "3");
        await TransferLeader("orders/1");
        CliRun drained = (await Run("cluster", "drain", "2", "--wait", "--timeout", "2m")).MustSucceed();
        Assert.Equal("node 2 leads nothing\n", drained.Error);
        Assert.Equal(0, (await Node(2)).GetProperty("leads").GetInt32());
        Assert.True((await Node(2)).GetProperty("draining").GetBoolean());
        (await Run("cluster", "undrain", "2")).MustSucceed();

        (await Dev("kill", "1")).MustSucceed();
        (await CliRun.With(["produce", "orders", "--timeout", "2m", "-s", _servers], "a\nb\nc\n")).MustSucceed();
        await UntilHealth(10, "WARNING: node 1 has been unreachable");
        Assert.Equal("silent", (await Node(1)).GetProperty("state").GetString());
        (await Dev("restart", "1")).MustSucceed();
        (await Run("cluster", "health", "--wait-healthy", "--timeout", "2m")).MustSucceed();

        (await Dev("kill", "2")).MustSucceed();
        (await Dev("kill", "3")).MustSucceed();
        await UntilHealth(11, "CRITICAL: the cluster has no controller");
        const int TimedOut = 7; // the node's refusal took more than a second
        int exitCode = 0;
        await Wait.UntilAsync(async () => (exitCode = (await Run("cluster", "drain", "1", "--timeout", "1s")).ExitCode) != TimedOut);
        Assert.Equal(6, exitCode);
        (await Dev("restart")).MustSucceed();
        (await Run("cluster", "health", "--wait-healthy", "--timeout", "2m")).MustSucceed();
        Assert.Equal(3, (await Run("consume", "orders")).MustSucceed().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }

    [Fact]
    public async Task With_two_of_three_killed_a_produce_fails_in_time_and_each_replica_has_the_acknowledged_records()
    {
        const int Partitions = 3;
        string[] acknowledged = [.. Enumerable.Range(0, 300).Select(static n => $"record {n}").Order(StringComparer.Ordinal)];
        (await Run("topic", "create", "orders", "-p", $"{Partitions}", "-r", "3")).MustSucceed();
        (await Run("cluster", "health", "--wait-healthy", "--timeout", "2m")).MustSucceed();
        string[] produce = ["produce", "orders", "-s", _servers];
        (await CliRun.With(produce, string.Join('\n', acknowledged))).MustSucceed();

        (await Dev("kill", "2")).MustSucceed();
        (await Dev("kill", "3")).MustSucceed();
        await UntilHealth(11, "CRITICAL: the cluster has no controller");
        await using var client = new LogBrokerClient(_servers);
        await Wait.UntilAsync(async () => (await client.Topics.GetAsync("orders")).Partitions.All(p => p.LeaderNodeId == 0));
        for (int partition = 0; partition < Partitions; partition++)
        {
            long startedAt = Stopwatch.GetTimestamp();
            CliRun refused = await CliRun.With([.. produce, "-p", $"{partition}", "--timeout", "3s"], "hopeless");
            Assert.InRange(Stopwatch.GetElapsedTime(startedAt), TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(15));
            Assert.Equal((6, ""), (refused.ExitCode, refused.Output));
            Assert.StartsWith($"logbroker: not sent to orders/{partition} within 3 s: ", refused.Error, StringComparison.Ordinal);
            Assert.DoesNotContain("acknowledged", refused.Error, StringComparison.Ordinal);
        }

        (await Dev("restart")).MustSucceed();
        (await Run("cluster", "health", "--wait-healthy", "--timeout", "2m")).MustSucceed();
        Assert.Equal(acknowledged, Lines(await Run("consume", "orders")));
        Assert.Equal(acknowledged, Lines(await Run("consume", "orders", "--from-followers")));
        (await Dev("down")).MustSucceed();
        for (int node = 1; node <= 3; node++)
        {
            string data = _directory.File($"node-{node}");
            Assert.Equal(acknowledged, Lines(await Run("storage", "dump", data, "-t", "orders", "-r", "-f", "%v")));
        }
    }

    private static string[] Lines(CliRun run) =>
        [.. run.MustSucceed().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal)];

    private Task<CliRun> Dev(params string[] args) => CliRun.Of(["dev", .. args, "--dir", _directory.Path]);

    private Task<CliRun> Run(params string[] args) => CliRun.Of([.. args, "-s", _servers]);

    /// <summary>A transfer is refused if its target was briefly unreachable, or while another transfer is in progress.</summary>
    private async Task TransferLeader(params string[] args)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        CliRun run = await Run(["cluster", "transfer-leader", .. args]);
        while (run.ExitCode is 6 or 7 && !deadline.IsCancellationRequested)
        {
            run = await Run(["cluster", "transfer-leader", .. args]);
        }

        run.MustSucceed();
    }

    private async Task<JsonElement> Node(int id)
    {
        using JsonDocument nodes = JsonDocument.Parse((await Run("cluster", "nodes", "-o", "json")).MustSucceed().Output);
        return nodes.RootElement.GetProperty("nodes")[id - 1].Clone();
    }

    /// <summary>The node needs a moment to notice that the majority is unreachable, and longer on a busy machine.</summary>
    private async Task UntilHealth(int exitCode, string words)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        CliRun health = await Run("cluster", "health");
        while (health.ExitCode != exitCode || !health.Output.StartsWith(words, StringComparison.Ordinal))
        {
            deadline.Token.ThrowIfCancellationRequested();
            health = await Run("cluster", "health");
        }
    }
}
