using System.Globalization;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>Errors of the produce and fetch paths that name a partition. Rules: docs/internals/replication.md.</summary>
public static class PartitionErrors
{
    public static BrokerError NotLeader(TopicPartition partition, ReplicaView view) => Named(
        partition, ErrorCode.NotLeader, $"partition {partition} has no leader on this node: {view.Detail}");

    /// <summary>Adds redirect information: the leader, its epoch, and its address if known.</summary>
    public static BrokerError NotLeader(TopicPartition partition, ReplicaView view, string? address)
    {
        BrokerError error = NotLeader(partition, view);
        if (view.Leader == NodeId.None)
        {
            return error;
        }

        error = With(error, ("leaderNodeId", view.Leader.ToString()), ("leaderEpoch", view.Epoch.ToString()));
        return address is null ? error : With(error, ("leaderAddress", address));
    }

    public static BrokerError BeingOpened(TopicPartition partition) => Named(
        partition, ErrorCode.NotLeader, $"partition {partition} is being opened on this node");

    public static BrokerError NotYetServing(TopicPartition partition) => Named(
        partition, ErrorCode.OffsetNotAvailable, $"the leader of partition {partition} has not confirmed its leadership yet");

    public static BrokerError Downloading(TopicPartition partition) => Named(
        partition, ErrorCode.OffsetNotAvailable, $"the archive has not delivered the records of partition {partition} yet; try again");

    public static BrokerError Quarantined(TopicPartition partition, CloseReason reason) => With(
        Named(partition, ErrorCode.PartitionQuarantined, $"partition {partition} is quarantined: {reason}"),
        ("file", reason.File),
        ("byte", ((reason as LogDamage)?.Position ?? 0).ToString(CultureInfo.InvariantCulture)));

    /// <summary>Uses the code NotLeader, so that a client waits for the next leader, and continues there.</summary>
    internal static BrokerError QuarantinedWithPeers(TopicPartition partition, CloseReason reason, ReplicaView view, string? address) =>
        NotLeader(partition, view with { Detail = $"its replica is quarantined: {reason}" }, address);

    public static BrokerError Unknown(TopicPartition partition, bool isTopicKnown) => Named(
        partition,
        ErrorCode.UnknownTopicOrPartition,
        isTopicKnown
            ? $"topic {ShownValue.Of(partition.Topic)} has no partition {partition.Partition}"
            : $"topic {ShownValue.Of(partition.Topic)} does not exist; "
                + $"create it with: logbroker topic create {CommandArgument(partition.Topic)}");

    public static BrokerError UnknownTopic(string topic) => new(
        ErrorCode.UnknownTopicOrPartition, $"topic {ShownValue.Of(topic)} does not exist")
    {
        Metadata = new Dictionary<string, string> { ["topic"] = ShownValue.Of(topic)[1..^1] },
    };

    public static BrokerError OtherTopicId(string topic, TopicId wanted, TopicId actual) => new(
        ErrorCode.UnknownTopicOrPartition, $"topic {ShownValue.Of(topic)} has id {actual}, not {wanted}")
    {
        Metadata = new Dictionary<string, string> { ["topic"] = ShownValue.Of(topic)[1..^1], ["topicId"] = actual.ToString() },
    };

    public static BrokerError Internal(string topic) => new(
        ErrorCode.InternalTopic, $"topic {ShownValue.Of(topic)} is internal: only the broker can create, write or change it")
    {
        Metadata = new Dictionary<string, string> { ["topic"] = ShownValue.Of(topic)[1..^1] },
    };

    public static BrokerError Busy(TopicPartition partition, int bytes) => Named(
        partition, ErrorCode.Busy, $"the queue of partition {partition} has no capacity for {bytes} bytes; nothing was written");

    /// <summary>
    /// Uses the code Busy, because the SDK retries that code, and Kafka's clients get it as NOT_ENOUGH_REPLICAS.
    /// </summary>
    internal static BrokerError NotEnoughReplicas(TopicPartition partition, int inSyncMin) => Named(
        partition,
        ErrorCode.Busy,
        $"too few replicas of partition {partition} are available for min.insync.replicas={inSyncMin}; nothing was written: "
            + "start the missing nodes, or lower that setting of the topic");

    internal static BrokerError TooManyDeletions(TopicPartition partition, int waitingMax) => Named(
        partition, ErrorCode.Busy, $"{waitingMax} record deletions are already pending on partition {partition}; nothing was deleted");

    public static BrokerError DeletionOutcomeUnknown(TopicPartition partition, Offset before, string why) => Named(
        partition,
        ErrorCode.OutcomeUnknown,
        $"the log start of partition {partition} was moved to {before} here, and {why}");

