using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>The groups of one coordinator, and the topics that they may read. Used only from the partition's loop.</summary>
internal sealed class ServedGroups(GroupSettings settings, ClusterView cluster, Func<GroupTopics?> topicsNow)
{
    private readonly Dictionary<string, CoordinatedGroup> _groups = new(StringComparer.Ordinal);
    private readonly Dictionary<string, CoordinatedGroup> _active = new(StringComparer.Ordinal);

    public GroupLimits Limits { get; } = new()
    {
        MembersMax = settings.MembersMax,
        TimeoutMsMin = settings.TimeoutMsMin,
        TimeoutMsMax = settings.TimeoutMsMax,
        SessionTimeoutMsDefault = settings.SessionTimeoutMsDefault,
        RebalanceTimeoutMsDefault = settings.RebalanceTimeoutMsDefault,
        InitialDelayMs = settings.InitialRebalanceDelayMs,
    };

    /// <summary>The topics as of the last refresh that knew them.</summary>
    public GroupTopics Topics { get; private set; } = GroupTopics.Empty;

    public IReadOnlyCollection<CoordinatedGroup> All => _groups.Values;

    /// <summary>All but the abandoned groups, which have no timers and no metrics.</summary>
    public IReadOnlyCollection<CoordinatedGroup> Active => _active.Values;

    /// <summary>Updates <see cref="Topics"/>. Returns false, and keeps them, while the node is not ready.</summary>
    public bool TryRefreshTopics()
    {
        GroupTopics? now = topicsNow();
        Topics = now ?? Topics;
        return now is not null;
    }

    /// <summary>See <see cref="ClusterView.CatchUp"/>.</summary>
    public void CatchUp(Action<BrokerError?> done) => cluster.CatchUp(done);

    public CommittedEntry WithPartitionCount(CommittedEntry entry) =>
        entry with { PartitionCount = Topics.Find(entry.Topic)?.PartitionCount ?? 0 };

    /// <summary>The existing topics that the members of a classic group subscribe to, in order.</summary>
    public GroupTopic[] TopicsOf(ClassicGroupMachine classic) =>
    [
        .. (classic.SubscribedTopics()?.Order(StringComparer.Ordinal).AsEnumerable() ?? [])
            .Select(name => Topics.Find(name)).OfType<GroupTopic>().Select(topic => topic with { Racks = [] }),
    ];

    public CoordinatedGroup? Find(string id) => _groups.GetValueOrDefault(id);

    /// <summary>Returns a group that is about to get a member or an offset. An abandoned one becomes active again.</summary>
    public CoordinatedGroup FindOrAdd(string id)
    {
        if (!_groups.TryGetValue(id, out CoordinatedGroup? group))
        {
            group = new CoordinatedGroup(id) { Machine = new GroupMachine(id, Limits, []) };
            _groups[id] = group;
        }

        _active[id] = group;
        return group;
    }

    public void MarkAbandoned(CoordinatedGroup group) => _active.Remove(group.Id);

    public void Remove(CoordinatedGroup group)
    {
        _groups.Remove(group.Id);
        _active.Remove(group.Id);
    }

    /// <summary>Removes a placeholder group for which nothing was ever written.</summary>
    public void RemoveIfUnused(CoordinatedGroup group)
    {
        bool isUnused = group.Pending.Count == 0 && group.Offsets.Count == 0 && group.Streams.Count == 0 && group.Machine.Epoch == 0
            && group.PendingOffsets.IsEmpty && group.Classic is null or { IsUnused: true };
        if (isUnused && Find(group.Id) == group)
        {
            Remove(group);
        }
    }

    public void Clear()
    {
        _groups.Clear();
        _active.Clear();
    }

    /// <summary>True if the topic's deletion is committed. A topic that is merely missing may not be known yet.</summary>
    public bool IsDeleted(TopicId topic) => cluster.IsDeleted(topic);

    /// <summary>A topic as this node hosts it, or null.</summary>
    public TopicInfo? TopicOf(TopicId topic) => cluster.Hosted.Catalog.Find(topic);
}
