using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>How far a coordinator is.</summary>
internal enum CoordinatorStage
{
    /// <summary>This node does not lead the partition.</summary>
    Resting,

    /// <summary>It leads it and reads.</summary>
    Loading,

    /// <summary>It leads it and knows all groups.</summary>
    Serving,
}

/// <summary>
/// The groups that a coordinator knows, and whether it serves them: what its parts share. Owned by the partition's poll; what other threads
/// may read says so.
/// </summary>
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

    /// <summary>The epoch since which this node reads or serves; its leader may have renewed it (R33).</summary>
    public Epoch Epoch { get; set; }

    /// <summary>Why the groups cannot be read in this epoch, or null.</summary>
    public BrokerError? Damage { get; set; }

    /// <summary>When a poll has something to do by time, in milliseconds of running time. Any thread.</summary>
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

    /// <summary>The group of an id, made when there is none.</summary>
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

    /// <summary>A group of which nothing was ever written was only asked about.</summary>
    public void RemoveIfNothing(CoordinatedGroup group)
    {
        bool isNothing = group.Pending.Count == 0 && group.Offsets.Count == 0 && group.Streams.Count == 0 && group.Machine.Epoch == 0
            && group.Classic is null or { IsNothing: true };
        if (isNothing && Find(group.Id) == group)
        {
            Remove(group);
        }
    }

    public void Clear() => _groups.Clear();

    /// <summary>True when the deletion of a topic is committed: only such topics are gone, for others may just not be known yet.</summary>
    public bool IsDeleted(TopicId topic) => isDeleted(topic);

    /// <summary>Has a poll look at the times not later than this.</summary>
    public void WakeAt(long atMs)
    {
        if (atMs < _wakeAtMs)
        {
            WakeAtMs = atMs;
        }
    }

    /// <summary>Why nothing can be asked for a group, or null when this node coordinates it now.</summary>
    public BrokerError? Refusal(string group)
    {
        ReplicaView now = replica.View;
        return IsServing && now.Serves && now.ServesSince == Epoch ? null : WhyNotServed(group);
    }

    /// <summary>What is said to whoever waits for something of a group that is not served any more.</summary>
    public BrokerError WhyNotServed(string group) => Damage ?? RefusalBy(replica.View, group);

    /// <summary>Where to go instead by a view, or to wait. Any thread.</summary>
    public BrokerError RefusalBy(ReplicaView view, string group) => view.Leader == env.Node
        ? GroupErrors.Loading(group, replica.Name)
        : GroupErrors.NotCoordinator(group, replica.Name, view, env.ClientAddressOf(view.Leader));
}
