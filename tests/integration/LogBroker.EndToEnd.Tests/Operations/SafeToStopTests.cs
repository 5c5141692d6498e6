using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;
using LogBroker.Server.Process;
using LogBroker.Server.Stopping;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The check before a node stops: its rule, the command, and the hook for Kubernetes.</summary>
[Guarantee("Planned changes lose nothing")]
public sealed class SafeToStopTests
{
    [Theory]
    [InlineData("123", "123", "", "123", true)]
    [InlineData("123", "23", "", "123", true)]
    [InlineData("123", "12", "", "123", false)]
    [InlineData("123", "123", "", "12", false)]
    [InlineData("123", null, "", "123", false)]
    [InlineData("123", null, "", "1", true)]
    [InlineData("12345", "1234", "", "1234", true)]
    [InlineData("1234", "123", "", "1234", false)]
    [InlineData("234", "23", "", "123", true)]
    [InlineData("234", "234", "123", "1234", false)]
    [InlineData("12", "12", "", "123", true)]
    public void Node_1_may_stop_unless_waiting_would_preserve_a_majority(
        string replicas, string? inSync, string target, string running, bool isSafe)
    {
        static int[] Ids(string digits) => [.. digits.Select(digit => digit - '0')];
        var risk = new StopRisk(Ids(replicas), inSync is null ? null : Ids(inSync), Ids(target));
        Assert.Equal(isSafe, risk.Of(1, Ids(running).ToHashSet()) is null);
    }

    /// <summary>A StatefulSet with parallel pod management deletes the next pod while another one is down.</summary>
    [Fact]
    public async Task The_command_and_the_hook_hold_a_node_until_the_dead_one_is_back()
    {
        await using ThreeKafkaNodes cluster = await ThreeKafkaNodes.StartAsync();
        (await cluster.RunAsync("cluster safe-to-stop 1 --wait")).MustSucceed();
        Assert.Equal((int)ExitCode.NotFound, (await cluster.RunAsync("cluster safe-to-stop 7")).ExitCode);

        await cluster.KillAsync(2);
        await cluster.SettleAsync();
        CliRun refused = await cluster.RunAsync("cluster safe-to-stop 1 -o json");
        Assert.Equal((int)ExitCode.CheckWarning, refused.ExitCode);
        Assert.Contains("__cluster_metadata/0", refused.Output, StringComparison.Ordinal);
        await using var hook = ProgramRun.Start(ServerProcess.ProgramPath, ["pre-stop", "--http", cluster.Nodes[0]!.HttpAddress], null);
        await hook.WaitForOutputAsync(line => line.StartsWith("not safe to stop", StringComparison.Ordinal), TestClient.CallTime);

        await cluster.StartAsync(2);
        Assert.Equal(0, await hook.WaitForExitAsync(TestClient.CallTime));
        Assert.Equal("safe to stop", hook.OutputLines[^1]);
        (await cluster.RunAsync("cluster safe-to-stop 1 --wait")).MustSucceed();
    }

    /// <summary>A deleted namespace takes the pods before their names, and the pod that is down never returns.</summary>
    [Fact]
    public async Task Hooks_end_once_every_reachable_node_waits_to_stop()
    {
        await using ThreeKafkaNodes cluster = await ThreeKafkaNodes.StartAsync();
        await cluster.KillAsync(2);
        await cluster.SettleAsync();
        await using var hook = ProgramRun.Start(ServerProcess.ProgramPath, ["pre-stop", "--http", cluster.Nodes[0]!.HttpAddress]);
        await Wait.UntilAsync(() => AreAllPeersWaitingAsync(cluster.Nodes[1]!));
        Assert.False(await AreAllPeersWaitingAsync(cluster.Nodes[0]!));

        _ = BeginWaitingAsync(cluster.Nodes[1]!);
        Assert.Equal(0, await hook.WaitForExitAsync(TestClient.CallTime));
        Assert.StartsWith("every reachable node is waiting to stop too", hook.OutputLines[^1], StringComparison.Ordinal);

        // A node waits only as long as its hook runs.
        await Wait.UntilAsync(async () => !await AreAllPeersWaitingAsync(cluster.Nodes[1]!));
    }

