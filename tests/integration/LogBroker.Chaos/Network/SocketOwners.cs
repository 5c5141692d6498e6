using System.Globalization;

namespace LogBroker.Chaos;

/// <summary>Finds the process that opened a loopback connection, using /proc.</summary>
internal static class SocketOwners
{
    private const int InodeField = 9;

    // .NET connects with dual-stack sockets.
    private static readonly string[] Tables = ["/proc/net/tcp6", "/proc/net/tcp"];

    /// <summary>The process among these that owns the connection between the two ports, or 0.</summary>
    public static int DialerOf(int fromPort, int toPort, IEnumerable<int> processIds)
    {
        string from = string.Create(CultureInfo.InvariantCulture, $":{fromPort:X4}");
        string to = string.Create(CultureInfo.InvariantCulture, $":{toPort:X4}");
        string[]? socket = Tables.Where(File.Exists)
            .SelectMany(File.ReadLines)
            .Where(line => line.Contains(from, StringComparison.Ordinal))
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .FirstOrDefault(row => row[1].EndsWith(from, StringComparison.Ordinal) && row[2].EndsWith(to, StringComparison.Ordinal));
        return socket is null ? 0 : processIds.FirstOrDefault(id => Holds(id, $"socket:[{socket[InodeField]}]"));
    }

    private static bool Holds(int processId, string socket)
    {
        try
        {
            return new DirectoryInfo($"/proc/{processId}/fd").EnumerateFileSystemInfos().Any(file => file.LinkTarget == socket);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // it has just ended
        }
    }
}
