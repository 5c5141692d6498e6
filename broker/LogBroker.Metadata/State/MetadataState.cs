using System.Collections.Immutable;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>
/// The state built from <c>__cluster_metadata</c>. Applying is deterministic: the same records give the same state on every
/// node, apart from <see cref="EffectiveDefaults"/>. A record that refers to a topic that does not exist changes nothing.
/// Not thread-safe: only the metadata log changes it.
/// Whatever records set must also be in a snapshot; <c>MetadataSnapshotTests</c> compares all fields.
/// </summary>
/// <param name="ownDefaults">The defaults in this node's configuration.</param>
/// <param name="metadataTopic">The topic of the metadata log itself, placed on the nodes that bootstrapped the cluster.</param>
public sealed partial class MetadataState(NodeDefaults ownDefaults, TopicInfo metadataTopic)
{
    private readonly Dictionary<TopicId, TopicInfo> _topics = [];
    private readonly HashSet<string> _names = new(StringComparer.Ordinal);

    private readonly SortedDictionary<int, NodeRecord> _nodes = [];
    private readonly HashSet<NodeId> _draining = [];
    private readonly HashSet<ClusterFeature> _featuresInUse = [];

    private TopicCatalog? _catalog;
    private volatile AccessState _access = AccessState.Empty;
    private volatile SchemaCatalog? _schemas; // null until it is needed, so that startup does not pay for its collections

    /// <summary>Users, ACLs and quotas. Thread-safe.</summary>
    public AccessState Access => _access;

    /// <summary>The schema registry's data. Thread-safe.</summary>
    public SchemaCatalog Schemas => _schemas ?? SchemaCatalog.Empty;

    /// <summary>The store of the archive, and the restore from it. Thread-safe.</summary>
    public ArchiveCatalog Archive { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } =
        ArchiveCatalog.Empty;

    /// <summary>The definitions of queues.</summary>
    public QueueCatalog Queues { get; private set; } = QueueCatalog.Empty;

    /// <summary>The limits for prefixes of topic names.</summary>
    public LimitCatalog TopicLimits { get; private set; } = LimitCatalog.Empty;

    /// <summary>The members that registered, in order of id.</summary>
    public IReadOnlyCollection<NodeRecord> Nodes => _nodes.Values;

    /// <summary>The current, departing and removed members.</summary>
    public MemberList Members { get; private set; } = MemberList.Of(metadataTopic.NodesOf(0));

    /// <summary>The nodes that new partitions may be placed on: registered, and not leaving.</summary>
    public IReadOnlyList<NodeRecord> EligibleNodes => [.. _nodes.Values.Where(n => !Members.Leaving.Contains(n.Node))];

    /// <summary>The topic of the metadata log, with its reassignments. It is not in <see cref="Catalog"/>.</summary>
    public TopicInfo MetadataTopic { get; private set; } = metadataTopic;

    /// <summary>The reassignment throttle; 0 for none.</summary>
    public long MoveBytesPerSecond { get; private set; }

    /// <summary>The draining nodes, which should lead no partition.</summary>
    public IReadOnlySet<NodeId> Draining => _draining;

    /// <summary>The features whose data may have been written.</summary>
    public IReadOnlySet<ClusterFeature> FeaturesInUse => _featuresInUse;

    /// <summary>A node's registration, or null.</summary>
    public NodeRecord? Node(NodeId node) => _nodes.GetValueOrDefault(node.Value);

    /// <summary>Finds a topic, including the metadata topic; null if there is none.</summary>
    public TopicInfo? Topic(TopicId id) => id == MetadataTopic.Id ? MetadataTopic : _topics.GetValueOrDefault(id);

    /// <summary>The topics that exist.</summary>
    public TopicCatalog Catalog => _catalog ??= new TopicCatalog(_topics.Values);

    /// <summary>The deleted topics, until all nodes have removed their files.</summary>
    public ImmutableDictionary<TopicId, DeletedTopic> Deleted { get; private set; } = [];

    /// <summary>The next sequential producer id. Only version 0.6.0 issues those, and it needs this after a downgrade.</summary>
    public ProducerId NextProducerId { get; private set; } = new(1);

