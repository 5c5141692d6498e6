using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Creates the exceptions for the delivery callbacks and tasks of a partition's failed batches.</summary>
internal sealed class BatchFailures(ProducerCore core, string topic, int partition)
{
    /// <summary>
    /// The exception for a batch that was certainly not written: it was never sent, or was rejected on every attempt. An earlier batch may
    /// have been written; the message names what blocked this one.
    /// </summary>
    /// <param name="batch">The batch.</param>
    /// <param name="lastError">The error that it got, or null.</param>
    /// <param name="blocker">What kept it from being written.</param>
    public LogBrokerException NotWrittenInTime(OutgoingBatch batch, LogBrokerException? lastError, string blocker)
    {
        bool wasSent = batch.SentAt != 0;
        bool isLate = core.Now() - batch.Owner.TimeoutStart(batch) >= core.DeliveryTicks;
        string message = $"not {(wasSent ? "written" : "sent")} to {topic}/{partition}"
            + (isLate ? $" within {core.Options.DeliveryTimeout.TotalSeconds} s: " : ": ");
        ErrorCode reason = lastError?.Reason ?? ErrorCode.None;
        switch (reason)
        {
            case ErrorCode.OutcomeUnknown or ErrorCode.EarlierBatchFailed or ErrorCode.UnknownProducer or ErrorCode.OutOfOrderSequence:
                return NotWritten(batch, ErrorCode.None, message + "an earlier batch is not acknowledged yet: " + blocker, lastError);
            case ErrorCode.Timeout when !wasSent:
                return NotWritten(batch, ErrorCode.None, message + blocker, lastError);
            default:
                return NotWritten(batch, reason, message + blocker, lastError);
        }
    }

    public OutcomeUnknownException OutcomeUnknown(OutgoingBatch batch, LogBrokerException? cause) => new(
        $"{batch.Records} records for {topic}/{partition} may or may not have been written"
            + (cause is null ? string.Empty : ": " + MessageWithServer(cause)),
        cause)
    {
        Topic = topic,
        Partition = partition,
        Endpoint = cause?.Endpoint,
        Attempts = Math.Max(1, batch.Attempts),
        Elapsed = core.Elapsed(batch.SubmittedAt),
        Details = cause?.Details ?? new Dictionary<string, string>(),
    };

    /// <summary>The exception for a rejected batch. If an earlier attempt may have written it, the outcome is unknown.</summary>
    public LogBrokerException RejectedOrUnknown(OutgoingBatch batch, LogBrokerException error) =>
        batch.MayBeWritten ? OutcomeUnknown(batch, error) : Rejected(batch, error);

    public LogBrokerException Rejected(OutgoingBatch batch, LogBrokerException error) =>
        NotWritten(batch, error.Reason, error.Message, error);

    /// <summary>The failure's message with its server, because a broker's own errors do not name the broker.</summary>
    private static string MessageWithServer(LogBrokerException failure) =>
        failure.Endpoint is { } server && !failure.Message.Contains(server, StringComparison.Ordinal)
            ? $"{server}: {failure.Message}"
            : failure.Message;

    private LogBrokerException NotWritten(OutgoingBatch batch, ErrorCode reason, string message, LogBrokerException? cause)
    {
        int attempts = Math.Max(1, batch.Attempts);
        TimeSpan elapsed = core.Elapsed(batch.SubmittedAt);
        IReadOnlyDictionary<string, string> details = cause?.Details ?? new Dictionary<string, string>();
        return reason == ErrorCode.None
            ? new ServerUnreachableException(message, cause)
            {
                Topic = topic,
                Partition = partition,
                Endpoint = cause?.Endpoint,
                Attempts = attempts,
                Elapsed = elapsed,
                Details = details,
                RetryAfter = cause?.RetryAfter,
            }
            : new LogBrokerException(reason, message, cause)
            {
                Topic = topic,
                Partition = partition,
                Endpoint = cause?.Endpoint,
                Attempts = attempts,
                Elapsed = elapsed,
                Details = details,
                RetryAfter = cause?.RetryAfter,
            };
    }
}
