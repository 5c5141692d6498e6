namespace LogBroker.Chaos;

/// <summary>The command line of the long run with all features.</summary>
internal static class SoakProgram
{
    private const string Usage = """
        Uses all features at once on three nodes, and kills node 2 or 3 every few minutes. Checks what clients saw, and that node 1
        needs no more memory, descriptors, mappings or threads at the end than in the middle.

          --soak
          --seconds N      how long it runs; default 3600. Growth is judged from 1800 on: a younger node is still warming up
          --seed N         the jobs, and which node is killed when; default: random
          --report FILE    where the report goes, as Markdown; default: the output
          --directory DIR  where logs and data lie; default: a temporary directory, removed at the end
        """;

    /// <summary>Returns the exit code: 0 when the run was clean.</summary>
    public static async Task<int> RunAsync(string[] args)
    {
        var command = new RunCommand(
            new() { ["--seconds"] = "3600", ["--seed"] = $"{Random.Shared.Next(1_000_000)}", ["--report"] = "", ["--directory"] = "" });
        if (!command.TryRead(args, Usage))
        {
            return 2;
        }

        string? directory = command.Path("--directory") is { } path ? Directory.CreateDirectory(path).FullName : null;
        TimeSpan time = TimeSpan.FromSeconds(command.Number("--seconds"));
        return await command.RunAsync(stop => SoakRun.RunAsync(command.Number("--seed"), time, directory, stop));
    }
}
