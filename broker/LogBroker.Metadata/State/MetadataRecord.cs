using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using LogBroker.Protocol;
using ArchiveChange = LogBroker.Protocol.Peer.V1.ArchiveChange;
using PrefixLimitsInfo = LogBroker.Protocol.V1.PrefixLimitsInfo;
using RegistryChange = LogBroker.Protocol.Peer.V1.RegistryChange;

namespace LogBroker.Metadata;

/// <summary>
/// One change of the cluster's metadata: the value of a record of <c>__cluster_metadata</c>. Keys are null. All numbers are
/// big-endian; a string is u16 length and UTF-8; a config is u16 count and that many pairs of strings.
/// <code>
///   u8 version = 1 | u8 kind, then by kind:
///   1 topic created        16 bytes topic id | name | i32 partitions | i16 replication factor | config overrides | request id
///   2 config changed       16 bytes topic id | all config overrides from now on
///     defaults changed     i64 -1 | i64 -1, in place of the topic id | config: the entries of ClusterDefaults. 0.6.0 ignores it
///   3 partitions added     16 bytes topic id | i32 total partitions
///   4 topic deleted        16 bytes topic id
///     removal finished     i64 -1 | i64 offset, in place of the topic id
///   5 producer id block    i64 first id | i32 count
///   6 node registered      i32 node | 16 bytes directory id | client address | peer address | rack | about (see NodeRecord)
///   7 partitions placed    16 bytes topic id | i32 first partition | i16 count, then per partition i16 voters, and per voter, the
///                          preferred leader first: i32 node | 16 bytes directory id
///   8 node draining        i32 node | i16 1 or 0
///   9 feature used         name; unreadable for versions that lack the feature
///  10 access changed       changes of users, ACLs and quotas (see AccessChangeCodec)
///  11 node admitted        i32 node | peer address
///  12 node leaving         i32 node | i16 1, or 0 when the removal is cancelled
///  13 node removed         i32 node | 16 bytes directory id
///  14 target assigned      16 bytes topic id | i32 partition | i16 count, then i32 nodes, the preferred leader first
///  15 move completed       as 14 | i64 reassignment id: the offset of the completed record of kind 14
///  16 moves throttled      i64 bytes per second, 0 for no limit
///  17 recompression on     16 bytes topic id
///  18 partition recovered  as 15 | i32 epoch | i64 offset at which the epoch begins
///  19 queue changed        a StoredQueue of queue_state.proto
///  20 registry changed     a RegistryChange of registry.proto
///  21 archive changed      an ArchiveChange of archive_state.proto
///  22 gaps added           16 bytes topic id | i16 count, then i32 partition | i64 from | i64 until
///  23 snapshot part        i64 offset of the first part | i32 index | i32 count | bytes
///  24 deletions forgotten  i64 offset
///  25 replica chosen       16 bytes topic id | i32 partition | i32 epoch | i64 offset at which it begins | i32 node
///                          | 16 bytes directory id | i64 log start | i32 last epoch | i64 reassignment id
///  29 limits set           a PrefixLimitsInfo of limits.proto
/// </code>
/// A reader that finds another version or kind stops: the log was written by a newer version. Immutable.
/// </summary>
public abstract record MetadataRecord
{
    private const byte Version = 1;

    /// <summary>The first half of no topic's id: a random id has its version there.</summary>
    private const long NoTopic = -1;

    private static readonly TopicId AllTopics = new(Guid.AllBitsSet);

    private enum Kind : byte
    {
        TopicCreated = 1,
        ConfigChanged = 2,
        PartitionsAdded = 3,
        TopicDeleted = 4,
        ProducerIdBlock = 5,
        NodeRegistered = 6,
        PartitionsPlaced = 7,
        NodeDraining = 8,
        FeatureUsed = 9,
        AccessChanged = 10,
        NodeAdmitted = 11,
        NodeLeaving = 12,
        NodeRemoved = 13,
        TargetAssigned = 14,
        MoveCompleted = 15,
        MovesThrottled = 16,
        RecompressionEnabled = 17,
        PartitionRecovered = 18,
        QueueChanged = 19,
        RegistryChanged = 20,
        ArchiveChanged = 21,
        GapsAdded = 22,
        SnapshotPart = 23,
        DeletionsForgotten = 24,
        ReplicaChosen = 25,
        LimitsSet = 29,
    }

