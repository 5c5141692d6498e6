using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Coordinates the groups of one <c>__consumer_offsets</c> partition; <see cref="CoordinatorRuntime"/> loads it and writes its records.
/// Unloading closes the members' streams. The members stay in their groups, because the next coordinator reads the same records.
/// </summary>
public sealed class GroupCoordinator : ICoordinator, ITransactionParticipant
{
    private readonly LocalNode _self;
    private readonly GroupSettings _settings;
    private readonly ServedGroups _groups;
    private readonly ClassicMembers _classic;
    private readonly TakeoverSummary _takeovers;
    private readonly OffsetWriter _offsetWriter;
    private readonly GroupTransactions _transactions;
    private readonly AddedPartitions _addedPartitions;

    internal GroupCoordinator(
        LocalNode self, GroupSettings settings, ClusterMetrics metrics, CoordinatorRuntime runtime, ServedGroups groups,
        TakeoverSummary takeovers, ITransactionRouter router, MemberIdBudget idBudget)
    {
        _self = self;
        _settings = settings;
        Runtime = runtime;
        _groups = groups;
        _takeovers = takeovers;
        var kinds = new GroupProtocolConverter(self, runtime, groups);
        _classic = new ClassicMembers(self, runtime, groups, kinds, idBudget);
        Members = new GroupMembers(self, settings, runtime, groups, _classic);
        Classic = new ClassicRequests(self, runtime, groups, kinds, _classic, new ClassicMemberAdapter(runtime, groups, Members));
        Heartbeats = new GroupHeartbeats(runtime, groups, Members);
        _offsetWriter = new OffsetWriter(self, settings, runtime, groups);
        _transactions = new GroupTransactions(self, runtime, groups, _offsetWriter, router);
        Offsets = new GroupOffsets(self, metrics, runtime, groups, _offsetWriter, _transactions);
        Expiry = new OffsetExpiry(self, runtime, groups, _offsetWriter);
        _addedPartitions = new AddedPartitions(self, groups, _offsetWriter);
        MirroredOffsets = new MirroredOffsets(self, metrics, runtime, groups, _offsetWriter);
        Descriptions = new GroupDescriptions(self, runtime, groups, Offsets);
    }

    internal CoordinatorRuntime Runtime { get; }

    /// <summary>Group membership. Thread-safe.</summary>
    internal GroupMembers Members { get; }

    /// <summary>Members that send <c>ConsumerGroupHeartbeat</c> requests instead of holding a stream. Thread-safe.</summary>
    internal GroupHeartbeats Heartbeats { get; }

    /// <summary>Members that use Kafka's classic protocol. Thread-safe.</summary>
    internal ClassicRequests Classic { get; }

    /// <summary>Committed offsets. Thread-safe.</summary>
    internal GroupOffsets Offsets { get; }

    /// <summary>Offsets that a mirror copies. Thread-safe.</summary>
    internal MirroredOffsets MirroredOffsets { get; }

    internal OffsetExpiry Expiry { get; }

    /// <summary>Group descriptions for operators and metrics. Thread-safe.</summary>
    internal GroupDescriptions Descriptions { get; }

    public bool CanLoad => _groups.TryRefreshTopics() && _settings.IsReachable();

    /// <summary>Makes <see cref="BeforeCommand"/> run, because topics or partition counts have changed. Thread-safe.</summary>
    internal void OnTopicsChanged() => Runtime.Post(static () => { });

    /// <summary>Only this shows groups new topics, so no record has a new partition count before the starts are written.</summary>
    public void BeforeCommand()
    {
        GroupTopics before = _groups.Topics;
        if (_groups.TryRefreshTopics() && !ReferenceEquals(_groups.Topics, before))
        {
            _addedPartitions.OnTopicsChanged(before);
            Members.OnTopicsChanged();
            Expiry.DeleteOfDeletedTopics();
        }
    }

