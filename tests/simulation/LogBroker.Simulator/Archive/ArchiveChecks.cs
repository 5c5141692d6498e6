using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Checks the invariants of docs/internals/archive.md against the store and the replicas. It reads names without the product's
/// <see cref="ObjectChain"/>, so that a mistake there shows. Not thread-safe.
/// </summary>
internal sealed class ArchiveChecks
{
    private static readonly long ProbeTicks = SimScheduler.Ms(20);

    private readonly SimCluster _cluster;
    private readonly SimObjectStore _store;
    private readonly TopicChanges _topics;
    private readonly HashSet<PartitionId> _recorded = [];
    private readonly Dictionary<PartitionId, (int Changes, Offset Start, Offset End)> _covered = [];

    public ArchiveChecks(SimCluster cluster, SimObjectStore store, TopicChanges topics)
    {
        (_cluster, _store, _topics) = (cluster, store, topics);
        store.Sent = CheckSent;
        store.Changed = (operation, key) =>
        {
            if (operation == "put" && key.Contains("/backup/", StringComparison.Ordinal) && !store.IsUnmounted
                && PartitionOf(key) is { Compaction: not null } partition && !IsDeleted(partition)
                && !TopicName.IsInternal(partition.Name.Topic) && !key.EndsWith(ArchiveKeys.OtherHistoryName, StringComparison.Ordinal))
            {
                CheckBackup(partition, key[..(key.LastIndexOf('/') + 1)]);
            }
        };
        Probe();
    }

    /// <summary>The prefixes of histories that were set aside. The model of the log does not describe their objects.</summary>
    public required IReadOnlyList<string> KeptIds { get; init; }

    public int Uploads { get; private set; }

    /// <summary>The clients' partitions of which the store was sent records.</summary>
    public HashSet<SimPartition> Uploaded { get; } = [];

    /// <summary>The names below a partition's archive, without their prefix.</summary>
    public IEnumerable<string> NamesOf(PartitionId id) => _store.Objects.Keys.Select(key => key.Split('/'))
        .Where(parts => parts is [_, var topic, ['l', ..], var index, _] && (topic, index) == ($"{id.Topic}", $"{id.Index}"))
        .Select(parts => parts[^1]);

    /// <summary>The greatest stored start of a partition, and the end of the objects that follow it without a hole.</summary>
    public (Offset Start, Offset End) Covered(PartitionId id)
    {
        if (!_covered.TryGetValue(id, out var known) || known.Changes != _store.Changes)
        {
            (Offset start, Offset end) = Covered([.. NamesOf(id)]);
            _covered[id] = known = (_store.Changes, start, end);
        }

        return (known.Start, known.End);
    }

    private static (Offset Start, Offset End) Covered(string[] names)
    {
        Offset start = names.Select(name => ArchiveKeys.StartOf(name) ?? Offset.Zero).DefaultIfEmpty().Max();
        return (start, names.Select(name => ObjectName.Parse(name)).OfType<ObjectName>().OrderBy(name => name.First)
            .Aggregate(start, (end, name) => name.First <= end ? Offset.Max(end, name.Next) : end));
    }

    private static void Require(bool holds, string invariant, string what)
    {
        if (!holds)
        {
            throw new SimViolation(invariant, what);
        }
    }

    private static bool MayLoseAllToRetention(SimPartition partition)
    {
        if (!TopicChanges.IsExpiring(partition.Name))
        {
            return false;
        }

        partition.AllowLoss(SimLossRule.Retention, "all records are due");
        return true;
    }

    private SimPartition? PartitionOf(string key) =>
        key.Split('/') is [not "clusters" and var cluster, var topic, _, var index, ..] && !KeptIds.Contains(cluster)
            ? _cluster.Checks.Find(new PartitionId(new TopicId(Guid.ParseExact(topic, "N")), int.Parse(index)))
            : null;

    private (ObjectLayout Layout, ReadOnlyMemory<byte> Batches) Open(SimPartition partition, string key, byte[] content)
    {
        var stored = new ArchiveObject(partition.Id, key, ObjectName.Parse(key.AsSpan(key.LastIndexOf('/') + 1))!.Value, content.Length);
        var layout = ObjectLayout.Read(stored, content);
        Require(layout.FirstDamaged(0, layout.Blocks, content) == layout.Blocks, "ArchiveIsStable", $"{key} has a wrong checksum");
        return (layout, content.AsMemory(0, (int)layout.PositionOf(layout.Blocks)));
    }

