using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Metadata;

/// <summary>
/// The ids of forgotten schemas, which stay taken (G1 in docs/internals/registry.md). Consecutive ids take one range. Immutable.
/// </summary>
internal sealed class RetiredIds
{
    /// <summary>In order, and not adjacent.</summary>
    private readonly List<(int First, int Last)> _ranges = [];

    private RetiredIds(IEnumerable<(int First, int Last)> ranges)
    {
        foreach ((int first, int last) in ranges.Order())
        {
            if (_ranges is [.., var previous] && first - 1 <= previous.Last)
            {
                _ranges[^1] = (previous.First, Math.Max(previous.Last, last));
            }
            else
            {
                _ranges.Add((first, last));
            }
        }
    }

    public static RetiredIds None { get; } = new([]);

    public bool Contains(int id)
    {
        int found = _ranges.BinarySearch((id, int.MaxValue));
        return found >= 0 || (~found > 0 && id <= _ranges[~found - 1].Last);
    }

    public RetiredIds With(IEnumerable<int> ids) => new(_ranges.Concat(ids.Select(id => (id, id))));

    public RetiredIds With(RegistryChange.Types.IdsRetired stored) =>
        new(_ranges.Concat(stored.Bounds.Chunk(2).Select(bounds => (bounds[0], bounds[^1]))));

    public RegistryChange.Types.IdsRetired ToWire() =>
        new() { Bounds = { _ranges.SelectMany(range => new[] { range.First, range.Last }) } };
}