    public BrokerError? Load(IEnumerable<LiveRecord> liveRecords)
    {
        var records = new Dictionary<CoordinatedGroup, List<GroupRecord>>();
        int count = 0;
        foreach (LiveRecord live in liveRecords)
        {
            count++;
            CoordinatedGroup group = _groups.FindOrAdd(CoordinatorKeys.HeadOf(live.Key)!.Value.Id);
            if (TryLoadOffset(group, live))
            {
                continue;
            }

            if (GroupRecord.VersionOf(live.Key) == ClassicRecord.KeyVersion)
            {
                if (ClassicRecord.Read(live.Value) is not { } classic)
                {
                    return GroupErrors.UnreadableClassic(group.Id);
                }

                group.ClassicRecord = classic;
                group.EmptySinceMs = live.TimestampMs;
                group.Classic = new ClassicGroupMachine(group.Id, _groups.Limits, classic);
                continue;
            }

            Result<GroupRecord> record = GroupRecord.Read(live.Key, live.Value, isNull: false);
            if (!record.IsOk)
            {
                return record.Error;
            }

            if (!records.TryGetValue(group, out List<GroupRecord>? ofGroup))
            {
                records.Add(group, ofGroup = []);
            }

            ofGroup.Add(record.Value);
            if (record.Value is GroupRecord.GroupEpochRecord)
            {
                group.EmptySinceMs = live.TimestampMs;
            }
        }

        foreach (CoordinatedGroup group in _groups.All)
        {
            List<GroupRecord> ofGroup = records.GetValueOrDefault(group) ?? [];
            if (ofGroup is [GroupRecord.SubscribedTopicsRecord subscribed])
            {
                group.ClassicTopics = subscribed.Topics;
            }

            group.Machine = new GroupMachine(group.Id, _groups.Limits, ofGroup);
        }

        if (count > 0)
        {
            GroupLog.GroupsLoaded(_self.Log, Runtime.Replica.Name.ToString(), _groups.All.Count, count);
            _takeovers.Add(_groups.All.Count, _self.MonotonicMs);
        }

        return null;
    }

    public void OnServing()
    {
        _groups.TryRefreshTopics();
        _addedPartitions.OnLoaded();
        Members.StartTimers();
        _classic.StartTimers();
        _transactions.OnServing();
        Expiry.DeleteOfDeletedTopics();
        Expiry.FindAbandoned();
    }

    public void OnLoadFailed(BrokerError error) => GroupLog.GroupsUnreadable(_self.Log, Runtime.Replica.Name.ToString(), error.Message);

    public void Unload()
    {
        foreach (CoordinatedGroup group in _groups.All)
        {
            group.CloseStreams(Runtime.WhyNotServed(group.Id));
        }

        _classic.Unload();
        _transactions.Unload();
        _offsetWriter.RetryFetches();
        _groups.Clear();
        Descriptions.Publish();
    }

    public void OnCommitted(CoordinatedEntity entity)
    {
        if (entity is CoordinatedGroup group)
        {
            _groups.RemoveIfUnused(group);
        }
    }

    public void Receive(NodeId from, TransactionMessage message) => _transactions.Receive(from, message);

    public void CheckTimers(long nowMs)
    {
        Members.CheckTimers(nowMs);
        _transactions.CheckTimers(nowMs);
        _offsetWriter.CheckTimers(nowMs);
    }

    public void Maintain() => Descriptions.Publish();

    /// <summary>Loads a committed or pending offset, and skips an unreadable one. False for other records.</summary>
    private bool TryLoadOffset(CoordinatedGroup group, LiveRecord live)
    {
        TopicPartition? partition = OffsetRecord.PartitionOf(live.Key);
        bool isPending = GroupRecord.VersionOf(live.Key) == PendingOffset.KeyVersion;
        if (partition is not null && OffsetRecord.Read(live.Value) is { } entry)
        {
            group.Offsets[partition.Value] = entry;
        }
        else if (isPending && PendingOffset.Read(live.Key, live.Value) is { } pending)
        {
            _transactions.Add(group, pending);
        }

        return partition is not null || isPending;
    }
}
