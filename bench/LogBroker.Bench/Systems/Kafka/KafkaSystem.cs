using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems.Warm;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>Apache Kafka, one node or several.</summary>
/// <param name="kafkaHome">An unpacked distribution of 4.2 or later (<c>--kafka-home</c>); null when none was given.</param>
/// <param name="kgoBenchFile">The kgo-bench program (<c>--kgo-bench</c>); null when none was given.</param>
internal sealed class KafkaSystem(string? kafkaHome, string? kgoBenchFile) : IBenchedSystem, IBrokerLender
{
    private const string ClientsJar = "kafka-clients-";

    private readonly KafkaClients _clients = new(kafkaHome, kgoBenchFile);

    public string Name => "kafka";

    /// <summary>Without them, every run starts a broker of its own.</summary>
    public WarmBrokers? WarmBrokers { get; init; }

    public string? WhyAbsent()
    {
        if (kafkaHome == null)
        {
            return "no Kafka was given (--kafka-home DIR)";
        }

        if (!File.Exists(Path.Combine(kafkaHome, "bin", "kafka-server-start.sh")))
        {
            return $"{kafkaHome} holds no Kafka: there is no bin/kafka-server-start.sh";
        }

        if (kgoBenchFile != null && !File.Exists(kgoBenchFile))
        {
            return $"there is no kgo-bench at {kgoBenchFile}";
        }

        return HasJava() ? null : "Kafka needs Java, and there is none in JAVA_HOME or PATH; install a JDK, version 17 or later";
    }

    public IReadOnlyList<string> ClientsFor(Scenario scenario) => scenario.ComparesClients ? [] : _clients.For(scenario);

    public IEnumerable<string> NoticesFor(IReadOnlyList<Scenario> scenarios) => _clients.NoticesFor(scenarios);

    public async Task<IRunningSystem> StartAsync(
        string dataDirectory, Scenario scenario, IProcessStarter processes, CancellationToken cancellationToken)
    {
        if (WhyAbsent() is { } reason)
        {
            throw new BenchException(reason);
        }

        string home = Path.GetFullPath(kafkaHome!);
        string data = Path.GetFullPath(dataDirectory);
        KafkaBroker broker = await BorrowAsync(scenario, cancellationToken)
            ?? await KafkaBroker.StartAsync(home, data, scenario, processes, cancellationToken);
        string durability = scenario.Class == DurabilityClass.B ? "flush.messages=1" : "Kafka's own flushing";
        string nodes = scenario.Nodes == 1
            ? "one node, heap 1 GiB"
            : $"{scenario.Nodes} combined nodes, heap {KafkaBroker.HeapMegabytes(scenario)} MiB each, "
                + $"replication factor {scenario.Replicas}, min.insync.replicas {(scenario.Replicas / 2) + 1}";
        string configuration = $"KRaft, {nodes}, {durability}, acks=all, no compression, one partition of committed offsets"
            + $", retention checked every {new BrokerSetup(scenario).RetentionCheckSeconds} s, deleted files removed after 0.1 s";
        return _clients.Attach(broker, VersionIn(home), configuration, data, processes);
    }

    public async Task<KafkaBroker?> BorrowAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        if (WarmBrokers is null)
        {
            return null;
        }

        string home = Path.GetFullPath(kafkaHome!);
        WarmBroker? broker = await WarmBrokers.GetAsync(
            Name,
            scenario,
            (directory, processes) => KafkaBroker.StartAsync(home, directory, scenario, processes, cancellationToken),
            cancellationToken);
        return broker?.Lend(KafkaProperties.Topic(scenario.Class));
    }

    /// <summary>Reads the version from the client jar's name, because running a tool would cost a JVM start.</summary>
    internal static string VersionIn(string home)
    {
        string libraries = Path.Combine(home, "libs");
        string? jar = Directory.Exists(libraries)
            ? Directory.EnumerateFiles(libraries, ClientsJar + "*.jar").Order(StringComparer.Ordinal).FirstOrDefault()
            : null;
        return jar == null ? "unknown" : Path.GetFileNameWithoutExtension(jar)[ClientsJar.Length..];
    }

    private static bool HasJava()
    {
        string? javaHome = Environment.GetEnvironmentVariable("JAVA_HOME");
        if (!string.IsNullOrEmpty(javaHome))
        {
            return File.Exists(Path.Combine(javaHome, "bin", "java"));
        }

        string path = Environment.GetEnvironmentVariable("PATH") ?? "";
        return path.Split(Path.PathSeparator).Any(directory => directory.Length > 0 && File.Exists(Path.Combine(directory, "java")));
    }
}
