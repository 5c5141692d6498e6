using System.Text.RegularExpressions;

namespace LogBroker.Chaos;

/// <summary>What a run of changes did and was told. Thread-safe; the tables are read when the run is over.</summary>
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

    /// <summary>What came about, how often.</summary>
    public Dictionary<string, int> Counts { get; } = All.ToDictionary(what => what, _ => 0);

    /// <summary>The kinds of changes that were made, how often.</summary>
    public SortedDictionary<string, int> Changes { get; } = [];

    /// <summary>Why moves had not ended and calls were refused, with the numbers left out; how often each was said.</summary>
    public SortedDictionary<string, int> Said { get; } = [];

    /// <summary>What has not come about once. A run that lacks any has shown too little.</summary>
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

    public void Hear(string sentence) => Add(Said, Numbers().Replace(sentence, "N"), 1);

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
