using Google.Protobuf;
using LogBroker.Coordinators;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>Another cluster, as its backups in the store show it. Its calls throw <see cref="IOException"/>. Not thread-safe.</summary>
internal sealed class SourceCluster(ArchiveNode node, ChainReader reader, ArchiveKeys keys)
{
    public ArchiveKeys Keys => keys;

    public ByteString Id { get; } = ArchiveCatalog.BytesOf(keys.Cluster.Value);

    /// <summary>Its topics, schemas, users and ACLs; not its nodes.</summary>
    public MetadataState State { get; } =
        new(node.Self.Settings.TopicDefaults, MetadataPartition.TopicWith(node.Self.Settings.MetadataSegmentBytes, []));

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

    /// <summary>Reads the backup of its metadata, if it has one.</summary>
    public Task ReadMetadata() => EachRecord(MetadataPartition.PartitionId, logged =>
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
    });

    /// <summary>Reads the committed offsets of its groups in the topics that it has.</summary>
    public async Task<List<(string Group, TopicPartition Partition, CommittedEntry Entry)>> ReadOffsets()
    {
        var offsets = new Dictionary<(string Group, TopicPartition Partition), CommittedEntry?>();
        TopicInfo? topic = State.Catalog.Find(OffsetsTopic.Name);
        for (int i = 0; i < topic?.PartitionCount; i++)
        {
            await EachRecord(new PartitionId(topic.Id, i), logged =>
            {
                ReadOnlySpan<byte> key = logged.Key.GetValueOrDefault().Span;
                if (OffsetRecord.PartitionOf(key) is { } partition)
                {
                    offsets[(CoordinatorKeys.HeadOf(key)!.Value.Id, partition)] =
                        logged.Value is { } value ? OffsetRecord.Read(value.Span) : null;
                }

                return null;
            });
        }

        return
        [
            .. from stored in offsets
            let read = State.Catalog.Find(stored.Key.Partition.Topic)
            where stored.Value is { Offset: >= 0 } && stored.Value.Topic == read?.Id && stored.Key.Partition.Partition < read.PartitionCount
            select (stored.Key.Group, stored.Key.Partition, stored.Value),
        ];
    }

    private async Task EachRecord(PartitionId partition, Func<LogRecord, BrokerError?> apply)
    {
        ObjectChain chain = (await Backup.FindNewest(node.Store, keys, partition))?.Complete ?? ObjectChain.Empty;
        for (Offset at = chain.Start; at < chain.End;)
        {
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
