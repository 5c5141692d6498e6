using LogBroker.Bench.Plan;

namespace LogBroker.Bench.Report;

/// <summary>The kinds of section, in the order of a report.</summary>
internal enum SectionKind
{
    Brokers,
    Costs,
    Clients,

    /// <summary>Workloads that are not published.</summary>
    Tuning,
}

/// <summary>Comparisons that are shown together in a report.</summary>
internal sealed record Section(SectionKind Kind, string Title, string Text, IReadOnlyList<Comparison> Comparisons)
{
    private const string CostsText =
        "CPU is seconds per GB written and read. Memory is the peak of anonymous memory, without the page "
        + "cache and mapped files. Writes are the disk's own count, and include every other process.";

    private const string CloudText = "The model allows 3,000 operations and 125 MiB a second, takes 1 ms for each, and carries ext4.";

    private const string TlsText =
        "The same nodes, through a second listener. For both brokers only the producer's connections are encrypted, and replication is "
        + "not. The client differs from that of the rows without TLS, so the difference to them is not the cost of TLS.";

    private const string LadderText =
        "The growing rate rises in steps. Its latency is shown at the highest step that both brokers held in every round, with a p50 under "
        + "100 ms. The slower broker may be near its limit there.";

    private const string ClientsText =
        "Both clients run against one node of LogBroker at its defaults. Allocations are those of the managed heap, so they leave out "
        + "librdkafka's.";

    /// <summary>The sections that have figures. A workload for tuning has a section to itself.</summary>
    public static IReadOnlyList<Section> AllOf(RunSet runs)
    {
        IReadOnlyList<Scenario> all = runs.File.Scenarios;
        Comparison[] costs = [.. all.SelectMany(s => Figures.CostsOf(s).SelectMany(f => Comparison.Of(runs, s, f)))];
        Section[] sections =
        [
            OfBrokers(
                "Three nodes", s => s.Nodes > 1 && !s.HasTls, "The nodes share one disk, so each byte is written to it three times."),
            OfBrokers("Three nodes with TLS", s => s.HasTls, TlsText),
            OfBrokers("One node", s => s is { Nodes: 1, IsOnCloudVolume: false }, ""),
            OfBrokers("One node on a model of a cloud volume", s => s.IsOnCloudVolume, CloudText),
            new(SectionKind.Costs, "CPU, memory and disk", CostsText, costs),
            new(SectionKind.Clients, "The SDK and Confluent.Kafka", ClientsText, Compare(all.Where(s => s.ComparesClients))),
            .. all.Where(s => !s.IsSameClient && !s.ComparesClients).GroupBy(s => s.Workload).Select(OfWorkload),
        ];
        return [.. sections.Where(s => s.Comparisons.Count > 0)];

        Section OfBrokers(string title, Func<Scenario, bool> belongs, string text)
        {
            Scenario[] scenarios = [.. all.Where(s => s.IsSameClient && belongs(s))];
            string description = WithDisk(text, scenarios);
            if (scenarios.Any(s => s.Kind == LoadKind.Ladder))
            {
                description = $"{description} {LadderText}".TrimStart();
            }

            return new(SectionKind.Brokers, title, description, Compare(scenarios));
        }

        string WithDisk(string text, IEnumerable<Scenario> scenarios) =>
            string.Join(' ', Circumstances.Disk(runs.File, scenarios).Prepend(text)).TrimStart();

        Section OfWorkload(IGrouping<string, Scenario> scenarios)
        {
            Workload? workload = WorkloadCatalogue.All.FirstOrDefault(w => w.Id == scenarios.Key);
            string text = WithDisk(workload?.Why ?? "", scenarios);
            return new(SectionKind.Tuning, workload?.Question ?? scenarios.Key, text, Compare(scenarios));
        }

        Comparison[] Compare(IEnumerable<Scenario> scenarios) =>
            [.. scenarios.SelectMany(s => Figures.Of(s, runs.Of(s.Name)).SelectMany(f => Comparison.Of(runs, s, f)))];
    }
}
