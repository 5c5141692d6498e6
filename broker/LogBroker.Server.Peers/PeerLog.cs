using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Peers;

/// <summary>The log lines of peer connections; event ids 1050 to 1069 never change their meaning.</summary>
internal static partial class PeerLog
{
    private const int TextCharsMax = 400;

    /// <summary>Sanitizes text from a peer for the log: printable ASCII, bounded length.</summary>
    public static string Sanitize(string text)
    {
        bool isTruncated = text.Length > TextCharsMax;
        return string.Create(isTruncated ? TextCharsMax : text.Length, text, static (plain, given) =>
        {
            for (int i = 0; i < plain.Length; i++)
            {
                plain[i] = given[i] is >= ' ' and <= '~' ? given[i] : '?';
            }
        }) + (isTruncated ? "…" : "");
    }

    [LoggerMessage(1050, LogLevel.Information, "Accepting peers on {Address}; dialing {Peers}")]
    public static partial void Started(ILogger logger, string address, string peers);

    [LoggerMessage(1064, LogLevel.Information, "Accepting peers on {Bound}, because the cluster knows this node as {Address}")]
    public static partial void Listening(ILogger logger, string bound, string address);

    [LoggerMessage(1065, LogLevel.Error,
        "Cannot accept peers at {Address}, this node's address in the member list: {Why}. Retrying; set the listen address with --peer, "
            + "or correct the address with `logbroker cluster add-node`")]
    public static partial void CannotListen(ILogger logger, string address, string why);

    [LoggerMessage(1066, LogLevel.Warning,
        "Cluster discovery at {Address} failed: {Why} ({Suppressed} more attempts since the last such line)")]
    public static partial void DiscoveryFailed(ILogger logger, string address, string why, long suppressed);

    [LoggerMessage(1051, LogLevel.Information, "Peer connection to node {Node} at {Address} is up")]
    public static partial void Dialed(ILogger logger, int node, string address);

    [LoggerMessage(1052, LogLevel.Information, "Peer connection from node {Node} at {Remote} is up")]
    public static partial void Accepted(ILogger logger, int node, string remote);

    [LoggerMessage(1053, LogLevel.Information, "Peer connection {Direction} node {Node} is down: {Why}")]
    public static partial void Down(ILogger logger, string direction, int node, string why);

    [LoggerMessage(1054, LogLevel.Information,
        "Peer connection {Direction} node {Node} is down and its process is gone, {Address} refuses connections: {Why}")]
    public static partial void Gone(ILogger logger, string direction, int node, string address, string why);

    [LoggerMessage(1055, LogLevel.Warning, "Node {Node} at {Address} cannot be reached: {Why}. Retrying until it responds")]
    public static partial void Unreachable(ILogger logger, int node, string address, string why);

    [LoggerMessage(1062, LogLevel.Debug, "Node {Node} at {Address} still cannot be reached: {Why}")]
    public static partial void StillUnreachable(ILogger logger, int node, string address, string why);

    [LoggerMessage(1063, LogLevel.Information, "Node {Node} at {Address} is reachable again after {Seconds:F1} s")]
    public static partial void Reached(ILogger logger, int node, string address, double seconds);

    [LoggerMessage(1056, LogLevel.Warning,
        "Node {Node} at {Address}: no peer connection, {Why} ({Suppressed} more attempts since the last such line)")]
    public static partial void DialRefused(ILogger logger, int node, string address, string why, long suppressed);

    [LoggerMessage(1057, LogLevel.Warning, "Refused a peer at {Remote}: {Why} ({Suppressed} more since the last such line)")]
    public static partial void Refused(ILogger logger, string remote, string why, long suppressed);

    [LoggerMessage(1058, LogLevel.Warning,
        "Node {Node} at {Address} violated the protocol and was disconnected: {What} ({Suppressed} more times since the last such line)")]
    public static partial void Violation(ILogger logger, int node, string address, string what, long suppressed);

    [LoggerMessage(1059, LogLevel.Warning,
        "Could not read log entries of partition {Partition} for a follower ({Suppressed} more since the last such line)")]
    public static partial void Unreadable(ILogger logger, string partition, long suppressed, Exception exception);

    [LoggerMessage(1060, LogLevel.Error, "Dialing node {Node} failed unexpectedly; retrying")]
    public static partial void DialFailed(ILogger logger, int node, Exception exception);

    [LoggerMessage(1061, LogLevel.Warning, "Node {Node} joined cluster {Theirs}, this one belongs to {Ours}: disconnecting it")]
    public static partial void OtherCluster(ILogger logger, int node, string theirs, string ours);
}
