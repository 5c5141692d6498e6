using System.Collections.Immutable;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// The objects of one partition as a log: which one serves each offset from the start on, and which ones are not needed. Objects may
/// overlap, and offsets may be missing. In a long archive most entries are pages (A23). Immutable. Rules: docs/internals/archive.md.
/// </summary>
public sealed record ObjectChain
{
    private ObjectChain(Offset start, IEnumerable<ArchiveObject> objects, IEnumerable<(Offset Offset, string Key)> starts)
    {
        Markers = [.. starts.OrderBy(stored => stored.Offset)];
        StartMin = start;
        Start = Markers.Count > 0 ? Offset.Max(start, Markers[^1].Offset) : start;
        End = Start;
        UnbrokenFrom = Start;
        List<ArchiveRange> ranges = [];
        List<ArchiveObject> unused = [];

        // In this order an object follows all that cover it. All leaders agree on it, so none deletes the last of two equals (A4).
        foreach (var stored in objects.OrderBy(o => o.Name.First).ThenByDescending(o => o.Until).ThenBy(o => o.Key, StringComparer.Ordinal))
        {
            if (stored.Until <= End)
            {
                unused.Add(stored);
                continue;
            }

            if (stored.Name.First > End)
            {
                UnbrokenFrom = stored.Name.First;
            }

            ranges.Add(new ArchiveRange(Offset.Max(End, stored.Name.First), stored));
            End = stored.Until;
        }

        Ranges = [.. ranges];
        Unused = [.. unused];
        Garbage = [.. Markers.SkipLast(1).Select(stored => stored.Key), .. unused.Where(IsGarbage).Select(stored => stored.Key)];
        GarbagePage = unused.Find(stored => stored is { IsPage: true, IsReadOnly: false });
        Bytes = ranges.Sum(range => range.Bytes);
        Count = ranges.Sum(range => range.Object.Objects);
    }

    public static ObjectChain Empty { get; } = new(Offset.Zero, [], []);

    /// <summary>The first offset that is not deleted.</summary>
    public Offset Start { get; }

    /// <summary>The offset after the last object; at least <see cref="Start"/>.</summary>
    public Offset End { get; private init; }

    public long Bytes { get; private init; }

    /// <summary>The number of objects that serve offsets, with those in pages.</summary>
    public int Count { get; private init; }

    /// <summary>In offset order, without overlaps.</summary>
    public ImmutableList<ArchiveRange> Ranges { get; private init; }

    /// <summary>The keys that may be deleted: earlier starts, and objects that end before the start or lie within another.</summary>
    public ImmutableList<string> Garbage { get; private init; }

    /// <summary>A page whose objects are all garbage, once it is opened; null if there is none.</summary>
    public ArchiveObject? GarbagePage { get; }

    /// <summary>All objects and pages, also those that are garbage.</summary>
    public IEnumerable<ArchiveObject> Objects => Ranges.Select(range => range.Object).Concat(Unused);

    /// <summary>The start markers, in offset order.</summary>
    public IReadOnlyList<(Offset Offset, string Key)> Markers { get; private init; }

    /// <summary>The last object, if this cluster has stored it.</summary>
    public ArchiveObject? LastOwn => Ranges is [.., { Object: { IsInherited: false, IsPage: false } last }] ? last : null;

    /// <summary>The start without any marker.</summary>
    private Offset StartMin { get; }

    /// <summary>The end of the last hole, or the start.</summary>
    private Offset UnbrokenFrom { get; }

    /// <summary>The objects and pages that serve no offset.</summary>
    private ImmutableList<ArchiveObject> Unused { get; init; }

    internal static ObjectChain Of(IEnumerable<ArchiveObject> objects, IEnumerable<(Offset Offset, string Key)> starts) =>
        new(Offset.Zero, objects, starts);

    /// <summary>Reads the listing of a backup, which gets no pages. Other names are ignored.</summary>
    internal static ObjectChain Of(PartitionId partition, string prefix, IEnumerable<StoredObject> listing)
    {
        List<ArchiveObject> objects = [];
        List<(Offset, string)> starts = [];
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

        return Of(objects, starts);
    }

    /// <summary>Adds an upload. Unless it fills a hole, the work does not depend on the length of the chain.</summary>
    /// <param name="stored">The object.</param>
    /// <param name="paging">Null to make no pages.</param>
    internal ObjectChain With(ArchiveObject stored, ObjectPaging? paging = null)
    {
        if (stored.Name.First == End)
        {
            var ranges = Ranges.ToBuilder();
            var added = new ArchiveRange(End, stored);
            if (paging is null)
            {
                ranges.Add(added);
            }
            else
            {
                paging.Append(ranges, added);
            }

            return this with { Ranges = ranges.ToImmutable(), End = stored.Until, Bytes = Bytes + added.Bytes, Count = Count + 1 };
        }

        if (LastOwn is { } last && last.Name.First == stored.Name.First && stored.Until > End)
        {
            ArchiveRange extended = Ranges[^1] with { Object = stored };
            return this with
            {
                Ranges = Ranges.SetItem(Ranges.Count - 1, extended),
                End = stored.Until,
                Bytes = Bytes - Ranges[^1].Bytes + extended.Bytes,
                Unused = Unused.Add(last),
                Garbage = Garbage.Add(last.Key),
            };
        }

        return new(StartMin, Objects.Where(o => o.Key != stored.Key).Append(stored), Markers);
    }

