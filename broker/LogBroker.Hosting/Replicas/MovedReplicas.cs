using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Applies <see cref="HostingRule"/> to this node's replicas: keeps them for a later reassignment, or deletes them (rule R39 in
/// docs/internals/replication.md). Runs under <see cref="ChangeLock"/>. Invariant: a replica is closed, then durably gives up its voting
/// rights, and only then are its files deleted. After a crash, what remains is opened at startup like any replica and deleted again.
/// </summary>
internal sealed class MovedReplicas(
    LocalNode self, LogEnvironment logs, PeerRouter peers, IBrokerThreads threads, DataDirectory directory, ClusterView cluster,
    List<IReplicaPlugin> plugins)
{
    private readonly ReplicaIdentities _identities = new(self, logs, directory);
    private HashSet<PartitionId> _postponed = [];
    private volatile bool _hasPostponed;

    /// <summary>True while work is postponed: the disk is full or busy, or a move's replica is not ready. Thread-safe.</summary>
    public bool HasPostponed => _hasPostponed;

    /// <summary>Returns and clears the partitions with postponed work; the caller retries them.</summary>
    public HashSet<PartitionId> TakePostponed()
    {
        HashSet<PartitionId> postponed = _postponed;
        _postponed = [];
        _hasPostponed = false;
        return postponed;
    }

    public void Postpone(IEnumerable<PartitionInfo> partitions) =>
        _postponed.UnionWith(partitions.Where(p => p.Topic.Assignments.ContainsKey(p.Index)).Select(p => p.Id));

    /// <summary>Applies these hosted partitions' assignments. Returns true if a deleted replica is to be created again.</summary>
    public async Task<bool> ApplyAssignments(IEnumerable<PartitionInfo> partitions)
    {
        var kept = new List<Task>();
        var toDelete = new List<PartitionInfo>();
        foreach (PartitionInfo partition in partitions)
        {
            // A quarantined log cannot show its voter sets, so it waits for its repair.
            if (partition.Topic.Assignments.ContainsKey(partition.Index)
                && cluster.Hosted.Find(partition) is (HostedPartition.Open or HostedPartition.Postponed) and var hosted)
            {
                long storedMoveId = _identities.Of(partition).ReassignmentId;
                long requiredMoveId = HostingRule.RequiredMoveId(partition, self.Id);
                if (HostingRule.MustDelete(partition, self.Id, storedMoveId, hosted.Replica?.VoterConfig))
                {
                    toDelete.Add(partition);
                }
                else if (hosted.Replica is { } open && _identities.MustReplace(partition, open.VoterConfig))
                {
                    toDelete.Add(partition);
                    RetryLater(partition); // the retry creates an empty replica
                }
                else if (requiredMoveId > storedMoveId && hosted.Replica is { } replica)
                {
                    kept.Add(replica.StoreReassignmentId(requiredMoveId));
                }
            }
        }

        await threads.UntilAll(kept);
        if (toDelete.Count > 0)
        {
            await Delete(toDelete);
        }

        return toDelete.Exists(partition => partition.Includes(self.Id));
    }

    /// <summary>A replica that has lost its identity may reopen without the id of its move, which waits for that id (R38).</summary>
    public void OnReopened(PartitionInfo partition)
    {
        if (HostingRule.RequiredMoveId(partition, self.Id) > _identities.Of(partition).ReassignmentId)
        {
            RetryLater(partition);
        }
    }

    private async Task Delete(List<PartitionInfo> toDelete)
    {
        HostedTopics hosted = cluster.Hosted;
        PartitionReplica[] open = [.. toDelete.Select(p => hosted.Find(p)!.Replica).OfType<PartitionReplica>()];
        cluster.Hosted = hosted.With(
            [.. toDelete.GroupBy(p => p.Topic.Name, StringComparer.Ordinal).Select(t => Without(hosted.Find(t.Key)!, t))]);
        foreach (PartitionReplica replica in open)
        {
            peers.Remove(replica);
        }

        await threads.UntilAll([.. open.Select(r => r.Retire("the partition has moved to other nodes"))]);
        _identities.RevokeVotes(toDelete);
        foreach (PartitionInfo partition in toDelete)
        {
            foreach (var plugin in plugins)
            {
                plugin.OnDeleted(partition.Id);
            }

            TopicInfo topic = partition.Topic;
            void DeleteFiles() => directory.DeletePartition(topic.Name, topic.Id, partition.Index, logs.State, logs.Deletions);
            if (TryOrPostpone(partition, DeleteFiles))
            {
                MoveLog.ReplicaDeleted(self.Log, partition.Name.ToString(), string.Join(", ", partition.Nodes));
            }
        }
    }

    private HostedTopic Without(HostedTopic topic, IEnumerable<PartitionInfo> toDelete)
    {
        HostedPartition[] partitions = [.. topic.Partitions];
        foreach (PartitionInfo partition in toDelete)
        {
            var remote = new RemotePartition(partition.Id, peers, cluster.ClientAddressOf);
            partitions[partition.Index] = new HostedPartition.Elsewhere(partition.Index, remote);
        }

        return topic with { Partitions = partitions };
    }

    private void RetryLater(PartitionInfo partition)
    {
        _postponed.Add(partition.Id);
        _hasPostponed = true;
    }

    /// <summary>Returns false and postpones the partition if the disk is full or busy.</summary>
    private bool TryOrPostpone(PartitionInfo partition, Action write)
    {
        try
        {
            write();
            return true;
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            MoveLog.NotApplied(self.Log, partition.Name.ToString(), e.Message);
            RetryLater(partition);
            return false;
        }
        catch (DiskException e) when (e is not DiskReadException)
        {
            logs.Fatal.Fail($"move of partition {partition.Name}", e);
            throw;
        }
    }
}
