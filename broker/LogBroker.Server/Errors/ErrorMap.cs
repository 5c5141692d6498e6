using Grpc.Core;
using LogBroker.Protocol;
using LogBroker.Rpc.Server;
using RpcStatus = Google.Rpc.Status;

namespace LogBroker.Server;

/// <summary>Converts the broker's errors to gRPC statuses. Pure.</summary>
internal static class ErrorMap
{
    /// <summary>
    /// Converts an error to a status with code, message and details. For an error that contains a node's address, use
    /// <see cref="GrpcAddresses"/>, which picks the address for the client's listener.
    /// </summary>
    public static RpcStatus ToStatus(BrokerError error) => Protocol.StatusDetails.ToStatus(error);

    /// <summary>Fails a call by setting its status and returning an empty response, which avoids an exception.</summary>
    public static T Refuse<T>(ServerCallContext context, BrokerError error)
        where T : new()
    {
        Refuse(context, error);
        return new T();
    }

    /// <summary>Ends a stream with an error, when its handler returns.</summary>
    public static void Refuse(ServerCallContext context, BrokerError error) => context.SetStatus(context.Addresses.ToStatus(error));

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
                ["value"] = value.ToString(System.Globalization.CultureInfo.InvariantCulture),
                ["min"] = min.ToString(System.Globalization.CultureInfo.InvariantCulture),
                ["max"] = max.ToString(System.Globalization.CultureInfo.InvariantCulture),
            },
        };

    /// <summary>Returns an error if a request has too many entries, else null.</summary>
    public static BrokerError? TooMany(string field, long count, long max) =>
        count <= max ? null : new BrokerError(ErrorCode.LimitExceeded, $"{field} has {count} entries, at most {max} are allowed")
        {
            Metadata = new Dictionary<string, string>
            {
                ["field"] = field,
                ["count"] = count.ToString(System.Globalization.CultureInfo.InvariantCulture),
                ["max"] = max.ToString(System.Globalization.CultureInfo.InvariantCulture),
            },
        };
}
