using System.Text.Json;

namespace LogBroker.Features.Tests.Moves;

/// <summary>The commands that change a cluster, against real nodes.</summary>
[Collection(FourNodesDefinition.Name)]
public sealed class MoveCommandTests(FourNodes cluster)
{
    [Fact]
    public async Task A_plan_changes_nothing_until_it_is_applied()
    {
        await cluster.NewTopicAsync("planned", partitions: 2);
        JsonElement plan = await cluster.JsonAsync("reassign -t planned --to 2,3,4");
        Assert.False(plan.GetProperty("applied").GetBoolean());
        Assert.Equal(["2,3,4", "3,4,2"], plan.GetProperty("moves").EnumerateArray().Select(move => Ids(move, "toNodeIds")));
        JsonElement fourth = plan.GetProperty("nodes")[3];
        Assert.Equal(2, fourth.GetProperty("replicasAfter").GetInt32() - fourth.GetProperty("replicasBefore").GetInt32());
        Assert.True((await cluster.JsonAsync("moves")).GetProperty("atRest").GetBoolean());
        Assert.Equal("1,2,3 1,2,3", await cluster.ReplicasAsync("planned"));

        CliRun moved = (await cluster.RunAsync("reassign -t planned --to 2,3,4 --apply --wait")).MustSucceed();
        Assert.EndsWith("moved 2 partitions\n", moved.Error, StringComparison.Ordinal);
        await cluster.UntilOnAsync("planned", "2,3,4 3,4,2");
        CliRun read = (await CliRun.Of("consume", "planned", "-s", cluster.Server.Servers)).MustSucceed();
        Assert.Equal(["a", "b", "c"], read.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order());

        (await cluster.RunAsync("reassign -t planned --replicas 1 --apply --wait")).MustSucceed();
        await cluster.Server.SettleAsync();
        Assert.DoesNotContain(',', await cluster.ReplicasAsync("planned"));
    }

    [Fact]
    public async Task A_move_to_a_node_that_never_starts_reports_why_it_waits_and_can_be_cancelled()
    {
        await cluster.NewTopicAsync("stuck");
        await cluster.WithUnstartedNodeAsync(async added =>
        {
            Assert.Matches(@"^logbrokerd --node-id 9 --join 127\.0\.0\.1:\d+(,127\.0\.0\.1:\d+)*( --\S+ \S+)*\n$", added.Output);
            await Wait.UntilAsync(async () => (await cluster.RunAsync("health")).Output.Contains("node 9 was admitted and has never"));
            Assert.Equal("admitted", (await cluster.JsonAsync("status")).GetProperty("nodes")[4].GetProperty("state").GetString());

            const string Move = "reassign -t stuck -p 0 --to 1,2,9 --apply --wait";
            using var ctrlC = new CancellationTokenSource();
            Task<CliRun> interrupted = cluster.RunAsync(Move, ctrlC.Token);
            await Wait.UntilAsync(async () => (await cluster.JsonAsync("moves")).GetProperty("moves").EnumerateArray().Any(move =>
                move.GetProperty("topic").GetString() == "stuck" && move.GetProperty("state").GetString() == "waiting"
                && move.GetProperty("reason").GetString()!.Contains("node 9", StringComparison.Ordinal)));
            await ctrlC.CancelAsync();
            Assert.Equal(130, (await interrupted).ExitCode);
            Assert.False((await cluster.JsonAsync("moves")).GetProperty("atRest").GetBoolean());

            Assert.Contains("cancelled 1 move", (await cluster.RunAsync("cancel-moves -t stuck --wait")).MustSucceed().Error);
            Assert.Equal("1,2,3", await cluster.ReplicasAsync("stuck"));
        });
        (await cluster.RunAsync("health --wait-healthy")).MustSucceed();
    }

    [Fact]
    public async Task The_throttle_is_set_shown_and_lifted()
    {
        (await cluster.RunAsync("throttle 50MiB/s")).MustSucceed();
        Assert.Equal(50 << 20, (await cluster.JsonAsync("moves")).GetProperty("throttleBytesPerSecond").GetInt64());
        (await cluster.RunAsync("throttle off")).MustSucceed();
        Assert.Equal(0, (await cluster.JsonAsync("moves")).GetProperty("throttleBytesPerSecond").GetInt64());
    }

    [Fact]
    public async Task A_refused_command_reports_the_reason_and_changes_nothing()
    {
        await cluster.NewTopicAsync("kept");
        (string Line, int Exit, string Message)[] rows =
        [
            ("remove-node 1 -y", 4, "--move"),
            ("remove-node 1 --move", 2, "add --yes"),
            ("replace-node 1 4 --dry-run", 0, "nothing was changed"),
            ("replace-node 1 77 -y", 2, "77"),
            ("remove-node one", 2, "'one' is not a node id"),
            ("add-node 8 nowhere", 2, "is not HOST:PORT"),
            ("reassign -t kept --to 1,2,77 --apply", 2, "77"),
            ("reassign -t kept --to 1,2,2 --apply", 2, "node 2 is named twice"),
            ("reassign -t kept -p 5 --to 2,3,4 --apply", 3, "has no partition 5"),
            ("reassign -t absent --to 2,3,4 --apply", 3, "does not exist"),
            ("reassign -t kept --replicas 7 --apply", 2, "7"),
            ("reassign --to 2,3,4", 2, "--to needs --topic"),
            ("reassign -t kept -p 0", 2, "--partition needs"),
            ("reassign --wait", 2, "without --apply nothing moves"),
            ("cancel-moves -p 0", 2, "--partition needs --topic"),
            ("cancel-moves -t kept", 0, "there is no move to cancel"),
            ("throttle 0", 2, "off for no limit"),
            ("moves --watch -o json", 2, "use -o jsonl"),
        ];
        foreach ((string line, int exit, string message) in rows)
        {
            CliRun run = await cluster.RunAsync(line);
            Assert.True(
                run.ExitCode == exit && run.Error.Contains(message, StringComparison.Ordinal), $"{line}: {run.ExitCode} {run.Error}");
        }

        Assert.True((await cluster.Client.Cluster.ListMovesAsync()).IsAtRest);
        Assert.Equal("1,2,3", await cluster.ReplicasAsync("kept"));
    }

    private static string Ids(JsonElement move, string name) => string.Join(',', move.GetProperty(name).EnumerateArray());
}
