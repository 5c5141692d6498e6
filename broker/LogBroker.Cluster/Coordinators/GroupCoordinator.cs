using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Coordinates the groups of one <c>__consumer_offsets</c> partition while this node leads it. On takeover it advances its materialized
/// view to the high watermark and builds the groups from it. After that, every change is a record, and no response or message is sent
/// before the record is committed on a majority (<see cref="GroupWriter"/>).
/// Ownership: only the partition's poll touches the state, so commits take no lock; other threads post commands. The few fields that they
/// read are listed first.
/// Failure policy: a rejected batch (busy, disk full) is retried. On losing leadership, the coordinator unloads all groups and closes their
/// streams. Members stay in their groups, because the next coordinator reads the same records.
/// </summary>
internal sealed class GroupCoordinator : IReplicaStateMachine
{
    // Interval at which an idle partition's view is checked, to record that it is still current.
    private const long MaintenanceMsMax = 10 * 60_000;

    private readonly ReplicaEnvironment _env;
    private readonly PartitionReplica _replica;
    private readonly GroupView _view;
    private readonly ServedGroups _groups;
    private readonly GroupWriter _writer;
    private readonly ClassicMembers _classic;
    private readonly TakeoverSummary _takeovers;

    // Read by other threads.
    private long _seenUpTo = -1;
    private long _maintainedMs;

    // Owned by the poll.
    private long _loadNotBeforeMs;

    public GroupCoordinator(
        ReplicaEnvironment env, PartitionReplica replica, Func<GroupTopics?> topics, Func<TopicId, bool> isDeleted,
        TakeoverSummary takeovers)
    {
        _takeovers = takeovers;
        _env = env;
        _replica = replica;
        _view = new GroupView(env, replica);
        _groups = new ServedGroups(env, replica, topics, isDeleted);
        _writer = new GroupWriter(env, replica, _groups, lost: Unload);
        var kinds = new GroupKinds(env, _groups, _writer);
        _classic = new ClassicMembers(env, _groups, _writer, kinds);
        Members = new GroupMembers(env, replica, _groups, _view, _writer, _classic, Reload);
        Classic = new ClassicRequests(env, replica, _groups, _writer, kinds, _classic, new AdoptedMembers(replica, _groups, Members));
        Heartbeats = new GroupHeartbeats(replica, _groups, _writer, Members);
        Offsets = new GroupOffsets(env, replica, _groups, _writer);
        Descriptions = new GroupDescriptions(env, replica, _groups, _writer, Offsets);
    }

    /// <summary>Group membership. Thread-safe.</summary>
    public GroupMembers Members { get; }

    /// <summary>Members that send <c>ConsumerGroupHeartbeat</c> requests instead of holding a stream. Thread-safe.</summary>
    public GroupHeartbeats Heartbeats { get; }

    /// <summary>Members that use Kafka's classic protocol. Thread-safe.</summary>
    public ClassicRequests Classic { get; }

    /// <summary>Committed offsets. Thread-safe.</summary>
    public GroupOffsets Offsets { get; }

    /// <summary>Group descriptions for operators and metrics. Thread-safe.</summary>
    public GroupDescriptions Descriptions { get; }

    /// <summary>The next timer deadline, in milliseconds of monotonic time. Any thread.</summary>
    public long WakeAtMs => _groups.WakeAtMs;

    /// <summary>True when <see cref="Maintain"/> has something to do. Any thread.</summary>
    public bool NeedsMaintenance => _groups.IsChanged
        || _replica.Log.Bounds.HighWatermark.Value != Volatile.Read(ref _seenUpTo)
        || _env.RunningMs - Volatile.Read(ref _maintainedMs) > MaintenanceMsMax;

    /// <summary>True while this node leads the partition. Any thread.</summary>
    public bool MayServe => _replica.AdvertisedView.Serves;

    /// <summary>Confirms that this node still leads the partition. Any thread.</summary>
    public Task<bool> ConfirmLeadership() => _replica.ConfirmLeadership();

    /// <summary>Returns the error that redirects the client or makes it wait. Any thread.</summary>
    public BrokerError RefusalNow(string group) => _groups.RefusalBy(_replica.View, group);

    /// <summary>Runs something in the next poll. Any thread.</summary>
    public void Post(Action command) => _replica.Post(command);

    /// <summary>Handles a change of topics or partition counts. Any thread.</summary>
    public void OnTopicsChanged() => Post(() =>
    {
        if (_groups.IsServing)
        {
            Members.OnTopicsChanged();
            Offsets.Forget(isExpiry: false);
        }
    });

