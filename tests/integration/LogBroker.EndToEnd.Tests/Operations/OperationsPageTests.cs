namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// The commands of docs/operations/changing-nodes.md that change the nodes of a cluster, typed as printed by
/// tests/integration/operations/run.sh.
/// </summary>
public sealed class OperationsPageTests
{
    /// <summary>Only ends a hang. Beside other tests on two cores, the longer script takes more than eight minutes.</summary>
    private static readonly TimeSpan WaitLimit = TimeSpan.FromMinutes(20);

    [HeavyFact]
    [Guarantee("Planned changes lose nothing")]
    public Task Fault34_a_dead_machine_is_replaced_in_three_commands_and_another_may_fail_then() => TypeAsync("dead");

    [HeavyFact]
    public Task Machines_and_a_rack_are_added_and_removed_and_one_node_becomes_three_and_one_again() => TypeAsync("others");

    private static async Task TypeAsync(string part)
    {
        string configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        string script = Path.Combine(RepositoryRoot.Path, "tests/integration/operations/run.sh");
        await using var run = ProgramRun.Start("bash", [script, part], new() { ["CONFIGURATION"] = configuration });
        int code = await run.WaitForExitAsync(WaitLimit);
        Assert.True(code == 0, string.Join('\n', [.. run.OutputLines, .. run.ErrorLines]));
        if (run.OutputLines.FirstOrDefault(line => line.StartsWith("SKIP: ", StringComparison.Ordinal)) is { } reason)
        {
            Assert.Skip(reason);
        }

        Assert.StartsWith("PASS: ", run.OutputLines[^1], StringComparison.Ordinal);
    }
}
