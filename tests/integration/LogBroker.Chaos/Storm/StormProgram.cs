using System.Globalization;

namespace LogBroker.Chaos;

/// <summary>The command line of the rebalance storm test.</summary>
internal static class StormProgram
{
    private const string Usage = """
        Consumers of a group as processes, killed, paused, added and stopped by a seed while others write and brokers are killed; then a
        checker over everything that the group and its members said.

          --storm
          --seconds N      how long the storm is; default 300
          --seed N         what is done, in which order; default: the time
          --nodes N        1 or 3 brokers; default 3
          --clients X      sdk; mixed: members of Confluent.Kafka too; classic: only those, in Kafka's classic protocol; default sdk
          --report FILE    where the report goes, as Markdown; default: the output
          --directory DIR  where logs and data lie; default: a temporary directory, removed unless the checks fail
        """;

    private static readonly Dictionary<string, IReadOnlyList<MemberKind>> Kinds = new()
    {
        ["sdk"] = StormSettings.Sdk,
        ["mixed"] = StormSettings.Mixed,
        ["classic"] = [MemberKind.KafkaClassic],
    };

    /// <summary>Returns the exit code: 0 when the run was clean.</summary>
    /// <param name="args">The arguments after <c>--storm</c>.</param>
    public static async Task<int> RunAsync(string[] args)
    {
        var command = new RunCommand(new Dictionary<string, string>
        {
            ["--seconds"] = "300",
            ["--seed"] = (DateTime.UtcNow.Ticks % 1_000_000).ToString(CultureInfo.InvariantCulture),
            ["--nodes"] = "3",
            ["--clients"] = "sdk",
            ["--report"] = "",
            ["--directory"] = "",
        });
        if (!command.TryRead(args, Usage))
        {
            return 2;
        }

        if (command["--nodes"] is not ("1" or "3") || !Kinds.TryGetValue(command["--clients"], out var kinds))
        {
            Console.Error.WriteLine(Usage);
            return 2;
        }

        string? directory = command.Path("--directory");
        if (directory is not null)
        {
            Directory.CreateDirectory(directory);
        }

        var settings = new StormSettings
        {
            Seed = command.Number("--seed"),
            Time = TimeSpan.FromSeconds(command.Number("--seconds")),
            NodesCount = command.Number("--nodes"),
            Directory = directory,
            MemberKinds = kinds,
        };
        return await command.RunAsync(async stop =>
        {
            var (outcome, fired) = await StormRun.RunAsync(settings, Console.Error, stop);
            string words = $"--storm --seconds {settings.Time.TotalSeconds:0} --seed {settings.Seed} --nodes {settings.NodesCount} "
                + $"--clients {command["--clients"]}";
            return (StormReport.Of(settings, outcome, fired, $"tests/integration/chaos/run.sh {words}"), outcome.IsValid);
        });
    }
}
