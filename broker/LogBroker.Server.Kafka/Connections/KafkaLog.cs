using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Kafka;

/// <summary>The log lines of the Kafka listener; event ids 1040 to 1059 are its own and never change their meaning.</summary>
public static partial class KafkaLog
{
    [LoggerMessage(1040, LogLevel.Warning,
        "Closed a Kafka connection from {Client}: {Reason} ({Suppressed} more in the last {PeriodSeconds} s not logged)")]
    internal static partial void Refused(ILogger logger, string client, string reason, long suppressed, double periodSeconds);

    [LoggerMessage(1041, LogLevel.Error, "Closed a Kafka connection from {Client}: {Api} version {Version} failed")]
    internal static partial void HandlerFailed(ILogger logger, string client, string api, short version, Exception exception);

    [LoggerMessage(1042, LogLevel.Information, "Serving Kafka clients on {Kafka} (advertised as {Advertised})")]
    public static partial void Serving(ILogger logger, string kafka, string advertised);

    [LoggerMessage(1043, LogLevel.Warning,
        "Kafka clients are not served: {Address} is taken by another process. Choose an address with --kafka HOST:PORT, or none with "
        + "--kafka \"\"")]
    public static partial void PortTaken(ILogger logger, string address);

    [LoggerMessage(1044, LogLevel.Information,
        "Kafka clients are served on {Address}: {Taken} is taken by another process. --kafka HOST:PORT chooses an address")]
    public static partial void PortReplaced(ILogger logger, string taken, string address);
}
