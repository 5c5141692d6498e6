using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>Compares a topic's settings before and after a change, for what lowers the safety of its records. Pure.</summary>
internal sealed record SettingsChange(string Topic, TopicSettings Before, TopicSettings After)
{
    private const string InSyncKey = "min.insync.replicas";

    /// <summary>The new time limit if it is lower, or takes effect only now; else null.</summary>
    public long? LowerRetentionMs => Lowered(Before.RetentionMs, After.RetentionMs);

    /// <summary>The same for the size limit.</summary>
    public long? LowerRetentionBytes => Lowered(Before.RetentionBytes, After.RetentionBytes);

    public bool LowersRetention => LowerRetentionMs is not null || LowerRetentionBytes is not null;

    public bool StartsCompaction => After.Compacts && !Before.Compacts;

    public bool EndsArchive => Before.IsOn(ArchiveAdmin.EnableKey) && !After.IsOn(ArchiveAdmin.EnableKey);

    /// <summary>True if a queue of the topic may lose jobs that it would have kept.</summary>
    public bool MayAffectQueues => LowersRetention || StartsCompaction
        || Before.ValueOf(TopicSettings.QueuesKey) != After.ValueOf(TopicSettings.QueuesKey)
        || Before.WhyJobsCanBeDeleted(null) != After.WhyJobsCanBeDeleted(null);

    public bool RaisesInSyncReplicas => InSyncReplicasOf(After) > InSyncReplicasOf(Before);

    /// <summary>The warnings that need no lookup.</summary>
    public IEnumerable<string> Warnings()
    {
        if (Before.Compacts && After.Deletes && !Before.Deletes)
        {
            yield return "retention now applies, and deletes even the newest record of a key";
        }
        else if (Before.Compacts && !After.Compacts)
        {
            yield return "compaction ends, so the topic is no longer a table";
        }

        if (LowerRetentionMs is { } ms)
        {
            string before = Before.RetentionMs is { } old ? $"for {Duration(old)}" : "forever";
            yield return $"records are kept for {Duration(ms)}, instead of {before}";
        }

        if (LowerRetentionBytes is { } bytes)
        {
            string before = Before.RetentionBytes is { } old ? HumanSize.Bytes(old) : "any size";
            yield return $"each partition keeps {HumanSize.Bytes(bytes)}, instead of {before}";
        }

        if (Before.Compacts && After.Compacts)
        {
            if ((Lowered("min.compaction.lag.ms") ?? Lowered("max.compaction.lag.ms")) is not null)
            {
                yield return "compaction may remove the older records of a key sooner";
            }

            if (Lowered("delete.retention.ms") is { } tombstoneMs)
            {
                yield return $"tombstones are kept for only {Duration(tombstoneMs)}, so a slower reader may miss a deletion";
            }
        }

        if (Lowered("table.ttl.ms") is { } ttlMs)
        {
            yield return $"lookups by key no longer find records that are older than {Duration(ttlMs)}";
        }

        if (After.ValueOf("durability") == "memory" && Before.ValueOf("durability") != "memory")
        {
            yield return "records are acknowledged before they are on disk, so a power cut may lose them";
        }

        if (InSyncReplicasOf(After) < InSyncReplicasOf(Before))
        {
            yield return $"records may be acknowledged with fewer than {InSyncReplicasOf(Before)} replicas, "
                + "though never without a majority";
        }

        const string CopyDisableKey = "remote.log.copy.disable";
        if (After.IsOn(ArchiveAdmin.EnableKey) && After.IsOn(CopyDisableKey) && !Before.IsOn(CopyDisableKey))
        {
            yield return "new records are no longer copied to the archive";
        }
    }

    /// <summary>Names the queues of the topic that can lose jobs which they would have kept.</summary>
    public IEnumerable<string> WarningsOfQueues(IEnumerable<QueueDefinition> queues)
    {
        foreach (QueueDefinition queue in queues.Where(queue => queue.Topics.Contains(Topic)))
        {
            if (After.WhyJobsCanBeDeleted(queue) is { } reason && (LowersRetention || Before.WhyJobsCanBeDeleted(queue) is null))
            {
                yield return $"retention can delete jobs that queue {queue.Name} has not finished, because {reason}; "
                    + $"{TopicSettings.QueuesKey}={TopicSettings.Wait} prevents that";
            }

            if (StartsCompaction)
            {
                yield return $"queue {queue.Name} may miss a job whose key is written again";
            }
        }
    }

    /// <summary>Names the nodes for which writes wait, because the change requires more replicas than are up.</summary>
    public IEnumerable<string> WarningsOfNodes(IReadOnlyList<PartitionDescription> partitions, NodeConditions nodes)
    {
        bool LacksReplicas(PartitionDescription partition) =>
            partition.ReplicaNodeIds.Except(nodes.Down).Count() < Math.Min(InSyncReplicasOf(After), partition.ReplicaNodeIds.Count);
        PartitionDescription[] lacking = [.. partitions.Where(LacksReplicas)];
        return NodeConditions.Sentences(nodes.Down, lacking, p => p.ReplicaNodeIds, (node, some) =>
            $"node {node} is down, so writes with acks=all to {some} wait until enough replicas are back");
    }

    /// <summary>Spells the unit out, because 1m and 1M are easily mistaken.</summary>
    public static string Duration(long ms)
    {
        (string Noun, long Ms)[] units =
            [("day", 86_400_000), ("hour", 3_600_000), ("minute", 60_000), ("second", 1_000), ("millisecond", 1)];
        (string noun, long unitMs) = ms == 0 ? units[^1] : units.First(unit => ms % unit.Ms == 0);
        return HumanSize.Counted(ms / unitMs, noun);
    }

    private static long InSyncReplicasOf(TopicSettings settings) => settings.LimitOf(InSyncKey) ?? 1;

    private static long? Lowered(long? before, long? after) => after < (before ?? long.MaxValue) ? after : null;

    private long? Lowered(string key) => Lowered(Before.LimitOf(key), After.LimitOf(key));
}
