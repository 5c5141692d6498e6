using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Opens this node's partitions: recovers the log, determines the replica's directory id and whether it may vote, and registers it with
/// <see cref="PeerRouter"/>. Logs are opened in parallel; all shared state is synchronized here. R-numbers are rules in
/// docs/internals/replication.md.
/// Invariants: a replica that gives up its voting rights, or is created for a reassignment, stores its new identity before it is opened.
/// Its hooks are attached before its loop first runs it.
/// </summary>
public sealed class PartitionOpener(
    ReplicaEnvironment env, IBrokerThreads threads, DataDirectory directory, List<IReplicaPlugin> plugins)
{
    /// <summary>A preferred leader gets a second for each so many partitions that it must open before it campaigns (R56).</summary>
    private const int OpensPerSecondMin = 500;

    private readonly ReplicaIdentities _identities = new(env.Self, env.Logs, directory);
    private readonly ReplicaLogs _logs = new(env.Self, env.Logs, directory);
    private readonly RecoveredReplicas _recovered = new(env.Self, env.Logs, directory, plugins);
    private int _opened;

    /// <summary>True if the partition was recovered, and this node's replica must be opened again to apply that (R59).</summary>
    internal bool IsRecoveryDue(PartitionInfo partition) => _logs.IsRecoveryDue(partition);

    /// <summary>Recovers one partition. A full disk postpones it; damage quarantines it.</summary>
    internal HostedPartition Open(TopicInfo topic, int index, out long scannedBytes, CloseReason? known = null, bool isDirectoryNew = false)
    {
        scannedBytes = 0;
        var name = new TopicPartition(topic.Name, index);
        var id = new PartitionId(topic.Id, index);
        var partition = new PartitionInfo(topic, index);
        if (!IsHostedHere(partition))
        {
            return new HostedPartition.Elsewhere(index, new RemotePartition(id, env.Peers, env.ClientAddressOf));
        }

        LogOpening opening = OpenLog(partition, known, isDirectoryNew);
        scannedBytes = opening.Report.ScannedBytes;
        LogTruncation(name, opening);
        if (opening.CloseReason is ResourceShortage shortage)
        {
            HostingLog.NotHosted(env.Self.Log, name.ToString(), shortage.ToString());
            return new HostedPartition.Postponed(index, shortage);
        }

        if (opening.Log is not { } log)
        {
            var damage = (LogDamage)opening.CloseReason!; // an abandoned log has opened
            HostingLog.Quarantined(env.Self.Log, name.ToString(), damage.ToString());
            return new HostedPartition.Quarantined(
                index, damage, partition.Nodes.Count > 1 ? new RemotePartition(id, env.Peers, env.ClientAddressOf) : null);
        }

        ReplicaIdentity identity = _identities.Of(partition);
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
        return new HostedPartition.Open(replica);
    }

    /// <summary>Recovers partitions, in parallel if threads are available, and reports progress.</summary>
    internal async Task<Dictionary<PartitionId, HostedPartition>> OpenAll(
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
            await OnOwnThreads(wanted.Count, OpenOne, cancellation);
        }

        scans.OnProgress = null;
        if (progress is not null)
        {
            HostingLog.Recovered(env.Self.Log, wanted.Count, bytes, opened.Count(p => p is HostedPartition.Quarantined));
        }

        return wanted.Zip(opened).ToDictionary(p => p.First.Id, p => p.Second);
    }

    /// <summary>
    /// Starts elections for new replicas. A single-node cluster elects itself and waits until each replica serves or reports why it cannot.
    /// Otherwise the preferred leader campaigns immediately if the partition has never had a leader.
    /// </summary>
    internal async Task StartElections(PartitionReplica[] replicas)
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

    /// <summary>Calls an action for each number below a count. The threads are not the pool's, because heartbeats need those.</summary>
    private Task OnOwnThreads(int count, Action<int> action, CancellationToken cancellation)
    {
        int taken = -1;
        void Work()
        {
            for (int i = Interlocked.Increment(ref taken); i < count; i = Interlocked.Increment(ref taken))
            {
                cancellation.ThrowIfCancellationRequested();
                action(i);
            }
        }

        return Task.WhenAll(Enumerable.Range(0, Math.Min(count, threads.ParallelOpens))
            .Select(_ => Task.Factory.StartNew(Work, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
    }

    /// <summary>
    /// True if the metadata assigns this node a replica, or a move has left files here: the metadata may be older than the files, and only
    /// <see cref="HostingRule.MustDelete"/> removes a replica. Every node hosts the metadata log (R43).
    /// </summary>
    private bool IsHostedHere(PartitionInfo partition) => partition.IsMetadata
        || partition.Includes(env.Self.Id)
        || ((partition.ReassignmentId != VoterSets.NoReassignment || _identities.Of(partition).ReassignmentId != VoterSets.NoReassignment)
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

    private LogOpening OpenLog(PartitionInfo partition, CloseReason? known, bool isDirectoryNew)
    {
        LogOpening? opening = null;
        try
        {
            if (!isDirectoryNew)
            {
                _identities.CreateForTargets([partition]);
                CreateDirectories([partition]);
            }

            if (env.Self.IsStandalone && !isDirectoryNew && new RequestedCuts(env.Self, env.Logs, _logs).Apply(partition) is { } failure)
            {
                return new LogOpening(null, failure, new RecoveryReport());
            }

            opening = _logs.Open(partition, IsRecoveryDue(partition) ? _recovered.Apply(partition, known) : known, isDirectoryNew);
            if (opening.Log is { } log)
            {
                _logs.RecordLostEnd(partition, log);
            }

            return opening;
        }
        catch (DiskFailedException e)
        {
            env.Logs.Fatal.Fail($"opening of partition {partition.Name}", e);
            throw;
        }
        catch (DiskException e)
        {
            opening?.Log?.Dispose();
            return new LogOpening(null, new ResourceShortage(e.Path, e.Message), new RecoveryReport());
        }
    }

    private void LogTruncation(TopicPartition name, LogOpening opening)
    {
        if (opening.Report.Truncation is { } truncation)
        {
            HostingLog.TailTruncated(
                env.Self.Log, name.ToString(), truncation.File, truncation.Position, truncation.Reason, opening.Report.CutFiles.Count);
        }
    }

    /// <summary>Returns the partitions that had none.</summary>
    private HashSet<PartitionId> CreateDirectories(List<PartitionInfo> partitions)
    {
        try
        {
            return [.. directory.CreatePartitions([.. partitions.Where(IsHostedHere).Select(p => (p.Topic.Name, p.Id))])];
        }
        catch (DiskFailedException e)
        {
            env.Logs.Fatal.Fail("creation of the directories of new partitions", e);
            throw;
        }
    }
}
