using System.Collections.Immutable;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using Stored = LogBroker.Protocol.Peer.V1.StoredMetadata.Types;

namespace LogBroker.Metadata;

/// <content>
/// The state as a snapshot. It has everything that records have set, and nothing of this node's settings. Equal states give equal bytes.
/// </content>
public sealed partial class MetadataState
{
    internal byte[] WriteSnapshot() => new StoredMetadata
    {
        Features = { _featuresInUse.OrderBy(ClusterFeature.All.ToList().IndexOf).Select(feature => feature.Name) },
        NextProducerId = NextProducerId.Value,
        MoveBytesPerSecond = MoveBytesPerSecond,
        Nodes = NodesToSnapshot(),
        Topics = { Catalog.Topics.Prepend(MetadataTopic).Select(topic => TopicSnapshotCodec.Write(topic, MetadataTopic.Placements[0])) },
        DeletedTopics =
        {
            Deleted.OrderBy(deleted => deleted.Value.Offset).Select(deleted => new Stored.DeletedTopic
            {
                Id = deleted.Key.Value.ToBytes(),
                Name = deleted.Value.Name,
                Offset = deleted.Value.Offset,
            }),
        },
        Queues = { Queues.All.Select(queue => new Stored.Queue { Definition = QueueInfoCodec.ToWire(queue), Version = queue.Version }) },
        PrefixLimits = { TopicLimits.All.Select(limits => limits.ToMessage()) },
        Access = _access.ToSnapshot(),
        Archive = ArchiveToSnapshot(),
        Registry = _schemas?.ToSnapshot(),
        Defaults = { Defaults.Stored?.ToEntries() ?? ImmutableSortedDictionary<string, string>.Empty },
    }.ToByteArray();

    /// <summary>Returns the state that a snapshot has, with the same node settings as this one.</summary>
    /// <param name="bytes">The snapshot.</param>
    /// <param name="features">The features that this node supports.</param>
    internal Result<MetadataState> LoadSnapshot(ReadOnlySpan<byte> bytes, IReadOnlyList<ClusterFeature> features)
    {
        StoredMetadata stored;
        try
        {
            stored = StoredMetadata.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException e)
        {
            return new BrokerError(ErrorCode.CorruptBatch, $"a snapshot cannot be read: {e.Message}");
        }

        var state = new MetadataState(ownDefaults, MetadataTopic);
        return state.Load(stored, features) is { } error ? error : state;
    }

    private static NodeId[] NodesOf(IEnumerable<int> ids) => [.. ids.Select(id => new NodeId(id))];

    private BrokerError? Load(StoredMetadata stored, IReadOnlyList<ClusterFeature> features)
    {
        foreach (string name in stored.Features)
        {
            Result<ClusterFeature> feature = MetadataRecord.FeatureOf(name, features);
            if (!feature.IsOk)
            {
                return feature.Error;
            }

            _featuresInUse.Add(feature.Value);
        }

        Result<AccessState> access = AccessState.FromSnapshot(stored.Access);
        if (!access.IsOk)
        {
            return access.Error;
        }

        _access = access.Value;
        _schemas = stored.Registry is { } registry ? SchemaCatalog.FromSnapshot(registry) : null;
        NextProducerId = new ProducerId(stored.NextProducerId);
        MoveBytesPerSecond = stored.MoveBytesPerSecond;
        Defaults = new EffectiveDefaults(stored.Defaults.Count > 0 ? ClusterDefaults.FromEntries(stored.Defaults) : null, ownDefaults);
        TopicLimits = new LimitCatalog([.. stored.PrefixLimits.Select(PrefixLimits.FromMessage)]);
        LoadNodes(stored.Nodes);
        LoadTopics(stored);
        LoadArchive(stored.Archive);
        foreach (Stored.Queue queue in stored.Queues)
        {
            Queues = Queues.With(QueueInfoCodec.FromWire(queue.Definition) with { Version = queue.Version });
        }

        return null;
    }

