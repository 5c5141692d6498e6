using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.TestKit;
using static LogBroker.Metadata.MetadataRecord;

namespace LogBroker.Cluster.Tests;

/// <summary>Draws metadata records of every kind, over so few names that they often replace and delete each other.</summary>
internal sealed class RandomMetadata(ulong seed)
{
    private static readonly Guid Store = new("5a5a5a5a-0000-4000-8000-000000000001");

    private readonly SimRandom _random = new(seed);

    /// <summary>A record that may follow this state at this offset.</summary>
    public MetadataRecord Next(MetadataState state, long offset)
    {
        TopicInfo topic = _random.Pick<TopicInfo>([.. state.Catalog.Topics, state.MetadataTopic]);
        var partition = new PartitionId(topic.Id, _random.Next(topic.PartitionCount));
        long earlier = _random.Between(0, offset);
        return _random.Next(36) switch
        {
            0 or 1 or 2 => new TopicCreated(new TopicId(Id()), Name(), 1 + _random.Next(3), 1 + _random.Next(3), Config(), Name()),
            3 when _random.Chance(0.5) => new DefaultsChanged(Defaults(state)),
            3 or 4 => new ConfigChanged(topic.Id, Config()),
            5 => new PartitionsAdded(topic.Id, topic.PartitionCount + 1),
            6 or 7 => new TopicDeleted(topic.Id),
            8 => new ProducerIdBlock(state.NextProducerId, 1_000),
            9 => new NodeRegistered(new NodeRecord(Node(), new DirectoryId(Id()), Name(), Name(), Name(), Name())),
            10 => new PartitionsPlaced(
                topic.Id, topic.PartitionCount - 1, [new PartitionPlacement([.. Nodes().Select(n => new BootstrapVoter(n, new(Id())))])]),
            11 => new NodeDraining(Node(), _random.Chance(0.7)),
            12 => new FeatureUsed(_random.Pick(ClusterFeature.All)),
            13 or 14 => new AccessChanged(Access()),
            15 => new NodeAdmitted(Node(), Name()),
            16 => new NodeLeaving(Node(), _random.Chance(0.7)),
            17 => new NodeRemoved(Node(), new DirectoryId(Id())),
            18 => new TargetAssigned(partition, Nodes()),
            19 => new MoveCompleted(partition, Nodes(), earlier),
            20 when _random.Chance(0.5) => new LimitsSet(_random.Chance(0.3)
                ? new PrefixLimits(Name())
                : new PrefixLimits(Name()) { PartitionsMax = 0, BytesMax = earlier, ReplicasMin = 3, AllowsMemoryDurability = false }),
            20 => new MovesThrottled(earlier),
            21 => new RecompressionEnabled(topic.Id),
            22 when _random.Chance(0.5) => new ReplicaChosen(
                partition,
                new LogPosition(new Epoch(9), new Offset(offset)),
                new RecoverySource(new BootstrapVoter(new NodeId(2), new(topic.Id.Value)), new Offset(earlier), new Epoch(3), offset)),
            22 => new PartitionRecovered(partition, Nodes(), earlier, new LogPosition(new Epoch(7), new Offset(earlier))),
            23 => new QueueChanged(_random.Chance(0.7)
                ? new QueueInfo(Name(), Exists: true, Config(), [new QueueTopic(topic.Id, -1, [new QueueStart(-1, earlier)])])
                : new QueueInfo(Name(), Exists: false, Config(), [])),
            24 or 25 => new ArchiveChanged(Archive(topic)),
            26 => new GapsAdded(topic.Id, [(partition.Index, new OffsetGap(earlier, earlier + 5))]),
            27 => new DeletionsForgotten(earlier),
            28 => new RemovalFinished(state.Archive.Removals is [var oldest, _, ..] ? oldest.Offset : 0),
            _ => SchemaRules.Plan(state.Schemas, Command(state.Schemas)) is { IsOk: true, Value.Change: { } change }
                ? new RegistryChanged(change)
                : Next(state, offset),
        };
    }

    /// <summary>A schema whose text is a number. Two consecutive numbers are equal after normalization.</summary>
    public static SchemaBody Schema(int text)
    {
        byte[] key = SHA256.HashData(Encoding.UTF8.GetBytes($"{text}"));
        return new SchemaBody
        {
            Format = (int)SchemaFormat.Avro,
            Text = $"{text}",
            Guid = ByteString.CopyFrom(key.AsSpan(16)),
            Key = ByteString.CopyFrom(key),
            NormalizedKey = ByteString.CopyFromUtf8($"{text / 2}"),
        };
    }

