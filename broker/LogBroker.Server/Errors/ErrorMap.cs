using System.Globalization;
using Grpc.Core;
using LogBroker.Protocol;
using LogBroker.Rpc.Server;
using RpcStatus = Google.Rpc.Status;

namespace LogBroker.Server.Errors;

/// <summary>Converts the broker's errors to gRPC statuses. Pure.</summary>
internal static class ErrorMap
{
    /// <summary>
    /// Converts an error to a status with code, message and details. For an error that contains a node's address, use
    /// <c>GrpcAddresses</c>, which picks the address for the client's listener.
    /// </summary>
    public static RpcStatus ToStatus(BrokerError error) => Protocol.StatusDetails.ToStatus(error);

    /// <summary>Creates an exception that fails the call, for code that cannot simply return from the handler.</summary>
    public static RpcException Exception(BrokerError error) => ToStatus(error).ToException();

    /// <summary>Creates the error for an invalid field.</summary>
    public static BrokerError Invalid(string field, string value, string problem) =>
        new(ErrorCode.InvalidArgument, $"{field} {value} {problem}")
        {
            Metadata = new Dictionary<string, string> { ["field"] = field, ["value"] = value },
        };

    /// <summary>Returns an error if a number is out of range, else null.</summary>
    public static BrokerError? OutOfRange(string field, long value, long min, long max) =>
        value >= min && value <= max ? null : new BrokerError(ErrorCode.InvalidArgument, $"{field} {value} is out of range: {min} to {max}")
        {
            Metadata = new Dictionary<string, string>
            {
                ["field"] = field,
                ["value"] = value.ToString(CultureInfo.InvariantCulture),
                ["min"] = min.ToString(CultureInfo.InvariantCulture),
                ["max"] = max.ToString(CultureInfo.InvariantCulture),
            },
        };

    /// <summary>Returns an error if a request has too many entries, else null.</summary>
    public static BrokerError? TooMany(string field, long count, long max) =>
        count <= max ? null : new BrokerError(ErrorCode.LimitExceeded, $"{field} has {count} entries, at most {max} are allowed")
        {
            Metadata = new Dictionary<string, string>
            {
                ["field"] = field,
                ["count"] = count.ToString(CultureInfo.InvariantCulture),
                ["max"] = max.ToString(CultureInfo.InvariantCulture),
            },
        };
}
