using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>The groups of one coordinator, and the topics that they may read. Used only from the partition's loop.</summary>
internal sealed class ServedGroups(GroupSettings settings, ClusterView cluster, Func<GroupTopics?> topicsNow)
{
    private readonly Dictionary<string, CoordinatedGroup> _groups = new(StringComparer.Ordinal);

    public GroupLimits Limits { get; } = new()
    {
        MembersMax = settings.MembersMax,
        TimeoutMsMin = settings.TimeoutMsMin,
        TimeoutMsMax = settings.TimeoutMsMax,
        SessionTimeoutMsDefault = settings.SessionTimeoutMsDefault,
        RebalanceTimeoutMsDefault = settings.RebalanceTimeoutMsDefault,
        InitialDelayMs = settings.InitialRebalanceDelayMs,
    };

    private GroupTopics? _lastTopics;

    /// <summary>True when the topics are known now. From then on <see cref="Topics"/> may be read.</summary>
    public bool AreTopicsKnown => ReadTopics() is not null;

    /// <summary>The topics that exist. While the node is not ready, as after it was fenced, those that it knew last.</summary>
    public GroupTopics Topics =>
        ReadTopics() ?? _lastTopics ?? throw new InvariantViolationException("a coordinator serves before topics are known");

    public IReadOnlyCollection<CoordinatedGroup> All => _groups.Values;

    public CoordinatedGroup? Find(string id) => _groups.GetValueOrDefault(id);

    public CoordinatedGroup FindOrAdd(string id)
    {
        if (!_groups.TryGetValue(id, out CoordinatedGroup? group))
        {
            group = new CoordinatedGroup(id) { Machine = new GroupMachine(id, Limits, []) };
            _groups[id] = group;
        }

        return group;
    }

    public void Remove(CoordinatedGroup group) => _groups.Remove(group.Id);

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

    public void Clear() => _groups.Clear();

    /// <summary>True if the topic's deletion is committed. A topic that is merely missing may not be known yet.</summary>
    public bool IsDeleted(TopicId topic) => cluster.IsDeleted(topic);

    /// <summary>A topic as this node hosts it, or null.</summary>
    public TopicInfo? TopicOf(TopicId topic) => cluster.Hosted.Catalog.Find(topic);

    private GroupTopics? ReadTopics()
    {
        GroupTopics? topics = topicsNow();
        _lastTopics = topics ?? _lastTopics;
        return topics;
    }
}
