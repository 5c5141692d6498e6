namespace LogBroker.Simulator.Tests;

/// <summary>One measure of a node, such as its heap, by the parts that it consists of.</summary>
internal sealed class Usage(string name)
{
    private readonly Dictionary<string, long> _parts = [];

    public string Name => name;

    public long Total => _parts.Values.Sum();

    /// <summary>For a part of the heap, the fields that lead to its most distant object.</summary>
    public Dictionary<string, object> Paths { get; } = [];

    public void Add(string part, long amount) => _parts[part] = _parts.GetValueOrDefault(part) + amount;

    /// <summary>The parts that are larger than in an earlier measurement, those that grew most first.</summary>
    public IEnumerable<(string Part, long Before, long After)> GrownSince(Usage earlier) => _parts
        .Select(part => (Part: part.Key, Before: earlier._parts.GetValueOrDefault(part.Key), After: part.Value))
        .Where(part => part.After > part.Before)
        .OrderByDescending(part => part.After - part.Before);
}
