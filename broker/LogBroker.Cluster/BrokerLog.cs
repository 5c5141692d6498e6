using Microsoft.Extensions.Logging;

namespace LogBroker.Cluster;

/// <summary>What the broker logs; event ids 3000 to 3099 are part of its contract with operators.</summary>
internal static partial class BrokerLog
{
    [LoggerMessage(3000, LogLevel.Information, "Data directory {Path}: cluster {Cluster}, node {Node}, clean shutdown {WasClean}")]
    public static partial void Opened(ILogger log, string path, string cluster, int node, bool wasClean);

    [LoggerMessage(3036, LogLevel.Warning,
        "The last process did not stop in order: it was killed, or the machine went down. The ends of the logs are checked")]
    public static partial void UncleanStop(ILogger log);

    [LoggerMessage(3001, LogLevel.Warning,
        "The state store was lost: votes, log starts and producer snapshots are rebuilt from the segments; this lone node goes on in higher epochs")]
    public static partial void StateLost(ILogger log);

    [LoggerMessage(3002, LogLevel.Information, "{Partitions} partitions recovered, {Bytes} bytes checked, {Quarantined} quarantined")]
    public static partial void Recovered(ILogger log, int partitions, long bytes, int quarantined);

    [LoggerMessage(3003, LogLevel.Warning,
        "Partition {Partition} was cut at {File} byte {Position}: {Reason}; bytes kept aside in {CutFiles} files")]
    public static partial void Cut(ILogger log, string partition, string file, long position, string reason, int cutFiles);

    [LoggerMessage(3004, LogLevel.Error, "Partition {Partition} is quarantined: {Damage}")]
    public static partial void Quarantined(ILogger log, string partition, string damage);

    [LoggerMessage(3005, LogLevel.Warning,
        "Directory {Path} belongs to no topic that the metadata log knows; it is left as it is")]
    public static partial void UnknownDirectory(ILogger log, string path);

    [LoggerMessage(3006, LogLevel.Information, "Topic {Topic} ({Id}) created with {Partitions} partitions")]
    public static partial void TopicCreated(ILogger log, string topic, string id, int partitions);

    [LoggerMessage(3007, LogLevel.Information, "Topic {Topic} ({Id}) deleted")]
    public static partial void TopicDeleted(ILogger log, string topic, string id);

    [LoggerMessage(3008, LogLevel.Information, "Topic {Topic} changed: {Change}")]
    public static partial void TopicChanged(ILogger log, string topic, string change);

    [LoggerMessage(3009, LogLevel.Warning, "Partition {Partition} cannot be opened now: {Reason}; tried again later")]
    public static partial void NotHosted(ILogger log, string partition, string reason);

    [LoggerMessage(3010, LogLevel.Information, "Stopping: {Partitions} partitions finish what is in flight")]
    public static partial void Stopping(ILogger log, int partitions);

    [LoggerMessage(3011, LogLevel.Warning, "Stopping without waiting for all answers: what is unanswered has an unknown outcome")]
    public static partial void NotDrained(ILogger log);

    [LoggerMessage(3012, LogLevel.Debug, "Stopped")]
    public static partial void Stopped(ILogger log);

    [LoggerMessage(3013, LogLevel.Information, "Leftover files of deleted topic {Topic} ({Id}) removed")]
    public static partial void LeftoverRemoved(ILogger log, string topic, string id);

    [LoggerMessage(3014, LogLevel.Error,
        "The state store was damaged and is moved aside to {Path}; an empty one takes its place. What was found: {Reason}")]
    public static partial void StateMovedAside(ILogger log, string path, string reason);

    [LoggerMessage(3015, LogLevel.Information, "Partition {Partition} is cut from {Before} to {After}: its leader has another log there")]
    public static partial void Truncated(ILogger log, string partition, string before, string after);

    [LoggerMessage(3016, LogLevel.Warning,
        "Partition {Partition} at {Before} begins anew at {Start}: its leader keeps nothing in front of that")]
    public static partial void Reset(ILogger log, string partition, string before, string start);

    [LoggerMessage(3017, LogLevel.Warning,
        "Partition {Partition} did not take all items of node {Leader}: {Reason} ({Suppressed} more times since this was last logged)")]
    public static partial void ItemsRefused(ILogger log, string partition, int leader, string reason, long suppressed);

    [LoggerMessage(3030, LogLevel.Warning,
        "Partition {Partition} could not be read at {Position} for node {Node}, which is far behind; it is tried again when that asks again")]
    public static partial void CatchUpUnreadable(ILogger log, string partition, string position, int node, Exception cause);

    [LoggerMessage(3018, LogLevel.Information, "Partition {Partition} of this node has a vote again")]
    public static partial void Readmitted(ILogger log, string partition);

    [LoggerMessage(3019, LogLevel.Information, "Cluster {Cluster} formed of the nodes {Nodes}")]
    public static partial void Formed(ILogger log, string cluster, string nodes);

    [LoggerMessage(3020, LogLevel.Information, "Joined cluster {Cluster} of the nodes {Nodes}")]
    public static partial void Joined(ILogger log, string cluster, string nodes);

    [LoggerMessage(3021, LogLevel.Warning,
        "Joined cluster {Cluster} with another disk than it was formed with: the node has no vote until each partition readmits it")]
    public static partial void JoinedWiped(ILogger log, string cluster);

    [LoggerMessage(3022, LogLevel.Warning, "The cluster {Offered} is offered by node {Node}; this node belongs to {Own}")]
    public static partial void ForeignCluster(ILogger log, string offered, int node, string own);

    [LoggerMessage(3023, LogLevel.Error,
        "Partition {Partition} is damaged at {Damage}: it gives up its vote and is fetched from its leader")]
    public static partial void Healing(ILogger log, string partition, string damage);

