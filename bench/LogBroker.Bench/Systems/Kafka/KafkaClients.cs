using LogBroker.Bench.Plan;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>The load programs that speak Kafka's protocol: <c>java</c>, Kafka's own tools, and <c>franz-go</c> in kgo-bench.</summary>
/// <param name="kafkaHome">An unpacked distribution of 4.2 or later (<c>--kafka-home</c>); null when none was given.</param>
/// <param name="kgoBenchFile">The kgo-bench program (<c>--kgo-bench</c>); null when none was given.</param>
internal sealed class KafkaClients(string? kafkaHome, string? kgoBenchFile)
{
    /// <summary>Those that can run a scenario.</summary>
    public IReadOnlyList<string> For(Scenario scenario)
    {
        if (DefaultsLoads.IsFor(scenario))
        {
            // Kafka's own producer writes the backlog and the backfill.
            if (kafkaHome == null && (kgoBenchFile == null || DefaultsLoads.HasBacklog(scenario) || scenario.BackfillPartitions > 0))
            {
                return [];
            }

            return [kgoBenchFile == null ? JavaLoads.Client : KgoLoads.Client];
        }

        if (JavaGroups.IsFor(scenario))
        {
            return JavaGroups.ClientsFor(scenario);
        }

        bool hasKgo = kgoBenchFile != null && KgoLoads.CanRun(scenario);
        List<string> clients = [];

        // Kafka's own tool measures no end-to-end latency, so at a fixed rate it runs only in place of franz-go.
        if (kafkaHome != null && JavaLoads.CanRun(scenario) && !(hasKgo && scenario.Kind == LoadKind.FixedRate))
        {
            clients.Add(JavaLoads.Client);
        }

        if (hasKgo)
        {
            clients.Add(KgoLoads.Client);
        }

        return clients;
    }

    /// <summary>Says which clients are missing for these scenarios, and what follows from that.</summary>
    public IEnumerable<string> NoticesFor(IReadOnlyList<Scenario> scenarios)
    {
        if (kgoBenchFile == null)
        {
            yield return "franz-go: there is no kgo-bench (install Go, or give --kgo-bench FILE). Kafka's Java tools run in its place: "
                + "they may get less out of a broker, and measure latency only to the acknowledgement, in whole milliseconds";
        }

        if (scenarios.Any(s => JavaGroups.IsFor(s) && JavaGroups.ClientsFor(s).Count == 0))
        {
            yield return "Kafka's groups and compaction: there is no javac; install a JDK, version 17 or later";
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
        var groups = new JavaGroups(home, broker, dataDirectory, processes);
        IDefaultsClient client = kgo == null ? new JavaDefaultsClient(broker, tools) : new KgoDefaultsClient(kgo);
        return new RunningKafka(version, configuration, broker, tools, kgo, groups)
        {
            Defaults = new DefaultsLoads(broker, client, tools, dataDirectory),
        };
    }
}
