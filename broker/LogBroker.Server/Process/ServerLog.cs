using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Process;

/// <summary>The log lines of the server; event ids 1000 to 1099 are its own and never change their meaning.</summary>
internal static partial class ServerLog
{
    [LoggerMessage(1001, LogLevel.Information, "LogBroker {Version} starts: data in {DataDirectory}, process {ProcessId}")]
    public static partial void Starting(ILogger logger, string version, string dataDirectory, int processId);

    [LoggerMessage(1002, LogLevel.Information,
        "Serving gRPC on {Grpc} (advertised as {Advertised}), HTTP on {Http}; the console is {Console}")]
    public static partial void Serving(ILogger logger, string grpc, string advertised, string http, string console);

    [LoggerMessage(1039, LogLevel.Information, "Listener {Name} serves {Api} with {Security} on {Bound}, advertised as {Advertised}")]
    public static partial void Listening(ILogger logger, string name, string api, string security, string bound, string advertised);

    [LoggerMessage(1951, LogLevel.Information, "Serving the schema registry's REST API on {Bound}")]
    public static partial void ServingRegistry(ILogger logger, string bound);

    [LoggerMessage(1003, LogLevel.Warning,
        "Listening on {Address} without authentication: any client that connects can read and delete everything")]
    public static partial void Insecure(ILogger logger, string address);

    [LoggerMessage(1004, LogLevel.Information, "{Signal}: finishing requests in flight; a second signal exits immediately")]
    public static partial void Stopping(ILogger logger, string signal);

    [LoggerMessage(1005, LogLevel.Information, "Stopped after {Seconds:F1} s")]
    public static partial void Stopped(ILogger logger, double seconds);

    [LoggerMessage(1013, LogLevel.Information,
        "The process may have {Limit} file descriptors (RLIMIT_NOFILE). Up to {Files} segment files stay open, others are opened when they "
        + "are used; {Reserve} are reserved for files")]
    public static partial void Descriptors(ILogger logger, long limit, int files, long reserve);

    [LoggerMessage(1017, LogLevel.Warning,
        "The portable disk is in use on {Platform}: it is for development, and a power cut may lose acknowledged records. Production "
        + "needs Linux and Storage:Disk=auto")]
    public static partial void Portable(ILogger logger, string platform);

    [LoggerMessage(1012, LogLevel.Warning,
        "The process may have {Limit} file descriptors (RLIMIT_NOFILE), of which {Reserve} are kept for files: not enough for the "
        + "{Connections} connections of Limits:MaxConnections. Excess connections are closed immediately")]
    public static partial void FewDescriptors(ILogger logger, long limit, long reserve, long connections);

    [LoggerMessage(1011, LogLevel.Warning, "Not all leadership transfers completed within {Seconds} s")]
    public static partial void TransferTimedOut(ILogger logger, double seconds);

    [LoggerMessage(1016, LogLevel.Information,
        "Configuration: {Key} is {Value}, from {Place}; {BeatenValue}, from {BeatenPlace}, has no effect")]
    public static partial void Overridden(ILogger logger, string key, string value, string place, string beatenValue, string beatenPlace);

    [LoggerMessage(1018, LogLevel.Information, "Logging:Level changed from {Before} to {After}")]
    public static partial void LevelChanged(ILogger logger, string before, string after);

    [LoggerMessage(1019, LogLevel.Warning,
        "An operator released the preStop hook: this node stops even if a partition needs it for its majority")]
    public static partial void PreStopReleased(ILogger logger);

    [LoggerMessage(1020, LogLevel.Warning,
        "The control socket cannot be opened: {Reason}. `logbrokerd reload` and `logbrokerd pre-stop --release` do not reach this broker")]
    public static partial void NoControlSocket(ILogger logger, string reason);

    [LoggerMessage(1008, LogLevel.Error, "The request for {Path} failed")]
    public static partial void HttpFailed(ILogger logger, string path, Exception exception);

    [LoggerMessage(1009, LogLevel.Warning,
        "The disk failed at startup; waiting {Seconds} s before exiting, because an immediate restart will not help")]
    public static partial void BackingOff(ILogger logger, double seconds);
}