    /// <summary>Creates a topic.</summary>
    public sealed record TopicCreated(
        TopicId Id,
        string Name,
        int Partitions,
        int ReplicationFactor,
        IReadOnlyDictionary<string, string> Overrides,
        string RequestId) : MetadataRecord;

    /// <summary>Replaces all configuration overrides of a topic.</summary>
    public sealed record ConfigChanged(TopicId Id, IReadOnlyDictionary<string, string> Overrides) : MetadataRecord;

    /// <summary>Replaces the cluster's defaults.</summary>
    public sealed record DefaultsChanged(ClusterDefaults Defaults) : MetadataRecord;

    /// <summary>Raises a topic's partition count to this total.</summary>
    public sealed record PartitionsAdded(TopicId Id, int Partitions) : MetadataRecord;

    /// <summary>Deletes a topic permanently. Only this record allows the topic's files to be removed.</summary>
    public sealed record TopicDeleted(TopicId Id) : MetadataRecord;

    /// <summary>Forgets the objects that the record at an offset gave up, because the archive no longer has them.</summary>
    public sealed record RemovalFinished(long Offset) : MetadataRecord;

    /// <summary>Reserves a block of producer ids, which is never allocated again.</summary>
    public sealed record ProducerIdBlock(ProducerId First, int Count) : MetadataRecord;

    /// <summary>Registers a node or updates its registration.</summary>
    public sealed record NodeRegistered(NodeRecord Node) : MetadataRecord;

    /// <summary>Sets the initial voters of new partitions. Written in the same batch as the record that creates them.</summary>
    public sealed record PartitionsPlaced(TopicId Id, int First, IReadOnlyList<PartitionPlacement> Placements) : MetadataRecord;

    /// <summary>Starts or stops draining leaders from a node.</summary>
    public sealed record NodeDraining(NodeId Node, bool IsDraining) : MetadataRecord;

    /// <summary>Marks a feature as in use: its data may be written after this record.</summary>
    public sealed record FeatureUsed(ClusterFeature Feature) : MetadataRecord;

    /// <summary>Changes users, ACLs or quotas atomically.</summary>
    public sealed record AccessChanged(IReadOnlyList<AccessChange> Changes) : MetadataRecord;

    /// <summary>Adds a member, which may then join.</summary>
    public sealed record NodeAdmitted(NodeId Node, string PeerAddress) : MetadataRecord;

    /// <summary>Marks a node for removal once it has no replicas, or cancels that.</summary>
    public sealed record NodeLeaving(NodeId Node, bool IsLeaving) : MetadataRecord;

    /// <summary>Removes a member. Its data directory can never rejoin.</summary>
    public sealed record NodeRemoved(NodeId Node, DirectoryId Directory) : MetadataRecord;

    /// <summary>Sets a partition's target assignment. The offset of this record is the reassignment id.</summary>
    public sealed record TargetAssigned(PartitionId Partition, IReadOnlyList<NodeId> Nodes) : MetadataRecord;

    /// <summary>Completes the reassignment with this id: its target becomes the current assignment.</summary>
    public sealed record MoveCompleted(PartitionId Partition, IReadOnlyList<NodeId> Nodes, long ReassignmentId) : MetadataRecord;

    /// <summary>Limits each node's reassignment traffic, in bytes per second; 0 for no limit.</summary>
    public sealed record MovesThrottled(long BytesPerSecond) : MetadataRecord;

    /// <summary>Makes a topic's compression.type take effect.</summary>
    public sealed record RecompressionEnabled(TopicId Id) : MetadataRecord;

    /// <summary>Records that a partition that lost its majority was recovered at this position, on these nodes.</summary>
    public sealed record PartitionRecovered(PartitionId Partition, IReadOnlyList<NodeId> Nodes, long ReassignmentId, LogPosition At)
        : MetadataRecord;

    /// <summary>Decides that an offline partition continues at this position, from one replica.</summary>
    public sealed record ReplicaChosen(PartitionId Partition, LogPosition At, RecoverySource Source) : MetadataRecord;

