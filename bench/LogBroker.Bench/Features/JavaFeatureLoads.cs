using System.Globalization;
using LogBroker.Bench.Load;
using LogBroker.Bench.Machine;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Kafka;

namespace LogBroker.Bench.Features;

/// <summary>Runs FeatureLoads.java, a small program on Kafka's Java client that is compiled for each broker.</summary>
internal sealed class JavaFeatureLoads(string home, KafkaBroker broker, string dataDirectory, IProcessStarter processes)
{
    private const string Program = "FeatureLoads";

    public static bool HasCompiler => Java("javac") is not null;

    private string Classes => Path.Combine(broker.SharedDirectory ?? dataDirectory, "classes");

    private string Libraries => Path.Combine(home, "libs", "*");

    /// <exception cref="BenchException">That failed.</exception>
    public async Task CompileAsync(CancellationToken cancellationToken)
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

    /// <summary>Runs a mode of the program. Further options add to the scenario's.</summary>
    public async Task<ClientResult> RunAsync(string mode, Scenario scenario, string[] further, CancellationToken cancellationToken)
    {
        string[] options =
        [
            $"servers={broker.Address}", $"topic={broker.Target.TopicPrefix}", $"client={JavaLoads.Client}",
            $"members={Text(scenario.Consumers)}", $"rate={Text(scenario.RecordsPerSecond)}", $"size={Text(scenario.ValueBytes)}",
            $"warmupMs={Text((long)scenario.Warmup.TotalMilliseconds)}", $"durationMs={Text((long)scenario.Duration.TotalMilliseconds)}",
            $"batchBytes={Text(scenario.BatchBytesMax)}", $"lingerMs={Text((long)scenario.Linger.TotalMilliseconds)}",
            $"bufferBytes={Text(scenario.InFlightBytesMax)}", .. further,
        ];
        FinishedProcess finished = await processes.RunAsync(Java("java")!, Arguments(mode, options), cancellationToken: cancellationToken);
        return LoadJson.ReadLastLine<ClientResult>(finished.StandardOutput) with { CommandLine = CommandLine(mode, options) };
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
}