    /// <summary>Applies one committed record.</summary>
    /// <param name="record">The record.</param>
    /// <param name="offset">Its offset: the reassignment id, if it sets a target assignment.</param>
    /// <param name="timeMs">Its timestamp.</param>
    public void Apply(MetadataRecord record, long offset, long timeMs)
    {
        switch (record)
        {
            case MetadataRecord.ProducerIdBlock taken:
                NextProducerId = new ProducerId(Math.Max(NextProducerId.Value, taken.First.Value + taken.Count));
                break;
            case MetadataRecord.NodeRegistered { Node: var node } when Members.Has(node.Node):
                Members = Members.Registered(node, isFirst: !_nodes.ContainsKey(node.Node.Value), offset);
                _nodes[node.Node.Value] = node;
                break;
            case MetadataRecord.NodeDraining { IsDraining: true } draining:
                _draining.Add(draining.Node);
                break;
            case MetadataRecord.NodeDraining resumed:
                _draining.Remove(resumed.Node);
                break;
            case MetadataRecord.NodeAdmitted admitted:
                Members = Members.Admit(admitted.Node, admitted.PeerAddress);
                break;
            case MetadataRecord.NodeLeaving leaving:
                Members = Members.Leave(leaving.Node, leaving.IsLeaving, offset);
                break;
            case MetadataRecord.NodeRemoved removed:
                Members = Members.Remove(removed.Node, removed.Directory, offset);
                _nodes.Remove(removed.Node.Value);
                _draining.Remove(removed.Node);
                break;
            case MetadataRecord.TargetAssigned wanted when Find(wanted.Partition) is { } partition:
                Put(partition.WithTarget(new ReplicaAssignment(wanted.Nodes, offset), timeMs));
                break;
            case MetadataRecord.MoveCompleted ended when Find(ended.Partition) is { } partition
                && ended.ReassignmentId > partition.ReassignmentId:
                Put(partition.WithCompleted(new ReplicaAssignment(ended.Nodes, ended.ReassignmentId), timeMs));
                break;
            case MetadataRecord.PartitionRecovered recovered when Find(recovered.Partition) is { } partition:
                Put(partition.WithRecovery(
                    new ReplicaAssignment(recovered.Nodes, recovered.ReassignmentId), new RecoveredEnd(recovered.At, timeMs)));
                break;
            case MetadataRecord.ReplicaChosen { Source: var source } chosen when Find(chosen.Partition) is { } partition:
                Put(partition.WithRecovery(
                    new ReplicaAssignment([source.Replica.Node], source.ReassignmentId),
                    new RecoveredEnd(chosen.At, timeMs) { Source = source }));
                break;
            case MetadataRecord.DeletionsForgotten forgotten:
                Deleted = Deleted.RemoveRange(Deleted.Where(topic => topic.Value.Offset < forgotten.Before).Select(topic => topic.Key));
                _schemas = _schemas?.ForgetDeleted(forgotten.Before);
                break;
            case MetadataRecord.MovesThrottled throttled:
                MoveBytesPerSecond = throttled.BytesPerSecond;
                break;
            case MetadataRecord.DefaultsChanged defaults:
                ApplyDefaults(defaults.Defaults);
                break;
            case MetadataRecord.LimitsSet set:
                TopicLimits = TopicLimits.With(set.Limits);
                break;
            case MetadataRecord.AccessChanged access:
                _access = _access.With(access.Changes);
                break;
            case MetadataRecord.FeatureUsed used:
                _featuresInUse.Add(used.Feature);
                // Each recovery rewrites it.
                if (used.Feature == ClusterFeature.Recovery)
                {
                    _schemas = Schemas.AfterRecovery();
                }

                break;
            case MetadataRecord.RegistryChanged registry:
                _schemas = Schemas.With(registry.Change, offset);
                break;
            case MetadataRecord.QueueChanged changed:
                Queues = Queues.With(changed.Queue.StoredAt(offset));
                break;
            case MetadataRecord.ArchiveChanged archive:
                ApplyToArchive(archive.Change);
                break;
            case MetadataRecord.RemovalFinished finished:
                Archive = Archive.WithoutRemoval(finished.Offset);
                break;
            default:
                ApplyToTopics(record, offset, timeMs);
                break;
        }
    }

    /// <summary>All partitions, that of the metadata log first.</summary>
    public IEnumerable<PartitionInfo> Partitions => Catalog.Topics.Prepend(MetadataTopic).SelectMany(PartitionInfo.AllOf);

