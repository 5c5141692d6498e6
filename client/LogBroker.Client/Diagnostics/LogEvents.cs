using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client;

/// <summary>
/// All client log messages. Event ids are stable: 1xx calls, 2xx producer, 3xx reader, 4xx consumer, 5xx TLS, 6xx handler.
/// </summary>
internal static partial class LogEvents
{
    [LoggerMessage(100, LogLevel.Debug, "attempt {Attempt} failed, trying again in {WaitMs} ms: {Message}")]
    public static partial void CallRetried(ILogger log, int attempt, double waitMs, string message);

    [LoggerMessage(101, LogLevel.Debug, "metadata of {Topic} refreshed from {Server}: {Partitions} partitions")]
    public static partial void MetadataRefreshed(ILogger log, string topic, string server, int partitions);

    [LoggerMessage(102, LogLevel.Debug, "metadata of {Topic} could not be refreshed: {Message}")]
    public static partial void MetadataNotRefreshed(ILogger log, string topic, string message);

    [LoggerMessage(103, LogLevel.Debug, "the offsets of {Partitions} partitions of {Topic} could not be listed: {Message}")]
    public static partial void OffsetsNotListed(ILogger log, int partitions, string topic, string message);

    [LoggerMessage(104, LogLevel.Error, "a listener of the client's metrics or spans threw; it must not")]
    public static partial void ListenerThrew(ILogger log, Exception exception);

    [LoggerMessage(105, LogLevel.Debug, "the nodes of the cluster could not be listed: {Message}")]
    public static partial void NodesNotRefreshed(ILogger log, string message);

    [LoggerMessage(200, LogLevel.Information, "producer {ProducerId} with epoch {Epoch} started")]
    public static partial void ProducerBegan(ILogger log, long producerId, int epoch);

    [LoggerMessage(201, LogLevel.Warning,
        "the produce stream to {Server} ended with {Batches} batches unacknowledged, which will be sent again: {Message}")]
    public static partial void ProduceStreamLost(ILogger log, string server, int batches, string message);

    [LoggerMessage(202, LogLevel.Information, "the produce stream to {Server} is open")]
    public static partial void ProduceStreamOpened(ILogger log, string server);

    [LoggerMessage(203, LogLevel.Debug,
        "a batch of {Topic}/{Partition} with {Records} records was refused, trying again in {WaitMs} ms: {Message}")]
    public static partial void BatchRefused(ILogger log, string topic, int partition, int records, double waitMs, string message);

    [LoggerMessage(204, LogLevel.Warning, "{Records} records of {Topic}/{Partition} failed: {Message}")]
    public static partial void BatchFailed(ILogger log, string topic, int partition, int records, string message);

    [LoggerMessage(205, LogLevel.Warning, "{Topic}/{Partition} continues as producer {ProducerId}, epoch {Epoch}, because a batch failed")]
    public static partial void EpochBumped(ILogger log, string topic, int partition, long producerId, int epoch);

    [LoggerMessage(206, LogLevel.Error, "a delivery callback threw; it must not")]
    public static partial void CallbackThrew(ILogger log, Exception exception);

    [LoggerMessage(207, LogLevel.Error, "the producer's loop for {Server} failed; this is a bug in the client")]
    public static partial void SenderFailed(ILogger log, string server, Exception exception);

    [LoggerMessage(208, LogLevel.Warning,
        "{Topic}/{Partition} switches from unresponsive {Old} to {New}: {Batches} batches will be sent again")]
    public static partial void LeaderLeft(ILogger log, string topic, int partition, string old, string @new, int batches);

    [LoggerMessage(209, LogLevel.Information, "a quota on {Server} throttles this producer")]
    public static partial void ProducerThrottled(ILogger log, string server);

    [LoggerMessage(300, LogLevel.Warning, "reading {Topic} from {Server} was interrupted, trying again in {WaitMs} ms: {Message}")]
    public static partial void ReadInterrupted(ILogger log, string topic, string server, double waitMs, string message);

    [LoggerMessage(301, LogLevel.Warning,
        "records {From} to {Until} of {Topic}/{Partition} were deleted before they were read; continuing at {Until}")]
    public static partial void ReadTruncated(ILogger log, string topic, int partition, long from, long until);

    [LoggerMessage(302, LogLevel.Warning,
        "{Topic}/{Partition} has lost the records from {From} on, which the group had read up to {Until}; reading the new ones")]
    public static partial void TailLost(ILogger log, string topic, int partition, long from, long until);

    [LoggerMessage(303, LogLevel.Warning, "a serializer of {Topic} is unavailable, trying again in {WaitSeconds:0.###} s: {Message}")]
    public static partial void SerializerUnavailable(ILogger log, string topic, double waitSeconds, string message);