    /// <summary>Creates, replaces or deletes the definition of a queue.</summary>
    public sealed record QueueChanged(QueueInfo Queue) : MetadataRecord;

    /// <summary>Changes one subject of the schema registry.</summary>
    public sealed record RegistryChanged(RegistryChange Change) : MetadataRecord;

    /// <summary>Changes what is known of the archive, or of the restore from one.</summary>
    public sealed record ArchiveChanged(ArchiveChange Change) : MetadataRecord;

    /// <summary>Records the offsets that a forced promotion has skipped in some partitions of a topic.</summary>
    public sealed record GapsAdded(TopicId Id, IReadOnlyList<(int Partition, OffsetGap Gap)> Gaps) : MetadataRecord;

    /// <summary>A part of the snapshot of the state before <paramref name="Start"/>. It changes nothing.</summary>
    public sealed record SnapshotPart(Offset Start, int Index, int Count, ByteString Bytes) : MetadataRecord;

    /// <summary>Forgets the topics and schemas that were deleted before an offset.</summary>
    public sealed record DeletionsForgotten(long Before) : MetadataRecord;

    /// <summary>Replaces the limits of a prefix of topic names. Empty limits remove the prefix.</summary>
    public sealed record LimitsSet(PrefixLimits Limits) : MetadataRecord;

