using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>A trie of paths to JSON fields. An array element is named by its index.</summary>
internal sealed class JsonPathTree
{
    private readonly Dictionary<string, JsonPathTree> _children = new(StringComparer.Ordinal);

    /// <summary>The numbers of the fields whose paths end here.</summary>
    public List<int> Fields { get; } = [];

    /// <summary>True when a path continues from here.</summary>
    public bool HasChildren => _children.Count > 0;

    /// <summary>The paths that continue with a name, or null.</summary>
    public JsonPathTree? Find(ReadOnlySpan<char> name) =>
        _children.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out JsonPathTree? child) ? child : null;

    /// <summary>Adds a path.</summary>
    public void Add(IEnumerable<SearchStep> steps, int field) =>
        steps.Aggregate(this, (node, step) => node.Child(step.Name ?? FormattableString.Invariant($"{step.Index}"))).Fields.Add(field);

    /// <summary>Adds a path in which each dot either separates two names or is part of one.</summary>
    public void AddDotted(string path, int field)
    {
        string[] names = path.Split('.');
        List<JsonPathTree> nodes = [this];
        for (int last = 0; last < names.Length; last++)
        {
            nodes.Add(nodes[last].Child(names[last]));
            for (int first = 0; first < last; first++)
            {
                nodes[first]._children[string.Join('.', names[first..(last + 1)])] = nodes[^1];
            }
        }

        nodes[^1].Fields.Add(field);
    }

    private JsonPathTree Child(string name) => Find(name) ?? (_children[name] = new JsonPathTree());
}
