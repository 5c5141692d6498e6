using LogBroker.Bench.Plan;

namespace LogBroker.Bench.Report;

/// <summary>The kinds of section, in the order of a report.</summary>
internal enum SectionKind
{
    Defaults,
    Costs,
    EqualDurability,
    Feature,
}

/// <summary>Comparisons that are shown together, in the HTML report and on the published page.</summary>
internal sealed record Section(SectionKind Kind, string Title, string Text, IReadOnlyList<Comparison> Comparisons)
{
    private const string CostsText =
        "Under the loads at the defaults. CPU is seconds per GB written and read. Memory is the peak of anonymous memory, without the page "
        + "cache and mapped files. Writes are the disk's own count, and include every other process.";

    private const string CloudText = "The model allows 3,000 operations and 125 MiB a second, takes 1 ms for each, and carries ext4.";

    /// <summary>The sections that have figures. The workload of a feature has a section to itself.</summary>
    public static IReadOnlyList<Section> AllOf(RunSet runs)
    {
        IReadOnlyList<Scenario> all = runs.File.Scenarios;
        HashSet<string> features = [.. all.Where(s => s.Feature != Feature.None).Select(s => s.Workload)];
        ILookup<DurabilityClass, Scenario> byClass = all.Where(s => !features.Contains(s.Workload)).ToLookup(s => s.Class);
        Comparison[] costs =
            [.. byClass[DurabilityClass.Defaults].SelectMany(s => Figures.CostsOf(s).SelectMany(f => Comparison.Of(runs, s, f)))];
        Section[] sections =
        [
            OfDefaults("Three nodes", s => s.Nodes > 1, "The nodes share one disk, so each byte is written to it three times."),
            OfDefaults("One node", s => s is { Nodes: 1, IsOnCloudVolume: false }, ""),
            OfDefaults("One node on a model of a cloud volume", s => s.IsOnCloudVolume, CloudText),
            new(SectionKind.Costs, "CPU, memory and disk", CostsText, costs),
            OfClass(DurabilityClass.B),
            OfClass(DurabilityClass.A),
            .. all.Where(s => features.Contains(s.Workload)).GroupBy(s => s.Workload).Select(OfFeature),
        ];
        return [.. sections.Where(s => s.Comparisons.Count > 0)];

        Section OfDefaults(string title, Func<Scenario, bool> belongs, string text)
        {
            Scenario[] scenarios = [.. byClass[DurabilityClass.Defaults].Where(belongs)];
            string[] sentences = ["Both brokers have their defaults.", text, .. Circumstances.Disk(runs.File, scenarios)];
            return new(SectionKind.Defaults, title, string.Join(' ', sentences.Where(s => s.Length > 0)), Compare(scenarios));
        }

        Section OfClass(DurabilityClass durability)
        {
            Promise promise = Promise.Of(durability);
            string[] disk = durability == DurabilityClass.B ? [.. Circumstances.Disk(runs.File, byClass[durability])] : [];
            return new(SectionKind.EqualDurability, promise.Title, string.Join(' ', [promise.Text, .. disk]), Compare(byClass[durability]));
        }

        Section OfFeature(IGrouping<string, Scenario> scenarios)
        {
            Workload? workload = WorkloadCatalogue.All.FirstOrDefault(w => w.Id == scenarios.Key);
            return new(SectionKind.Feature, workload?.Question ?? scenarios.Key, workload?.Why ?? "", Compare(scenarios));
        }

        Comparison[] Compare(IEnumerable<Scenario> scenarios) =>
            [.. scenarios.SelectMany(s => Figures.Of(s, runs.Of(s.Name)).SelectMany(f => Comparison.Of(runs, s, f)))];
    }
}