    internal ObjectChain WithStart(Offset start, string key) => new(StartMin, Objects, Markers.Append((start, key)));

    internal ObjectChain Without(IReadOnlySet<string> keys)
    {
        (Offset, string)[] starts = [.. Markers.Where(stored => !keys.Contains(stored.Key))];
        ImmutableList<string> garbage = Garbage.RemoveAll(keys.Contains);
        bool areAllGarbage = Garbage.Count - garbage.Count == keys.Count;
        return areAllGarbage
            ? this with { Garbage = garbage, Unused = Unused.RemoveAll(IsNamed), Markers = starts }
            : new(StartMin, Objects.Where(stored => !IsNamed(stored)), starts);

        bool IsNamed(ArchiveObject stored) => !stored.IsPage && keys.Contains(stored.Key);
    }

    /// <summary>Replaces a page by its objects.</summary>
    internal ObjectChain Opened(ArchiveObject page, IEnumerable<ArchiveObject> objects)
    {
        // An object that is there twice would cover itself.
        IEnumerable<ArchiveObject> all = Objects.Where(stored => !ReferenceEquals(stored, page)).Concat(objects);
        return new(StartMin, all.DistinctBy(stored => (stored.Key, stored.Name.First)), Markers);
    }

    /// <summary>Folds objects into pages again, except the first ones from an offset on, and those before.</summary>
    internal ObjectChain Folded(ObjectPaging paging, Offset from)
    {
        List<ArchiveRange> ranges = [];
        int skipped = IndexAfter(from);
        foreach (ArchiveRange range in Ranges)
        {
            paging.Append(ranges, range, skipped);
        }

        return this with { Ranges = [.. ranges] };
    }

    /// <summary>Replaces the start markers, and this cluster's objects that begin at or after an offset, by a listing of them.</summary>
    internal ObjectChain ContinuedBy(Offset from, ObjectChain listed) =>
        new(StartMin, Objects.Where(o => o.IsInherited || o.Name.First < from).Concat(listed.Objects), listed.Markers);

    /// <summary>Only the objects of a backup that end at or before an offset.</summary>
    internal ObjectChain UpTo(Offset end) => new(StartMin, Objects.Where(o => o.Until <= end), Markers);

    /// <summary>Puts another cluster's objects in front (A19).</summary>
    /// <param name="earlier">That cluster's objects, as far as they were restored.</param>
    /// <param name="gap">The offsets that the restore has skipped; they begin where those objects end.</param>
    /// <param name="isReadOnly">False if that cluster was taken over.</param>
    internal ObjectChain After(ObjectChain earlier, ArchiveObject gap, bool isReadOnly)
    {
        Offset end = gap.Name.First;
        IEnumerable<ArchiveObject> inherited = earlier.Objects.Select(o => o with { IsInherited = true, IsReadOnly = isReadOnly });
        if (gap.Until > end)
        {
            inherited = inherited.Append(gap);
        }

        return new(Offset.Max(StartMin, Offset.Min(earlier.Start, end)), Objects.Concat(inherited), Markers);
    }

    /// <summary>Moves the start forward without an object that says so.</summary>
    internal ObjectChain From(Offset start) => start > StartMin ? new(start, Objects, Markers) : this;

    /// <summary>The index in <see cref="Ranges"/> of the first range that ends after an offset; their count if there is none.</summary>
    internal int IndexAfter(Offset offset)
    {
        int low = 0;
        for (int high = Ranges.Count; low < high;)
        {
            int middle = (low + high) >>> 1;
            (low, high) = Ranges[middle].Until <= offset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>The range that has an offset, which may be that of a page; or null.</summary>
    internal ArchiveRange? Find(Offset offset)
    {
        int at = IndexAfter(offset);
        return at < Ranges.Count && Ranges[at].From <= offset ? Ranges[at] : null;
    }

    /// <summary>The first offset from this one on that is neither deleted nor in an object.</summary>
    internal Offset FirstMissing(Offset from)
    {
        Offset missing = Offset.Max(from, Start);
        if (missing >= UnbrokenFrom)
        {
            return Offset.Max(missing, End);
        }

        for (int at = IndexAfter(missing); at < Ranges.Count && Ranges[at].From <= missing; at++)
        {
            missing = Ranges[at].Until;
        }

        return missing;
    }

    /// <summary>The runs of offsets between the start and a limit that no object has.</summary>
    public IEnumerable<(Offset From, Offset Until)> Holes(Offset limit)
    {
        for (Offset from = FirstMissing(Start); from < limit;)
        {
            int next = IndexAfter(from);
            Offset until = next < Ranges.Count ? Offset.Min(Ranges[next].From, limit) : limit;
            yield return (from, until);
            from = FirstMissing(until);
        }
    }

    private static bool IsGarbage(ArchiveObject unused) => unused is { IsPage: false, IsReadOnly: false };
}
