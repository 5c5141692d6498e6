using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>The load programs that speak Kafka's protocol: Kafka's own tools, franz-go in kgo-bench, and Confluent.Kafka.</summary>
/// <param name="kafkaHome">An unpacked distribution of 4.2 or later (<c>--kafka-home</c>); null when none was given.</param>
/// <param name="kgoBenchFile">The kgo-bench program (<c>--kgo-bench</c>); null when none was given.</param>
internal sealed class KafkaClients(string? kafkaHome, string? kgoBenchFile)
{
    /// <summary>The one that runs a scenario, if any: franz-go where it can, because it gets more out of either broker.</summary>
    public IReadOnlyList<string> For(Scenario scenario)
    {
        if (scenario.HasTls)
        {
            return [ConfluentLoad.ClientName]; // kgo-bench has no TLS
        }

        bool isDefaults = DefaultsLoads.IsFor(scenario);
        if (kafkaHome == null && isDefaults && DefaultsLoads.HasBacklog(scenario))
        {
            return []; // Kafka's own producer writes the backlog
        }

        if (kgoBenchFile != null && (isDefaults || KgoLoads.CanRun(scenario)))
        {
            return [KgoLoads.Client];
        }

        return kafkaHome != null && (isDefaults || JavaLoads.CanRun(scenario)) ? [JavaLoads.Client] : [];
    }

    /// <summary>Says which clients are missing for these scenarios, and what follows from that.</summary>
    public IEnumerable<string> NoticesFor(IReadOnlyList<Scenario> scenarios)
    {
        if (kgoBenchFile == null && scenarios.Any(s => DefaultsLoads.IsFor(s) || KgoLoads.CanRun(s)))
        {
            yield return "franz-go: there is no kgo-bench (install Go, or give --kgo-bench FILE). Kafka's Java tools run in its place: "
                + "they may get less out of a broker, and measure latency only to the acknowledgement, in whole milliseconds";
        }
    }

    /// <summary>A broker with these clients, ready for a load.</summary>
    /// <param name="broker">The broker, which runs.</param>
    /// <param name="version">Its version.</param>
    /// <param name="configuration">How it is set up, in a line.</param>
    /// <param name="dataDirectory">Where the tools may put their files.</param>
    /// <param name="processes">Starts the tools.</param>
    public RunningKafka Attach(KafkaBroker broker, string version, string configuration, string dataDirectory, IProcessStarter processes)
    {
        string home = kafkaHome == null ? "" : Path.GetFullPath(kafkaHome);
        var tools = new JavaTools(home, broker, dataDirectory, processes);
        KgoLoads? kgo = kgoBenchFile == null ? null : new KgoLoads(broker, Path.GetFullPath(kgoBenchFile), processes);
        IDefaultsClient client = kgo == null ? new JavaDefaultsClient(broker, tools) : new KgoDefaultsClient(broker, kgo);
        return new RunningKafka(version, configuration, broker, tools, kgo)
        {
            Defaults = new DefaultsLoads(broker, client, tools, dataDirectory),
            Confluent = new ConfluentProcess(broker, dataDirectory, processes),
        };
    }
}