    private RegistryCommand Command(SchemaCatalog catalog)
    {
        var command = new RegistryCommand { Subject = Name() };
        SchemaBody schema = Schema(_random.Next(30));
        if (catalog.Subject(Name()).Versions is [var target, ..] && _random.Chance(0.2))
        {
            schema.References.Add(
                new SchemaBody.Types.Reference { Name = "r", Subject = target.Subject, Version = target.Version, Id = target.Id });
        }

        switch (_random.Next(8))
        {
            case 0 or 1:
                command.Register = new()
                {
                    Schema = schema,
                    CheckedRevision = catalog.Subject(command.Subject).Revision,
                    CheckedCompatibility = (int)catalog.SettingsOf(command.Subject).Compatibility,
                };
                break;
            case 2:
                command.Import = new() { Schema = schema, Id = 1 + _random.Next(40), Deleted = _random.Chance(0.3) };
                break;
            case 3:
                command.Subject = _random.Chance(0.3) ? "" : command.Subject;
                command.Configure = new() { Compatibility = _random.Next(3), Mode = _random.Pick([0, (int)SchemaMode.ReadWrite]) };
                break;
            default:
                command.Delete = new() { Permanent = _random.Chance(0.6) };
                break;
        }

        return command;
    }

    private ArchiveChange Archive(TopicInfo topic)
    {
        switch (_random.Next(3))
        {
            case 0:
                var archived = new PartitionsArchived.Types.Topic
                {
                    TopicId = topic.Id.Value.ToBytes(),
                    Generation = topic.Archive.Generation,
                    Partitions = { 0 },
                };
                return new() { Archived = new() { StoreId = Store.ToBytes(), Topics = { archived } } };
            case 1:
                return new() { Restore = new() { StoreId = Store.ToBytes(), IsFinished = _random.Chance(0.5), HighestSchemaId = 3 } };
            default:
                var restored = new TopicRestored
                {
                    TopicId = topic.Id.Value.ToBytes(),
                    Origins = { new TopicRestored.Types.Origin { ClusterId = Id().ToBytes(), Ends = { 3 }, Nexts = { 9 } } },
                    Partitions = { new TopicRestored.Types.Partition { End = 20, Next = 30 } },
                };
                return new() { Topic = restored };
        }
    }

    private AccessChange[] Access()
    {
        string user = Name();
        var credential = new ScramCredential(new byte[ScramMechanism.SaltBytes], ScramMechanism.IterationsDefault, Id().ToByteArray(), [1]);
        var rule = new AccessRule($"User:{user}", AccessOperation.Read, AccessResource.Topic, Name());
        return _random.Next(5) switch
        {
            0 => [.. ScramMechanism.All.Select(mechanism => new AccessChange.OfUser(user, mechanism, credential))],
            1 => [new AccessChange.OfUser(user, _random.Pick(ScramMechanism.All), _random.Chance(0.5) ? credential : null)],
            2 => [new AccessChange.OfQuota(new QuotaEntity(user), "producer_byte_rate", _random.Chance(0.7) ? 1.5 : null)],
            3 => [new AccessChange.OfDecoyKey(Id().ToByteArray())],
            _ => [new AccessChange.OfRule(rule, _random.Chance(0.7)) { MirrorSource = _random.Pick<string?>([null, "east", "north"]) }],
        };
    }

    private ClusterDefaults Defaults(MetadataState state)
    {
        var values = new DefaultValues { Topic = new() { RetentionMs = _random.Pick([-1, 5_000]) }, Partitions = 2 + _random.Next(2) };
        ClusterDefaults next = (state.Defaults.Stored ?? ClusterDefaults.Initial).WithReport(Node(), NodeDefaults.Of(values).Explicit);
        return next.Settled(Nodes()) with { Set = next.Set.SetItem("cleanup.policy", _random.Pick(["compact", "delete"])) };
    }

    private Dictionary<string, string> Config() => _random.Next(4) switch
    {
        0 => new() { ["remote.storage.enable"] = "true", ["retention.ms"] = "5000" },
        1 => new() { ["cleanup.policy"] = "compact" },
        2 => new() { ["mirror.source"] = Name() },
        _ => [],
    };

    private string Name() => $"n{_random.Next(5)}";

    private NodeId Node() => new(1 + _random.Next(5));

    private NodeId[] Nodes() => [.. new[] { Node(), Node(), Node() }.Distinct()];

    private Guid Id() => new(_random.Next(), 0, 0x4000, BitConverter.GetBytes((long)_random.Next()));
}
