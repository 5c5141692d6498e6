using LogBroker.Kafka;
using LogBroker.Protocol;
using CurrentValue = LogBroker.Kafka.ConsumerGroupCurrentMemberAssignmentValue;
using MemberValue = LogBroker.Kafka.ConsumerGroupMemberMetadataValue;
using TargetValue = LogBroker.Kafka.ConsumerGroupTargetAssignmentMemberValue;
using TopicsValue = LogBroker.Kafka.ConsumerGroupPartitionMetadataValue;

namespace LogBroker.Coordinators;

/// <content>Serialization.</content>
public abstract partial record GroupRecord
{
    /// <summary>The lowest key version of a group's own records; those below are committed offsets and classic groups.</summary>
    public const short KeyVersionMin = 3;

    /// <summary>The highest key version of a group's own records.</summary>
    public const short KeyVersionMax = 8;

    private const short ValueVersion = 0;

    /// <summary>The version of the key: 3 to 8.</summary>
    public short Version => this switch
    {
        GroupEpochRecord => 3,
        SubscribedTopicsRecord => 4,
        MemberMetadataRecord => 5,
        TargetEpochRecord => 6,
        TargetAssignmentRecord => 7,
        CurrentAssignmentRecord => 8,
        Tombstone tombstone => tombstone.KeyVersion,
        _ => throw new InvariantViolationException($"a record of kind {GetType().Name} has no key"),
    };

    /// <summary>The member that the record is about, or "".</summary>
    public string Member => this switch
    {
        MemberMetadataRecord known => known.MemberId,
        TargetAssignmentRecord target => target.MemberId,
        CurrentAssignmentRecord current => current.MemberId,
        Tombstone tombstone => tombstone.MemberId,
        _ => "",
    };

    /// <summary>Returns a key's version, which identifies the record type, or -1 if the key is too short.</summary>
    public static short VersionOf(ReadOnlySpan<byte> key) => key.Length < 2 ? (short)-1 : (short)((key[0] << 8) | key[1]);

    public byte[] WriteKey() => HasMember(Version)
        ? Versioned.Write(new GroupMemberKey { Group = Group, MemberId = Member }, Version)
        : Versioned.Write(new GroupKey { Group = Group }, Version);

    /// <summary>The value of the record; null for a tombstone.</summary>
    public byte[]? WriteValue()
    {
        IKafkaMessage? value = this switch
        {
            GroupEpochRecord set =>
                new ConsumerGroupMetadataValue { Epoch = set.Epoch, TopicsHash = set.TopicsHash, Filter = NullIfEmpty(set.Filter) },
            SubscribedTopicsRecord known => ValueOf(known.Topics),
            MemberMetadataRecord known => ValueOf(known.Metadata),
            TargetEpochRecord set => new ConsumerGroupTargetAssignmentMetadataValue { AssignmentEpoch = set.Epoch },
            TargetAssignmentRecord target => new TargetValue { Topics = TargetTopics(target.Partitions) },
            CurrentAssignmentRecord current => new CurrentValue
            {
                MemberEpoch = current.Epoch,
                PreviousMemberEpoch = current.PreviousEpoch,
                State = (sbyte)current.State,
                Assigned = CurrentTopics(current.Assigned, current),
                PendingRevocation = CurrentTopics(current.PendingRevocation, current),
            },
            _ => null,
        };
        return value is null ? null : Versioned.Write(value, ValueVersion);
    }

    /// <summary>Parses a record. For a tombstone, pass <paramref name="isNull"/> and an empty <paramref name="value"/>.</summary>
    /// <returns>
    /// The record; <see cref="ErrorCode.UnsupportedVersion"/> for another key or value version, <see cref="ErrorCode.CorruptBatch"/> for
    /// bytes that do not parse.
    /// </returns>
    public static Result<GroupRecord> Read(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isNull)
    {
        short version = VersionOf(key);
        if (version is < KeyVersionMin or > KeyVersionMax)
        {
            return new BrokerError(
                ErrorCode.UnsupportedVersion,
                $"group record with key version {version}; this broker reads {KeyVersionMin} to {KeyVersionMax}");
        }

        if (ReadKey(key, version) is not (string group, string member))
        {
            return new BrokerError(ErrorCode.CorruptBatch, $"group record with key version {version}: the key does not parse");
        }

        if (isNull)
        {
            return new Tombstone(group, version, member);
        }

        if (value.Length >= sizeof(short) && VersionOf(value) != ValueVersion)
        {
            return new BrokerError(
                ErrorCode.UnsupportedVersion,
                $"group record with key version {version} and value version {VersionOf(value)}; this broker reads {ValueVersion}");
        }

        return ReadValue(value, version, group, member) is { } record
            ? record
            : new BrokerError(ErrorCode.CorruptBatch, $"group record with key version {version}: the value does not parse");
    }

    private static bool HasMember(short version) => version is 5 or 7 or 8;

    private static (string Group, string Member)? ReadKey(ReadOnlySpan<byte> bytes, short version)
    {
        if (HasMember(version))
        {
            return Versioned.ReadWhole<GroupMemberKey>(bytes) is { } member ? (member.Group, member.MemberId) : null;
        }

        return Versioned.ReadWhole<GroupKey>(bytes) is { } key ? (key.Group, "") : null;
    }

