using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>A coordinator's lifecycle state.</summary>
internal enum CoordinatorStage
{
    /// <summary>This node does not lead the partition.</summary>
    Unloaded,

    /// <summary>It leads the partition and is loading the groups.</summary>
    Loading,

    /// <summary>It leads the partition and has loaded all groups.</summary>
    Serving,
}

/// <summary>State shared by a coordinator's parts: its groups and stage. Owned by the partition's poll, except where noted.</summary>
internal sealed class ServedGroups(
    ReplicaEnvironment env, PartitionReplica replica, Func<GroupTopics?> topicsNow, Func<TopicId, bool> isDeleted)
{
    private readonly Dictionary<string, CoordinatedGroup> _groups = new(StringComparer.Ordinal);
    private long _wakeAtMs = long.MaxValue;
    private int _isChanged;

    public GroupLimits Limits { get; } = new()
    {
        MembersMax = env.Settings.Groups.MembersMax,
        TimeoutMsMin = env.Settings.Groups.TimeoutMsMin,
        TimeoutMsMax = env.Settings.Groups.TimeoutMsMax,
        SessionTimeoutMsDefault = env.Settings.Groups.SessionTimeoutMsDefault,
        RebalanceTimeoutMsDefault = env.Settings.Groups.RebalanceTimeoutMsDefault,
        InitialDelayMs = env.Settings.Groups.InitialRebalanceDelayMs,
    };

    public CoordinatorStage Stage { get; set; }

    public bool IsServing => Stage == CoordinatorStage.Serving;

    /// <summary>The epoch since which this node has been loading or serving; its leader may have renewed it (R33).</summary>
    public Epoch Epoch { get; set; }

    /// <summary>Why the groups cannot be read in this epoch, or null.</summary>
    public BrokerError? Damage { get; set; }

    /// <summary>The next timer deadline, in milliseconds of monotonic time. Any thread.</summary>
    public long WakeAtMs
    {
        get => Volatile.Read(ref _wakeAtMs);
        set => Volatile.Write(ref _wakeAtMs, value);
    }

    /// <summary>True when something was changed that the view and the metrics do not show yet. Any thread.</summary>
    public bool IsChanged
    {
        get => Volatile.Read(ref _isChanged) != 0;
        set => Volatile.Write(ref _isChanged, value ? 1 : 0);
    }

    /// <summary>True when the topics are known; then they stay known.</summary>
    public bool AreTopicsKnown => topicsNow() is not null;

    /// <summary>The topics that exist.</summary>
    public GroupTopics Topics => topicsNow() ?? throw new InvariantViolationException("a coordinator serves before topics are known");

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
        bool isNothing = group.Pending.Count == 0 && group.Offsets.Count == 0 && group.Streams.Count == 0 && group.Machine.Epoch == 0
            && group.Classic is null or { IsUnused: true };
        if (isNothing && Find(group.Id) == group)
        {
            Remove(group);
        }
    }

    public void Clear() => _groups.Clear();

    /// <summary>True if the topic's deletion is committed. A topic that is merely missing may not be known yet.</summary>
    public bool IsDeleted(TopicId topic) => isDeleted(topic);

    /// <summary>Schedules a timer check no later than this time.</summary>
    public void WakeAt(long atMs)
    {
        if (atMs < _wakeAtMs)
        {
            WakeAtMs = atMs;
        }
    }

    /// <summary>Returns null if this node is serving the group, else the error for its requests.</summary>
    public BrokerError? Refusal(string group)
    {
        ReplicaView now = replica.View;
        return IsServing && now.Serves && now.ServesSince == Epoch ? null : WhyNotServed(group);
    }

    /// <summary>Returns the error for pending requests of a group that is no longer served.</summary>
    public BrokerError WhyNotServed(string group) => Damage ?? RefusalBy(replica.View, group);

    /// <summary>Returns the error that redirects the client or makes it wait, given a leader state. Any thread.</summary>
    public BrokerError RefusalBy(ReplicaView view, string group) => view.Leader == env.Node
        ? GroupErrors.Loading(group, replica.Name)
        : GroupErrors.NotCoordinator(group, replica.Name, view, env.ClientAddressOf(view.Leader));
}
