using System.Collections.Concurrent;
using System.Collections.Immutable;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>Another cluster, as its backups in the store show it. Its calls throw <see cref="IOException"/>. Not thread-safe.</summary>
internal sealed class SourceCluster(
    ArchiveNode node, ChainReader reader, ArchiveKeys keys, TopicConfig defaults, CancellationToken cancellation)
{
    private const int ParallelPartitions = 16;
    private const short GroupEpochKeyVersion = 3;

    private readonly MetadataReplay _replay = MetadataReplay.Begin(
        new NodeDefaults(new DefaultValues { Topic = defaults }, ImmutableSortedDictionary<string, string>.Empty),
        node.Self.Settings.MetadataSegmentBytes, voters: [], node.Self.Settings.SupportedFeatures);
    private ConcurrentDictionary<string, string> _filters = [];

    public ArchiveKeys Keys => keys;

    /// <summary>Those of its metadata, or else those of its object in the store.</summary>
    public TopicConfig TopicDefaults => State.Defaults.Values.Topic;

    /// <summary>A sentence for each backup that was read and lacks an object.</summary>
    public ConcurrentQueue<string> Losses { get; } = [];

    public ByteString Id { get; } = keys.Cluster.Value.ToBytes();

    /// <summary>Its topics, schemas, users and ACLs.</summary>
    public MetadataState State => _replay.State;

    /// <summary>The changes that rebuild its schema registry, in order.</summary>
    public List<RegistryChange> RegistryChanges { get; private set; } = [];

    /// <summary>The offset after the last metadata record in the backup.</summary>
    public Offset MetadataEnd => _replay.Applied;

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
        TopicConfig defaults = await StoredDefaults.Read(node.Store, keys) ?? node.Self.Defaults.Topic;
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

    /// <summary>The filter of a group, or "". Known after <see cref="ReadOffsets"/>.</summary>
    public string FilterOf(string group) => _filters.GetValueOrDefault(group, "");

    private BrokerError? ApplyMetadata(LogRecord logged)
    {
        MetadataState before = State;
        BrokerError? error = _replay.Apply(logged, out MetadataRecord? applied);
        if (State != before)
        {
            RegistryChanges = State.Schemas.ToChanges(); // a snapshot was loaded
        }
        else if (applied is MetadataRecord.RegistryChanged registry)
        {
            RegistryChanges.Add(registry.Change);
        }

        ChangedMs = logged.TimestampMs;
        return error;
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

        if (all.Count == 0 && State.Archive.Restore is { } restore)
        {
            SourceCluster earlier = await Read(node, reader, ArchiveKeys.Of(restore.SourceClusterId), cancellation);
            all = await earlier.ReadStoredOffsets();
            _filters = earlier._filters;
        }

        return all;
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
            else if (GroupRecord.VersionOf(key) == GroupEpochKeyVersion
                && GroupRecord.Read(key, logged.Value.GetValueOrDefault().Span, logged.Value is null) is { IsOk: true } read)
            {
                _filters[read.Value.Group] = (read.Value as GroupRecord.GroupEpochRecord)?.Filter ?? "";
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
