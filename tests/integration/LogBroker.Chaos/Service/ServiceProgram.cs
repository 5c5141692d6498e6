namespace LogBroker.Chaos;

/// <summary>The command line of the test of a hosted service.</summary>
internal static class ServiceProgram
{
    private const string Usage = """
        Kills nodes under two instances of a service that know only a load balancer, and restarts the instances. Then it freezes a
        node. No order whose flush succeeded may be missing, and none may be handled twice unless its member logged a lost session.

          --service
          --rounds N       kills, each followed by a restart of an instance; default 4
          --seed N         which node is killed when; default: random
          --report FILE    where the report goes, as Markdown; default: the output
          --directory DIR  where logs and data lie; default: a temporary directory, removed if the run is clean
        """;

    /// <summary>Returns the exit code: 0 when the run was clean.</summary>
    public static async Task<int> RunAsync(string[] args)
    {
        var command = new RunCommand(new Dictionary<string, string>
        {
            ["--rounds"] = "4",
            ["--seed"] = $"{Random.Shared.Next(1_000_000)}",
            ["--report"] = "",
            ["--directory"] = "",
        });
        if (!command.TryRead(args, Usage))
        {
            return 2;
        }

        string? given = command.Path("--directory");
        DirectoryInfo directory = given is null ? Directory.CreateTempSubdirectory("logbroker-service-") : Directory.CreateDirectory(given);
        Console.Error.WriteLine($"the logs of all nodes and members are in {directory.FullName}, and stay there if the run fails");
        int exitCode = await command.RunAsync(
            stop => ServiceRun.RunAsync(command.Number("--seed"), command.Number("--rounds"), directory.FullName, stop));
        if (exitCode == 0 && given is null)
        {
            directory.Delete(recursive: true);
        }

        return exitCode;
    }
}
