using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Promoting;

/// <summary>A partition that now accepts producers.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="CopiedEnd">The offset after the copied records.</param>
/// <param name="NextOffset">The offset of the first new record.</param>
/// <param name="LastTimestampMs">The newest timestamp in the last copied batch, or null without records.</param>
internal sealed record PromotedPartition(TopicPartition Partition, long CopiedEnd, long NextOffset, long? LastTimestampMs);

/// <summary>The last step of both kinds of promotion.</summary>
internal static class WritableTopics
{
    /// <summary>Removes <c>mirror.source</c>, which admits producers and fences every mirror.</summary>
    /// <param name="target">The cluster.</param>
    /// <param name="topics">Its mirror topics.</param>
    /// <param name="forced">The partitions of a forced promotion, whose gaps are recorded.</param>
    /// <param name="notify">Gets warnings.</param>
    /// <param name="ct">Cancels the calls.</param>
    public static async Task OpenAsync(
        LogBrokerClient target, string[] topics, IEnumerable<PromotedPartition> forced, Action<string> notify, CancellationToken ct)
    {
        ILookup<string, PromotedPartition> skipped = forced.Where(p => p.NextOffset > p.CopiedEnd).ToLookup(p => p.Partition.Topic);
        Dictionary<int, OffsetGap> GapsOf(string topic) =>
            skipped[topic].ToDictionary(p => p.Partition.Partition, p => new OffsetGap(p.CopiedEnd, p.NextOffset));
        await MirrorClusters.ForEachAsync(
            topics, async (topic, token) => await target.Mirrors.PromoteAsync(topic, GapsOf(topic), token), ct);
        try
        {
            // Operators stop the source's producers with such an ACL, and --access copies it.
            var blocking = new AccessRuleFilter
            {
                Principal = AccessRule.UserPrefix + AccessRule.Any,
                Permission = AccessPermission.Deny,
                Operation = AccessOperation.Write,
                Resource = AccessResource.Topic,
            };
            foreach (AccessRule rule in (await target.Access.ListRulesAsync(blocking, ct)).Where(r => topics.Any(r.Covers)))
            {
                notify($"warning: an ACL of the target still refuses all producers: {rule}; remove it with: logbroker acl delete");
            }
        }
        catch (LogBrokerException)
        {
            // The topics are promoted, and that needs no permission to list ACLs.
        }
    }
}
