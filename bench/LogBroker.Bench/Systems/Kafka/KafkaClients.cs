using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>
/// The load programs that speak Kafka's protocol: <c>java</c>, Kafka's own tools; <c>franz-go</c>, where kgo-bench is given; and where the
/// same client runs against both brokers also <c>confluent</c>, which is this program with Confluent.Kafka.
/// </summary>
/// <param name="kafkaHome">An unpacked distribution of 4.2 or later (<c>--kafka-home</c>); null when none was given.</param>
/// <param name="kgoBenchFile">The kgo-bench program (<c>--kgo-bench</c>); null when none was given.</param>
internal sealed class KafkaClients(string? kafkaHome, string? kgoBenchFile)
{
    /// <summary>Those that can run a scenario.</summary>
    public IReadOnlyList<string> For(Scenario scenario)
    {
        if (scenario.Class == DurabilityClass.Defaults)
        {
            // Kafka's own producer writes the backlog.
            return kgoBenchFile == null || (scenario.IsPreloaded && kafkaHome == null) ? [] : [KgoLoads.Client];
        }

        if (JavaGroups.IsFor(scenario))
        {
            return JavaGroups.ClientsFor(scenario);
        }

        List<string> clients = [];
        if (kafkaHome != null && JavaLoads.CanRun(scenario))
        {
            clients.Add(JavaLoads.Client);
        }

        if (kgoBenchFile != null && KgoLoads.CanRun(scenario))
        {
            clients.Add(KgoLoads.Client);
        }

        if (scenario is { IsSameClient: true, Kind: LoadKind.Ingest })
        {
            clients.Add(ConfluentLoad.ClientName);
        }

        return clients;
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
        KgoLoads? kgo = kgoBenchFile == null ? null : new KgoLoads(broker, KgoLoads.Client, [Path.GetFullPath(kgoBenchFile)], processes);
        var confluent = new KgoLoads(broker, ConfluentLoad.ClientName, ConfluentLoad.Program, processes);
        var groups = new JavaGroups(home, broker, dataDirectory, processes);
        return new RunningKafka(version, configuration, broker, tools, kgo, confluent, groups, processes)
        {
            Defaults = kgo == null ? null : new DefaultsLoads(broker, kgo, tools, dataDirectory),
        };
    }
}
