namespace LogBroker.Chaos;

/// <summary>The command line of the test of a hosted service.</summary>
internal static class ServiceProgram
{
    private const string Usage = """
        Kills nodes under two instances of a service that know only a load balancer, and restarts the instances. Then it freezes a
        node. No order whose flush succeeded may be missing, and none may be handled twice.

          --service
          --rounds N       kills, each followed by a restart of an instance; default 4
          --seed N         which node is killed when; default: random
          --report FILE    where the report goes, as Markdown; default: the output
        """;

    /// <summary>Returns the exit code: 0 when the run was clean.</summary>
    public static async Task<int> RunAsync(string[] args)
    {
        var command = new RunCommand(new() { ["--rounds"] = "4", ["--seed"] = $"{Random.Shared.Next(1_000_000)}", ["--report"] = "" });
        return command.TryRead(args, Usage)
            ? await command.RunAsync(stop => ServiceRun.RunAsync(command.Number("--seed"), command.Number("--rounds"), stop))
            : 2;
    }
}
