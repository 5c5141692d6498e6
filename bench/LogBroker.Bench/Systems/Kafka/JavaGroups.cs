using System.Globalization;
using System.Text.RegularExpressions;
using LogBroker.Bench.Load;
using LogBroker.Bench.Machine;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>
/// The loads for which Kafka has no tool of its own: groups and keys, with a small program on Kafka's
/// Java client that is compiled for each broker. It needs <c>javac</c>.
/// </summary>
internal sealed partial class JavaGroups(string home, KafkaBroker broker, string dataDirectory, IProcessStarter processes)
{
    /// <summary>The classic group protocol, the client's default.</summary>
    public const string Client = "java";

    /// <summary>The protocol of KIP-848, in which the broker assigns, as with us.</summary>
    public const string Kip848Client = "java-kip848";

    private const string Program = "GroupLoads";
    private static readonly TimeSpan CompactionLimit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    public static bool HasCompiler => Java("javac") is not null;

    private string Classes => Path.Combine(broker.SharedDirectory ?? dataDirectory, "classes");

    /// <summary>Whether a scenario is for this program rather than for Kafka's tools.</summary>
    public static bool IsFor(Scenario scenario) => scenario.Kind is LoadKind.Rebalance or LoadKind.Compaction
        || scenario is { Kind: LoadKind.FixedRate, Groups: > 0 };

    /// <summary>Its clients for such a scenario; none without a compiler.</summary>
    public static IReadOnlyList<string> ClientsFor(Scenario scenario) => !HasCompiler ? []
        : scenario.Kind == LoadKind.Rebalance ? [Client, Kip848Client]
        : [Client];

    /// <summary>Compiles it.</summary>
    /// <exception cref="BenchException">That failed.</exception>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        if (File.Exists(Path.Combine(Classes, Program + ".class")))
        {
            return;
        }

