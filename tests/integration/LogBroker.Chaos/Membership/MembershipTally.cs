using System.Text.RegularExpressions;

namespace LogBroker.Chaos;

/// <summary>The counters of a membership run. Thread-safe; the tables are read when the run is over.</summary>
internal sealed partial class MembershipTally
{
    public const string Added = "nodes added";
    public const string Replaced = "nodes replaced";
    public const string Removed = "nodes removed";
    public const string Moved = "partitions that got other nodes, internal ones too";
    public const string Cancelled = "moves cancelled";
    public const string Kills = "nodes killed and started again";
    public const string Cuts = "nodes cut off";

    private static readonly string[] All = [Added, Replaced, Removed, Moved, Cancelled, Kills, Cuts];

    private readonly Lock _gate = new();

    /// <summary>Counts of the required events.</summary>
    public Dictionary<string, int> Counts { get; } = All.ToDictionary(what => what, _ => 0);

    /// <summary>Counts of the applied changes, by kind.</summary>
    public SortedDictionary<string, int> Changes { get; } = [];

    /// <summary>Counts of the reasons given for pending reassignments and rejected calls, with numbers stripped.</summary>
    public SortedDictionary<string, int> Reasons { get; } = [];

    /// <summary>The required events that never occurred. A run that lacks any is inconclusive.</summary>
    public string[] Lacking
    {
        get
        {
            lock (_gate)
            {
                return [.. All.Where(what => Counts[what] == 0)];
            }
        }
    }

    public void Count(string what, int times = 1) => Add(Counts, what, times);

    public void CountChange(string name) => Add(Changes, name, 1);

    public void CountReason(string sentence) => Add(Reasons, Numbers().Replace(sentence, "N"), 1);

    private void Add(IDictionary<string, int> table, string key, int times)
    {
        lock (_gate)
        {
            table[key] = table.TryGetValue(key, out int before) ? before + times : times;
        }
    }

    [GeneratedRegex(@"\d+(?:(?:[.,:]|, | and )\d+)*(?: ?(?:[KMG]i?B|B|bytes|ms|s)\b)?")]
    private static partial Regex Numbers();
}
