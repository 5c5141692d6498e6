using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>Chooses between the values of a default while the nodes' configurations differ. Pure.</summary>
internal static class SafestDefault
{
    /// <summary>True for a key whose value can cost records, offsets, transactional ids or replicas.</summary>
    public static bool CanLoseData(DefaultKey key) => key.Name
        is "retention.ms" or "retention.bytes" or "cleanup.policy" or "delete.retention.ms" or "min.cleanable.dirty.ratio"
        or "min.compaction.lag.ms" or "max.compaction.lag.ms" or "table.ttl.ms" or "durability"
        or DefaultKeys.OffsetsRetention or DefaultKeys.TransactionalIdExpiry or DefaultKeys.ReplaceAfter;

    /// <summary>Combines two values of a key, so that both are honoured.</summary>
    /// <param name="key">The key.</param>
    /// <param name="values">The values so far.</param>
    /// <param name="other">Has a node's value of the key.</param>
    /// <param name="isStored">True if the cluster has a value for the key, which its topics and clients rely on.</param>
    public static DefaultValues Of(DefaultKey key, DefaultValues values, DefaultValues other, bool isStored)
    {
        if (key.Name == "cleanup.policy")
        {
            return WithPolicy(key, values, other.Topic.Cleanup, isStored);
        }

        return Rank(key, other).CompareTo(Rank(key, values)) > 0 ? key.Apply(values, key.Show(other)).Value : values;
    }

    /// <summary>Orders a key's values: the greatest keeps most, syncs or allows most. Other keys prefer their built-in value.</summary>
    private static (decimal Safety, string Text) Rank(DefaultKey key, DefaultValues values)
    {
        string text = key.Show(values);
        TopicConfig topic = values.Topic;
        decimal safety = key.Name switch
        {
            "retention.ms" => Limit(topic.RetentionMs),
            "retention.bytes" => Limit(topic.RetentionBytes),
            "table.ttl.ms" => Limit(topic.TableTtlMs),
            "delete.retention.ms" => topic.DeleteRetentionMs,
            "min.cleanable.dirty.ratio" => (decimal)topic.DirtyRatioMin,
            "min.compaction.lag.ms" => topic.CompactionLagMsMin,
            "max.compaction.lag.ms" => topic.CompactionLagMsMax,
            "max.message.bytes" => topic.BatchBytesMax,
            "segment.bytes" => topic.SegmentBytesMax,
            DefaultKeys.OffsetsRetention => Limit(values.OffsetsRetentionMs),
            DefaultKeys.TransactionalIdExpiry => values.TransactionalIdExpiryMs,
            DefaultKeys.ReplaceAfter => Limit(values.ReplaceAfterMs),
            _ => text == key.BuiltIn ? 1 : 0,
        };
        return (safety, text);

        static decimal Limit(long limit) => limit < 0 ? decimal.MaxValue : limit;
    }

    /// <summary>Topics that are tables by the stored policy stay tables, and only their compaction waits.</summary>
    private static DefaultValues WithPolicy(DefaultKey key, DefaultValues values, TopicCleanup other, bool isStored)
    {
        TopicCleanup common = values.Topic.Cleanup & other;
        if (common == values.Topic.Cleanup)
        {
            return values;
        }

        bool staysTable = isStored && values.Topic.IsCompacted;
        TopicConfig topic = values.Topic with
        {
            Cleanup = staysTable ? common | TopicCleanup.Compact : common,
            IsCompactionPaused = values.Topic.IsCompactionPaused || (staysTable && !other.HasFlag(TopicCleanup.Compact)),
            VerbatimSettings = values.Topic.VerbatimSettings.Remove(key.Name),
        };
        return values with { Topic = topic };
    }
}