    /// <summary>Serializes the record.</summary>
    public byte[] Write()
    {
        var bytes = new MemoryStream();
        bytes.WriteByte(Version);
        switch (this)
        {
            case TopicCreated created:
                bytes.WriteByte((byte)Kind.TopicCreated);
                WriteId(bytes, created.Id);
                WriteString(bytes, created.Name);
                WriteInt32(bytes, created.Partitions);
                WriteInt16(bytes, created.ReplicationFactor);
                WriteConfig(bytes, created.Overrides);
                WriteString(bytes, created.RequestId);
                break;
            case ConfigChanged changed:
                bytes.WriteByte((byte)Kind.ConfigChanged);
                WriteId(bytes, changed.Id);
                WriteConfig(bytes, changed.Overrides);
                break;
            case DefaultsChanged defaults:
                bytes.WriteByte((byte)Kind.ConfigChanged);
                WriteId(bytes, AllTopics);
                WriteConfig(bytes, defaults.Defaults.ToEntries());
                break;
            case PartitionsAdded added:
                bytes.WriteByte((byte)Kind.PartitionsAdded);
                WriteId(bytes, added.Id);
                WriteInt32(bytes, added.Partitions);
                break;
            case TopicDeleted deleted:
                bytes.WriteByte((byte)Kind.TopicDeleted);
                WriteId(bytes, deleted.Id);
                break;
            case RemovalFinished finished:
                bytes.WriteByte((byte)Kind.TopicDeleted);
                WriteInt64(bytes, NoTopic);
                WriteInt64(bytes, finished.Offset);
                break;
            case ProducerIdBlock taken:
                bytes.WriteByte((byte)Kind.ProducerIdBlock);
                WriteInt64(bytes, taken.First.Value);
                WriteInt32(bytes, taken.Count);
                break;
            case NodeRegistered registered:
                bytes.WriteByte((byte)Kind.NodeRegistered);
                WriteNode(bytes, registered.Node);
                break;
            case PartitionsPlaced placed:
                bytes.WriteByte((byte)Kind.PartitionsPlaced);
                WritePlacements(bytes, placed);
                break;
            case NodeDraining draining:
                bytes.WriteByte((byte)Kind.NodeDraining);
                WriteInt32(bytes, draining.Node.Value);
                WriteInt16(bytes, draining.IsDraining ? 1 : 0);
                break;
            case FeatureUsed used:
                bytes.WriteByte((byte)Kind.FeatureUsed);
                WriteString(bytes, used.Feature.Name);
                break;
            case AccessChanged access:
                bytes.WriteByte((byte)Kind.AccessChanged);
                bytes.Write(AccessChangeCodec.Write(access.Changes));
                break;
            case RecompressionEnabled enabled:
                bytes.WriteByte((byte)Kind.RecompressionEnabled);
                WriteId(bytes, enabled.Id);
                break;
            case NodeAdmitted admitted:
                bytes.WriteByte((byte)Kind.NodeAdmitted);
                WriteInt32(bytes, admitted.Node.Value);
                WriteString(bytes, admitted.PeerAddress);
                break;
            case NodeLeaving leaving:
                bytes.WriteByte((byte)Kind.NodeLeaving);
                WriteInt32(bytes, leaving.Node.Value);
                WriteInt16(bytes, leaving.IsLeaving ? 1 : 0);
                break;
            case NodeRemoved removed:
                bytes.WriteByte((byte)Kind.NodeRemoved);
                WriteInt32(bytes, removed.Node.Value);
                WriteGuid(bytes, removed.Directory.Value);
                break;
            case TargetAssigned wanted:
                bytes.WriteByte((byte)Kind.TargetAssigned);
                WriteNodesOf(bytes, wanted.Partition, wanted.Nodes);
                break;
            case MoveCompleted ended:
                bytes.WriteByte((byte)Kind.MoveCompleted);
                WriteNodesOf(bytes, ended.Partition, ended.Nodes);
                WriteInt64(bytes, ended.ReassignmentId);
                break;
            case PartitionRecovered recovered:
                bytes.WriteByte((byte)Kind.PartitionRecovered);
                WriteNodesOf(bytes, recovered.Partition, recovered.Nodes);
                WriteInt64(bytes, recovered.ReassignmentId);
                WriteInt32(bytes, recovered.At.Epoch.Value);
                WriteInt64(bytes, recovered.At.Offset.Value);
                break;
            case ReplicaChosen chosen:
                bytes.WriteByte((byte)Kind.ReplicaChosen);
                WriteId(bytes, chosen.Partition.Topic);
                WriteInt32(bytes, chosen.Partition.Index);
                WriteInt32(bytes, chosen.At.Epoch.Value);
                WriteInt64(bytes, chosen.At.Offset.Value);
                WriteInt32(bytes, chosen.Source.Replica.Node.Value);
                WriteGuid(bytes, chosen.Source.Replica.Directory.Value);
                WriteInt64(bytes, chosen.Source.Start.Value);
                WriteInt32(bytes, chosen.Source.LastEpoch.Value);
                WriteInt64(bytes, chosen.Source.ReassignmentId);
                break;
            case MovesThrottled throttled:
                bytes.WriteByte((byte)Kind.MovesThrottled);
                WriteInt64(bytes, throttled.BytesPerSecond);
                break;
            case QueueChanged queue:
                bytes.Write([(byte)Kind.QueueChanged, .. QueueInfoCodec.Write(queue.Queue)]);
                break;
            case RegistryChanged registry:
                bytes.Write([(byte)Kind.RegistryChanged, .. registry.Change.ToByteArray()]);
                break;
            case ArchiveChanged archive:
                bytes.Write([(byte)Kind.ArchiveChanged, .. archive.Change.ToByteArray()]);
                break;
            case LimitsSet set:
                bytes.Write([(byte)Kind.LimitsSet, .. set.Limits.ToMessage().ToByteArray()]);
                break;
            case SnapshotPart part:
                bytes.WriteByte((byte)Kind.SnapshotPart);
                WriteInt64(bytes, part.Start.Value);
                WriteInt32(bytes, part.Index);
                WriteInt32(bytes, part.Count);
                bytes.Write(part.Bytes.Span);
                break;
            case DeletionsForgotten forgotten:
                bytes.WriteByte((byte)Kind.DeletionsForgotten);
                WriteInt64(bytes, forgotten.Before);
                break;
            case GapsAdded gaps:
                bytes.WriteByte((byte)Kind.GapsAdded);
                WriteId(bytes, gaps.Id);
                WriteInt16(bytes, gaps.Gaps.Count);
                foreach ((int partition, OffsetGap gap) in gaps.Gaps)
                {
                    WriteInt32(bytes, partition);
                    WriteInt64(bytes, gap.From);
                    WriteInt64(bytes, gap.Until);
                }

                break;
        }

        return bytes.ToArray();
    }

    /// <summary>Parses a record value, or returns an error.</summary>
    public static Result<MetadataRecord> Read(ReadOnlySpan<byte> value) => Read(value, ClusterFeature.All);