    private void LoadTopics(StoredMetadata stored)
    {
        PartitionPlacement founders = MetadataTopic.Placements[0];
        MetadataTopic = TopicSnapshotCodec.Read(stored.Topics[0], MetadataTopic.Config, founders);
        foreach (Stored.Topic topic in stored.Topics.Skip(1))
        {
            _names.Add(topic.Name);
            Put(ArchiveCatalog.MarkedIfCompacted(TopicSnapshotCodec.Read(topic, Defaults.ConfigOf(topic.Name, topic.Overrides), founders)));
        }

        Deleted = stored.DeletedTopics.ToImmutableDictionary(
            deleted => new TopicId(deleted.Id.ToId()), deleted => new DeletedTopic(deleted.Name, deleted.Offset));
    }

    private Stored.Nodes NodesToSnapshot() => new()
    {
        Members = { Members.Members.Select(member => new Stored.Member { Node = member.Node.Value, PeerAddress = member.PeerAddress }) },
        Founders = { Members.Founders.Select(node => node.Value) },
        Leaving = { Members.Leaving.Select(node => node.Value) },
        Removed = { Members.Removed.Select(removed => TopicSnapshotCodec.Write(removed.Node, removed.Directory)) },
        ChangedAt = Members.ChangedAt,
        Registered =
        {
            Nodes.Select(node => new Stored.Registered
            {
                Directory = TopicSnapshotCodec.Write(node.Node, node.Directory),
                ClientAddress = node.ClientAddress,
                PeerAddress = node.PeerAddress,
                Rack = node.Rack,
                About = node.About,
            }),
        },
        Draining = { _draining.Select(node => node.Value).Order() },
    };

    private void LoadNodes(Stored.Nodes stored)
    {
        Members = new MemberList(
            [.. stored.Members.Select(member => new ClusterNode(new NodeId(member.Node), member.PeerAddress))],
            NodesOf(stored.Founders),
            NodesOf(stored.Leaving),
            [.. stored.Removed.Select(removed => new RemovedDirectory(new NodeId(removed.Node), new DirectoryId(removed.Id.ToId())))],
            stored.ChangedAt);
        _draining.UnionWith(NodesOf(stored.Draining));
        foreach (Stored.Registered node in stored.Registered)
        {
            (NodeId id, DirectoryId directory) = TopicSnapshotCodec.Read(node.Directory);
            _nodes[id.Value] = new NodeRecord(id, directory, node.ClientAddress, node.PeerAddress, node.Rack, node.About);
        }
    }

    private Stored.Archive ArchiveToSnapshot()
    {
        var stored = new Stored.Archive
        {
            StoreId = Archive.StoreId?.ToBytes() ?? ByteString.Empty,
            Restore = Archive.Restore,
            Pending = Archive.Pending,
        };
        foreach (ArchiveRemoval removal in Archive.Removals)
        {
            var entry = new Stored.Removal
            {
                TopicId = removal.Topic.Value.ToBytes(),
                Objects = TopicSnapshotCodec.Write(removal.Archive),
                TimeMs = removal.TimeMs,
                Offset = removal.Offset,
            };
            if (removal.Generation is { } generation)
            {
                entry.Generation = generation;
            }

            stored.Removals.Add(entry);
        }

        return stored;
    }

    private void LoadArchive(Stored.Archive stored) => Archive = new ArchiveCatalog
    {
        StoreId = stored.StoreId.IsEmpty ? null : stored.StoreId.ToId(),
        Restore = stored.Restore,
        Pending = stored.Pending,
        Removals =
        [
            .. stored.Removals.Select(removal => new ArchiveRemoval(
                new TopicId(removal.TopicId.ToId()),
                removal.HasGeneration ? removal.Generation : null,
                TopicSnapshotCodec.Read(removal.Objects),
                removal.TimeMs,
                removal.Offset)),
        ],
    };
}