    [LoggerMessage(3033, LogLevel.Error,
        "The data directory is a copy of an earlier moment, as node {Node} knows of a later one: it counts as a new disk, keeps its "
            + "records, copies what it lacks, and has no vote until every other node was heard after that")]
    public static partial void OldCopy(ILogger log, int node);

    [LoggerMessage(3035, LogLevel.Warning,
        "The data directory was copied here since its last start: this node takes part again when it has heard all other nodes, for one "
            + "that is silent may know that the copy is old")]
    public static partial void Copied(ILogger log);

    [LoggerMessage(3034, LogLevel.Warning,
        "restored.signal: the whole cluster begins anew from copies; what was acknowledged after the first of them was begun may be gone")]
    public static partial void Restored(ILogger log);

    [LoggerMessage(3032, LogLevel.Error,
        "Partition {Partition} holds records in front of {Position} that its other replicas lost with their power, for its durability is "
            + "memory: it opens again to follow its leader's log")]
    public static partial void GivenUp(ILogger log, string partition, string position);

    [LoggerMessage(3071, LogLevel.Information,
        "The feature {Feature} is in use from now on: nodes of an older version that does not read it cannot take part any more")]
    public static partial void FeatureUsed(ILogger log, string feature);

    [LoggerMessage(3024, LogLevel.Error, "A metadata record cannot be applied: {Reason}")]
    public static partial void MetadataUnreadable(ILogger log, string reason);

    [LoggerMessage(3025, LogLevel.Warning, "Node {Node} sent an implausible epoch for partition {Partition}: ignored")]
    public static partial void ImplausibleEpoch(ILogger log, int node, string partition);

    [LoggerMessage(3026, LogLevel.Information,
        "{Partitions} leaderships handed over in {Milliseconds} ms, {Left} without a successor that had all")]
    public static partial void HandedOver(ILogger log, int partitions, long milliseconds, int left);

    [LoggerMessage(3027, LogLevel.Error,
        "Cluster {Cluster} was formed of the nodes {Formed}, this node was started with the nodes {Configured}: it does not join")]
    public static partial void OtherNodes(ILogger log, string cluster, string formed, string configured);

    [LoggerMessage(3029, LogLevel.Information,
        "Partition {Partition} is compacted up to offset {Upto}: {Before} bytes became {After}, {Records} records are left in them")]
    public static partial void Compacted(ILogger log, string partition, long upto, long before, long after, long records);

    [LoggerMessage(3063, LogLevel.Warning,
        "A compaction of partition {Partition} was given up with nothing changed; it is tried again in {Seconds} s")]
    public static partial void CompactionGivenUp(ILogger log, string partition, int seconds);

    [LoggerMessage(3028, LogLevel.Error,
        "Node {Node} sent for partition {Partition} what contradicts what is known here ({Count} so far): ignored")]
    public static partial void Breach(ILogger log, int node, string partition, long count);

    [LoggerMessage(3031, LogLevel.Warning,
        "The clock went forward by {Seconds} s: nothing is deleted by that time unless it stays so for {HeldSeconds} s")]
    public static partial void ClockJumped(ILogger log, long seconds, long heldSeconds);

    [LoggerMessage(3050, LogLevel.Debug, "Coordinating {Groups} groups of partition {Partition}, out of {Records} records")]
    public static partial void GroupsLoaded(ILogger log, string partition, int groups, int records);

    [LoggerMessage(3053, LogLevel.Information, "Took over {Groups} consumer groups, from {Partitions} partitions of __consumer_offsets")]
    public static partial void GroupsTakenOver(ILogger log, int groups, int partitions);

    [LoggerMessage(3051, LogLevel.Error, "The groups of partition {Partition} cannot be read, and are not coordinated: {Reason}")]
    public static partial void GroupsUnreadable(ILogger log, string partition, string reason);

    [LoggerMessage(3052, LogLevel.Error, "A change of group {Group} fits into no batch, and was not made: {Reason}")]
    public static partial void GroupTooLarge(ILogger log, string group, string reason);

    [LoggerMessage(3060, LogLevel.Information, "The table of partition {Partition} is built from offset {From} to {To}")]
    public static partial void TableRebuilding(ILogger log, string partition, long from, long to);

    [LoggerMessage(3061, LogLevel.Warning, "The table of partition {Partition} cannot follow its log, and is tried again: {Reason}")]
    public static partial void TableFailed(ILogger log, string partition, string reason);

    [LoggerMessage(3062, LogLevel.Warning,
        "The table of partition {Partition} passed over {Batches} batches in front of offset {Next} that cannot be read")]
    public static partial void TableSkipped(ILogger log, string partition, int batches, long next);

    [LoggerMessage(3040, LogLevel.Information,
        "Topic {Topic} has {Replicas} replicas instead of the requested {Requested}: writes need a majority, so an even number "
        + "survives no more failures than one replica less")]
    public static partial void ReplicationFactorRaised(ILogger log, string topic, int replicas, int requested);

    [LoggerMessage(3041, LogLevel.Warning, "The compression.type of topic {Topic} has no effect until it is set again: {Reason}")]
    public static partial void CompressionTypeIgnored(ILogger log, string topic, string reason);

    [LoggerMessage(3070, LogLevel.Error, "The start waits for room on the disk, and goes on by itself: {Reason}")]
    public static partial void NoRoomToStart(ILogger log, string reason);

    [LoggerMessage(3110, LogLevel.Warning,
        "This node cannot write: {Reason}. It gives up each leadership that a healthy majority of other nodes can take")]
    public static partial void Sick(ILogger log, string reason);

    [LoggerMessage(3111, LogLevel.Information, "This node can write again")]
    public static partial void WritesAgain(ILogger log);
}