        string sources = Path.Combine(AppContext.BaseDirectory, "Java");
        await processes.RunAsync(
            Java("javac")!,
            ["-d", Classes, "-cp", Libraries, .. Directory.EnumerateFiles(sources, "*.java").Order(StringComparer.Ordinal)],
            cancellationToken: cancellationToken);
    }

    /// <summary>Writes the log that is to be compacted. Each key's newest value must survive.</summary>
    public Task<ClientResult> PreloadAsync(string topic, Scenario scenario, CancellationToken cancellationToken) =>
        LoadAsync("keyed", topic, Client, scenario, cancellationToken);

    /// <summary>Runs the load.</summary>
    public async Task<ClientResult> RunAsync(string topic, string client, Scenario scenario, CancellationToken cancellationToken)
    {
        if (scenario.Kind == LoadKind.Compaction)
        {
            return await CompactAsync(topic, scenario, cancellationToken);
        }

        if (scenario.Kind != LoadKind.Rebalance)
        {
            return await LoadAsync("fanout", topic, client, scenario, cancellationToken) with
            {
                Remark = "producer and all groups in one JVM; classic group protocol, the client's default",
            };
        }

        ClientResult result =
            await LoadAsync(scenario.Step.ToString().ToLowerInvariant(), topic, client, scenario, cancellationToken);
        return result with
        {
            Remark = client == Kip848Client
                ? "group.protocol=consumer" + (scenario.Step == GroupStep.Death ? ", the session timeout is the broker's" : "")
                : "group.protocol=classic, with Kafka's default wait of 3 s for more members when an empty group is joined",
        };
    }

    /// <summary>Compares the newest value of each key with what was written.</summary>
    public async Task<VerifyResult> VerifyAsync(
        string topic, Scenario scenario, ClientResult written, CancellationToken cancellationToken)
    {
        ClientResult found = await LoadAsync("fold", topic, Client, scenario, cancellationToken);
        return VerifyLoad.Compare(written, found.RecordsAcknowledged ?? 0, found.ValuesChecksum ?? 0);
    }

    /// <summary>The options of the program.</summary>
    internal static IReadOnlyList<string> Options(string address, string topic, string client, Scenario scenario) =>
    [
        $"servers={address}", $"topic={topic}", $"client={client}", $"protocol={(client == Kip848Client ? "consumer" : "classic")}",
        $"partitions={Text(scenario.Partitions)}", $"members={Text(scenario.Consumers)}", $"groups={Text(scenario.Groups)}",
        $"repeats={Text(scenario.RepeatsOfRivals)}", $"rate={Text(scenario.RecordsPerSecond)}", $"size={Text(scenario.ValueBytes)}",
        $"keys={Text(scenario.Keys)}", $"records={Text(scenario.PreloadBytes / scenario.ValueBytes)}",
        $"warmupMs={Text((long)scenario.Warmup.TotalMilliseconds)}", $"durationMs={Text((long)scenario.Duration.TotalMilliseconds)}",
        $"batchBytes={Text(scenario.BatchBytesMax)}", $"lingerMs={Text((long)scenario.Linger.TotalMilliseconds)}",
        $"bufferBytes={Text(scenario.InFlightBytesMax)}",
        .. scenario.Step == GroupStep.Death
            ? (IEnumerable<string>)[$"sessionMs={Text((long)GroupScenarios.SessionTimeout.TotalMilliseconds)}"]
            : [],
    ];

    /// <summary>Parses the size and duration that Kafka's cleaner logs for a partition; null if it has not finished.</summary>
    internal static (double Megabytes, double Seconds)? Cleaned(string output, string topic)
    {
        int at = output.IndexOf($"cleaned log {topic}-0 ", StringComparison.Ordinal);
        Match match = at < 0 ? Match.Empty : Processed().Match(output, at);
        return match.Success ? (Number(match.Groups[1]), Number(match.Groups[2])) : null;

        static double Number(Group group) =>
            double.Parse(group.ValueSpan, NumberStyles.Float | NumberStyles.AllowThousands, CultureInfo.InvariantCulture);
    }

    private string Libraries => Path.Combine(home, "libs", "*");

    private async Task<ClientResult> CompactAsync(string topic, Scenario scenario, CancellationToken cancellationToken)
    {
        await LoadAsync("dirty", topic, Client, scenario, cancellationToken);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(CompactionLimit);
        while (true)
        {
            if (Cleaned(broker.OutputTail, topic) is { } cleaned)
            {
                long bytes = (long)(cleaned.Megabytes * 1024 * 1024);
                return new ClientResult
                {
                    Client = Client,
                    Compacted = new Throughput(0, bytes, cleaned.Seconds),
                    Remark = "bytes and seconds as Kafka's cleaner logs them, in tenths of a second, its wait for work not included",
                };
            }

            if (limit.IsCancellationRequested)
            {
                cancellationToken.ThrowIfCancellationRequested();
                throw new BenchException($"Kafka's cleaner did nothing within {CompactionLimit.TotalSeconds:0} s: {broker.OutputTail}");
            }

            await Task.Delay(PollInterval, cancellationToken);
        }
    }

    /// <summary>Runs a mode of the program. Further options add to the scenario's, or replace them.</summary>
    public async Task<ClientResult> LoadAsync(
        string mode, string topic, string client, Scenario scenario, CancellationToken cancellationToken, params string[] further)
    {
        IReadOnlyList<string> options = [.. Options(broker.Address, topic, client, scenario), .. further];
        FinishedProcess finished = await processes.RunAsync(Java("java")!, Arguments(mode, options), cancellationToken: cancellationToken);
        return LoadJson.ReadLastLine<ClientResult>(finished.StandardOutput) with
        {
            CommandLine = CommandLine(mode, options).Replace(dataDirectory, "DIR", StringComparison.Ordinal),
        };
    }

    private string[] Arguments(string mode, IReadOnlyList<string> options) =>
        [.. JvmOptions.For(JvmOptions.ClientHeapMegabytes), "-cp", Classes + ":" + Libraries, Program, mode, .. options];

    private static string CommandLine(string mode, IReadOnlyList<string> options) =>
        $"java -Xmx{JvmOptions.ClientHeapMegabytes}m {Program} {mode} {string.Join(' ', options)}";

    private static string? Java(string program)
    {
        string? javaHome = Environment.GetEnvironmentVariable("JAVA_HOME");
        string? there = string.IsNullOrEmpty(javaHome) ? ProgramPath.Find(program) : Path.Combine(javaHome, "bin", program);
        return File.Exists(there) ? there : null;
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    [GeneratedRegex(@"([\d.,]+) MB of log processed in ([\d.,]+) seconds")]
    private static partial Regex Processed();
}
