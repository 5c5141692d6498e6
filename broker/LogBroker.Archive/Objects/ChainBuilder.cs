using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// Makes a chain of pages from a listing while that streams by (A23 in docs/internals/archive.md). An object is compared with the others
/// before it is folded, so only a single object makes another one garbage (A4). Not thread-safe.
/// </summary>
/// <param name="partition">The partition.</param>
/// <param name="prefix">Its prefix.</param>
/// <param name="paging">The size of pages.</param>
/// <param name="end">The offset up to which the objects count (A19).</param>
internal sealed class ChainBuilder(PartitionId partition, string prefix, ObjectPaging paging, Offset end)
{
    /// <summary>A store that refuses deletions collects covered objects and old markers. The rest waits for a later listing.</summary>
    private const int GarbageMax = 4_096;

    private readonly List<ArchiveRange> _ranges = [];
    private readonly List<ArchiveObject> _covered = [];
    private readonly Queue<(Offset, string)> _starts = [];

    /// <summary>Takes the next object of the listing. Other names than those of objects and start markers are ignored.</summary>
    public void Add(StoredObject stored)
    {
        ReadOnlySpan<char> text = stored.Key.AsSpan(prefix.Length);
        if (ObjectName.Parse(text) is { } name && name.First < end)
        {
            Add(new ArchiveObject(partition, stored.Key, name, stored.Bytes) { Until = Offset.Min(name.Next, end) });
        }
        else if (ArchiveKeys.StartOf(text) is { } start)
        {
            _starts.Enqueue((start, stored.Key));
            if (_starts.Count > GarbageMax)
            {
                _starts.Dequeue();
            }
        }
    }

    public ObjectChain Build() => ObjectChain.Of(_ranges.Select(range => range.Object).Concat(_covered), _starts);

    private void Add(ArchiveObject stored)
    {
        Offset listedEnd = _ranges.Count > 0 ? _ranges[^1].Until : Offset.Zero;
        if (stored.Until <= listedEnd)
        {
            AddCovered(stored);
        }
        else if (_ranges is [.., var last] && last.Object.Name.First == stored.Name.First)
        {
            AddCovered(last.Object);
            _ranges[^1] = last with { Object = stored };
        }
        else
        {
            paging.Append(_ranges, new ArchiveRange(Offset.Max(listedEnd, stored.Name.First), stored));
        }
    }

    private void AddCovered(ArchiveObject stored)
    {
        if (_covered.Count < GarbageMax)
        {
            _covered.Add(stored);
        }
    }
}
