using System.Net;
using LogBroker.Protocol;
using LogBroker.Rpc;
using StatusDetails = LogBroker.Protocol.StatusDetails;

namespace LogBroker.Client;

/// <summary>The context of a failed call, which is copied into its exception.</summary>
internal readonly record struct CallInfo(
    string? Endpoint = null, string? Topic = null, int? Partition = null, int Attempts = 1, TimeSpan Elapsed = default);

/// <summary>Turns failures on the wire into exceptions. Thread-safe: no state.</summary>
internal static class CallErrors
{
    private static readonly Dictionary<string, string> NoDetails = [];

    /// <summary>The reason in the details, or else the closest one for the status code. None if the server was unreachable.</summary>
    public static ErrorCode ReasonOf(Google.Rpc.Status status) => ReasonOf(status, StatusDetails.InfoOf(status));

    public static LogBrokerException ToException(Google.Rpc.Status status, CallInfo callInfo, Exception? cause = null)
    {
        Google.Rpc.ErrorInfo? info = StatusDetails.InfoOf(status);
        ErrorCode reason = ReasonOf(status, info);
        IReadOnlyDictionary<string, string> details = info is null ? NoDetails : new Dictionary<string, string>(info.Metadata);
        if (reason == ErrorCode.NotAuthorized && "topic".Equals(details.GetValueOrDefault("resource"), StringComparison.OrdinalIgnoreCase))
        {
            // A call for several topics was rejected because of one of them. Only that topic must fail.
            callInfo = callInfo with { Topic = details.GetValueOrDefault("name") ?? callInfo.Topic };
        }

        return reason switch
        {
            ErrorCode.None => new ServerUnreachableException(LowerCaseCannot(status.Message), cause)
            {
                Topic = callInfo.Topic,
                Partition = callInfo.Partition,
                Endpoint = callInfo.Endpoint,
                Attempts = callInfo.Attempts,
                Elapsed = callInfo.Elapsed,
                Details = details,
                RetryAfter = StatusDetails.RetryDelayOf(status),
            },
            ErrorCode.OutcomeUnknown => new OutcomeUnknownException(status.Message, cause)
            {
                Topic = callInfo.Topic,
                Partition = callInfo.Partition,
                Endpoint = callInfo.Endpoint,
                Attempts = callInfo.Attempts,
                Elapsed = callInfo.Elapsed,
                Details = details,
                RetryAfter = StatusDetails.RetryDelayOf(status),
            },
            _ => new LogBrokerException(reason, status.Message, cause)
            {
                Topic = callInfo.Topic,
                Partition = callInfo.Partition,
                Endpoint = callInfo.Endpoint,
                Attempts = callInfo.Attempts,
                Elapsed = callInfo.Elapsed,
                Details = details,
                RetryAfter = StatusDetails.RetryDelayOf(status),
            },
        };
    }

    public static LogBrokerException ToException(RpcException e, CallInfo callInfo)
    {
        Google.Rpc.Status status = StatusOf(e);
        if (e is { StatusCode: StatusCode.Unimplemented, RpcStatus: null, Method: { } method })
        {
            // The response stays in the message, because it may come from a proxy or from a port that is not for clients.
            status.Message = $"the broker at {callInfo.Endpoint} lacks the call {method.ServiceName}/{method.Name} "
                + $"({status.Message.TrimEnd('.')}); upgrade it";
        }

        return ToException(status, callInfo, e);
    }

    /// <summary>The status of a failed call, with the details if there are any.</summary>
    public static Google.Rpc.Status StatusOf(RpcException e)
    {
        if (IsTlsFailure(e))
        {
            return new Google.Rpc.Status { Code = (int)StatusCode.Unauthenticated, Message = LowerCaseCannot(e.Status.Detail) };
        }

        // gRPC calls a reset or a proxy's failure INTERNAL or UNKNOWN, but they say nothing about the request.
        bool isLost = e.StatusCode is StatusCode.Internal or StatusCode.Unknown && IsTransportFailure(e.InnerException);
        return e.RpcStatus ?? new Google.Rpc.Status
        {
            Code = (int)(isLost ? StatusCode.Unavailable : e.StatusCode),
            Message = e.Status.Detail,
        };
    }

    /// <summary>True when the server's certificate is not trusted, or the server requires TLS and the client has none.</summary>
    public static bool IsTlsFailure(Exception? e) =>
        e is not null && (e is UntrustedServerException or TlsRequiredException || IsTlsFailure(e.InnerException));

    /// <summary>True when the request cannot have reached a server: no connection was made.</summary>
    public static bool WasNeverSent(RpcException e)
    {
        for (Exception? cause = e.InnerException; cause is not null; cause = cause.InnerException)
        {
            if (cause is TimeoutException or HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError })
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True for an HTTP/2 error, a response that ends early, and a proxy's timeout or server error.</summary>
    private static bool IsTransportFailure(Exception? e) => e switch
    {
        null => false,
        HttpIOException => true,
        HttpRequestException { StatusCode: HttpStatusCode.RequestTimeout or >= HttpStatusCode.InternalServerError } => true,
        _ => IsTransportFailure(e.InnerException),
    };

    private static ErrorCode ReasonOf(Google.Rpc.Status status, Google.Rpc.ErrorInfo? info)
    {
        if (info is { Domain: ErrorCatalogue.Domain } && ErrorCatalogue.Find(info.Reason) is { } entry)
        {
            return entry.Code;
        }

        return (StatusCode)status.Code switch
        {
            StatusCode.InvalidArgument => ErrorCode.InvalidArgument,
            StatusCode.DeadlineExceeded => ErrorCode.Timeout,
            StatusCode.NotFound => ErrorCode.UnknownTopicOrPartition,
            StatusCode.AlreadyExists => ErrorCode.TopicAlreadyExists,
            StatusCode.PermissionDenied => ErrorCode.InternalTopic,
            StatusCode.Unauthenticated => ErrorCode.Unauthenticated,
            StatusCode.ResourceExhausted => ErrorCode.Busy,
            StatusCode.OutOfRange => ErrorCode.OffsetOutOfRange,
            StatusCode.Unimplemented => ErrorCode.UnsupportedVersion,
            StatusCode.DataLoss => ErrorCode.PartitionQuarantined,
            StatusCode.Unavailable or StatusCode.Cancelled => ErrorCode.None,
            _ => ErrorCode.Internal,
        };
    }

    private static string LowerCaseCannot(string message) =>
        message.StartsWith("Cannot ", StringComparison.Ordinal) ? "c" + message[1..] : message;
}
