using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>A group's state at its coordinator: machine, offsets and member streams.</summary>
internal sealed class CoordinatedGroup(string id) : CoordinatedEntity(id)
{
    /// <summary>The consumer-protocol machine. It has no members while <see cref="Classic"/> is set.</summary>
    public required GroupMachine Machine { get; set; }

    /// <summary>The classic-protocol machine; null for a consumer-protocol group or one that only stores offsets.</summary>
    public ClassicGroupMachine? Classic { get; set; }

    /// <summary>The classic group record most recently submitted for writing, or null.</summary>
    public GroupMetadataValue? ClassicRecord { get; set; }

    /// <summary>The subscribed topics, which are stored beside <see cref="ClassicRecord"/> for their partition counts.</summary>
    public IReadOnlyList<GroupTopic> ClassicTopics { get; set; } = [];

    public int MembersCount => Classic?.MembersCount ?? Machine.MembersCount;

    public long Rebalances => Classic?.Rebalances ?? Machine.Rebalances;

    /// <summary>How often an operator has set its offsets at this coordinator. Rates must not count those jumps as commits.</summary>
    public int Resets { get; set; }

    /// <summary>The group as Kafka's tools show it.</summary>
    public KafkaGroupInfo Kafka => this switch
    {
        { Classic: { } classic } => classic.Kafka,
        { Machine.Epoch: > 0 } => KafkaGroupInfo.Of(Machine.Phase),
        _ => new KafkaGroupInfo(GroupKind.Classic, nameof(ClassicGroupState.Empty), "", ""),
    };

    /// <summary>Committed offsets by topic name. The topic id is checked on read, in case the topic was recreated.</summary>
    public Dictionary<TopicPartition, CommittedEntry> Offsets { get; } = [];

    public PendingOffsets PendingOffsets { get; } = new();

    /// <summary>When the group's epoch was last written, or 0. For an empty group, that is when the last member left.</summary>
    public long EmptySinceMs { get; set; }

    /// <summary>Open streams by number.</summary>
    public Dictionary<long, MemberStream> Streams { get; } = [];

    /// <summary>The machine's next timer deadline, in milliseconds of monotonic time.</summary>
    public long WakeAtMs { get; set; } = long.MaxValue;

    /// <summary>True if it has no members, timers or open transactions.</summary>
    public bool IsIdle => MembersCount == 0 && WakeAtMs == long.MaxValue && PendingOffsets.IsEmpty && Pending.Count == 0;

    /// <summary>
    /// The partitions whose offsets were last used at or before a time. An offset is used when it is committed, while a member subscribes
    /// to its topic, and in an empty group until its last member left.
    /// </summary>
    public IEnumerable<TopicPartition> OffsetsUnusedSince(long timeMs)
    {
        IEnumerable<TopicPartition> old = Offsets.Where(offset => offset.Value.CommittedAtMs <= timeMs).Select(offset => offset.Key);
        if (MembersCount == 0)
        {
            return EmptySinceMs <= timeMs ? old : [];
        }

        Func<string, bool>? isSubscribedTo = null;
        return old.Where(partition => !(isSubscribedTo ??= Subscriptions())(partition.Topic));
    }

    /// <summary>The topics that members subscribe to, as they were last stored.</summary>
    public IReadOnlyList<GroupTopic> StoredTopics => MembersCount == 0 ? [] : Classic is null ? Machine.SubscribedTopics : ClassicTopics;

    /// <summary>The records that store it as a classic group. Call <see cref="OnClassicWritten"/> once they are submitted.</summary>
    public RecordToWrite[] ClassicRecords(GroupMetadataValue record, IReadOnlyList<GroupTopic> topics) =>
        [new(Coordinators.ClassicRecord.Key(Id), Coordinators.ClassicRecord.Value(record)), .. RecordsOfClassicTopics(topics)];

    public void OnClassicWritten(GroupMetadataValue? record, IReadOnlyList<GroupTopic> topics)
    {
        ClassicRecord = record;
        ClassicTopics = topics;
    }

    /// <summary>Returns null if the group is empty, else an error that names its members.</summary>
    public BrokerError? RequireEmpty() => Classic is null ? Machine.RequireEmpty() : Classic.RequireEmpty();

    /// <summary>Returns tombstones for the group's metadata records.</summary>
    public IReadOnlyList<RecordToWrite> Tombstones()
    {
        var effects = new GroupEffects();
        if (Machine.Epoch > 0)
        {
            Machine.Delete(effects);
        }

        IEnumerable<RecordToWrite> records = effects.Append.Select(r => new RecordToWrite(r.WriteKey(), r.WriteValue()));
        records = records.Concat(RecordsOfClassicTopics([]));
        return ClassicRecord is null ? [.. records] : [.. records, new RecordToWrite(Coordinators.ClassicRecord.Key(Id), null)];
    }

