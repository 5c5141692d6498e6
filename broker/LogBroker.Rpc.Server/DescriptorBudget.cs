using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Limits the file descriptors (RLIMIT_NOFILE) that connections may use. The last ones are reserved for files and for .NET, which needs
/// some to create a thread and ends the process without them. The kernel assigns the lowest free descriptor, so the number of a new one
/// shows how many are in use. The limit is read each time, because it can be changed externally. Thread-safe.
/// </summary>
public sealed partial class DescriptorBudget
{
    private const int ReserveMin = 64;
    private const int ReserveMax = 4096;
    private const int RlimitNoFile = 7;

    private readonly Func<long> _limit;
    private readonly int _divisor;

    internal DescriptorBudget(int divisor, Func<long>? limit = null)
    {
        _divisor = divisor;
        _limit = limit ?? ReadLimit;
    }

    /// <summary>The budget for client connections: it reserves an eighth of the limit, from 64 to 4096 descriptors.</summary>
    public static DescriptorBudget ForClients { get; } = new(1);

    /// <summary>The budget for peers and probes. It reserves half as many, so that clients cannot starve them.</summary>
    public static DescriptorBudget ForPeersAndProbes { get; } = new(2);

    /// <summary>False skips reading the limit from Linux: connections are then unlimited, as on other systems.</summary>
    public static bool ReadsLimit { get; set; } = true;

    /// <summary>The process's current descriptor limit; <see cref="long.MaxValue"/> when unknown.</summary>
    public long Limit => _limit();

    /// <summary>The number of descriptors that connections must leave free.</summary>
    public long Reserve => ReserveOf(Limit);

    /// <summary>True when a new connection may keep its descriptor.</summary>
    internal bool Allows(SafeSocketHandle socket)
    {
        long limit = Limit;
        return socket.DangerousGetHandle() < limit - ReserveOf(limit);
    }

    private long ReserveOf(long limit) => Math.Min(limit / 2, Math.Clamp(limit / 8, ReserveMin, ReserveMax)) / _divisor;

    private static long ReadLimit() => OperatingSystem.IsLinux() && ReadsLimit && GetLimit(RlimitNoFile, out var limit) == 0
        ? (long)Math.Min(limit.Soft, long.MaxValue)
        : long.MaxValue;

    [StructLayout(LayoutKind.Sequential)]
    private struct ResourceLimit
    {
        public ulong Soft;
        public ulong Hard;
    }

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out ResourceLimit limit);
}
