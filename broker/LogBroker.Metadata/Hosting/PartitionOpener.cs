using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>
/// Opens this node's partitions: recovers the log, determines the replica's directory id and whether it may vote, and registers it with
/// <see cref="PeerRouter"/>. Logs are opened in parallel; all shared state is synchronized here. R-numbers are rules in
/// docs/internals/replication.md.
/// Invariants: a replica that gives up its voting rights, or is created for a reassignment, stores its new identity before it is opened.
/// Its hooks are attached before its loop first runs it.
/// </summary>
internal sealed class PartitionOpener(
    ReplicaEnvironment env, IBrokerThreads threads, DataDirectory directory, List<IReplicaPlugin> plugins)
{
    /// <summary>A preferred leader gets a second for each so many partitions that it must open before it campaigns (R56).</summary>
    private const int OpensPerSecondMin = 500;

    private readonly ReplicaIdentities _identities = new(env.Self, env.Logs, directory);
    private int _opened;

    /// <summary>Recovers one partition. A full disk postpones it; damage quarantines it.</summary>
    public HostedPartition Open(TopicInfo topic, int index, out long scannedBytes, LogDamage? damage = null, bool isDirectoryNew = false)
    {
        scannedBytes = 0;
        var name = new TopicPartition(topic.Name, index);
        var id = new PartitionId(topic.Id, index);
        var partition = new PartitionInfo(topic, index);
        if (!IsHostedHere(partition))
        {
            return HostedPartition.Remote(id, env.Peers, env.ClientAddressOf);
        }

        string path = directory.PathOf(topic.Name, topic.Id, index);
        try
        {
            if (!isDirectoryNew)
            {
                _identities.CreateForTargets([partition]);
                CreateDirectories([partition]);
            }
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            ControlLog.NotHosted(env.Self.Log, name.ToString(), e.Message);
            return new HostedPartition(index, null, null, e.Message);
        }

        ReplicaIdentity identity = _identities.Of(partition);
        LogOpening opening = OpenLog(topic.Config, id, path, name, damage, ref identity, isDirectoryNew);
        scannedBytes = opening.Report.ScannedBytes;
        if (!identity.HasVotingRights && partition.Nodes.Any(node => node != env.Self.Id) && MayStartInsideBatch(opening.Log))
        {
            opening.Log!.Dispose();
            opening = PartitionLog.OpenEmptied(env.Logs, id, path, topic.Config, OptionsOf(id));
        }

        if (opening.Damage is { IsTransient: true } full)
        {
            ControlLog.NotHosted(env.Self.Log, name.ToString(), full.ToString());
            return new HostedPartition(index, null, null, full.ToString()); // retried until there is free space
        }

        if (opening.Log is not { } log)
        {
            ControlLog.Quarantined(env.Self.Log, name.ToString(), opening.Damage!.ToString());
            return new HostedPartition(index, null, opening.Damage, opening.Damage.ToString());
        }

        if (identity.HasVotingRights)
        {
            RestoredLog.BeginIfNew(env.Logs, topic, log);
        }

        LowerHighWatermark(topic, id, log);
        log.MayUseHeadroom = topic.IsInternal; // so that a topic can be deleted even on a full disk
        int number = Interlocked.Increment(ref _opened) - 1;
        IReadOnlyList<NodeId> voters = topic.Placements[index].Nodes;
        var replica = new PartitionReplica(env, threads.SchedulerOf(number), number, topic, index, log, identity, voters)
        {
            ElectionsHeldUntilMs = long.MaxValue, // until StartElections
        };
        foreach (var plugin in plugins)
        {
            plugin.Attach(replica);
        }

        env.Peers.Add(replica);
        return new HostedPartition(index, replica, null, "");
    }

    /// <summary>Recovers partitions, in parallel if threads are available, and reports progress.</summary>
    public async Task<Dictionary<PartitionId, HostedPartition>> OpenAll(
        List<PartitionInfo> wanted, IProgress<RecoveryProgress>? progress, CancellationToken cancellation)
    {
        HashSet<PartitionId> created = [];
        try
        {
            _identities.CreateForTargets(wanted); // one sync for all
            created = CreateDirectories(wanted);
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            // Each partition retries below and reports why it cannot be opened.
        }

        var opened = new HostedPartition[wanted.Count];
        long bytes = 0;
        int count = 0;
        ScanProgress scans = env.Logs.Scans;
        void Report() => progress?.Report(
            new RecoveryProgress(Volatile.Read(ref count), wanted.Count, Interlocked.Read(ref bytes)) { PartsRead = scans.LogsScanned });
        void OpenOne(int i)
        {
            opened[i] = Open(wanted[i].Topic, wanted[i].Index, out long scanned, isDirectoryNew: created.Contains(wanted[i].Id));
            Interlocked.Add(ref bytes, scanned);
            scans.End(wanted[i].Id);
            Interlocked.Increment(ref count);
            Report();
        }

        scans.OnProgress = progress is null ? null : Report;
        if (threads.ParallelOpens == 1 || wanted.Count <= 1)
        {
            for (int i = 0; i < wanted.Count; i++)
            {
                cancellation.ThrowIfCancellationRequested();
                OpenOne(i);
            }
        }
        else
        {
            var options = new ParallelOptions { MaxDegreeOfParallelism = threads.ParallelOpens, CancellationToken = cancellation };
            await Task.Run(() => Parallel.For(0, wanted.Count, options, OpenOne), cancellation);
        }

        scans.OnProgress = null;
        if (progress is not null)
        {
            ControlLog.Recovered(env.Self.Log, wanted.Count, bytes, opened.Count(p => p.Damage is not null));
        }

        return wanted.Zip(opened).ToDictionary(p => p.First.Id, p => p.Second);
    }

    /// <summary>
    /// Starts elections for new replicas. A single-node cluster elects itself and waits until each replica serves or reports why it cannot.
    /// Otherwise the preferred leader campaigns immediately if the partition has never had a leader.
    /// </summary>
    public async Task StartElections(PartitionReplica[] replicas)
    {
        int holdSeconds = replicas.Length / OpensPerSecondMin;
        foreach (PartitionReplica replica in replicas)
        {
            if (env.Self.IsStandalone)
            {
                replica.Inbox.Tick(isLeaderReachable: false);
            }
            else
            {
                bool isHeld = holdSeconds > 0 && replica.Voters[0] != env.Self.Id && replica.Log.Epochs.Last == Epoch.None;
                replica.ElectionsHeldUntilMs = isHeld ? env.Self.MonotonicMs + (holdSeconds * 1000L) : 0;
                replica.CampaignIfNeverLed();
            }
        }

        if (env.Self.IsStandalone)
        {
            await threads.UntilAll([.. replicas.Select(r => r.Served)]);
        }
    }

    /// <summary>
    /// True if the metadata assigns this node a replica, or a move has left files here: the metadata may be older than the files, and only
    /// <see cref="HostingRule.MustDelete"/> removes a replica. Every node hosts the metadata log (R43).
    /// </summary>
    private bool IsHostedHere(PartitionInfo partition) => partition.IsMetadata
        || partition.Includes(env.Self.Id)
        || ((partition.ReassignmentId != VoterLists.NoChange || _identities.Of(partition).ReassignmentId != VoterLists.NoChange)
            && _identities.HasFiles(partition));

    /// <summary>
    /// Lowers the stored high watermark to the log end. A power loss can drop records that were committed only in memory, and new records
    /// at those offsets must not count as committed.
    /// </summary>
    private void LowerHighWatermark(TopicInfo topic, PartitionId id, PartitionLog log)
    {
        Offset end = log.Bounds.End;
        if (topic.Config.Durability == TopicDurability.Memory && HardStateStore.LoadHighWatermark(env.Logs.State, id) > end)
        {
            var batch = new StateBatch();
            HardStateStore.PutHighWatermark(batch, id, end);
            env.Logs.StoreState(batch, "high watermark of a log that lost its end");
        }
    }

    /// <summary>
    /// Opens a log. If it is damaged and other voters exist, the replica first durably gives up its voting rights by taking a new directory
    /// id, keeps the intact prefix and fetches the rest (R21). A single-node cluster leaves the damage to the operator.
    /// </summary>
    public LogOpening OpenLog(
        TopicConfig config, PartitionId id, string path, TopicPartition name, LogDamage? known, ref ReplicaIdentity identity,
        bool isDirectoryNew = false)
    {
        if (known is { IsTailAbandoned: true })
        {
            known = null;
            env.Logs.StoreState(new StateBatch().Delete(StateKey.Of(id, StateKind.HighWatermark)), "high watermark of lost records");
        }

        LogOpenOptions options = OptionsOf(id) with { IsDirectoryNew = isDirectoryNew };
        LogOpening? firstAttempt = known is null ? PartitionLog.Open(env.Logs, id, path, config, options) : null;
        if (firstAttempt is { Damage: null } opening)
        {
            LogTruncation(name, opening);
            return opening;
        }

        LogDamage damage = known ?? firstAttempt!.Damage!;
        if (env.Self.IsStandalone || damage.IsTransient)
        {
            return firstAttempt!;
        }

        if (!damage.IsAbandoned)
        {
            ControlLog.Healing(env.Self.Log, name.ToString(), damage.ToString());
        }

        GiveUpVotingRights(id, ref identity);
        opening = PartitionLog.OpenDamaged(env.Logs, id, path, config, options, damage.IsAbandoned);
        LogTruncation(name, opening);
        return opening;
    }

    /// <summary>
    /// Opens a log that may be the last copy. The usual repair (R21) deletes data that other replicas are assumed to have, so here a
    /// damaged log is left untouched. The exception is a log that only lacks its last segments or has none, because an operator repairs a
    /// log by removing them.
    /// </summary>
    public LogOpening OpenLastCopy(TopicConfig config, PartitionId id, string path, TopicPartition name, ref ReplicaIdentity identity)
    {
        if (LogTail.SegmentsOf(env.Logs.Disk, path).LastOrDefault() is not { } last)
        {
            return OpenLog(config, id, path, name, known: null, ref identity);
        }

        LogOpening opening = PartitionLog.Open(env.Logs, id, path, config, OptionsOf(id));
        if (opening.Damage is { IsTransient: false } damage && string.CompareOrdinal(damage.File, last) > 0
            && Path.GetExtension(damage.File) == Path.GetExtension(last))
        {
            GiveUpVotingRights(id, ref identity);
            PartitionLog.ForgetCheckpoint(env.Logs, id);
            opening = PartitionLog.Open(env.Logs, id, path, config, OptionsOf(id));
        }

        LogTruncation(name, opening);
        return opening;
    }

    /// <summary>
    /// A log start may lie inside a batch. A log that has lost all its segments would fetch from there, and the leader would take the
    /// batch that begins earlier for damage of its own (R21).
    /// </summary>
    private static bool MayStartInsideBatch(PartitionLog? log) => log is { SegmentCount: 0 } && log.Bounds.LogStart > Offset.Zero;

    private void GiveUpVotingRights(PartitionId id, ref ReplicaIdentity identity)
    {
        identity = _identities.NewIdentity(identity.ReassignmentId);
        var batch = new StateBatch();
        ReplicaIdentityStore.Put(batch, id, identity);
        env.Logs.StoreState(batch, "new identity of a damaged partition");
    }

    // A single-node cluster wrote every epoch marker (the log entry that starts a leader epoch) itself. There, a marker above the stored
    // epoch only means that the state store is older than the log.
    private LogOpenOptions OptionsOf(PartitionId id) =>
        new(env.Self.WallClockMs, env.Self.IsStandalone ? null : HardStateStore.Load(env.Logs.State, id)?.Epoch);

    private void LogTruncation(TopicPartition name, LogOpening opening)
    {
        if (opening.Report.Truncation is { } truncation)
        {
            ControlLog.TailTruncated(
                env.Self.Log, name.ToString(), truncation.File, truncation.Position, truncation.Reason, opening.Report.CutFiles.Count);
        }
    }

    /// <summary>Returns the partitions that had none.</summary>
    private HashSet<PartitionId> CreateDirectories(List<PartitionInfo> partitions)
    {
        var created = new HashSet<PartitionId>();
        foreach (IGrouping<TopicId, PartitionInfo> ofTopic in partitions.Where(IsHostedHere).GroupBy(p => p.Topic.Id))
        {
            string topic = ofTopic.First().Topic.Name;
            try
            {
                int[] indexes = directory.CreatePartitions(topic, ofTopic.Key, ofTopic.Select(p => p.Index));
                created.UnionWith(indexes.Select(index => new PartitionId(ofTopic.Key, index)));
            }
            catch (DiskFailedException e)
            {
                env.Logs.Fatal.Fail($"creation of the directories of topic {topic}", e);
                throw;
            }
        }

        return created;
    }
}
