using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>Handles the settings whose effect depends on more than their value. Pure.</summary>
internal static class TopicSettingEffects
{
    /// <summary>Returns the topic to commit.</summary>
    /// <param name="topic">The topic with its new, valid configuration.</param>
    /// <param name="set">The keys that the request sets.</param>
    /// <param name="hasArchive">True if this node has a store for the archive.</param>
    public static Result<TopicInfo> Apply(TopicInfo topic, IReadOnlyDictionary<string, string> set, bool hasArchive)
    {
        if (ArchiveProblem(topic, hasArchive) is { } problem)
        {
            const string Key = ArchiveTopicKeys.Enable;
            return TopicConfigKeys.InvalidConfig(new Dictionary<string, string> { [Key] = $"{Key}: {problem}" });
        }

        bool enablesRecompression = topic.IgnoresCompressionType && set.ContainsKey(TopicConfigKeys.CompressionType);
        return enablesRecompression ? topic with { IsRecompressionEnabled = true } : topic;
    }

    /// <summary>Switching the archive off deletes records, and needs consent (A16 in docs/internals/archive.md).</summary>
    private static string? ArchiveProblem(TopicInfo topic, bool hasArchive)
    {
        bool isSwitchedOn = topic.Config.IsArchived && topic.Archive.Generation == TopicArchive.NoGeneration;
        if (isSwitchedOn && !hasArchive)
        {
            return "\"true\" needs a store that all nodes share; start them with Archive:Url";
        }

        if (topic is { Config: { IsArchived: false, DeletesArchiveOnDisable: false }, Archive.Partitions.IsEmpty: false })
        {
            return $"\"false\" deletes the records that only the archive has; set {ArchiveTopicKeys.DeleteOnDisable}=true to allow that, "
                + "or remote.log.copy.disable=true to keep them and stop uploads";
        }

        return null;
    }
}
