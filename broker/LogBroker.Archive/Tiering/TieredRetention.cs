using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>Applies a topic's retention keys to its objects and to its local log. Rules: docs/internals/archive.md.</summary>
internal static class TieredRetention
{
    /// <summary>The start that retention.ms and retention.bytes call for. Whole objects and pages go, oldest first. Pure.</summary>
    /// <param name="chain">The objects.</param>
    /// <param name="config">The topic's configuration.</param>
    /// <param name="unarchivedBytes">The size of the log after the objects.</param>
    /// <param name="nowMs">The broker's clock.</param>
    public static Offset StartOf(ObjectChain chain, TopicConfig config, long unarchivedBytes, long nowMs)
    {
        Offset start = chain.Start;
        long bytes = chain.Bytes + unarchivedBytes;
        foreach (ArchiveRange range in config.HasDeletePolicy ? chain.Ranges : [])
        {
            bool isExpired = config.RetentionMs >= 0 && nowMs - range.Object.Name.AppendedMs > config.RetentionMs;
            if (!isExpired && !(config.RetentionBytes >= 0 && bytes - range.Bytes >= config.RetentionBytes))
            {
                break;
            }

            start = range.Until;
            bytes -= range.Bytes;
        }

        return start;
    }

    /// <summary>The local start that the local.retention keys call for, at most a limit. Partition loop only.</summary>
    public static Offset LocalStartOf(PartitionReplica replica, Offset limit)
    {
        TopicConfig config = replica.Topic.Config;
        return replica.Log.RetentionStart(
            replica.Self.DeletionClockMs,
            config.LocalRetentionMs == TopicConfig.AsRetention ? config.RetentionMs : config.LocalRetentionMs,
            config.LocalRetentionBytes == TopicConfig.AsRetention ? config.RetentionBytes : config.LocalRetentionBytes,
            limit);
    }
}
