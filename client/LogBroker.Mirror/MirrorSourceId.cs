using LogBroker.Client;

namespace LogBroker.Mirror;

/// <summary>The value of <c>mirror.source</c>: the source's cluster id and, if it has one, a slash and its topic id.</summary>
internal static class MirrorSourceId
{
    public static string Of(string clusterId, Guid topicId) =>
        Uri.EscapeDataString(clusterId) + (topicId == Guid.Empty ? "" : $"/{topicId}");

    public static string ClusterOf(string id) => Uri.UnescapeDataString(id.Split('/')[0]);

    /// <summary>Returns the first name among the topics that were promoted from a cluster, or null.</summary>
    public static string? FindPromoted(IEnumerable<TopicDescription> topics, string clusterId) => topics
        .Where(t => t.Mirror is null && t.Config.Any(c => c.Key == MirrorsAdmin.PromotedFromKey && ClusterOf(c.Value) == clusterId))
        .Select(t => t.Name).Order(StringComparer.Ordinal).FirstOrDefault();

    /// <summary>Explains why a mirror topic belongs to another source, or returns null. An upgraded source may gain topic ids.</summary>
    public static string? FindMismatch(string id, string clusterId, Guid topicId)
    {
        if (ClusterOf(id) != clusterId)
        {
            return $"it mirrors cluster {ClusterOf(id)}, but the source is cluster {clusterId}";
        }

        return id.Contains('/') && topicId != Guid.Empty && id != Of(clusterId, topicId)
            ? "the source's topic was deleted and created again"
            : null;
    }
}
