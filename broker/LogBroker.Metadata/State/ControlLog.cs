using Microsoft.Extensions.Logging;

namespace LogBroker.Metadata;

/// <summary>Log messages about topics, nodes and hosted partitions. Operators rely on their event ids.</summary>
internal static partial class ControlLog
{
    [LoggerMessage(3002, LogLevel.Information, "{Partitions} partitions recovered, {Bytes} bytes checked, {Quarantined} quarantined")]
    public static partial void Recovered(ILogger log, int partitions, long bytes, int quarantined);

    [LoggerMessage(3003, LogLevel.Warning,
        "Partition {Partition} was truncated at {File} byte {Position}: {Reason}; the removed bytes are saved in {CutFiles} files")]
    public static partial void TailTruncated(ILogger log, string partition, string file, long position, string reason, int cutFiles);

    [LoggerMessage(3004, LogLevel.Error, "Partition {Partition} is quarantined: {Damage}")]
    public static partial void Quarantined(ILogger log, string partition, string damage);

    [LoggerMessage(3005, LogLevel.Warning,
        "Directory {Path} does not belong to any topic in the metadata log; leaving it untouched")]
    public static partial void UnknownDirectory(ILogger log, string path);

    [LoggerMessage(3006, LogLevel.Information, "Topic {Topic} ({Id}) created with {Partitions} partitions")]
    public static partial void TopicCreated(ILogger log, string topic, string id, int partitions);

    [LoggerMessage(3007, LogLevel.Information, "Topic {Topic} ({Id}) deleted")]
    public static partial void TopicDeleted(ILogger log, string topic, string id);

    [LoggerMessage(3008, LogLevel.Information, "Topic {Topic} changed: {Change}")]
    public static partial void TopicChanged(ILogger log, string topic, string change);

    [LoggerMessage(3009, LogLevel.Warning, "Partition {Partition} cannot be opened now: {Reason}; will retry")]
    public static partial void NotHosted(ILogger log, string partition, string reason);

    [LoggerMessage(3013, LogLevel.Information, "Leftover files of deleted topic {Topic} ({Id}) removed")]
    public static partial void LeftoverRemoved(ILogger log, string topic, string id);

    [LoggerMessage(3019, LogLevel.Information, "Cluster {Cluster} formed of the nodes {Nodes}")]
    public static partial void Formed(ILogger log, string cluster, string nodes);

    [LoggerMessage(3020, LogLevel.Information, "Joined cluster {Cluster} of the nodes {Nodes}")]
    public static partial void Joined(ILogger log, string cluster, string nodes);

    [LoggerMessage(3021, LogLevel.Warning,
        "Joined cluster {Cluster} with a different data directory than at bootstrap: each replica cannot vote until it is readmitted")]
    public static partial void JoinedWiped(ILogger log, string cluster);

    [LoggerMessage(3022, LogLevel.Warning, "Ignoring cluster {Offered}, offered by node {Node}: this node belongs to {Own}")]
    public static partial void ForeignCluster(ILogger log, string offered, int node, string own);

    [LoggerMessage(3023, LogLevel.Error,
        "Partition {Partition} is damaged at {Damage}: the replica gives up its vote and is rebuilt from the leader")]
    public static partial void Healing(ILogger log, string partition, string damage);

    [LoggerMessage(3210, LogLevel.Warning, "Partition {Partition} was recovered, and continues from this replica at offset {Offset}")]
    public static partial void RecoveredHere(ILogger log, string partition, long offset);

    [LoggerMessage(3211, LogLevel.Warning,
        "Partition {Partition} was recovered from node {Source}. This node's files may have other records, and are kept in {Path}")]
    public static partial void ReplicaFenced(ILogger log, string partition, int source, string path);

    [LoggerMessage(3212, LogLevel.Error, "Partition {Partition} continues at offset {Offset}: every replica lacks the segments before it")]
    public static partial void StartLost(ILogger log, string partition, long offset);

    [LoggerMessage(3215, LogLevel.Warning,
        "Partition {Partition} may have lost acknowledged records from offset {Offset} on. Until it has caught up with a new leader, its "
        + "vote counts only if every voter agrees")]
    public static partial void InDoubt(ILogger log, string partition, long offset);

    [LoggerMessage(3071, LogLevel.Information,
        "The feature {Feature} is now in use: nodes of older versions that do not support it can no longer join")]
    public static partial void FeatureUsed(ILogger log, string feature);

    [LoggerMessage(3042, LogLevel.Information,
        "Snapshot of the metadata written at offset {Offset}: {Bytes} bytes, with {DeletedTopics} deleted topics")]
    public static partial void SnapshotWritten(ILogger log, long offset, int bytes, int deletedTopics);

    [LoggerMessage(3024, LogLevel.Error, "A metadata record cannot be applied: {Reason}")]
    public static partial void MetadataUnreadable(ILogger log, string reason);

    [LoggerMessage(3026, LogLevel.Information,
        "{Partitions} leaderships handed over in {Milliseconds} ms, {Left} without a caught-up successor")]
    public static partial void LeadershipsTransferred(ILogger log, int partitions, long milliseconds, int left);

    [LoggerMessage(3027, LogLevel.Error,
        "Cluster {Cluster} was formed of the nodes {Formed}, this node was started with the nodes {Configured}: it does not join")]
    public static partial void OtherNodes(ILogger log, string cluster, string formed, string configured);

    [LoggerMessage(3040, LogLevel.Information,
        "Topic {Topic} has {Replicas} replicas instead of the requested {Requested}: writes need a majority, so an even number "
        + "survives no more failures than one replica less")]
    public static partial void ReplicationFactorRaised(ILogger log, string topic, int replicas, int requested);
}
