using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Schedules the repairs of this node's quarantined replicas. Such a replica is closed, so it neither votes nor leads, and its files and
/// state stay as they are until a <see cref="RepairAttempt"/> succeeds (R21 in docs/internals/replication.md). Ticks run on the tick
/// thread, at most one attempt runs at a time, and replicas are opened under <see cref="ChangeLock"/>.
/// </summary>
public sealed class ReplicaRepairs(
    RepairParts parts, IBrokerThreads threads, ChangeLock changes, TopicHosting hosting, MetadataFollower metadata, ReplicaStates states)
{
    private const int PauseMsMin = 200;
    private const int PauseMsMax = 3_000;

    private HostedTopics? _seen;
    private QuarantinedReplica[] _quarantined = [];
    private long _nextAttemptMs;

    private LocalNode Self => parts.Env.Self;

    private ClusterView Cluster => parts.Cluster;

    /// <summary>Closes a replica that has found damage. One that has only abandoned records opens again at once.</summary>
    public Task Close(PartitionReplica damaged) => changes.Run(async () =>
    {
        if (Cluster.Hosted.Find(damaged.Id)?.Replica == damaged)
        {
            await metadata.Reopen(PartitionOf(damaged.Id), "the replica is damaged", damaged.Log.CloseReason);
        }
    });

    public void Tick()
    {
        HostedTopics hosted = Cluster.HostedOrQuarantined;
        if (hosted != _seen)
        {
            _seen = hosted;
            _quarantined = FindQuarantined(hosted);
        }

        if (_quarantined.Length > 0 && Self.MonotonicMs >= Volatile.Read(ref _nextAttemptMs))
        {
            StartAttempts(_quarantined);
        }
    }

    /// <summary>Includes a metadata log that a full disk has kept from being reopened, because nothing else retries that.</summary>
    private QuarantinedReplica[] FindQuarantined(HostedTopics hosted)
    {
        Dictionary<PartitionId, QuarantinedReplica> known = _quarantined.ToDictionary(replica => replica.Id);
        QuarantinedReplica Of(PartitionId id, HostedPartition partition) => known.GetValueOrDefault(id) switch
        {
            { } same when ReferenceEquals(same.Hosted, partition) => same,
            var earlier => new QuarantinedReplica(id, partition, earlier?.SinceMs ?? Self.MonotonicMs),
        };

        return
        [
            .. from topic in hosted.Topics
               from partition in topic.Partitions
               where partition is HostedPartition.Quarantined
                   || (partition is HostedPartition.Postponed && topic.Info.Id == MetadataPartition.TopicId)
               orderby topic.Info.Id.Value, partition.Index
               select Of(new PartitionId(topic.Info.Id, partition.Index), partition),
        ];
    }

    private void StartAttempts(QuarantinedReplica[] all)
    {
        Volatile.Write(ref _nextAttemptMs, long.MaxValue);
        threads.Start(() => Attempt(all));
    }

    private async Task Attempt(QuarantinedReplica[] all)
    {
        bool hasReopened = false;
        try
        {
            foreach (QuarantinedReplica[] some in all.Chunk(ReplicaStates.PartitionsMax))
            {
                ILookup<PartitionId, ReportedReplica> reports =
                    await states.Query(parts.Env.Peers.Liveness!.ReachablePeers, some.Select(replica => replica.Id));
                foreach (QuarantinedReplica replica in some)
                {
                    if (await TryRepair(replica, [.. reports[replica.Id]]))
                    {
                        await changes.Run(() => Reopen(replica));
                        hasReopened = true;
                    }
                }
            }
        }
        finally
        {
            // A reopened log may have another damaged segment.
            long waitedMs = hasReopened ? 0 : Self.MonotonicMs - all.Max(replica => replica.SinceMs);
            Volatile.Write(ref _nextAttemptMs, Self.MonotonicMs + Math.Clamp(waitedMs / 4, PauseMsMin, PauseMsMax));
        }
    }

    private async Task<bool> TryRepair(QuarantinedReplica replica, ReportedReplica[] others)
    {
        if (Cluster.HostedOrQuarantined.Catalog.Find(replica.Id.Topic) is not { } topic)
        {
            return false;
        }

        var partition = new PartitionInfo(topic, replica.Id.Index);
        try
        {
            if (replica.Hosted is not HostedPartition.Quarantined { Damage: var damage })
            {
                return true;
            }

            var attempt = new RepairAttempt(parts, replica, damage, partition, others);
            bool mayOpen = false;
            return await parts.Files.TryRunAlone(replica.Id, async () => mayOpen = await attempt.Run()) && mayOpen;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
        catch (DiskException e) when (e is not DiskFailedException)
        {
            parts.Waits.Begin(replica.Hosted, partition.Name, e.Message);
            return false;
        }
    }

    private async Task Reopen(QuarantinedReplica replica)
    {
        if (parts.Files.IsCurrent(replica))
        {
            PartitionInfo partition = PartitionOf(replica.Id);
            await metadata.Reopen(partition, "the replica is being repaired", known: null);
            await hosting.ApplyAssignments(partition);
        }
    }

    private PartitionInfo PartitionOf(PartitionId id) => new(Cluster.HostedOrQuarantined.Catalog.Find(id.Topic)!, id.Index);
}
