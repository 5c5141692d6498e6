using Microsoft.Extensions.Logging;

namespace LogBroker.Cluster;

/// <summary>The broker's log messages; event ids 3000 to 3099 are part of its contract with operators.</summary>
internal static partial class BrokerLog
{
    [LoggerMessage(3000, LogLevel.Information, "Data directory {Path}: cluster {Cluster}, node {Node}, clean shutdown {WasClean}")]
    public static partial void Opened(ILogger log, string path, string cluster, int node, bool wasClean);

    [LoggerMessage(3036, LogLevel.Warning,
        "Unclean shutdown: the previous process was killed, or the machine went down. Checking the ends of the logs")]
    public static partial void UncleanStop(ILogger log);

    [LoggerMessage(3001, LogLevel.Warning,
        "The state store was lost: votes, log starts and producer snapshots are rebuilt from the segments; "
        + "this single node continues in higher epochs")]
    public static partial void StateLost(ILogger log);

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

    [LoggerMessage(3010, LogLevel.Information, "Stopping: draining in-flight requests of {Partitions} partitions")]
    public static partial void Stopping(ILogger log, int partitions);

    [LoggerMessage(3011, LogLevel.Warning, "Stopping without waiting for the requests still in flight: their outcome is unknown")]
    public static partial void NotDrained(ILogger log);

    [LoggerMessage(3012, LogLevel.Debug, "Stopped")]
    public static partial void Stopped(ILogger log);

    [LoggerMessage(3013, LogLevel.Information, "Leftover files of deleted topic {Topic} ({Id}) removed")]
    public static partial void LeftoverRemoved(ILogger log, string topic, string id);

    [LoggerMessage(3014, LogLevel.Error,
        "The state store was damaged and has been moved aside to {Path}; starting with an empty one. Cause: {Reason}")]
    public static partial void StateMovedAside(ILogger log, string path, string reason);

    [LoggerMessage(3015, LogLevel.Information, "Truncating replica {Partition} from {Before} to {After}: it diverges from the leader")]
    public static partial void Truncated(ILogger log, string partition, string before, string after);

    [LoggerMessage(3016, LogLevel.Warning,
        "Resetting replica {Partition} from {Before} to {Start}: the leader has deleted all earlier records")]
    public static partial void Reset(ILogger log, string partition, string before, string start);

    [LoggerMessage(3017, LogLevel.Warning,
        "Partition {Partition} could not append all log entries from node {Leader}: {Reason} "
        + "({Suppressed} more times since this was last logged)")]
    public static partial void EntriesRefused(ILogger log, string partition, int leader, string reason, long suppressed);

    [LoggerMessage(3030, LogLevel.Warning,
        "Partition {Partition} could not be read at {Position} for node {Node}, which is far behind; will retry on its next fetch")]
    public static partial void CatchUpUnreadable(ILogger log, string partition, string position, int node, Exception cause);

    [LoggerMessage(3018, LogLevel.Information, "This node's replica of {Partition} was readmitted and can vote again")]
    public static partial void Readmitted(ILogger log, string partition);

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

    [LoggerMessage(3033, LogLevel.Error,
        "The data directory is a stale copy: node {Node} has seen a later state of it. It is treated as a new directory: it keeps its "
        + "records, fetches the missing ones, and cannot vote until every other node has responded")]
    public static partial void StaleDirectory(ILogger log, int node);

    [LoggerMessage(3035, LogLevel.Warning,
        "The data directory was copied here since its last start: this node rejoins once all other nodes have responded, because an "
        + "unreachable node may know that the copy is stale")]
    public static partial void Copied(ILogger log);

    [LoggerMessage(3034, LogLevel.Warning,
        "restored.signal: the whole cluster is restored from backups; writes acknowledged after the earliest backup began may be lost")]
    public static partial void Restored(ILogger log);

    [LoggerMessage(3032, LogLevel.Error,
        "Partition {Partition} has records before {Position} that its other replicas lost in a power failure, because its durability is "
        + "memory: reopening the replica to follow the leader's log")]
    public static partial void GivenUp(ILogger log, string partition, string position);

    [LoggerMessage(3071, LogLevel.Information,
        "The feature {Feature} is now in use: nodes of older versions that do not support it can no longer join")]
    public static partial void FeatureUsed(ILogger log, string feature);

    [LoggerMessage(3024, LogLevel.Error, "A metadata record cannot be applied: {Reason}")]
    public static partial void MetadataUnreadable(ILogger log, string reason);