    private void CheckSent(string key, byte[] content)
    {
        if (PartitionOf(key) is not { } partition || IsDeleted(partition)
            || key.EndsWith(ArchiveKeys.OtherHistoryName, StringComparison.Ordinal))
        {
            return;
        }

        if (ArchiveKeys.StartOf(key.AsSpan(key.LastIndexOf('/') + 1)) is { } start)
        {
            bool isCalledFor = partition.Id == MetadataPartition.PartitionId
                ? _cluster.Checks.Metadata.Snapshots.Any(snapshot => snapshot.Start >= start)
                : start <= _topics.TrimmedUpto(partition.Name) || MayLoseAllToRetention(partition);
            Require(isCalledFor, "ReadersSeeAll", $"{partition.Name}: {start} is stored as the start, and nothing calls for that");
            return;
        }

        Uploads++;
        if (_topics.Partitions.Contains(partition.Name) || _topics.Tables.Contains(partition.Name))
        {
            Uploaded.Add(partition);
        }

        (ObjectLayout layout, ReadOnlyMemory<byte> batches) = Open(partition, key, content);
        Offset next = layout.Object.Name.First;
        for (ReadOnlySpan<byte> rest = batches.Span; !rest.IsEmpty; rest = rest[new RecordBatch(rest).TotalBytes..])
        {
            var batch = new RecordBatch(rest);
            Require(batch.BaseOffset == next || (batch.IsEmpty && batch.BaseOffset < next), "ArchiveIsStable", $"{key} lacks {next}");
            next = batch.NextOffset;
            if (!batch.IsCompacted && !batch.IsControl && partition.Compaction is null)
            {
                bool? commits = partition.Commits(SimLogModel.BodyOf(batch.Bytes));
                Require(
                    commits == !layout.Aborted.Include(batch), "ArchiveIsStable", $"{key} has {batch.BaseOffset}, committed: {commits}");
            }
        }

        Offset stable = partition.FirstOpen ?? partition.CommittedEnd;
        Require(next == layout.Object.Name.Next && next <= stable, "ArchiveIsStable", $"{key} ends at {next}, stable is {stable}");
    }

    /// <summary>A complete backup has, for each key, the record that was the newest at the backup's end.</summary>
    private void CheckBackup(SimPartition partition, string prefix)
    {
        var store = new SimObjectStore { Objects = _store.Objects };
        StoredObject[] listing = [.. store.List(prefix, default).Result];
        if (Backup.Of(partition.Id, 1, prefix, listing).Complete is not { } chain)
        {
            return;
        }

        var newest = new Dictionary<string, LogRecord>();
        foreach (ArchiveRange range in chain.Ranges)
        {
            (ObjectLayout layout, ReadOnlyMemory<byte> rest) = Open(partition, range.Object.Key, _store.Objects[range.Object.Key]);
            for (; !rest.IsEmpty && new RecordBatch(rest.Span) is var batch; rest = rest[batch.TotalBytes..])
            {
                _ = batch.IsControl || layout.Aborted.Include(batch)
                    ? null
                    : LogReplayer.EachRecord(rest[..batch.TotalBytes], range.From, Add);
            }
        }

        foreach (byte[] key in partition.Fold.Keys)
        {
            SimVersion? due = partition.Fold.At(key, chain.End);
            bool isThere = newest.TryGetValue(Convert.ToHexString(key), out LogRecord found);
            bool mayBeGone = due is not { Value: not null } version || version.Offset < _topics.TrimmedUpto(partition.Name);
            Require(
                isThere ? found.Offset == due?.Offset : mayBeGone, "BackupIsFold",
                $"{prefix} up to {chain.End} has {(isThere ? found.Offset : "nothing")} for a key whose newest record is {due?.Offset}");
        }

        BrokerError? Add(LogRecord record)
        {
            newest[Convert.ToHexString(record.Key!.Value.Span)] = record.Copy();
            return null;
        }
    }

    /// <summary>The controller removes a deleted topic's objects without waiting for its replicas (A15).</summary>
    private bool IsDeleted(SimPartition partition) => _cluster.Checks.IsDeletionCommitted(partition);

    private void Probe()
    {
        _cluster.Scheduler.After(ProbeTicks, Probe);
        foreach (SimPartition partition in _cluster.Checks.Partitions.Where(p => !IsDeleted(p) && !TopicName.IsInternal(p.Name.Topic)))
        {
            PartitionReplica[] replicas =
                [.. _cluster.InService.Select(node => _cluster.Checks.Find(node.Id, partition.Id)?.Live).OfType<PartitionReplica>()];
            _ = replicas.Any(replica => replica.Topic.Archive.Partitions.Contains(replica.Index)) && _recorded.Add(partition.Id);
            foreach (PartitionReplica replica in replicas)
            {
                Check(partition, replica);
            }
        }
    }

    private void Check(SimPartition partition, PartitionReplica replica)
    {
        Offset localStart = replica.Log.Bounds.LogStart;
        Offset end = _recorded.Contains(partition.Id) ? Covered(partition.Id).End
            : MayLoseAllToRetention(partition) ? localStart
            : _topics.TrimmedUpto(partition.Name);
        Require(localStart <= end, "CommittedIsArchived", $"{partition.Name}: node {replica.Self.Id} begins at {localStart}, not by {end}");

        // A sole voter loses a deletion with its state store.
        bool leads = replica.View is { Serves: true } view && view.Epoch >= partition.Committed.Position.Epoch && replica.Voters.Count > 1;
        Require(
            !leads || !(replica.Context.KnownStart < _topics.DeletedUpto(partition.Name)), "DeletedStaysDeleted",
            $"{partition.Name}: node {replica.Self.Id} shows a start before {_topics.DeletedUpto(partition.Name)}");
    }
}
