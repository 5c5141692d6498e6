using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace LogBroker.HttpApi;

/// <summary>Turns the failure of a call into an error and an HTTP status.</summary>
internal static partial class ApiErrors
{
    /// <summary>The time after which a call that is not a stream is cancelled.</summary>
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    public static BrokerError Of(LogBrokerException failure) =>
        new(failure.Reason == ErrorCode.None ? ErrorCode.Busy : failure.Reason, failure.Message);

    /// <summary>An unexpected failure is logged, and the caller does not see its message.</summary>
    public static BrokerError Of(Exception failure, string path, ILogger log)
    {
        switch (failure)
        {
            case LogBrokerException known:
                return Of(known);
            case ArgumentException or FormatException or JsonException or BadHttpRequestException:
                return new BrokerError(ErrorCode.InvalidArgument, failure.Message);
            case OperationCanceledException:
                return new BrokerError(ErrorCode.Timeout, $"the cluster did not respond within {CallTimeout.TotalSeconds} s");
            default:
                Failed(log, path, failure);
                return new BrokerError(ErrorCode.Internal, "the request failed; see the broker's log");
        }
    }

    public static int StatusOf(ErrorCode code)
    {
        ErrorCatalogueEntry entry = ErrorCatalogue.Get(code);
        return entry.Status switch
        {
            CanonicalStatus.Unauthenticated => StatusCodes.Status401Unauthorized,
            CanonicalStatus.PermissionDenied => StatusCodes.Status403Forbidden,
            CanonicalStatus.NotFound => StatusCodes.Status404NotFound,
            CanonicalStatus.Internal or CanonicalStatus.DataLoss or CanonicalStatus.Unknown => StatusCodes.Status500InternalServerError,
            _ => entry.IsRetriable ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status400BadRequest,
        };
    }

    [LoggerMessage(1900, LogLevel.Error, "The HTTP request {Path} failed")]
    private static partial void Failed(ILogger logger, string path, Exception exception);
}
