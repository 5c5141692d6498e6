namespace LogBroker.Client;

/// <summary>The failed records that a flush throws for, or that fail an attempt of a handler.</summary>
/// <param name="Records">Their number.</param>
/// <param name="Cause">The failure of one of them, with an unknown outcome if any has that; null if there are none.</param>
internal readonly record struct FailureSummary(long Records, LogBrokerException? Cause)
{
    public static FailureSummary operator +(FailureSummary first, FailureSummary second) => new(
        first.Records + second.Records, first.Cause is null || second.Cause is OutcomeUnknownException ? second.Cause : first.Cause);

    public void ThrowIfAny()
    {
        if (ToException("were enqueued on this producer") is { } failure)
        {
            throw failure;
        }
    }

    /// <summary>Returns null if no record has failed.</summary>
    /// <param name="origin">Continues the words "records that".</param>
    public LogBrokerException? ToException(string origin) =>
        Cause is null ? null : WithMessage(Cause, $"{Records} records that {origin} failed, such as: {Cause.Message}");

    private static LogBrokerException WithMessage(LogBrokerException cause, string message) => cause switch
    {
        OutcomeUnknownException => new OutcomeUnknownException(message, cause)
        {
            Topic = cause.Topic,
            Partition = cause.Partition,
            Endpoint = cause.Endpoint,
            Elapsed = cause.Elapsed,
        },
        ServerUnreachableException => new ServerUnreachableException(message, cause)
        {
            Topic = cause.Topic,
            Partition = cause.Partition,
            Endpoint = cause.Endpoint,
            Elapsed = cause.Elapsed,
        },
        _ => new LogBrokerException(cause.Reason, message, cause)
        {
            Topic = cause.Topic,
            Partition = cause.Partition,
            Endpoint = cause.Endpoint,
            Elapsed = cause.Elapsed,
        },
    };
}
