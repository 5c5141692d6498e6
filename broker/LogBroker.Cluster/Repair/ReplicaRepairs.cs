using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Repairs this node's quarantined replicas. Such a replica is closed, so it neither votes nor leads, and its files and state stay as they
/// are until its peers' reports allow a change (R21 and R57 in docs/internals/replication.md). Ticks run on the tick thread, at most one
/// attempt runs at a time, files are repaired by <see cref="LogScans"/>, and replicas are opened under <see cref="ChangeLock"/>.
/// </summary>
internal sealed class ReplicaRepairs(
    ReplicaEnvironment env, IBrokerThreads threads, ChangeLock changes, ClusterView cluster, TopicHosting hosting,
    MetadataFollower metadata, ReplicaLogs logs, LogScans scans, ReplicaStates states)
{
    private const int PauseMsMin = 200;
    private const int PauseMsMax = 3_000;

    /// <summary>A read error counts as passing for this long, even if a leader could replace the file.</summary>
    private const int ReadErrorMs = 10_000;

    private HostedTopics? _seen;
    private Quarantined[] _quarantined = [];
    private long _nextAttemptMs;

    private LocalNode Self => env.Self;

    /// <summary>Closes a replica that has found damage. One that has only abandoned records opens again at once.</summary>
    public Task Close(PartitionReplica damaged) => changes.Run(async () =>
    {
        if (cluster.Hosted.Find(damaged.Id)?.Replica == damaged)
        {
            await metadata.Reopen(PartitionOf(damaged.Id), "the replica is damaged", damaged.Log.Damage);
        }
    });

    public void Tick()
    {
        HostedTopics hosted = cluster.HostedOrQuarantined;
        if (hosted != _seen)
        {
            _seen = hosted;
            _quarantined = FindQuarantined(hosted);
        }

        if (_quarantined.Length > 0 && Self.MonotonicMs >= Volatile.Read(ref _nextAttemptMs))
        {
            StartAttempt(_quarantined);
        }
    }

    /// <summary>Includes a metadata log that a full disk has kept from being reopened, because nothing else retries that.</summary>
    private Quarantined[] FindQuarantined(HostedTopics hosted)
    {
        Dictionary<PartitionId, long> sinceMs = _quarantined.ToDictionary(known => known.Id, known => known.SinceMs);
        return
        [
            .. from topic in hosted.Topics
               from partition in topic.Partitions
               where partition.Damage is not null || (partition.IsMissing && topic.Info.Id == MetadataPartition.TopicId)
               orderby topic.Info.Id.Value, partition.Index
               let id = new PartitionId(topic.Info.Id, partition.Index)
               select new Quarantined(id, partition, sinceMs.GetValueOrDefault(id, Self.MonotonicMs)),
        ];
    }

    private void StartAttempt(Quarantined[] all)
    {
        Volatile.Write(ref _nextAttemptMs, long.MaxValue);
        threads.Start(() => Attempt(all));
    }

    private async Task Attempt(Quarantined[] all)
    {
        try
        {
            foreach (Quarantined[] some in all.Chunk(ReplicaStates.PartitionsMax))
            {
                ILookup<PartitionId, ReportedReplica> reports =
                    await states.Query(env.Peers.Liveness!.ReachablePeers, some.Select(replica => replica.Id));
                foreach (Quarantined replica in some)
                {
                    await Repair(replica, [.. reports[replica.Id]]);
                }
            }
        }
        finally
        {
            long waitedMs = Self.MonotonicMs - all.Max(replica => replica.SinceMs);
            Volatile.Write(ref _nextAttemptMs, Self.MonotonicMs + Math.Clamp(waitedMs / 4, PauseMsMin, PauseMsMax));
        }
    }

    private async Task Repair(Quarantined replica, ReportedReplica[] others)
    {
        Task<bool>? repair = null;
        await changes.Run(() =>
        {
            if (IsCurrent(replica))
            {
                PartitionInfo partition = PartitionOf(replica.Id);
                repair = scans.Start(replica.Id, () => TryRepair(replica, partition, others));
            }

            return Task.CompletedTask;
        });
        if (repair is not null && await repair)
        {
            await changes.Run(() => Reopen(replica));
        }
    }

    private async Task Reopen(Quarantined replica)
    {
        if (IsCurrent(replica))
        {
            PartitionInfo partition = PartitionOf(replica.Id);
            await metadata.Reopen(partition, "the replica is being repaired", damage: null);
            await hosting.ApplyAssignments(partition);
        }
    }

    /// <summary>False if the replica was deleted or recovered meanwhile.</summary>
    private bool IsCurrent(Quarantined replica) => ReferenceEquals(cluster.HostedOrQuarantined.Find(replica.Id), replica.Hosted);

    private bool TryRepair(Quarantined replica, PartitionInfo partition, ReportedReplica[] others)
    {
        try
        {
            return replica.Hosted.Damage is not { } damage || TryRepairFiles(partition, damage, Self.MonotonicMs - replica.SinceMs, others);
        }
        catch (DiskFailedException e)
        {
            env.Logs.Fatal.Fail($"repair of partition {partition.Name}", e);
            throw;
        }
        catch (DiskException e)
        {
            ControlLog.NotHosted(Self.Log, partition.Name.ToString(), e.Message);
            return false;
        }
    }

    /// <summary>Returns true if the log may be opened again.</summary>
    private bool TryRepairFiles(PartitionInfo partition, LogDamage damage, long waitedMs, ReportedReplica[] others)
    {
        if (damage.IsUnreadable && logs.Of(partition).CanRead(damage.File))
        {
            return true;
        }

        if (damage.MissingBefore is { } first && TryStartAt(partition, first, others))
        {
            return true;
        }

        if ((damage.IsUnreadable && waitedMs < ReadErrorMs) || LeadersHighWatermark(partition, others) is not { } highWatermark)
        {
            return false;
        }

        ControlLog.Healing(Self.Log, partition.Name.ToString(), damage.ToString());
        logs.PrepareRefetch(partition, highWatermark);
        return true;
    }

    /// <summary>Accepts a log's first segment as its start, if a voter starts there too or no replica has earlier records (R57).</summary>
    private bool TryStartAt(PartitionInfo partition, Offset first, ReportedReplica[] others)
    {
        if (others.Any(other => other.CanVote && other.State.Start >= first.Value))
        {
            return logs.Of(partition).TryStartAt(first);
        }

        HashSet<NodeId> lacking =
            [.. others.Where(other => other.State.Start >= first.Value || other is { IsDamaged: false, State.End: 0 }).Select(o => o.Node)];
        IEnumerable<NodeId> replicas = env.Peers.Nodes!.Peers.Others.Select(peer => peer.Node)
            .Where(node => partition.IsMetadata || partition.Includes(node));
        bool areReplicasKnown = partition.IsMetadata || cluster.NotReady is null;
        if (!areReplicasKnown || !replicas.All(lacking.Contains) || !logs.IsUsableWithoutStart(partition)
            || !logs.Of(partition).TryStartAt(first))
        {
            return false;
        }

        ControlLog.StartLost(Self.Log, partition.Name.ToString(), first.Value);
        return true;
    }

    /// <summary>Null without a confirmed leader. An older version cannot confirm, so the claim in its heartbeats must do.</summary>
    private Offset? LeadersHighWatermark(PartitionInfo partition, ReportedReplica[] others)
    {
        PartitionId id = partition.Id;
        Epoch own = logs.StoredEpochOf(id) ?? Epoch.None;
        if (Array.Find(others, other => other.State.IsConfirmedLeader) is { } leader)
        {
            // After a recovery that this node has not applied yet, the leader may lack this log's records (R59).
            int known = Math.Max(own.Value, ReplicaRecovery.RecordedEpochOf(env.Peers, partition.Topic, id.Index).Value);
            return leader.State.Epoch - known <= Raft.RaftCore.EpochJumpMax ? new Offset(leader.State.HighWatermark) : null;
        }

        LedBy claim = env.Peers.Liveness!.LeaderOf(id);
        bool isOlderLeader = env.Peers.Liveness.RunsOlderVersion(claim.Node) && env.Peers.IsReachable(claim.Node) && claim.Epoch >= own;
        return isOlderLeader ? new Offset(long.MaxValue) : null;
    }

    private PartitionInfo PartitionOf(PartitionId id) => new(cluster.HostedOrQuarantined.Catalog.Find(id.Topic)!, id.Index);

    private sealed record Quarantined(PartitionId Id, HostedPartition Hosted, long SinceMs);
}