    [LoggerMessage(304, LogLevel.Information, "{Topic} has {Partitions} partitions now; the new ones are read from their start")]
    public static partial void PartitionsAdded(ILogger log, string topic, int partitions);

    [LoggerMessage(305, LogLevel.Warning,
        "a search of {Topic} left out {Records} records that may match but cannot be decoded; for example {Problem}")]
    public static partial void SearchLeftUndecoded(ILogger log, string topic, long records, string problem);

    [LoggerMessage(400, LogLevel.Information, "group {Group}: assigned {Added}; revoked {Revoked}")]
    public static partial void PartitionsAssigned(ILogger log, string group, string added, string revoked);

    [LoggerMessage(401, LogLevel.Warning, "group {Group}: the membership was lost with {Partitions}, rejoining")]
    public static partial void PartitionsLost(ILogger log, string group, string partitions);

    [LoggerMessage(402, LogLevel.Debug, "group {Group}: the stream to {Server} ended, opening another one: {Message}")]
    public static partial void GroupStreamLost(ILogger log, string group, string server, string message);

    [LoggerMessage(403, LogLevel.Warning,
        "group {Group}: leaving failed; this member's partitions are reassigned when its session expires: {Message}")]
    public static partial void GroupNotLeft(ILogger log, string group, string message);

    [LoggerMessage(404, LogLevel.Warning, "group {Group}: offsets were not committed: {Message}")]
    public static partial void CommitFailed(ILogger log, string group, string message);

    [LoggerMessage(405, LogLevel.Warning,
        "group {Group}: the start offsets could not be resolved, trying again in {WaitMs} ms: {Message}")]
    public static partial void PreparationRepeated(ILogger log, string group, double waitMs, string message);

    [LoggerMessage(406, LogLevel.Warning, "group {Group}: no record was requested within {Interval}, leaving")]
    public static partial void PollIntervalExceeded(ILogger log, string group, TimeSpan interval);

    [LoggerMessage(407, LogLevel.Warning, "group {Group}: reading stalled: {Message}")]
    public static partial void PartitionStalled(ILogger log, string group, string message);

    [LoggerMessage(408, LogLevel.Warning,
        "group {Group}: a rebalance callback did not end within {Seconds} s after it was cancelled; continuing without it")]
    public static partial void CallbackLeftBehind(ILogger log, string group, double seconds);

    [LoggerMessage(409, LogLevel.Warning,
        "group {Group}: no broker has responded for {Seconds:0} s, next retry in {WaitMs} ms: {Message}")]
    public static partial void GroupOut(ILogger log, string group, double seconds, double waitMs, string message);

    [LoggerMessage(410, LogLevel.Information, "group {Group}: {Server} is reachable again after {Seconds:0} s")]
    public static partial void GroupBack(ILogger log, string group, string server, double seconds);

    [LoggerMessage(411, LogLevel.Warning,
        "group {Group}: {Offsets} were released without being committed; records processed since the last commit will be redelivered")]
    public static partial void CommitGivenUp(ILogger log, string group, string offsets);

    [LoggerMessage(EventId = 412, Message = "group {Group}: this member is waiting: {WaitReason}")]
    public static partial void MemberWaits(ILogger log, LogLevel level, string group, string waitReason);

    [LoggerMessage(413, LogLevel.Warning,
        "group {Group}: offset {Offset} of {Partition} has not been marked as done for {Seconds:0} s, so later records are not committed; "
        + "call MarkDone for every record, also for one that fails or is skipped")]
    public static partial void CommitsHeldBack(ILogger log, string group, TopicPartition partition, long offset, double seconds);

    [LoggerMessage(500, LogLevel.Warning, "The last good certificates stay in use: {Reason}")]
    public static partial void TlsFilesKept(ILogger log, string reason);

    [LoggerMessage(600, LogLevel.Warning,
        "group {Group}: attempt {Attempt} at offset {Offset} of {Partition} failed, trying again in {WaitSeconds:0.###} s")]
    public static partial void AttemptFailed(
        ILogger log, Exception exception, string group, int attempt, TopicPartition partition, long offset, double waitSeconds);

    [LoggerMessage(601, LogLevel.Warning,
        "group {Group}: the handler has worked on offset {Offset} of {Partition} for {Timeout}; its token is cancelled")]
    public static partial void AttemptTimedOut(ILogger log, string group, TopicPartition partition, long offset, TimeSpan timeout);

    [LoggerMessage(602, LogLevel.Error, "group {Group}: offset {Offset} of {Partition} went to {Topic} after {Attempts} attempts")]
    public static partial void DeadLetterWritten(
        ILogger log, Exception exception, string group, TopicPartition partition, long offset, string topic, int attempts);

