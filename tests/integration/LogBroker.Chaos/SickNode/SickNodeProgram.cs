using System.Globalization;

namespace LogBroker.Chaos;

/// <summary>The command line of the test with one degraded node.</summary>
internal static class SickNodeProgram
{
    private const string Usage = """
        One node of three is sick, in one way after the other. Records must keep flowing through every partition, from producers to
        consumer groups of the SDK and of Confluent.Kafka. Needs a C compiler.

          --sick-node
          --seed N         which node gets which fault; default: the time
          --only TEXT      only the faults whose name has this part, such as "cut off" or "hang"
          --report FILE    where the report goes, as Markdown; default: the output
          --directory DIR  where logs and data lie; default: a temporary directory, removed at the end
        """;

    /// <summary>Returns the exit code: 0 when the run was clean.</summary>
    public static async Task<int> RunAsync(string[] args)
    {
        string seed = (DateTime.UtcNow.Ticks % 1_000_000).ToString(CultureInfo.InvariantCulture);
        var command = new RunCommand(new() { ["--seed"] = seed, ["--only"] = "", ["--report"] = "", ["--directory"] = "" });
        return !command.TryRead(args, Usage) ? 2 : await command.RunAsync(stop => SickNodeRun.RunAsync(
            command.Number("--seed"),
            command["--only"],
            command.Path("--directory") is { } path ? Directory.CreateDirectory(path).FullName : null,
            stop));
    }
}
