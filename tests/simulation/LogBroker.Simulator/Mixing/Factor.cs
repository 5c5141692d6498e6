using System.Text.RegularExpressions;

namespace LogBroker.Simulator;

/// <summary>
/// A feature that a seed may use, or an event that may happen in it. Every pair of them must occur together in some seed.
/// </summary>
internal enum Factor
{
    Groups,
    Tables,
    Compaction,
    Transactions,
    Queues,
    Index,
    Archive,
    Backups,
    Memory,
    Journal,
    Snapshots,
    Quiet,
    Crashes,
    Cuts,
    Suspensions,
    Wipes,
    OldCopy,
    OldCopiesOfAll,
    Moves,
    Recovery,
    Trims,
    RecreatedTopics,
    AddedPartitions,
    FullDisks,
    StoreOutages,
    Upgrades,
    OfflinePartition,
    SickNode,
    DamagedPartition,
    Damage,
    Healing,
}

/// <summary>The names of factors on the command line, and the pairs that the product refuses.</summary>
internal static class Factors
{
    public static IReadOnlyList<Factor> All { get; } = Enum.GetValues<Factor>();

    public static IReadOnlyList<(Factor One, Factor Other, string Reason)> Refused { get; } =
    [
        (Factor.Compaction, Factor.Archive, "a compacted topic cannot be archived, because its records change (A2); it gets backups"),
        (Factor.Archive, Factor.Memory, "a topic with durability=memory cannot be archived, because its records may be lost (A2)"),
    ];

    public static string NameOf(Factor factor) => Regex.Replace(factor.ToString(), "(?<=.)[A-Z]", "-$0").ToLowerInvariant();

    public static string NamesOf(IEnumerable<Factor> factors) => string.Join(',', factors.Order().Select(NameOf));

    /// <summary>Parses comma-separated names. Returns null if one is unknown.</summary>
    public static HashSet<Factor>? Parse(string text)
    {
        string[] names = text.Split(',', StringSplitOptions.RemoveEmptyEntries);
        HashSet<Factor> factors = [.. All.Where(factor => names.Contains(NameOf(factor)))];
        return factors.Count == names.Distinct().Count() ? factors : null;
    }
}
