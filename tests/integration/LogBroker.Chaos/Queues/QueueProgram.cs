namespace LogBroker.Chaos;

/// <summary>The command line of the test of a work queue.</summary>
internal static class QueueProgram
{
    private const string Usage = """
        Kills the workers of a queue and its three nodes. Every job must end accepted or dead-lettered, once and in the order of its key.
        Java's share consumer joins if KAFKA_HOME names an unpacked Kafka 4.2 or later.

          --queues
          --seconds N      how long processes are killed, at least; default 20
          --seed N         the jobs, and what is killed when; default: random
          --report FILE    where the report goes, as Markdown; default: the output
          --directory DIR  where logs and data lie; default: a temporary directory, removed at the end
        """;

    /// <summary>Returns the exit code: 0 when the run was clean.</summary>
    public static async Task<int> RunAsync(string[] args)
    {
        var command = new RunCommand(
            new() { ["--seconds"] = "20", ["--seed"] = $"{Random.Shared.Next(1_000_000)}", ["--report"] = "", ["--directory"] = "" });
        if (!command.TryRead(args, Usage))
        {
            return 2;
        }

        string? directory = command.Path("--directory") is { } path ? Directory.CreateDirectory(path).FullName : null;
        TimeSpan time = TimeSpan.FromSeconds(command.Number("--seconds"));
        return await command.RunAsync(stop => QueueRun.RunAsync(command.Number("--seed"), time, directory, stop));
    }
}
