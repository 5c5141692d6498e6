using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// The objects of one partition as a log: which one serves each offset from the start on, and which ones are not needed. Objects may
/// overlap, and offsets may be missing. Immutable. Rules: docs/internals/archive.md.
/// </summary>
internal sealed class ObjectChain
{
    private readonly ArchiveObject[] _objects;
    private readonly (Offset Offset, string Key)[] _starts;
    private readonly ArchiveRange[] _ranges;

    /// <summary>The start without any marker.</summary>
    private readonly Offset _startMin;

    private ObjectChain(Offset start, IEnumerable<ArchiveObject> objects, IEnumerable<(Offset Offset, string Key)> starts)
    {
        // In this order an object follows all that cover it. All leaders agree on it, so none deletes the last of two equals (A4).
        _objects = [.. objects.OrderBy(o => o.Name.First).ThenByDescending(o => o.Until).ThenBy(o => o.Key, StringComparer.Ordinal)];
        _starts = [.. starts.OrderBy(stored => stored.Offset)];
        _startMin = start;
        Start = _starts.Length > 0 ? Offset.Max(start, _starts[^1].Offset) : start;
        var ranges = new List<ArchiveRange>(_objects.Length);
        List<string> garbage = [.. _starts.SkipLast(1).Select(stored => stored.Key)];
        End = Start;
        foreach (ArchiveObject stored in _objects)
        {
            if (stored.Until > End)
            {
                ranges.Add(new ArchiveRange(Offset.Max(End, stored.Name.First), stored));
                End = stored.Until;
            }
            else if (!stored.IsReadOnly)
            {
                garbage.Add(stored.Key);
            }
        }

        (_ranges, Garbage) = ([.. ranges], garbage);
        Bytes = ranges.Sum(range => range.Bytes);
    }

    public static ObjectChain Empty { get; } = new(Offset.Zero, [], []);

    /// <summary>The first offset that is not deleted.</summary>
    public Offset Start { get; }

    /// <summary>The offset after the last object; at least <see cref="Start"/>.</summary>
    public Offset End { get; }

    public long Bytes { get; }

    /// <summary>In offset order, without overlaps.</summary>
    public IReadOnlyList<ArchiveRange> Ranges => _ranges;

    /// <summary>The keys that may be deleted: earlier starts, and objects that end before the start or lie within another.</summary>
    public IReadOnlyList<string> Garbage { get; }

    /// <summary>All objects, also those that are garbage, in order of their first offsets.</summary>
    public IReadOnlyList<ArchiveObject> Objects => _objects;

    /// <summary>In offset order.</summary>
    public IReadOnlyList<(Offset Offset, string Key)> StartMarkers => _starts;

    /// <summary>The last object, if this cluster has stored it.</summary>
    public ArchiveObject? LastOwn => _ranges is [.., { Object: { IsInherited: false } last }] ? last : null;

    /// <summary>Reads the listing of a partition's prefix. Other names are ignored.</summary>
    public static ObjectChain Of(PartitionId partition, string prefix, IEnumerable<StoredObject> listing)
    {
        (List<ArchiveObject> objects, List<(Offset, string)> starts) = ([], []);
        foreach ((string key, long bytes) in listing)
        {
            if (ObjectName.Parse(key.AsSpan(prefix.Length)) is { } name)
            {
                objects.Add(new ArchiveObject(partition, key, name, bytes));
            }
            else if (ArchiveKeys.StartOf(key.AsSpan(prefix.Length)) is { } start)
            {
                starts.Add((start, key));
            }
        }

        return new ObjectChain(Offset.Zero, objects, starts);
    }

    public ObjectChain With(ArchiveObject stored) => new(_startMin, _objects.Where(o => o.Key != stored.Key).Append(stored), _starts);

    public ObjectChain WithStart(Offset start, string key) => new(_startMin, _objects, _starts.Append((start, key)));

    public ObjectChain Without(IReadOnlySet<string> keys) =>
        new(_startMin, _objects.Where(o => !keys.Contains(o.Key)), _starts.Where(stored => !keys.Contains(stored.Key)));

    /// <summary>Only the objects that end at or before an offset.</summary>
    public ObjectChain UpTo(Offset end) => new(_startMin, _objects.Where(o => o.Until <= end), _starts);

    /// <summary>Puts another cluster's objects in front, as far as they were restored (A19).</summary>
    /// <param name="earlier">That cluster's objects.</param>
    /// <param name="gap">The offsets that the restore has skipped; they begin where those objects end.</param>
    /// <param name="isReadOnly">False if that cluster was taken over.</param>
    public ObjectChain After(ObjectChain earlier, ArchiveObject gap, bool isReadOnly)
    {
        Offset end = gap.Name.First;
        IEnumerable<ArchiveObject> inherited = earlier._objects.Where(o => o.Name.First < end)
            .Select(o => o with { Until = Offset.Min(o.Until, end), IsInherited = true, IsReadOnly = isReadOnly });
        inherited = gap.Until > end ? inherited.Append(gap) : inherited;
        return new(Offset.Max(_startMin, Offset.Min(earlier.Start, end)), _objects.Concat(inherited), _starts);
    }

    /// <summary>Moves the start forward without an object that says so.</summary>
    public ObjectChain From(Offset start) => start > _startMin ? new(start, _objects, _starts) : this;

    /// <summary>The index in <see cref="Ranges"/> of the first range that ends after an offset; their count if there is none.</summary>
    public int IndexAfter(Offset offset)
    {
        int low = 0;
        for (int high = _ranges.Length; low < high;)
        {
            int middle = (low + high) >>> 1;
            (low, high) = _ranges[middle].Until <= offset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>The range that has an offset, or null.</summary>
    public ArchiveRange? Find(Offset offset) =>
        IndexAfter(offset) is var at && at < _ranges.Length && _ranges[at].From <= offset ? _ranges[at] : null;

    /// <summary>The first offset from this one on that is neither deleted nor in an object.</summary>
    public Offset FirstMissing(Offset from)
    {
        Offset missing = Offset.Max(from, Start);
        for (int at = IndexAfter(missing); at < _ranges.Length && _ranges[at].From <= missing; at++)
        {
            missing = _ranges[at].Until;
        }

        return missing;
    }

    /// <summary>The runs of offsets between the start and a limit that no object has.</summary>
    public IEnumerable<(Offset From, Offset Until)> Holes(Offset limit)
    {
        for (Offset from = FirstMissing(Start); from < limit;)
        {
            int next = IndexAfter(from);
            Offset until = next < _ranges.Length ? Offset.Min(_ranges[next].From, limit) : limit;
            yield return (from, until);
            from = FirstMissing(until);
        }
    }
}
