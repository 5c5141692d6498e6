using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// Deletes the objects that a committed metadata record has given up, while this node is the controller. It looks again later, because a
/// leader that has not heard of the record may still upload (A15 in docs/internals/archive.md). Each new controller repeats all of it.
/// </summary>
internal sealed class ArchivePurger(ArchiveNode node) : RepeatedWork(node, "deleted topics")
{
    private const int ParallelDeletions = 16;
    private const int RetriesPerListing = 12;

    /// <summary>When to look again after a removal, in intervals of the listing: after an hour, and after a day.</summary>
    private static readonly int[] Looks = [1, 24];

    private readonly PriorityQueue<ArchiveRemoval, long> _due = new();
    private volatile int _removalsSeen;
    private volatile int _takenOverSeen;
    private long _nextMs = long.MaxValue;

    private int TakenOver => Node.Catalog.Restore?.TakenOver.Count ?? 0;

    protected override bool IsDue() => Node.Cluster.IsController && Node.Self.Settings.HasArchive
        && (Node.Catalog.Removals.Count > _removalsSeen || TakenOver != _takenOverSeen || Node.NowMs >= Volatile.Read(ref _nextMs));

    protected override async Task<bool> Step()
    {
        if (TakenOver != _takenOverSeen)
        {
            _due.Clear();
            (_takenOverSeen, _removalsSeen) = (TakenOver, 0);
        }

        for (; _removalsSeen < Node.Catalog.Removals.Count; _removalsSeen++)
        {
            Plan(Node.Catalog.Removals[_removalsSeen]);
        }

        bool isAnyDue = _due.TryPeek(out ArchiveRemoval? removal, out long atMs);
        Volatile.Write(ref _nextMs, isAnyDue ? atMs : long.MaxValue);
        if (!isAnyDue || atMs > Node.NowMs || !Node.Cluster.IsController)
        {
            return false;
        }

        bool isPurged = true;
        foreach (string prefix in PrefixesOf(removal!))
        {
            isPurged &= await TryPurge(prefix);
        }

        _due.Dequeue();
        if (!isPurged)
        {
            _due.Enqueue(removal!, Node.NowMs + (Node.Settings.ListIntervalMs / RetriesPerListing));
        }

        return true;
    }

    private void Plan(ArchiveRemoval removal)
    {
        // Without backups, a topic that was never archived has no objects, and a store that nothing uses stays untouched.
        if (!Node.Settings.StoresBackups && removal.Archive.Generation == TopicArchive.NoGeneration && Node.Catalog.StoreId is null)
        {
            return;
        }

        _due.Enqueue(removal, Node.NowMs);
        long ageMs = Math.Max(0, Node.Self.WallClockMs - removal.TimeMs);
        foreach (long afterMs in Looks.Select(look => (look * Node.Settings.ListIntervalMs) - ageMs).Where(ms => ms > 0))
        {
            _due.Enqueue(removal, Node.NowMs + afterMs);
        }
    }

    private IEnumerable<string> PrefixesOf(ArchiveRemoval removal) =>
    [
        Node.Store.Keys.Removed(removal),
        .. removal.Archive.Origins.Where(origin => Node.Catalog.HasTakenOver(origin.ClusterId))
            .Select(origin => ArchiveKeys.Of(origin.ClusterId).Generation(removal.Topic, origin.Generation)),
        .. removal is { Generation: null, Archive.Restored.BackupClusterId: var source } && Node.Catalog.HasTakenOver(source)
            ? [ArchiveKeys.Of(source).Topic(removal.Topic)]
            : Array.Empty<string>(),
    ];

    /// <summary>Returns false if objects remain. They must not keep other removals waiting.</summary>
    private async Task<bool> TryPurge(string prefix)
    {
        IReadOnlyList<StoredObject> objects = await Node.Store.List(prefix);
        int deleted = 0;
        foreach (StoredObject[] some in objects.Chunk(ParallelDeletions))
        {
            Exception[] failures = [.. (await Waiting.All([.. some.Select(stored => Node.TryDelete(stored.Key))])).OfType<Exception>()];
            deleted += some.Length - failures.Length;
            Array.ForEach(failures, failure => Node.Report(prefix, failure));
            if (failures.Length == ParallelDeletions)
            {
                break;
            }
        }

        if (deleted > 0)
        {
            ArchiveLog.ArchivePurged(Node.Self.Log, deleted, prefix);
        }

        return deleted == objects.Count;
    }
}
