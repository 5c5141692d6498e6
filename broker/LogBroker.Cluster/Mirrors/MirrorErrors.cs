using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>Checks requests against the mirror.source in this node's metadata. Any thread.</summary>
internal static class MirrorErrors
{
    /// <summary>Returns null if producers may write to the topic.</summary>
    public static BrokerError? CheckWritable(ClusterView cluster, string topic) =>
        cluster.Hosted.Find(topic)?.Info is { Config.IsMirror: true }
            ? About(
                ErrorCode.MirrorTopic, topic,
                "is a mirror of another cluster's topic and refuses producers; write to the source, or run logbroker mirror promote")
            : null;

    /// <summary>Returns null if the topic is a mirror of the source; a null source stands for any.</summary>
    public static BrokerError? CheckSource(ClusterView cluster, string topic, string? source) =>
        cluster.Hosted.Find(topic)?.Info.Config.MirrorSource switch
        {
            null => PartitionErrors.UnknownTopic(topic),
            "" => About(ErrorCode.NotAMirror, topic, "has no mirror.source: it was promoted, or never was a mirror; nothing was changed"),
            var actual when source is not null && source != actual => About(
                ErrorCode.NotAMirror, topic, $"has another mirror.source than {ShownValue.Of(source)}; nothing was changed"),
            _ => null,
        };

    private static BrokerError About(ErrorCode code, string topic, string problem) =>
        PartitionErrors.With(new BrokerError(code, $"topic {ShownValue.Of(topic)} {problem}"), ("topic", topic));
}