    /// <summary>Parses a record value on a node that supports only these features.</summary>
    public static Result<MetadataRecord> Read(ReadOnlySpan<byte> value, IReadOnlyList<ClusterFeature> features)
    {
        if (value.Length < 2 || value[0] != Version)
        {
            int version = value.IsEmpty ? -1 : value[0];
            return new BrokerError(ErrorCode.UnsupportedVersion, $"metadata record of version {version}; this broker reads {Version}");
        }

        var reader = new Reader(value[2..]);
        return (Kind)value[1] switch
        {
            Kind.AccessChanged => AccessChangeCodec.Read(value[2..]),
            Kind.QueueChanged => QueueInfoCodec.Read(value[2..]),
            Kind.RegistryChanged => ReadRegistryChange(value[2..]),
            Kind.ArchiveChanged => ReadArchiveChange(value[2..]),
            Kind.LimitsSet => ReadProtobuf(
                value[2..], PrefixLimitsInfo.Parser, "limits", static limits => new LimitsSet(PrefixLimits.FromMessage(limits))),
            Kind.FeatureUsed => ReadFeature(ref reader, features),
            Kind kind => ReadFields(kind, ref reader),
        };
    }

    /// <summary>Finds a feature that is in use among those that this node supports.</summary>
    internal static Result<ClusterFeature> FeatureOf(string name, IReadOnlyList<ClusterFeature> features) =>
        features.Contains(new ClusterFeature(name))
            ? new ClusterFeature(name)
            : new BrokerError(
                ErrorCode.UnsupportedVersion,
                $"the cluster uses the feature {name}, which this version does not read: start the version that the other nodes run");

    private static Result<MetadataRecord> ReadFields(Kind kind, ref Reader reader)
    {
        MetadataRecord? record = kind switch
        {
            Kind.TopicCreated => new TopicCreated(
                reader.Id(), reader.String(), reader.Int32(), reader.Int16(), reader.Config(), reader.String()),
            Kind.ConfigChanged => ReadConfigChange(ref reader),
            Kind.PartitionsAdded => new PartitionsAdded(reader.Id(), reader.Int32()),
            Kind.TopicDeleted => ReadDeletion(ref reader),
            Kind.ProducerIdBlock => new ProducerIdBlock(new ProducerId(reader.Int64()), reader.Int32()),
            Kind.NodeRegistered => new NodeRegistered(reader.Node()),
            Kind.PartitionsPlaced => new PartitionsPlaced(reader.Id(), reader.Int32(), reader.Placements()),
            Kind.NodeDraining => new NodeDraining(new NodeId(reader.Int32()), reader.Int16() != 0),
            Kind.NodeAdmitted => new NodeAdmitted(new NodeId(reader.Int32()), reader.String()),
            Kind.NodeLeaving => new NodeLeaving(new NodeId(reader.Int32()), reader.Int16() != 0),
            Kind.NodeRemoved => new NodeRemoved(new NodeId(reader.Int32()), new DirectoryId(reader.Guid())),
            Kind.TargetAssigned => new TargetAssigned(new PartitionId(reader.Id(), reader.Int32()), reader.Nodes()),
            Kind.MoveCompleted => new MoveCompleted(new PartitionId(reader.Id(), reader.Int32()), reader.Nodes(), reader.Int64()),
            Kind.MovesThrottled => new MovesThrottled(reader.Int64()),
            Kind.RecompressionEnabled => new RecompressionEnabled(reader.Id()),
            Kind.PartitionRecovered => new PartitionRecovered(
                new(reader.Id(), reader.Int32()), reader.Nodes(), reader.Int64(), new(new(reader.Int32()), new(reader.Int64()))),
            Kind.GapsAdded => new GapsAdded(reader.Id(), reader.Gaps()),
            Kind.SnapshotPart => new SnapshotPart(new Offset(reader.Int64()), reader.Int32(), reader.Int32(), reader.Rest()),
            Kind.DeletionsForgotten => new DeletionsForgotten(reader.Int64()),
            Kind.ReplicaChosen => new ReplicaChosen(
                new PartitionId(reader.Id(), reader.Int32()),
                new LogPosition(new Epoch(reader.Int32()), new Offset(reader.Int64())),
                new RecoverySource(reader.Voter(), new Offset(reader.Int64()), new Epoch(reader.Int32()), reader.Int64())),
            _ => null,
        };
        if (record is null)
        {
            return new BrokerError(ErrorCode.UnsupportedVersion, $"metadata record of unknown kind {(byte)kind}");
        }

        return reader.IsExact
            ? record
            : new BrokerError(ErrorCode.CorruptBatch, $"metadata record of kind {(byte)kind} has a wrong length");
    }

