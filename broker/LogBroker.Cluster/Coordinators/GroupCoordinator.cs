using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Coordinates the groups whose records are in one partition of <c>__consumer_offsets</c>, while this node leads it. Taking over, it
/// brings its view to the high watermark and builds the groups from that; then everything that changes is a record, and nothing is answered
/// or said to members before a majority has it (<see cref="GroupWriter"/>).
/// Ownership: everything is touched by the partition's poll only, so no commit takes a lock; other threads post. The few fields that they
/// read are listed first.
/// Failure policy: a refused batch (busy, full disk) is tried again. A coordinator that loses its leadership forgets all groups and closes
/// their members' streams; members keep their places, for the next coordinator reads the same records.
/// </summary>
internal sealed class GroupCoordinator : IReplicaCompanion
{
    // A quiet partition's view is looked at so often, to say that nothing was missed.
    private const long CareMsMax = 10 * 60_000;

    private readonly ReplicaEnvironment _env;
    private readonly PartitionReplica _replica;
    private readonly GroupView _view;
    private readonly ServedGroups _groups;
    private readonly GroupWriter _writer;
    private readonly ClassicMembers _classic;
    private readonly TakeoverLine _takeovers;

    // Read by other threads.
    private long _seenUpTo = -1;
    private long _caredMs;

    // Owned by the poll.
    private long _loadNotBeforeMs;

    public GroupCoordinator(
        ReplicaEnvironment env, PartitionReplica replica, Func<GroupTopics?> topics, Func<TopicId, bool> isDeleted, TakeoverLine takeovers)
    {
        _takeovers = takeovers;
        _env = env;
        _replica = replica;
        _view = new GroupView(env, replica);
        _groups = new ServedGroups(env, replica, topics, isDeleted);
        _writer = new GroupWriter(env, replica, _groups, lost: Rest);
        var kinds = new GroupKinds(env, _groups, _writer);
        _classic = new ClassicMembers(env, _groups, _writer, kinds);
        Members = new GroupMembers(env, replica, _groups, _view, _writer, _classic, BeginAnew);
        Classic = new ClassicRequests(env, replica, _groups, _writer, kinds, _classic, new AdoptedMembers(replica, _groups, Members));
        Heartbeats = new GroupHeartbeats(replica, _groups, _writer, Members);
        Offsets = new GroupOffsets(env, replica, _groups, _writer);
        Descriptions = new GroupDescriptions(env, replica, _groups, _writer, Offsets);
    }

    /// <summary>Who is in the groups. Any thread may ask.</summary>
    public GroupMembers Members { get; }

    /// <summary>The members that ask instead of keeping a stream. Any thread may ask.</summary>
    public GroupHeartbeats Heartbeats { get; }

    /// <summary>Members that speak Kafka's classic protocol. Any thread may ask.</summary>
    public ClassicRequests Classic { get; }

    /// <summary>What the groups have committed. Any thread may ask.</summary>
    public GroupOffsets Offsets { get; }

    /// <summary>What people and metrics are told. Any thread may ask.</summary>
    public GroupDescriptions Descriptions { get; }

    /// <summary>When a poll has something to do by time, in milliseconds of running time. Any thread.</summary>
    public long WakeAtMs => _groups.WakeAtMs;

    /// <summary>True when <see cref="Care"/> has something to do. Any thread.</summary>
    public bool NeedsCare => _groups.IsChanged
        || _replica.Log.Bounds.HighWatermark.Value != Volatile.Read(ref _seenUpTo)
        || _env.RunningMs - Volatile.Read(ref _caredMs) > CareMsMax;

    /// <summary>True while this node leads the partition. Any thread.</summary>
    public bool MayServe => _replica.AdvertisedView.Serves;

    /// <summary>Proves that this node leads the partition still. Any thread.</summary>
    public Task<bool> ProveLeadership() => _replica.ConfirmLeadership();

    /// <summary>Where to go instead, or to wait. Any thread.</summary>
    public BrokerError RefusalNow(string group) => _groups.RefusalBy(_replica.View, group);

    /// <summary>Runs something in the next poll. Any thread.</summary>
    public void Post(Action command) => _replica.Post(command);

    /// <summary>Other topics, or other partitions of them. Any thread.</summary>
    public void LookAtTopics() => Post(() =>
    {
        if (_groups.IsServing)
        {
            Members.LookAtTopics();
            Offsets.Forget(isExpiry: false);
        }
    });

    /// <inheritdoc/>
    public void Work()
    {
        ReplicaView view = _replica.View;
        if (_groups.Stage != CoordinatorStage.Resting && (!view.Serves || view.ServesSince != _groups.Epoch))
        {
            Rest();
        }

        _groups.Damage = view.Serves ? _groups.Damage : null; // whoever leads anew tries anew
        // What is on its way is answered first: until then it is not known what there is to read.
        bool mayLoad = view.Serves && _groups.Damage is null && !_writer.IsWriting && _env.RunningMs >= _loadNotBeforeMs;
        if (_groups.Stage == CoordinatorStage.Resting && mayLoad)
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
                _writer.LookAtTimes(nowMs);
                Members.LookAtTimes(nowMs);
            }

            _writer.Append();
        }
    }

    /// <summary>
    /// Brings the view on by a step, wherever this node stands, and publishes figures. Posted about once a second when there is something.
    /// </summary>
    public void Care()
    {
        if (_groups.Stage != CoordinatorStage.Loading && _replica.Log.Damage is null && !_replica.IsStopped)
        {
            CareForView();
        }

        Volatile.Write(ref _seenUpTo, _view.UpTo?.Value ?? -1);
        Volatile.Write(ref _caredMs, _env.RunningMs);
        _groups.IsChanged = false;
        Descriptions.Publish();
    }

    private void CareForView()
    {
        if (_view.IsCaughtUp)
        {
            _view.Refresh();
            return;
        }

        _ = _view.Step(isLeading: false); // who takes over says what is wrong
        if (_view.StepBytes > GroupView.StepBytesMax / 2)
        {
            Post(Care); // there is more, in another poll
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
            _groups.WakeAtMs = 0; // looked at again at the next tick
            return;
        }

        error ??= Build();
        if (error is not null)
        {
            _groups.Damage = error;
            BrokerLog.GroupsUnreadable(_env.Log, _replica.Name.ToString(), error.Message);
            Rest();
        }
    }

    /// <summary>Makes the groups out of their live records; null, or why one cannot be read.</summary>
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
        Members.BeginTimes();
        _classic.BeginTimes();
        Offsets.Forget(isExpiry: false);
        _groups.IsChanged = true;
        return null;
    }

    /// <summary>Forgets everything: another node coordinates, or this one begins anew.</summary>
    private void Rest()
    {
        _groups.Stage = CoordinatorStage.Resting;
        _groups.WakeAtMs = long.MaxValue;
        _writer.GiveUp();
        foreach (CoordinatedGroup group in _groups.All)
        {
            group.CloseStreams(_groups.WhyNotServed(group.Id));
        }

        _classic.GiveUp();
        _groups.Clear();
        Descriptions.Publish();
    }

    private void BeginAnew(int afterMs)
    {
        Rest();
        _loadNotBeforeMs = _env.RunningMs + afterMs;
        _groups.WakeAt(_loadNotBeforeMs);
    }
}
