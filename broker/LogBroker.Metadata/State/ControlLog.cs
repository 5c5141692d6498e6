using Microsoft.Extensions.Logging;

namespace LogBroker.Metadata;

/// <summary>Log messages about topics and nodes. Operators rely on their event ids.</summary>
public static partial class ControlLog
{
    [LoggerMessage(3006, LogLevel.Information, "Topic {Topic} ({Id}) created with {Partitions} partitions")]
    internal static partial void TopicCreated(ILogger log, string topic, string id, int partitions);

    [LoggerMessage(3008, LogLevel.Information, "Topic {Topic} changed: {Change}")]
    public static partial void TopicChanged(ILogger log, string topic, string change);

    [LoggerMessage(3019, LogLevel.Information, "Cluster {Cluster} formed of the nodes {Nodes}")]
    internal static partial void Bootstrapped(ILogger log, string cluster, string nodes);

    [LoggerMessage(3020, LogLevel.Information, "Joined cluster {Cluster} of the nodes {Nodes}")]
    internal static partial void Joined(ILogger log, string cluster, string nodes);

    [LoggerMessage(3021, LogLevel.Warning,
        "Joined cluster {Cluster} with a different data directory than at bootstrap: each replica cannot vote until it is readmitted")]
    internal static partial void JoinedWiped(ILogger log, string cluster);

    [LoggerMessage(3022, LogLevel.Warning, "Ignoring cluster {Offered}, offered by node {Node}: this node belongs to {Own}")]
    internal static partial void ForeignCluster(ILogger log, string offered, int node, string own);

    [LoggerMessage(3071, LogLevel.Information,
        "The feature {Feature} is now in use: nodes of older versions that do not support it can no longer join")]
    internal static partial void FeatureUsed(ILogger log, string feature);

    [LoggerMessage(3042, LogLevel.Information,
        "Snapshot of the metadata written at offset {Offset}: {Bytes} bytes, with {DeletedTopics} deleted topics")]
    internal static partial void SnapshotWritten(ILogger log, long offset, int bytes, int deletedTopics);

    [LoggerMessage(3024, LogLevel.Error, "A metadata record cannot be applied: {Reason}")]
    public static partial void MetadataUnreadable(ILogger log, string reason);

    [LoggerMessage(3026, LogLevel.Information,
        "{Partitions} leaderships handed over in {Milliseconds} ms, {Left} without a caught-up successor")]
    internal static partial void LeadershipsTransferred(ILogger log, int partitions, long milliseconds, int left);

    [LoggerMessage(3027, LogLevel.Error,
        "Cluster {Cluster} was formed of the nodes {Formed}, this node was started with the nodes {Configured}: it does not join")]
    internal static partial void OtherNodes(ILogger log, string cluster, string formed, string configured);

    [LoggerMessage(3040, LogLevel.Information,
        "Topic {Topic} has {Replicas} replicas instead of the requested {Requested}: writes need a majority, so an even number "
        + "survives no more failures than one replica less")]
    internal static partial void ReplicationFactorRaised(ILogger log, string topic, int replicas, int requested);
}