    [LoggerMessage(603, LogLevel.Error,
        "group {Group}: offset {Offset} of {Partition} could not be written to {Topic} and is not committed, "
        + "trying again in {WaitSeconds:0.###} s: {Message}")]
    public static partial void DeadLetterFailed(
        ILogger log, string group, TopicPartition partition, long offset, string topic, double waitSeconds, string message);

    [LoggerMessage(604, LogLevel.Warning,
        "group {Group}: {Calls} calls of the handler did not end within {Seconds} s after their token was cancelled; "
        + "their records will be redelivered, perhaps while they still run")]
    public static partial void HandlersLeftBehind(ILogger log, string group, int calls, double seconds);

    [LoggerMessage(605, LogLevel.Information,
        "group {Group}: the replay of {Topic} has ended: {Handled} dead letters handled, {FailedAgain} failed again")]
    public static partial void ReplayEnded(ILogger log, string group, string topic, long handled, long failedAgain);

    [LoggerMessage(607, LogLevel.Error, "group {Group}: the requested replay of {Topic} has failed: {Message}")]
    public static partial void RequestedReplayFailed(ILogger log, string group, string topic, string message);

    [LoggerMessage(608, LogLevel.Warning,
        "group {Group}: a batch of {Count} records from offset {Offset} of {Partition} failed, and is split")]
    public static partial void HandlerBatchFailed(
        ILogger log, Exception exception, string group, int count, long offset, TopicPartition partition);

    [LoggerMessage(700, LogLevel.Warning, "queue {Queue}: attempt {Attempt} at offset {Offset} of {Partition} failed, and will be retried")]
    public static partial void QueueAttemptFailed(
        ILogger log, Exception exception, string queue, int attempt, TopicPartition partition, long offset);

    [LoggerMessage(701, LogLevel.Warning,
        "queue {Queue}: the handler has worked on offset {Offset} of {Partition} for {Timeout}; "
        + "its token is cancelled, and its lock is no longer renewed")]
    public static partial void QueueAttemptTimedOut(ILogger log, string queue, TopicPartition partition, long offset, TimeSpan timeout);

    [LoggerMessage(702, LogLevel.Error, "queue {Queue}: offset {Offset} of {Partition} has failed permanently, in attempt {Attempt}")]
    public static partial void QueueRecordDead(
        ILogger log, Exception exception, string queue, TopicPartition partition, long offset, int attempt);

    [LoggerMessage(703, LogLevel.Warning,
        "queue {Queue}: the locks of up to {Records} records of {Partition} were not renewed in time, or the queue was reset; "
        + "they may be delivered again")]
    public static partial void QueueLocksLost(ILogger log, string queue, TopicPartition partition, int records);

    [LoggerMessage(704, LogLevel.Warning,
        "queue {Queue}: {Calls} calls of the handler did not end within {Seconds} s after their token was cancelled; "
        + "their records will be delivered again when their locks expire")]
    public static partial void QueueCallsLeftBehind(ILogger log, string queue, int calls, double seconds);

    [LoggerMessage(705, LogLevel.Warning,
        "queue {Queue}: the worker has stopped before the broker confirmed its last settlements; those records may be delivered again")]
    public static partial void QueueNotSettled(ILogger log, string queue);

    [LoggerMessage(706, LogLevel.Warning,
        "queue {Queue}: its setting {Key} is '{Value}', which overrides '{Wanted}' from the handler's options; "
        + "change the options, or the setting with: logbroker queue alter")]
    public static partial void QueueSettingDiffers(ILogger log, string queue, string key, string? value, string wanted);

    [LoggerMessage(EventId = 707, Message = "queue {Queue}: the worker cannot get all records, trying again in {WaitMs:0} ms: {Message}")]
    public static partial void QueueRetried(ILogger log, LogLevel level, string queue, double waitMs, string message);

    [LoggerMessage(708, LogLevel.Trace, "queue {Queue}: the broker has committed the accept of offsets {First} to {Last} of {Partition}")]
    public static partial void QueueAccepted(ILogger log, string queue, TopicPartition partition, long first, long last);

    [LoggerMessage(709, LogLevel.Warning, "queue {Queue}: its topic {Topic} was deleted; the worker continues if it is created again")]
    public static partial void QueueTopicDeleted(ILogger log, string queue, string topic);

    [LoggerMessage(710, LogLevel.Warning,
        "queue {Queue}: it reads no topic that this user may describe; add one with: logbroker queue alter --add-topic")]
    public static partial void QueueHasNoTopic(ILogger log, string queue);
}
