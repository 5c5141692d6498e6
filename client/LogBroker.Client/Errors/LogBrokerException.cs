using System.Collections.Frozen;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A broker rejected a request or was unreachable. <see cref="Reason"/> is for programs, the message for people. Unless it is an
/// <see cref="OutcomeUnknownException"/>, nothing was written.
/// </summary>
public class LogBrokerException : Exception
{
    /// <summary>Creates an exception for an error code of the catalogue.</summary>
    public LogBrokerException(ErrorCode reason, string message, Exception? innerException = null)
        : base(message, innerException)
    {
        Reason = reason;
        IsRetriable = reason != ErrorCode.None && ErrorCatalogue.Get(reason).IsRetriable;
    }

    /// <summary>
    /// The entry of <see cref="ErrorCatalogue"/>. <see cref="ErrorCode.None"/> when no broker responded
    /// (<see cref="ServerUnreachableException"/>) or the client was disposed of.
    /// </summary>
    public ErrorCode Reason { get; }

    /// <summary>True when the same call may succeed later, and a retry is as safe as the first call.</summary>
    public bool IsRetriable { get; protected init; }

    /// <summary>The affected topic, or null.</summary>
    public string? Topic { get; init; }

    /// <summary>The affected partition, or null.</summary>
    public int? Partition { get; init; }

    /// <summary>The offset of a record that was read and cannot be used, else null. A reader may continue after it.</summary>
    public long? Offset { get; init; }

    /// <summary>The server that the request went to, as <c>host:port</c>, or null.</summary>
    public string? Endpoint { get; init; }

    /// <summary>The number of attempts, at least 1.</summary>
    public int Attempts { get; init; } = 1;

    /// <summary>The total time of all attempts and backoffs.</summary>
    public TimeSpan Elapsed { get; init; }

    /// <summary>The numbers and names in the message, as the broker gave them; for example <c>logStartOffset</c>.</summary>
    public IReadOnlyDictionary<string, string> Details { get; init; } = FrozenDictionary<string, string>.Empty;

    /// <summary>The backoff that the broker requests before a retry, or null.</summary>
    public TimeSpan? RetryAfter { get; init; }
}

/// <summary>
/// A record was sent but not acknowledged in time: it may or may not have been written, and resending it may duplicate it. An idempotent
/// producer throws this only when its retries can no longer determine the result.
/// </summary>
public sealed class OutcomeUnknownException : LogBrokerException
{
    /// <summary>Creates an exception.</summary>
    public OutcomeUnknownException(string message, Exception? innerException = null)
        : base(ErrorCode.OutcomeUnknown, message, innerException)
    {
        IsRetriable = false;
    }
}

/// <summary>
/// No suitable server was reached in time, and nothing was changed. The message names the server and the cause: a refused connection or,
/// for a record that was never sent, an earlier record that got no response.
/// </summary>
public sealed class ServerUnreachableException : LogBrokerException
{
    /// <summary>Creates an exception.</summary>
    public ServerUnreachableException(string message, Exception? innerException = null)
        : base(ErrorCode.None, message, innerException)
    {
        IsRetriable = true;
    }
}