    /// <summary>
    /// Returns a test for whether any member subscribes to a topic. The test is true for every topic if the subscriptions are unknown:
    /// while a classic group rebalances, or when its members use a custom protocol type.
    /// </summary>
    public Func<string, bool> Subscriptions()
    {
        if (Classic is null)
        {
            return Machine.IsSubscribedTo;
        }

        bool isSettled = Classic.State is ClassicGroupState.Stable or ClassicGroupState.Empty;
        IReadOnlySet<string>? topics = isSettled ? Classic.SubscribedTopics() : null;
        return topic => topics is null || topics.Contains(topic);
    }

    public GroupDescription DescribeAt(long nowMs, GroupTopics topics) => this switch
    {
        { Classic: { } classic } => classic.DescribeAt(nowMs, topics),
        { Machine.Epoch: > 0 } => Machine.DescribeAt(nowMs),
        _ => Machine.DescribeAt(nowMs) with { Kafka = Kafka },
    };

    /// <summary>Validates a commit by Kafka's rules, which let a member commit for any partition in its present epoch.</summary>
    public KafkaError ValidateCommit(ClassicCommit commit, IEnumerable<PartitionId> partitions, long nowMs)
    {
        if (Classic is not null)
        {
            return Classic.ValidateCommit(commit.Member, commit.Generation, nowMs);
        }

        if (commit.Generation < 0 && Machine.MembersCount == 0)
        {
            return KafkaError.None;
        }

        bool isTooOld = !commit.SupportsEpochs && Machine.Find(commit.Member.MemberId) is { Metadata.Protocol: MemberProtocol.Consumer };
        return isTooOld ? KafkaError.UnsupportedVersion : ValidateEpoch(commit, partitions);
    }

    /// <summary>
    /// Validates a transaction's commit. As in Kafka, one that names no member is accepted even if the group has members.
    /// </summary>
    public KafkaError ValidateTransactionalCommit(ClassicCommit commit, IEnumerable<PartitionId> partitions, long nowMs)
    {
        if (commit is { Generation: < 0, Member: { MemberId: "", InstanceId: null } })
        {
            return KafkaError.None;
        }

        return (Classic?.ValidateCommit(commit.Member, commit.Generation, nowMs) ?? ValidateEpoch(commit, partitions)) switch
        {
            KafkaError.RebalanceInProgress when Classic is not null => KafkaError.None,
            KafkaError.RebalanceInProgress or KafkaError.StaleMemberEpoch => KafkaError.IllegalGeneration,
            var other => other,
        };
    }

    /// <summary>Checks that a Kafka client belongs to this consumer-protocol group with the given generation or epoch.</summary>
    public KafkaError Validate(ClassicIdentity identity, int generation, out GroupMember member)
    {
        member = null!;
        if (identity.InstanceId is { } instanceId && Machine.FindInstance(instanceId) is { } holder && holder.Id != identity.MemberId)
        {
            return KafkaError.FencedInstanceId;
        }

        if (Machine.Find(identity.MemberId) is not { HasLeftTemporarily: false } found)
        {
            return KafkaError.UnknownMemberId;
        }

        member = found;
        if (!found.IsClassic)
        {
            return generation == found.Epoch ? KafkaError.None : KafkaError.StaleMemberEpoch;
        }

        // While its join is pending, the member's epoch may have advanced without its knowledge.
        if (found.HasRequest && (generation == found.Epoch || generation == found.PreviousEpoch))
        {
            return KafkaError.RebalanceInProgress;
        }

        return generation == found.Epoch ? KafkaError.None : KafkaError.IllegalGeneration;
    }

    public void CloseStreams(BrokerError error)
    {
        foreach (MemberStream stream in Streams.Values)
        {
            stream.End(error);
        }

        Streams.Clear();
    }

    /// <summary>The record that makes <see cref="ClassicTopics"/> these topics, unless they are already.</summary>
    private RecordToWrite[] RecordsOfClassicTopics(IReadOnlyList<GroupTopic> topics)
    {
        GroupRecord record = topics.Count == 0 ? new GroupRecord.Tombstone(Id, 4, "") : new GroupRecord.SubscribedTopicsRecord(Id, topics);
        return topics.SequenceEqual(ClassicTopics) ? [] : [new RecordToWrite(record.WriteKey(), record.WriteValue())];
    }

    private KafkaError ValidateEpoch(ClassicCommit commit, IEnumerable<PartitionId> partitions)
    {
        KafkaError error = Validate(commit.Member, commit.Generation, out _);
        return error == KafkaError.StaleMemberEpoch && Machine.HasHeldSince(commit.Member.MemberId, commit.Generation, partitions)
            ? KafkaError.None
            : error;
    }
}