    /// <inheritdoc/>
    public void Work()
    {
        ReplicaView view = _replica.View;
        if (_groups.Stage != CoordinatorStage.Unloaded && (!view.Serves || view.ServesSince != _groups.Epoch))
        {
            Unload();
        }

        _groups.Damage = view.Serves ? _groups.Damage : null; // retry loading in the next leadership
        // Wait for the in-flight batch first: until it completes, it is unknown what there is to load.
        bool mayLoad = view.Serves && _groups.Damage is null && !_writer.IsWriting && _env.RunningMs >= _loadNotBeforeMs;
        if (_groups.Stage == CoordinatorStage.Unloaded && mayLoad)
        {
            _groups.Stage = CoordinatorStage.Loading;
            _groups.Epoch = view.ServesSince;
        }

        if (_groups.Stage == CoordinatorStage.Loading)
        {
            Load();
        }

        if (_groups.IsServing)
        {
            long nowMs = _env.RunningMs;
            if (nowMs >= _groups.WakeAtMs)
            {
                _writer.CheckTimers(nowMs);
                Members.CheckTimers(nowMs);
            }

            _writer.Append();
        }
    }

    /// <summary>
    /// Advances the view one step, on leaders and followers, and publishes metrics. Posted about once a second if needed.
    /// </summary>
    public void Maintain()
    {
        if (_groups.Stage != CoordinatorStage.Loading && _replica.Log.Damage is null && !_replica.IsStopped)
        {
            MaintainView();
        }

        Volatile.Write(ref _seenUpTo, _view.UpTo?.Value ?? -1);
        Volatile.Write(ref _maintainedMs, _env.RunningMs);
        _groups.IsChanged = false;
        Descriptions.Publish();
    }

    private void MaintainView()
    {
        if (_view.IsCaughtUp)
        {
            _view.Refresh();
            return;
        }

        _ = _view.Step(isLeading: false); // errors are reported at takeover
        if (_view.StepBytes > GroupView.StepBytesMax / 2)
        {
            Post(Maintain); // continue in another poll
        }
    }

    private void Load()
    {
        BrokerError? error = _view.Step(isLeading: true);
        if (error is null && !_view.IsCaughtUp)
        {
            _replica.Schedule();
            return;
        }

        if (error is null && (!_groups.AreTopicsKnown || !_env.Settings.Groups.IsReachable()))
        {
            _groups.WakeAtMs = 0; // check again at the next tick
            return;
        }

        error ??= Build();
        if (error is not null)
        {
            _groups.Damage = error;
            BrokerLog.GroupsUnreadable(_env.Log, _replica.Name.ToString(), error.Message);
            Unload();
        }
    }

    /// <summary>Builds the groups from their live records. Returns an error if a record is unreadable.</summary>
    private BrokerError? Build()
    {
        var records = new Dictionary<CoordinatedGroup, List<GroupRecord>>();
        int count = 0;
        foreach (LiveRecord live in _view.All())
        {
            count++;
            CoordinatedGroup group = _groups.FindOrAdd(OffsetRecord.HeadOf(live.Key)!.Value.Group);
            if (OffsetRecord.PartitionOf(live.Key) is { } partition)
            {
                if (OffsetRecord.Read(live.Value) is { } entry)
                {
                    group.Offsets[partition] = entry;
                }

                continue;
            }

            if (GroupRecord.VersionOf(live.Key) == ClassicRecord.KeyVersion)
            {
                if (ClassicRecord.Read(live.Value) is not { } classic)
                {
                    return GroupErrors.UnreadableClassic(group.Id);
                }

                (group.ClassicRecord, group.EmptySinceMs) = (classic, live.TimestampMs);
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
            group.EmptySinceMs = record.Value is GroupRecord.EpochSet ? live.TimestampMs : group.EmptySinceMs;
        }

        foreach (CoordinatedGroup group in _groups.All)
        {
            group.Machine = new GroupMachine(group.Id, _groups.Limits, records.GetValueOrDefault(group) ?? []);
        }

        if (count > 0)
        {
            BrokerLog.GroupsLoaded(_env.Log, _replica.Name.ToString(), _groups.All.Count, count);
            _takeovers.Add(_groups.All.Count, _env.RunningMs);
        }

        _groups.Stage = CoordinatorStage.Serving;
        _groups.WakeAtMs = long.MaxValue;
        Members.StartTimers();
        _classic.StartTimers();
        Offsets.Forget(isExpiry: false);
        _groups.IsChanged = true;
        return null;
    }

    /// <summary>Unloads all groups, because another node coordinates them or this one will reload them.</summary>
    private void Unload()
    {
        _groups.Stage = CoordinatorStage.Unloaded;
        _groups.WakeAtMs = long.MaxValue;
        _writer.FailQueued();
        foreach (CoordinatedGroup group in _groups.All)
        {
            group.CloseStreams(_groups.WhyNotServed(group.Id));
        }

        _classic.FailPending();
        _groups.Clear();
        Descriptions.Publish();
    }

    private void Reload(int afterMs)
    {
        Unload();
        _loadNotBeforeMs = _env.RunningMs + afterMs;
        _groups.WakeAt(_loadNotBeforeMs);
    }
}
