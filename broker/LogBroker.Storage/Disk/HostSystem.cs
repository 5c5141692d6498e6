using System.Runtime.Versioning;

namespace LogBroker.Storage;

/// <summary>
/// Selects Linux system calls or portable .NET calls. Windows and macOS always use the portable calls; on Linux a setting enables them for
/// testing. Thread-safe.
/// </summary>
public static class HostSystem
{
    /// <summary>The value of the setting <c>Storage:Disk</c> that chooses the calls of .NET.</summary>
    public const string Portable = "portable";

    /// <summary>The environment variable for <c>Storage:Disk</c>. Applies also to tests and the CLI, which read no configuration.</summary>
    private const string Variable = "LOGBROKER__Storage__Disk";

    private const int BackgroundNiceness = 10;

    private static volatile bool _isPortable =
        string.Equals(Environment.GetEnvironmentVariable(Variable), Portable, StringComparison.OrdinalIgnoreCase);

    /// <summary>True when system calls of Linux may be made.</summary>
    [SupportedOSPlatformGuard("linux")]
    public static bool UsesLinuxCalls => OperatingSystem.IsLinux() && !_isPortable;

    /// <summary>The disk implementation for this machine.</summary>
    public static IDisk Disk => UsesLinuxCalls ? new OsDisk() : new PortableDisk();

    /// <summary>Overrides the environment's setting. Call before any file is opened.</summary>
    public static void SetPortable(bool isPortable) => _isPortable = isPortable;

    /// <summary>Lowers the calling thread's CPU and I/O priority. .NET thread priorities have no effect on Linux.</summary>
    public static void LowerThreadPriority()
    {
        if (UsesLinuxCalls)
        {
            _ = Posix.SetPriority(which: 0, who: 0, BackgroundNiceness);
        }
        else
        {
            Thread.CurrentThread.Priority = ThreadPriority.BelowNormal;
        }
    }

    /// <summary>Ends the process with as little clean-up as the system allows.</summary>
    public static void ExitNow(int code)
    {
        if (UsesLinuxCalls)
        {
            Posix.ExitNow(code);
        }

        Environment.Exit(code);
    }
}
