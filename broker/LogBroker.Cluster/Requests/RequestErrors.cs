using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>The errors for invalid fields of a request, the same on every listener. Pure.</summary>
public static class RequestErrors
{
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