    private static Result<MetadataRecord> ReadRegistryChange(ReadOnlySpan<byte> body) => ReadProtobuf(
        body, RegistryChange.Parser, "the schema registry",
        static change => change.ChangeCase == RegistryChange.ChangeOneofCase.None ? null : new RegistryChanged(change));

    private static Result<MetadataRecord> ReadArchiveChange(ReadOnlySpan<byte> body) => ReadProtobuf(
        body, ArchiveChange.Parser, "the archive",
        static change => change.ChangeCase == ArchiveChange.ChangeOneofCase.None ? null : new ArchiveChanged(change));

    private static Result<MetadataRecord> ReadProtobuf<T>(
        ReadOnlySpan<byte> body, MessageParser<T> parser, string subject, Func<T, MetadataRecord?> recordOf)
        where T : IMessage<T>
    {
        try
        {
            return recordOf(parser.ParseFrom(body)) is { } record
                ? record
                : new BrokerError(ErrorCode.UnsupportedVersion, $"a change of {subject} is of an unknown kind");
        }
        catch (InvalidProtocolBufferException e)
        {
            return new BrokerError(ErrorCode.CorruptBatch, $"a change of {subject} cannot be read: {e.Message}");
        }
    }

    private static MetadataRecord ReadConfigChange(ref Reader reader)
    {
        TopicId id = reader.Id();
        return id == AllTopics ? new DefaultsChanged(ClusterDefaults.FromEntries(reader.Config())) : new ConfigChanged(id, reader.Config());
    }

    private static MetadataRecord ReadDeletion(ref Reader reader)
    {
        Reader ahead = reader;
        TopicId id = reader.Id();
        return ahead.Int64() == NoTopic ? new RemovalFinished(ahead.Int64()) : new TopicDeleted(id);
    }

    private static Result<MetadataRecord> ReadFeature(ref Reader reader, IReadOnlyList<ClusterFeature> features)
    {
        string name = reader.String();
        if (!reader.IsExact)
        {
            return new BrokerError(ErrorCode.CorruptBatch, $"metadata record of kind {(byte)Kind.FeatureUsed} has a wrong length");
        }

        Result<ClusterFeature> feature = FeatureOf(name, features);
        return feature.IsOk ? new FeatureUsed(feature.Value) : feature.Error;
    }

    private static void WriteId(MemoryStream to, TopicId id) => WriteGuid(to, id.Value);

    private static void WriteGuid(MemoryStream to, Guid id)
    {
        Span<byte> bytes = stackalloc byte[16];
        id.TryWriteBytes(bytes, bigEndian: true, out _);
        to.Write(bytes);
    }

    private static void WriteNode(MemoryStream to, NodeRecord node)
    {
        WriteInt32(to, node.Node.Value);
        WriteGuid(to, node.Directory.Value);
        WriteString(to, node.ClientAddress);
        WriteString(to, node.PeerAddress);
        WriteString(to, node.Rack);
        WriteString(to, node.About);
    }

    private static void WritePlacements(MemoryStream to, PartitionsPlaced placed)
    {
        WriteId(to, placed.Id);
        WriteInt32(to, placed.First);
        WriteInt16(to, placed.Placements.Count);
        foreach (PartitionPlacement placement in placed.Placements)
        {
            WriteInt16(to, placement.Voters.Count);
            foreach (BootstrapVoter voter in placement.Voters)
            {
                WriteInt32(to, voter.Node.Value);
                WriteGuid(to, voter.Directory.Value);
            }
        }
    }

    private static void WriteNodesOf(MemoryStream to, PartitionId partition, IReadOnlyList<NodeId> nodes)
    {
        WriteId(to, partition.Topic);
        WriteInt32(to, partition.Index);
        WriteInt16(to, nodes.Count);
        foreach (NodeId node in nodes)
        {
            WriteInt32(to, node.Value);
        }
    }