    private static GroupRecord? ReadValue(ReadOnlySpan<byte> bytes, short version, string group, string member) => version switch
    {
        3 when Versioned.ReadWhole<ConsumerGroupMetadataValue>(bytes) is { } value =>
            new GroupEpochRecord(group, value.Epoch, value.TopicsHash) { Filter = value.Filter ?? "" },
        4 when Versioned.ReadWhole<TopicsValue>(bytes) is { } value => new SubscribedTopicsRecord(
            group, [.. value.Topics.Select(static t => new GroupTopic(t.TopicName, new TopicId(t.TopicId), t.PartitionCount))]),
        5 when Versioned.ReadWhole<MemberValue>(bytes) is { } value => new MemberMetadataRecord(group, member, MetadataOf(value)),
        6 when Versioned.ReadWhole<ConsumerGroupTargetAssignmentMetadataValue>(bytes) is { } value =>
            new TargetEpochRecord(group, value.AssignmentEpoch),
        7 when Versioned.ReadWhole<TargetValue>(bytes) is { } value => new TargetAssignmentRecord(group, member, SetOf(value.Topics)),
        8 when Versioned.ReadWhole<CurrentValue>(bytes) is { } value => new CurrentAssignmentRecord(
            group,
            member,
            value.MemberEpoch,
            value.PreviousMemberEpoch,
            (GroupMemberState)value.State,
            SetOf(value.Assigned),
            SetOf(value.PendingRevocation))
        {
            Epochs = AssignmentEpochs.Of(value.Assigned.Concat(value.PendingRevocation).SelectMany(EpochsOf), value.MemberEpoch),
        },
        _ => null,
    };

    private static TopicsValue ValueOf(IReadOnlyList<GroupTopic> topics) => new()
    {
        Topics =
        [
            .. topics.Select(static t =>
                new TopicsValue.TopicMetadata { TopicId = t.Id.Value, TopicName = t.Name, PartitionCount = t.PartitionCount }),
        ],
    };

    private static MemberValue ValueOf(GroupMemberMetadata member)
    {
        var value = new MemberValue
        {
            InstanceId = NullIfEmpty(member.InstanceId),
            RackId = NullIfEmpty(member.Rack),
            ClientId = member.ClientId,
            ClientHost = member.Host,
            SubscribedTopicNames = [.. member.Topics],
            SubscribedTopicRegex = NullIfEmpty(member.TopicRegex),
            RebalanceTimeoutMs = member.RebalanceTimeoutMs,
            ServerAssignor = NullIfEmpty(member.Assignor),
            SessionTimeoutMs = member.SessionTimeoutMs,
        };
        if (member.Protocol == MemberProtocol.Classic)
        {
            value.Classic = new MemberValue.ClassicMetadata
            {
                SessionTimeoutMs = member.SessionTimeoutMs,
                Protocols = Array.ConvertAll(
                    member.ClassicProtocols, static p => new MemberValue.SupportedProtocol { Name = p.Name, Metadata = p.Metadata }),
            };
        }
        else
        {
            value.Protocol = (sbyte)member.Protocol;
        }

        return value;
    }

    private static GroupMemberMetadata MetadataOf(MemberValue value) => new(
        value.InstanceId ?? "",
        value.RackId ?? "",
        value.ClientId,
        value.ClientHost,
        value.SubscribedTopicNames,
        value.SubscribedTopicRegex ?? "",
        value.ServerAssignor ?? "",
        value.SessionTimeoutMs ?? new GroupLimits().SessionTimeoutMsDefault,
        value.RebalanceTimeoutMs)
    {
        Protocol = value.Classic is null ? (MemberProtocol)value.Protocol : MemberProtocol.Classic,
        ClassicProtocols = [.. (value.Classic?.Protocols ?? []).Select(static p => new ClassicProtocol(p.Name, p.Metadata))],
    };

    private static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;

    private static TargetValue.TopicPartitions[] TargetTopics(GroupPartitionSet set) =>
        [.. set.ByTopic().Select(static t => new TargetValue.TopicPartitions { TopicId = t.Topic.Value, Partitions = [.. t.Partitions] })];

    private static CurrentValue.TopicPartitions[] CurrentTopics(GroupPartitionSet set, CurrentAssignmentRecord current) =>
        [.. set.ByTopic().Select(t => CurrentTopic(t.Topic, t.Partitions, current))];

    private static CurrentValue.TopicPartitions CurrentTopic(TopicId topic, IReadOnlyList<int> partitions, CurrentAssignmentRecord current)
    {
        int[] epochs = [.. partitions.Select(index => current.Epochs.Find(new PartitionId(topic, index)) ?? current.Epoch)];
        return new()
        {
            TopicId = topic.Value,
            Partitions = [.. partitions],
            AssignmentEpochs = epochs.AsSpan().ContainsAnyExcept(current.Epoch) ? epochs : [],
        };
    }

    private static IEnumerable<(PartitionId, int)> EpochsOf(CurrentValue.TopicPartitions topic) =>
        topic.Partitions.Select(index => new PartitionId(new TopicId(topic.TopicId), index)).Zip(topic.AssignmentEpochs);

    private static GroupPartitionSet SetOf(TargetValue.TopicPartitions[] topics) =>
        GroupPartitionSet.Of(topics.SelectMany(static t => t.Partitions.Select(index => new PartitionId(new TopicId(t.TopicId), index))));

    private static GroupPartitionSet SetOf(CurrentValue.TopicPartitions[] topics) =>
        GroupPartitionSet.Of(topics.SelectMany(static t => t.Partitions.Select(index => new PartitionId(new TopicId(t.TopicId), index))));
}
