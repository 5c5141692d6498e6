using System.Text.RegularExpressions;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>Runs the commands of the guide as they are printed, with the addresses of two brokers.</summary>
public sealed class MirrorGuideTests : TwoClusters
{
    private const string StandbyHeading = "## A standby cluster";

    private static readonly string[] Guide = File.ReadAllLines(Path.Combine(RepositoryRoot.Path, "docs", "guides", "moving-from-kafka.md"));

    private readonly List<(Task<CliRun> Running, CancellationTokenSource CtrlC)> _mirrors = [];

    [HeavyFact]
    public async Task Moving_from_Kafka()
    {
        await SucceedAsync("consume orders -g billing --from start -n 2 -s east:7070");
        await SucceedAsync("quota set user=shop producer_byte_rate=1MiB -s east:7070");
        await TypeAsync(Guide.TakeWhile(line => line != StandbyHeading), new() { ["5. Switch"] = () => ProduceAsync("east", "d") });
        await ProduceAsync("west", "e");
        Assert.Equal("2 c\n3 d\n4 e\n", await ConsumeAsync("west", "-g billing -n 3"));
        Assert.Contains("shop", (await SucceedAsync("quota list -s west:7070")).Output);
    }

    [HeavyFact]
    public async Task A_standby_cluster()
    {
        await SucceedAsync("consume orders -g billing --from start -n 1 -s east:7070");
        await TypeAsync(Guide.SkipWhile(line => line != StandbyHeading), new()
        {
            ["The way back"] = async () =>
            {
                await ProduceAsync("west", "d");
                Assert.Equal("1 b\n", await ConsumeAsync("west", "-g billing -n 1"));
            },
            ["The forced switch"] = async () =>
            {
                Assert.Equal("2 c\n", await ConsumeAsync("east", "-g billing -n 1"));
                await ProduceAsync("east", "lost");
                await East.Nodes[0].KillAsync();
            },
            ["The way back after a forced switch"] = async () =>
            {
                await ProduceAsync("west", "e");
                await East.Nodes[0].StartAsync();
                CliRun refused = await RunAsync("mirror run west:9092 -s east:7070 --convert-existing --until-caught-up");
                Assert.Equal(8, refused.ExitCode);
                Assert.Contains("at offset 4, only the target has a record", refused.Error);
            },
        });
        Assert.Equal("0 a\n1 b\n2 c\n3 d\n1000000004 e\n", await ConsumeAsync("east"));
    }

    private async Task TypeAsync(IEnumerable<string> lines, Dictionary<string, Func<Task>> beforeSections)
    {
        string properties = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(properties, "security.protocol=PLAINTEXT\n");
            foreach (string line in lines)
            {
                if (line.StartsWith('#') && beforeSections.Remove(line.TrimStart('#', ' '), out Func<Task>? prepare))
                {
                    await prepare();
                }
                else if (line.StartsWith("logbroker ", StringComparison.Ordinal))
                {
                    await TypeLineAsync(line["logbroker ".Length..].Replace("kafka1", "east").Replace("logbroker1", "west")
                        .Replace("--metrics 9404", "--metrics 0").Replace("source.properties", properties));
                }
            }

            Assert.Empty(beforeSections);
        }
        finally
        {
            File.Delete(properties);
            await StopMirrorsAsync();
        }
    }

    private async Task TypeLineAsync(string line)
    {
        if (Regex.IsMatch(line, "^mirror run (?!.*--until-caught-up)"))
        {
            var ctrlC = new CancellationTokenSource();
            _mirrors.Add((RunAsync(line, ctrlC.Token), ctrlC));
            return;
        }

        if (_mirrors.Count > 0)
        {
            await Wait.UntilAsync(async () => await ConsumeAsync("east") == await ConsumeAsync("west"));
        }

        await SucceedAsync(line);
        await (line.StartsWith("mirror promote", StringComparison.Ordinal) ? StopMirrorsAsync() : Task.CompletedTask);
    }

    private async Task StopMirrorsAsync()
    {
        foreach ((Task<CliRun> running, CancellationTokenSource ctrlC) in _mirrors)
        {
            await ctrlC.CancelAsync();
            Assert.Matches("the same command resumes the copy|its topics were promoted", (await running).MustSucceed().Error);
        }

        _mirrors.Clear();
    }
}
