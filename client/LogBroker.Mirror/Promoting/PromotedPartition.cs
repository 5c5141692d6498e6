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
    public static async Task OpenAsync(LogBrokerClient target, string[] topics, Action<string> notify, CancellationToken ct)
    {
        var unchanged = new Dictionary<string, string>();
        await MirrorClusters.ForEachAsync(
            topics, async (topic, token) => await target.Topics.UpdateAsync(topic, unchanged, [MirrorsAdmin.SourceKey], false, token), ct);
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
