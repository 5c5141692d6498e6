using System.Globalization;

namespace LogBroker.Chaos;

/// <summary>The command line of the membership change test.</summary>
internal static class MembershipProgram
{
    private const string Usage = """
        Nodes are added, replaced and removed and partitions move, by a seed, while one node at a time is killed or cut off; then checkers
        over everything that writers, a reader and a consumer group saw.

          --membership
          --seconds N      how long changes are made; default 300
          --seed N         what is done, in which order; default: the time
          --clients X      sdk; mixed: the group has members of Confluent.Kafka too; default sdk
          --report FILE    where the report goes, as Markdown; default: the output
          --directory DIR  where logs and data lie; default: a temporary directory, removed at the end
        """;

    /// <summary>Returns the exit code: 0 when the run was clean.</summary>
    /// <param name="args">The arguments after <c>--membership</c>.</param>
    public static async Task<int> RunAsync(string[] args)
    {
        var command = new RunCommand(new Dictionary<string, string>
        {
            ["--seconds"] = "300",
            ["--seed"] = (DateTime.UtcNow.Ticks % 1_000_000).ToString(CultureInfo.InvariantCulture),
            ["--clients"] = "sdk",
            ["--report"] = "",
            ["--directory"] = "",
        });
        if (!command.TryRead(args, Usage))
        {
            return 2;
        }

        if (command["--clients"] is not ("sdk" or "mixed"))
        {
            Console.Error.WriteLine(Usage);
            return 2;
        }

        var settings = new StormSettings
        {
            Seed = command.Number("--seed"),
            Time = TimeSpan.FromSeconds(command.Number("--seconds")),
            NodesCount = NodeNetwork.NodesCount,
            Directory = command.Path("--directory") is { } path ? Directory.CreateDirectory(path).FullName : null,
            MemberKinds = command["--clients"] == "mixed" ? StormSettings.Mixed : StormSettings.Sdk,
            SessionSeconds = 15,
            Readers = 1,
        };
        string words = $"--membership --seconds {command["--seconds"]} --seed {settings.Seed} --clients {command["--clients"]}";
        Console.Error.WriteLine(words);
        return await command.RunAsync(async stop =>
        {
            var (outcome, tally, pauses) = await MembershipRun.RunAsync(settings, Console.Error, stop);
            return (MembershipReport.Of(settings, outcome, tally, pauses, $"tests/integration/chaos/run.sh {words}"), outcome.IsValid);
        });
    }
}
