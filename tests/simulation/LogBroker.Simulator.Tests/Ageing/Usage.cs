namespace LogBroker.Simulator.Tests;

/// <summary>One measure of a node, such as its heap, by the parts that it consists of.</summary>
/// <param name="name">The same in every round.</param>
/// <param name="noise">How much a part may vary in addition to a tenth, for example because a list has doubled its capacity.</param>
internal sealed class Usage(string name, long noise)
{
    private readonly Dictionary<string, long> _parts = [];

    public string Name => name;

    public long Noise => noise;

    public long Total => _parts.Values.Sum();

    public IEnumerable<string> Parts => _parts.Keys;

    /// <summary>For a part of the heap, the fields that lead to its most distant object.</summary>
    public Dictionary<string, object> Paths { get; } = [];

    public long this[string part] => _parts.GetValueOrDefault(part);

    public void Add(string part, long amount) => _parts[part] = this[part] + amount;
}
