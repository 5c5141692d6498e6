using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// Deletes the objects that a committed metadata record has given up, while this node is the controller. It looks again later, because a
/// leader that has not heard of the record may still upload, and then commits that the removal is finished. Each new controller repeats
/// the unfinished ones. Rules A15 and A25 in docs/internals/archive.md.
/// </summary>
public sealed class ArchivePurger(ArchiveNode node, Controller controller, NodeLeaders leaders) : RepeatedWork(node, "deleted topics")
{
    private const int ParallelDeletions = 16;
    private const int ObjectsPerListing = 4_000;
    private const int RetriesPerListing = 12;
    private const int RecordsPerCommit = 1_000;

    /// <summary>The last look comes this many intervals of the listing after the record: a day.</summary>
    private const int LastLookListings = 24;

    private static readonly Comparer<ArchiveRemoval> ByOffset = Comparer<ArchiveRemoval>.Create((a, b) => a.Offset.CompareTo(b.Offset));

    private readonly PriorityQueue<Look, long> _due = new();
    private readonly List<MetadataRecord> _finished = [];

    /// <summary>The offset of the newest removal that was put into the queue.</summary>
    private long _plannedOffset = -1;
    private volatile int _takenOverSeen;
    private long _nextMs = long.MaxValue;

    private int TakenOver => Node.Catalog.Restore?.TakenOver.Count ?? 0;

    private long RetryMs => Node.Settings.ListIntervalMs / RetriesPerListing;

    private bool MayPurge => Node.Cluster.IsController && (Node.Self.Settings.HasArchive || Node.Catalog.StoreId is null);

    /// <summary>A node that is cut off from the controller may still lead a partition of its own, and reach the store.</summary>
    private bool AreAllNodesInformed => Node.Env.Peers.Liveness is not { } liveness
        || Node.Cluster.Members.All(member => member.Node == Node.Self.Id || liveness.ReachableForMs(member.Node) >= RetryMs);

    protected override bool IsDue() => MayPurge
        && ((Node.Catalog.Removals is [.., var newest] && newest.Offset > Volatile.Read(ref _plannedOffset))
            || TakenOver != _takenOverSeen || Node.NowMs >= Volatile.Read(ref _nextMs));

    protected override async Task<bool> Step()
    {
        if (!MayPurge)
        {
            return false;
        }

        Volatile.Write(ref _nextMs, 0);
        Plan();
        bool isAnyPlanned = _due.TryPeek(out Look look, out long atMs);
        if (isAnyPlanned && atMs <= Node.NowMs && _finished.Count < RecordsPerCommit)
        {
            (Look Look, long AfterMs)? next = await Take(look);
            _due.Dequeue();
            if (next is var (again, afterMs))
            {
                _due.Enqueue(again, Node.NowMs + afterMs);
            }

            return true;
        }

        if (_finished.Count > 0)
        {
            await CommitFinished();
            return true;
        }

        Volatile.Write(ref _nextMs, isAnyPlanned ? atMs : long.MaxValue);
        return false;
    }

    /// <summary>The other clusters that have objects of a removal, and their prefixes.</summary>
    private static IEnumerable<(ByteString Cluster, string Prefix)> InheritedBy(ArchiveRemoval removal)
    {
        foreach (var origin in removal.Archive.Origins)
        {
            yield return (origin.ClusterId, ArchiveKeys.Of(origin.ClusterId).Generation(removal.Topic, origin.Generation));
        }

        if (removal is { Generation: null, Archive.Restored.BackupClusterId: { IsEmpty: false } source })
        {
            yield return (source, ArchiveKeys.Of(source).Topic(removal.Topic));
        }
    }

    private void Plan()
    {
        if (TakenOver != _takenOverSeen)
        {
            _due.Clear();
            _takenOverSeen = TakenOver;
            Volatile.Write(ref _plannedOffset, -1);
        }

        var removals = Node.Catalog.Removals;
        int first = removals.FindLastIndex(removal => removal.Offset <= _plannedOffset) + 1;
        for (int index = first; index < removals.Count; index++)
        {
            _due.Enqueue(new Look(removals[index], WasPurged: false), Node.NowMs);
            Volatile.Write(ref _plannedOffset, removals[index].Offset);
        }
    }

    /// <summary>Looks at a removal, and returns the next look if it needs one.</summary>
    private async Task<(Look Look, long AfterMs)?> Take(Look look)
    {
        ArchiveRemoval removal = look.Removal;
        if (!IsUnfinished(removal))
        {
            return null;
        }

        long ageMs = Math.Max(0, Node.Self.DeletionClockMs - removal.TimeMs);
        long untilLastMs = (LastLookListings * Node.Settings.ListIntervalMs) - ageMs;
        bool isLast = untilLastMs <= 0 && AreAllNodesInformed;
        if (removal.Generation == ArchiveRemoval.Backups && !(isLast && IsInMetadataBackup(removal)))
        {
            return (look, Math.Max(untilLastMs, RetryMs));
        }

        if (look.WasPurged && untilLastMs <= 0 && !isLast)
        {
            return (look, RetryMs);
        }

        if (!await TryPurge(removal))
        {
            return (look with { WasPurged = false }, RetryMs);
        }

        if (!isLast)
        {
            long untilSecondMs = Node.Settings.ListIntervalMs - ageMs;
            return (look with { WasPurged = true }, untilSecondMs > 0 ? untilSecondMs : Math.Max(untilLastMs, 0));
        }

        // The source of a restore may still be taken over, and its objects are deleted then (A19).
        if (InheritedBy(removal).All(inherited => Node.Catalog.HasTakenOver(inherited.Cluster)))
        {
            _finished.Add(new MetadataRecord.RemovalFinished(removal.Offset));
        }

        return null;
    }

