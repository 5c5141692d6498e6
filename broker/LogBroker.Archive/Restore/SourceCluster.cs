using System.Collections.Concurrent;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>Another cluster, as its backups in the store show it. Its calls throw <see cref="IOException"/>. Not thread-safe.</summary>
internal sealed class SourceCluster(
    ArchiveNode node, ChainReader reader, ArchiveKeys keys, TopicConfig defaults, CancellationToken cancellation)
{
    private const int ParallelPartitions = 16;

    public ArchiveKeys Keys => keys;

    public TopicConfig TopicDefaults => defaults;

    /// <summary>A sentence for each backup that was read and lacks an object.</summary>
    public ConcurrentQueue<string> Losses { get; } = [];

    public ByteString Id { get; } = ArchiveCatalog.BytesOf(keys.Cluster.Value);

    /// <summary>Its topics, schemas, users and ACLs; not its nodes.</summary>
    public MetadataState State { get; } = new(defaults, MetadataPartition.TopicWith(node.Self.Settings.MetadataSegmentBytes, []));

    /// <summary>All changes of its schema registry, oldest first.</summary>
    public List<RegistryChange> RegistryChanges { get; } = [];

    /// <summary>The offset after the last metadata record in the backup.</summary>
    public Offset MetadataEnd { get; private set; }

    /// <summary>The time of that record.</summary>
    public long ChangedMs { get; private set; }

    public IEnumerable<TopicInfo> Topics =>
        State.Catalog.Topics.Where(topic => !topic.IsInternal).OrderBy(t => t.Name, StringComparer.Ordinal);

    /// <summary>True if it has anything to restore, and is no unfinished restore itself.</summary>
    public bool IsRestorable => (Topics.Any() || RegistryChanges.Count > 0) && State.Archive.Restore?.IsFinished != false;

    /// <summary>Returns the clusters that have used the store.</summary>
    public static async Task<ClusterId[]> List(ClusterStore store) =>
    [
        .. (await store.List(ArchiveKeys.Clusters))
            .Select(stored => Guid.TryParseExact(stored.Key.Split('/')[1], "N", out Guid id) ? new ClusterId(id) : (ClusterId?)null)
            .OfType<ClusterId>().Distinct(),
    ];

    /// <summary>Reads the backup of a cluster's metadata. Without one it is empty.</summary>
    public static async Task<SourceCluster> Read(ArchiveNode node, ChainReader reader, ArchiveKeys keys, CancellationToken cancellation)
    {
        TopicConfig defaults = await StoredDefaults.Read(node.Store, keys) ?? node.Self.Settings.TopicDefaults;
        var source = new SourceCluster(node, reader, keys, defaults, cancellation);
        await source.EachRecord(MetadataPartition.PartitionId, "the metadata", source.ApplyMetadata);
        return source;
    }

    /// <summary>Reads the committed offsets of its groups in the topics that it has, but not those that a mirror copies anyway.</summary>
    public async Task<List<(string Group, TopicPartition Partition, CommittedEntry Entry)>> ReadOffsets() =>
    [
        .. from stored in await ReadStoredOffsets()
        let read = State.Catalog.Find(stored.Key.Partition.Topic)
        where stored.Value is { Offset: >= 0 } entry && entry.Topic == read?.Id && stored.Key.Partition.Partition < read.PartitionCount
            && !(entry.IsImported && read.Config.IsMirror)
        select (stored.Key.Group, stored.Key.Partition, stored.Value!.AfterRecoveries(read, stored.Key.Partition.Partition)),
    ];

    private BrokerError? ApplyMetadata(LogRecord logged)
    {
        Result<MetadataRecord> read = MetadataRecord.Read(logged.Value.GetValueOrDefault().Span);
        if (read.IsOk && read.Value is not (MetadataRecord.NodeRegistered or MetadataRecord.NodeAdmitted or MetadataRecord.NodeLeaving
            or MetadataRecord.NodeRemoved))
        {
            State.Apply(read.Value, logged.Offset.Value, logged.TimestampMs);
            RegistryChanges.AddRange(read.Value is MetadataRecord.RegistryChanged registry ? [registry.Change] : []);
        }

        (MetadataEnd, ChangedMs) = (logged.Offset + 1, logged.TimestampMs);
        return read.Error;
    }

    /// <summary>A cluster that was lost before it had a backup of any offsets has those of the one that it was restored from.</summary>
    private async Task<List<KeyValuePair<(string Group, TopicPartition Partition), CommittedEntry?>>> ReadStoredOffsets()
    {
        List<KeyValuePair<(string, TopicPartition), CommittedEntry?>> all = [];
        TopicInfo? topic = State.Catalog.Find(OffsetsTopic.Name);
        foreach (int[] some in Enumerable.Range(0, topic?.PartitionCount ?? 0).Chunk(ParallelPartitions))
        {
            all.AddRange((await Waiting.All([.. some.Select(i => ReadOffsetsOf(new PartitionId(topic!.Id, i)))])).SelectMany(read => read));
        }

        return all.Count == 0 && State.Archive.Restore is { } restore
            ? await (await Read(node, reader, ArchiveKeys.Of(restore.SourceClusterId), cancellation)).ReadStoredOffsets()
            : all;
    }

    private async Task<Dictionary<(string, TopicPartition), CommittedEntry?>> ReadOffsetsOf(PartitionId id)
    {
        var offsets = new Dictionary<(string, TopicPartition), CommittedEntry?>();
        await EachRecord(id, $"{OffsetsTopic.Name}/{id.Index}", logged =>
        {
            ReadOnlySpan<byte> key = logged.Key.GetValueOrDefault().Span;
            if (OffsetRecord.PartitionOf(key) is { } partition)
            {
                offsets[(CoordinatorKeys.HeadOf(key)!.Value.Id, partition)] =
                    logged.Value is { } value ? OffsetRecord.Read(value.Span) : null;
            }

            return null;
        });
        return offsets;
    }

    /// <summary>Applies the records in the newest backup of a partition.</summary>
    public async Task EachRecord(PartitionId partition, string name, Func<LogRecord, BrokerError?> apply)
    {
        (Backup? backup, string? loss) = await Backup.FindNewest(node.Store, keys, partition, name);
        if (loss is not null)
        {
            Losses.Enqueue(loss);
        }

        ObjectChain chain = backup?.Complete ?? ObjectChain.Empty;
        for (Offset at = chain.Start; at < chain.End;)
        {
            cancellation.ThrowIfCancellationRequested();
            using LogSlice slice = await reader.Read(chain, at, chain.End, node.Settings.DownloadBytesMax, skipsAborted: true);
            if (await node.Work(() => Apply(slice, at, apply)) is { } error)
            {
                throw new ArchiveException($"the backup below {keys.Backups(partition)} cannot be read from offset {at}: {error.Message}");
            }

            at = slice.NextOffset;
        }
    }

    private static BrokerError? Apply(LogSlice slice, Offset from, Func<LogRecord, BrokerError?> apply)
    {
        using SliceMemory batches = slice.Open();
        return LogReplayer.EachRecord(batches.Bytes, from, apply);
    }
}
