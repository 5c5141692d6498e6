namespace LogBroker.Client;

/// <summary>
/// Thrown by a handler to retry its record after a delay of its choice instead of the backoff. It counts as a failed attempt, so on the
/// last attempt the record is dead-lettered. <see cref="HandlerOptions.IsRetriable"/> is not called for it.
/// </summary>
public sealed class RetryLaterException : Exception
{
    /// <summary>Creates an exception with a delay from zero to 30 days.</summary>
    public RetryLaterException(TimeSpan delay, string? message = null, Exception? innerException = null)
        : base(message ?? $"the handler requested a retry after {delay}", innerException)
    {
        Check.Range(delay, TimeSpan.Zero, TimeSpan.FromDays(30), nameof(delay));
        Delay = delay;
    }

    /// <summary>The time until the next attempt.</summary>
    public TimeSpan Delay { get; }
}