    [LoggerMessage(3025, LogLevel.Warning, "Node {Node} sent an implausible epoch for partition {Partition}: ignored")]
    public static partial void ImplausibleEpoch(ILogger log, int node, string partition);

    [LoggerMessage(3026, LogLevel.Information,
        "{Partitions} leaderships handed over in {Milliseconds} ms, {Left} without a caught-up successor")]
    public static partial void LeadershipsTransferred(ILogger log, int partitions, long milliseconds, int left);

    [LoggerMessage(3027, LogLevel.Error,
        "Cluster {Cluster} was formed of the nodes {Formed}, this node was started with the nodes {Configured}: it does not join")]
    public static partial void OtherNodes(ILogger log, string cluster, string formed, string configured);

    [LoggerMessage(3029, LogLevel.Information,
        "Partition {Partition} is compacted up to offset {Upto}: {Before} bytes reduced to {After}, {Records} records retained")]
    public static partial void Compacted(ILogger log, string partition, long upto, long before, long after, long records);

    [LoggerMessage(3063, LogLevel.Warning,
        "Compaction of partition {Partition} was aborted with nothing changed; retrying in {Seconds} s")]
    public static partial void CompactionAborted(ILogger log, string partition, int seconds);

    [LoggerMessage(3028, LogLevel.Error,
        "Node {Node} sent a message for partition {Partition} that contradicts this replica's state ({Count} so far): ignored")]
    public static partial void ProtocolViolation(ILogger log, int node, string partition, long count);

    [LoggerMessage(3031, LogLevel.Warning,
        "The clock jumped forward by {Seconds} s: time-based deletion ignores the jump until it has lasted {HeldSeconds} s")]
    public static partial void ClockJumped(ILogger log, long seconds, long heldSeconds);

    [LoggerMessage(3050, LogLevel.Debug, "Coordinating {Groups} groups of partition {Partition}, loaded from {Records} records")]
    public static partial void GroupsLoaded(ILogger log, string partition, int groups, int records);

    [LoggerMessage(3053, LogLevel.Information, "Took over {Groups} consumer groups, from {Partitions} partitions of __consumer_offsets")]
    public static partial void GroupsTakenOver(ILogger log, int groups, int partitions);

    [LoggerMessage(3051, LogLevel.Error, "The groups of partition {Partition} cannot be read, and are not coordinated: {Reason}")]
    public static partial void GroupsUnreadable(ILogger log, string partition, string reason);

    [LoggerMessage(3052, LogLevel.Error, "An update of group {Group} is too large for a batch and was not applied: {Reason}")]
    public static partial void GroupTooLarge(ILogger log, string group, string reason);

    [LoggerMessage(3060, LogLevel.Information, "Building the table of partition {Partition} from offset {From} to {To}")]
    public static partial void TableRebuilding(ILogger log, string partition, long from, long to);

    [LoggerMessage(3061, LogLevel.Warning, "The table of partition {Partition} could not be updated from its log; will retry: {Reason}")]
    public static partial void TableFailed(ILogger log, string partition, string reason);

    [LoggerMessage(3062, LogLevel.Warning,
        "The table of partition {Partition} skipped {Batches} unreadable batches before offset {Next}")]
    public static partial void TableSkipped(ILogger log, string partition, int batches, long next);

    [LoggerMessage(3040, LogLevel.Information,
        "Topic {Topic} has {Replicas} replicas instead of the requested {Requested}: writes need a majority, so an even number "
        + "survives no more failures than one replica less")]
    public static partial void ReplicationFactorRaised(ILogger log, string topic, int replicas, int requested);

    [LoggerMessage(3041, LogLevel.Warning, "The compression.type of topic {Topic} has no effect until it is set again: {Reason}")]
    public static partial void CompressionTypeIgnored(ILogger log, string topic, string reason);

    [LoggerMessage(3070, LogLevel.Error, "Startup is waiting for free disk space and will resume automatically: {Reason}")]
    public static partial void StartupDiskFull(ILogger log, string reason);

    [LoggerMessage(3110, LogLevel.Warning,
        "This node cannot write: {Reason}. It gives up each leadership that a healthy majority of other nodes can take")]
    public static partial void Sick(ILogger log, string reason);

    [LoggerMessage(3111, LogLevel.Information, "This node can write again")]
    public static partial void WritesAgain(ILogger log);
}