    private bool IsUnfinished(ArchiveRemoval removal) => Node.Catalog.Removals.BinarySearch(removal, ByOffset) >= 0;

    /// <summary>False while a restore or a recovery from the store would not know of a removal, and so would need its objects.</summary>
    private bool IsInMetadataBackup(ArchiveRemoval removal) => !Node.Settings.StoresBackups
        || (Array.Find(leaders.All, work => work.Replica.Context.IsMetadata)?.Status() is { Problem: "" } backup
            && backup.ArchivedEndOffset > removal.Offset);

    private async Task CommitFinished()
    {
        Result<bool> result = await controller.Run<bool>(
            CancellationToken.None, async () => await controller.CommitAndHost(_finished) is { } error ? error : true);
        if (!result.IsOk)
        {
            throw new ArchiveException($"the deletion of their objects cannot be recorded: {result.Error.Message}");
        }

        _finished.Clear();
    }

    /// <summary>Returns false if objects remain. They must not keep other removals waiting.</summary>
    private async Task<bool> TryPurge(ArchiveRemoval removal)
    {
        // Without backups, a topic that was never archived has no objects, and a store that nothing uses stays untouched.
        bool wasArchived = removal.Archive.Generation != TopicArchive.NoGeneration || Node.Catalog.StoreId is not null;
        bool mayHaveObjects = Node.Settings.StoresBackups || (wasArchived && removal.Generation != ArchiveRemoval.Backups);
        if (!Node.Self.Settings.HasArchive || !mayHaveObjects)
        {
            return true;
        }

        bool isPurged = await TryPurge(removal, Node.Store.Keys.Removed(removal));
        foreach ((ByteString cluster, string prefix) in InheritedBy(removal))
        {
            if (Node.Catalog.HasTakenOver(cluster))
            {
                isPurged &= await TryPurge(removal, prefix);
            }
        }

        return isPurged;
    }

    private async Task<bool> TryPurge(ArchiveRemoval removal, string prefix)
    {
        int listed = 0;
        int deleted = 0;
        for (KeyRange range = KeyRange.All; ;)
        {
            IReadOnlyList<StoredObject> objects = await Node.Store.List(prefix, range, ObjectsPerListing);
            if (removal.Generation == ArchiveRemoval.Backups && WasCompactedAgain(removal))
            {
                return true; // the leaders delete the backups that they replace, or a later removal does
            }

            int count = await Delete(prefix, objects.Where(stored => !IsInNewBackup(removal, prefix, stored.Key)));
            listed += objects.Count;
            deleted += count;
            if (objects.Count < ObjectsPerListing || count == 0)
            {
                break;
            }

            range = new KeyRange(After: objects[^1].Key);
        }

        if (deleted > 0)
        {
            ArchiveLog.ArchivePurged(Node.Self.Log, deleted, prefix);
        }

        return deleted == listed;
    }

    private bool WasCompactedAgain(ArchiveRemoval removal) =>
        !IsUnfinished(removal) || Node.Cluster.Hosted.Catalog.Find(removal.Topic)?.Config.IsCompacted == true;

    /// <summary>A leader may learn sooner than this node that its topic is compacted again.</summary>
    private bool IsInNewBackup(ArchiveRemoval removal, string prefix, string key) => removal.Generation == ArchiveRemoval.Backups
        && key[prefix.Length..].Split('/') is [_, var backup, _]
        && Node.Self.DeletionClockMs - ArchiveKeys.NumberOf(backup) < Node.Settings.ListIntervalMs;

    /// <summary>Returns how many it has deleted. It gives up when a whole group of requests fails.</summary>
    private async Task<int> Delete(string prefix, IEnumerable<StoredObject> objects)
    {
        int deleted = 0;
        foreach (StoredObject[] some in objects.Chunk(ParallelDeletions))
        {
            Exception[] failures = [.. (await Waiting.All([.. some.Select(stored => Node.TryDelete(stored.Key))])).OfType<Exception>()];
            deleted += some.Length - failures.Length;
            foreach (var failure in failures)
            {
                Node.Report(prefix, failure);
            }

            if (failures.Length == ParallelDeletions)
            {
                break;
            }
        }

        return deleted;
    }

    /// <param name="Removal">The objects to look for.</param>
    /// <param name="WasPurged">True if this controller's previous look left none.</param>
    private readonly record struct Look(ArchiveRemoval Removal, bool WasPurged);
}