    [Fact]
    public async Task A_node_counts_for_the_others_while_it_waits_and_not_after_SIGTERM()
    {
        await using ThreeKafkaNodes cluster = await ThreeKafkaNodes.StartAsync("--node:stoptimeout", "60s");
        (await cluster.RunAsync("topic create scans -p 1 -r 1")).MustSucceed();
        (await cluster.RunAsync("produce scans", string.Join('\n', Enumerable.Repeat(new string('x', 900_000), 4)))).MustSucceed();
        await cluster.SettleAsync();
        var metadata = await cluster.MetadataAsync(0, "scans");
        int leaving = metadata.Topics[0].Partitions[0].LeaderId - 1;
        int staying = (leaving + 1) % 3;
        using var http = new HttpClient();
        async Task<bool> ProbePassesAsync() =>
            (await http.GetAsync(cluster.Nodes[staying]!.HttpUri("/healthz/safe-to-stop"))).IsSuccessStatusCode;

        _ = BeginWaitingAsync(cluster.Nodes[leaving]!);
        _ = BeginWaitingAsync(cluster.Nodes[(leaving + 2) % 3]!);
        await Wait.UntilAsync(() => AreAllPeersWaitingAsync(cluster.Nodes[staying]!));
        await Wait.UntilAsync(ProbePassesAsync);
        (await cluster.RunAsync($"cluster safe-to-stop {staying + 1} --wait")).MustSucceed();

        // The responses to a stalled reader keep the node in the stopping state, in which it still replicates.
        await using var narrow =
            GrpcChannel.ForAddress(cluster.Nodes[leaving]!.GrpcUri, new GrpcChannelOptions { StreamWindowBytes = 65_535 });
        using var read = narrow.ServerStreaming(
            ConsumerMethods.Read, new ReadRequest { Topic = "scans", From = new Position { Start = new Position.Types.Anchor() } });
        Assert.True(await read.ResponseStream.MoveNext());
        cluster.Nodes[leaving]!.Signal(15);
        await Wait.UntilAsync(async () =>
        {
            CliRun refused = await cluster.RunAsync($"cluster safe-to-stop {staying + 1}");
            return refused.Output.Contains("would have 1 of 3 replicas in sync", StringComparison.Ordinal);
        });

        Assert.False(await ProbePassesAsync());
        Assert.Equal((int)ExitCode.CheckWarning, (await cluster.RunAsync($"cluster safe-to-stop {staying + 1}")).ExitCode);
        Assert.Equal(3, (await cluster.MetadataAsync(staying)).Brokers.Length);
    }

    /// <summary>Deleting a pod again does not end its hook (kubernetes#83916). A restarted kubelet may run a second one.</summary>
    [Fact]
    public async Task A_release_ends_the_hooks_that_wait_and_no_later_one()
    {
        await using ThreeKafkaNodes cluster = await ThreeKafkaNodes.StartAsync();
        await cluster.KillAsync(2);
        await cluster.SettleAsync();
        string[] preStop = ["pre-stop", "--http", cluster.Nodes[0]!.HttpAddress];
        async Task<ProgramRun> StartWaitingHookAsync()
        {
            var hook = ProgramRun.Start(ServerProcess.ProgramPath, preStop);
            await hook.WaitForOutputAsync(line => line.StartsWith("not safe to stop", StringComparison.Ordinal), TestClient.CallTime);
            return hook;
        }

        ProgramResult early = await ServerProcess.RunAsync([.. preStop, "--release"]);
        Assert.Equal(1, early.ExitCode);
        Assert.Contains("nothing was released", early.Error, StringComparison.Ordinal);

        await using ProgramRun first = await StartWaitingHookAsync();
        await using ProgramRun second = await StartWaitingHookAsync();
        Assert.Equal(0, (await ServerProcess.RunAsync([.. preStop, "--release"])).ExitCode);
        foreach (ProgramRun hook in (ProgramRun[])[first, second])
        {
            Assert.Equal(0, await hook.WaitForExitAsync(TestClient.CallTime));
            Assert.StartsWith("released", hook.OutputLines[^1], StringComparison.Ordinal);
        }

        await using ProgramRun later = await StartWaitingHookAsync();
        await cluster.StartAsync(2);
        Assert.Equal(0, await later.WaitForExitAsync(TestClient.CallTime));
        Assert.Equal("safe to stop", later.OutputLines[^1]);
        Assert.Equal(1, (await ServerProcess.RunAsync([.. preStop, "--release"])).ExitCode);
    }

    /// <summary>Acts as a hook that waits until the node's process ends.</summary>
    private static Task<(bool? IsOk, string Text)> BeginWaitingAsync(ServerProcess node) =>
        ControlSocket.RequestAsync(node.HttpAddress, PreStopWaits.WaitRequest, Timeout.InfiniteTimeSpan);

    private static async Task<bool> AreAllPeersWaitingAsync(ServerProcess node)
    {
        var (areWaiting, text) = await ControlSocket.RequestAsync(node.HttpAddress, PreStopWaits.PeersWaitingRequest, TestClient.CallTime);
        return areWaiting ?? throw new InvalidOperationException(text);
    }
}