    /// <summary>Finds a partition, including that of the metadata log; null if there is none.</summary>
    public PartitionInfo? Find(PartitionId id) =>
        Topic(id.Topic) is { } topic && (uint)id.Index < (uint)topic.PartitionCount ? new PartitionInfo(topic, id.Index) : null;

    private void ApplyToArchive(Protocol.Peer.V1.ArchiveChange change)
    {
        ArchiveCatalog before = Archive;
        Archive = before.With(change, _topics.GetValueOrDefault, Put);
        if (change.Restore is { IsFinished: true, HighestSchemaId: > 0 and var highest } && before.Restore?.IsFinished != true)
        {
            _schemas = Schemas.AfterRecovery(highest); // the source may have given ids after its last backup
        }
    }

    private void ApplyToTopics(MetadataRecord record, long offset, long timeMs)
    {
        switch (record)
        {
            case MetadataRecord.TopicCreated created when _names.Add(created.Name): // names are unique: the first one wins
                var first = new TopicInfo(
                    created.Name,
                    created.Id,
                    created.Partitions,
                    created.ReplicationFactor,
                    created.Overrides,
                    Defaults.ConfigOf(created.Name, created.Overrides),
                    created.RequestId);
                Put(ArchiveCatalog.Configured(PlaceOnFounders(WithDefaultCodec(first)), offset));
                if (Archive.Pending is { } restored)
                {
                    ApplyToArchive(new() { Topic = restored });
                }

                break;
            case MetadataRecord.ConfigChanged changed when _topics.TryGetValue(changed.Id, out TopicInfo? topic):
                TopicConfig config = Defaults.ConfigOf(topic.Name, changed.Overrides);
                long mirrorChangedAtMs = config.MirrorSource == topic.Config.MirrorSource ? topic.MirrorChangedAtMs : timeMs;
                TopicInfo configured = topic with { Overrides = changed.Overrides, Config = config, MirrorChangedAtMs = mirrorChangedAtMs };
                Put(ArchiveCatalog.Configured(WithDefaultCodec(configured), offset));
                Archive = Archive.After(topic, _topics[topic.Id], offset, timeMs);
                break;
            case MetadataRecord.RecompressionEnabled enabled when _topics.TryGetValue(enabled.Id, out TopicInfo? topic):
                Put(topic with { IsRecompressionEnabled = true });
                break;
            case MetadataRecord.GapsAdded skipped when _topics.TryGetValue(skipped.Id, out TopicInfo? topic):
                Put(topic.WithGaps(skipped.Gaps));
                break;
            case MetadataRecord.PartitionsAdded added when _topics.TryGetValue(added.Id, out TopicInfo? topic):
                Put(PlaceOnFounders(topic with { PartitionCount = Math.Max(topic.PartitionCount, added.Partitions) }));
                break;
            case MetadataRecord.PartitionsPlaced placed when _topics.TryGetValue(placed.Id, out TopicInfo? topic):
                Put(topic with { Placements = [.. topic.Placements.Take(placed.First), .. placed.Placements] });
                break;
            case MetadataRecord.TopicDeleted deleted when _topics.Remove(deleted.Id, out TopicInfo? topic):
                Deleted = Deleted.SetItem(deleted.Id, new DeletedTopic(topic.Name, offset));
                _names.Remove(topic.Name);
                Queues = Queues.Without(deleted.Id, offset);
                Archive = Archive.After(topic, null, offset, timeMs);
                _catalog = null;
                break;
        }
    }

    /// <summary>
    /// A single-node cluster writes no placements: its partitions are placed on its one node, the founder of any cluster it may grow into.
    /// In a multi-node cluster, the next record of the batch places them.
    /// </summary>
    private TopicInfo PlaceOnFounders(TopicInfo topic) => topic with
    {
        Placements =
            [.. topic.Placements, .. Enumerable.Repeat(MetadataTopic.Placements[0], topic.PartitionCount - topic.Placements.Count)],
    };

    private void Put(TopicInfo topic)
    {
        if (topic.Id == MetadataTopic.Id)
        {
            MetadataTopic = topic;
            return;
        }

        _topics[topic.Id] = topic;
        _catalog = null;
    }
}

/// <summary>A topic that was deleted.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Offset">The offset of the record that deleted it.</param>
public readonly record struct DeletedTopic(string Name, long Offset);