    private static void WriteInt64(MemoryStream to, long value)
    {
        WriteInt32(to, (int)(value >> 32));
        WriteInt32(to, (int)value);
    }

    private static void WriteInt32(MemoryStream to, int value)
    {
        Span<byte> bytes = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        to.Write(bytes);
    }

    private static void WriteInt16(MemoryStream to, int value)
    {
        Span<byte> bytes = stackalloc byte[2];
        BinaryPrimitives.WriteInt16BigEndian(bytes, checked((short)value));
        to.Write(bytes);
    }

    private static void WriteString(MemoryStream to, string value)
    {
        byte[] utf8 = Encoding.UTF8.GetBytes(value);
        Invariant.RequireAtMost(utf8.Length, (int)short.MaxValue);
        WriteInt16(to, utf8.Length);
        to.Write(utf8);
    }

    private static void WriteConfig(MemoryStream to, IReadOnlyDictionary<string, string> config)
    {
        WriteInt16(to, config.Count);
        foreach ((string key, string value) in config.OrderBy(c => c.Key, StringComparer.Ordinal))
        {
            WriteString(to, key);
            WriteString(to, value);
        }
    }

    /// <summary>Reads fields in sequence. Past the end it returns zeros and records the overrun.</summary>
    private ref struct Reader(ReadOnlySpan<byte> bytes)
    {
        private ReadOnlySpan<byte> _rest = bytes;
        private bool _isTruncated;

        public readonly bool IsExact => !_isTruncated && _rest.IsEmpty;

        public TopicId Id() => new(Guid());

        public Guid Guid() => new(Take(16), bigEndian: true);

        public BootstrapVoter Voter() => new(new NodeId(Int32()), new DirectoryId(Guid()));

        public NodeRecord Node() =>
            new(new NodeId(Int32()), new DirectoryId(Guid()), String(), String(), String(), String());

        public List<PartitionPlacement> Placements()
        {
            var placements = new List<PartitionPlacement>();
            for (int left = Int16(); left > 0 && !_isTruncated; left--)
            {
                var voters = new List<BootstrapVoter>();
                for (int votersLeft = Int16(); votersLeft > 0 && !_isTruncated; votersLeft--)
                {
                    voters.Add(Voter());
                }

                placements.Add(new PartitionPlacement(voters));
            }

            return placements;
        }

        public List<NodeId> Nodes()
        {
            var nodes = new List<NodeId>();
            for (int left = Int16(); left > 0 && !_isTruncated; left--)
            {
                nodes.Add(new NodeId(Int32()));
            }

            return nodes;
        }

        public List<(int, OffsetGap)> Gaps()
        {
            var gaps = new List<(int, OffsetGap)>();
            for (int left = Int16(); left > 0 && !_isTruncated; left--)
            {
                gaps.Add((Int32(), new OffsetGap(Int64(), Int64())));
            }

            return gaps;
        }

        public ByteString Rest() => ByteString.CopyFrom(Take(_rest.Length));

        public long Int64() => BinaryPrimitives.ReadInt64BigEndian(Take(8));

        public int Int32() => BinaryPrimitives.ReadInt32BigEndian(Take(4));

        public short Int16() => BinaryPrimitives.ReadInt16BigEndian(Take(2));

        public string String()
        {
            int length = Int16();
            return length < 0 || length > _rest.Length ? MarkTruncated() : Encoding.UTF8.GetString(Take(length));
        }

        public Dictionary<string, string> Config()
        {
            var config = new Dictionary<string, string>(StringComparer.Ordinal);
            for (int left = Int16(); left > 0 && !_isTruncated; left--)
            {
                config[String()] = String();
            }

            return config;
        }

        private string MarkTruncated()
        {
            _isTruncated = true;
            return "";
        }

        private ReadOnlySpan<byte> Take(int count)
        {
            if (count > _rest.Length)
            {
                _isTruncated = true;
                return new byte[count];
            }

            ReadOnlySpan<byte> taken = _rest[..count];
            _rest = _rest[count..];
            return taken;
        }
    }
}