    internal static BrokerError DeletionTimedOut(TopicPartition partition, Offset before) => Named(
        partition,
        ErrorCode.Timeout,
        $"timed out waiting for the disk to delete the records of {partition} before offset {before}; nothing was deleted, try again");

    public static BrokerError DeletionBlocked(TopicPartition partition, Offset before, Offset stable) => Named(
        partition,
        ErrorCode.Timeout,
        $"nothing of {partition} was deleted: offset {before} is after the last stable offset {stable}; wait for the open transaction, "
        + "or find and abort it with 'logbroker transaction list --open'");

    public static BrokerError BusyFetches(int waitersMax) => new(
        ErrorCode.Busy, $"{waitersMax} fetches are parked already; retry later or with wait 0");

    public static BrokerError ShuttingDown(TopicPartition partition) => Named(
        partition, ErrorCode.ShuttingDown, "the node is stopping; nothing was written");

    internal static BrokerError TimedOut(TopicPartition partition) => Named(
        partition, ErrorCode.Timeout, $"the batch waited in the queue of partition {partition} until its timeout; nothing was written");

    public static BrokerError CompactedOnly(TopicPartition partition) => Named(
        partition, ErrorCode.InvalidArgument,
        $"records of partition {partition} cannot be deleted by offset: its cleanup.policy is compact; "
        + "send tombstones, or set compact,delete");

    internal static BrokerError OutcomeUnknown(TopicPartition partition, string why) => Named(
        partition, ErrorCode.OutcomeUnknown, $"the batch was appended to partition {partition} but {why}: it may or may not survive");

    internal static BrokerError OffsetMismatch(TopicPartition partition, long expected, Offset actual) => With(
        Named(
            partition,
            ErrorCode.OffsetMismatch,
            $"the next offset of partition {partition} is {actual}, not {expected}; nothing was written"),
        ("expected", expected.ToString(CultureInfo.InvariantCulture)),
        ("actual", actual.ToString()));

    /// <summary>Returns null if the caller's epoch is current, or one that this leader has served without interruption (R33).</summary>
    internal static BrokerError? CheckEpoch(TopicPartition partition, Epoch requested, ReplicaView view)
    {
        Epoch current = view.Epoch;
        if (requested == Epoch.None || requested == current || (view.Serves && requested >= view.ServesSince && requested < current))
        {
            return null;
        }

        BrokerError error = requested < current
            ? Named(partition, ErrorCode.FencedEpoch, $"partition {partition} is at leader epoch {current}; the request is for {requested}")
            : Named(partition, ErrorCode.UnknownEpoch,
                $"partition {partition} is at leader epoch {current}; the request is for {requested}");
        return With(error, ("leaderEpoch", current.ToString()), ("requestEpoch", requested.ToString()));
    }

    internal static BrokerError OffsetNotAvailable(TopicPartition partition) => Named(
        partition, ErrorCode.OffsetNotAvailable, $"the leader of partition {partition} does not know its high watermark yet");

    public static BrokerError OutOfRange(TopicPartition partition, long offset, Offset logStart, Offset highWatermark)
    {
        string why = offset < logStart.Value && offset >= 0
            ? $"offset {offset} of partition {partition} was deleted; the earliest is {logStart}"
            : $"offset {offset} of partition {partition} is outside {logStart} to {highWatermark}";
        return With(
            Named(partition, ErrorCode.OffsetOutOfRange, why),
            ("offset", offset.ToString(CultureInfo.InvariantCulture)),
            ("logStart", logStart.ToString()),
            ("highWatermark", highWatermark.ToString()));
    }

    internal static BrokerError LostTail(TopicPartition partition, Offset offset, Offset end) => With(
        Named(
            partition,
            ErrorCode.OffsetOutOfRange,
            $"partition {partition} has lost the records from offset {end} on, which this reader had passed up to {offset}. New records "
            + $"get those offsets: continue at offset {end}"),
        ("offset", offset.ToString()),
        ("nextOffset", end.ToString()));

    public static BrokerError Named(TopicPartition partition, ErrorCode code, string message) => new(code, message)
    {
        Metadata = new Dictionary<string, string>
        {
            ["topic"] = ShownValue.Of(partition.Topic)[1..^1],
            ["partition"] = partition.Partition.ToString(CultureInfo.InvariantCulture),
        },
    };

    public static BrokerError With(BrokerError error, params ReadOnlySpan<(string Key, string Value)> more)
    {
        var metadata = new Dictionary<string, string>(error.Metadata);
        foreach ((string key, string value) in more)
        {
            metadata[key] = value;
        }

        return error with { Metadata = metadata };
    }

    private static string CommandArgument(string topic) => TopicName.Check(topic) is null ? topic : "TOPIC";
}
