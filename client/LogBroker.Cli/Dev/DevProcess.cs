using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using LogBroker.Storage;

namespace LogBroker.Cli;

/// <summary>The state of a process.</summary>
internal enum ProcessCondition
{
    /// <summary>Exited, or its id has been reused by another process.</summary>
    Gone,

    /// <summary>Running or sleeping.</summary>
    Running,

    /// <summary>Stopped by SIGSTOP.</summary>
    Paused,
}

/// <summary>
/// Identifies a process uniquely. Process ids are reused, so the start time and the machine's boot id are stored
/// too. A signal goes to exactly this process or to none. On systems other than Linux it delegates to
/// <see cref="PortableProcess"/>. Immutable.
/// </summary>
/// <param name="ProcessId">The process id.</param>
/// <param name="StartTicks">The start time, in clock ticks since boot: field 22 of /proc/PID/stat.</param>
/// <param name="BootId">The machine's boot id.</param>
internal sealed partial record DevProcess(int ProcessId, long StartTicks, string BootId)
{
    /// <summary>SIGKILL.</summary>
    public const int Kill = 9;

    /// <summary>SIGTERM.</summary>
    public const int Terminate = 15;

    /// <summary>SIGCONT.</summary>
    public const int Continue = 18;

    /// <summary>SIGSTOP.</summary>
    public const int Stop = 19;

    // System call numbers. They are the same on x64 and arm64, as for every system call added since 2019.
    private const nint PidfdSendSignal = 424;
    private const nint PidfdOpen = 434;

    /// <summary>Starts a program in its own session, so that it outlives this one and its terminal. Appends its output to a file.</summary>
    public static DevProcess Start(string logFile, string directory, IReadOnlyList<string> command)
    {
        if (!HostSystem.UsesLinuxCalls)
        {
            return PortableProcess.Start(logFile, directory, command);
        }

        // The shell and setsid both exec, so the process id stays that of the process started here.
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec setsid \"$@\" >>\"$0\" 2>&1 </dev/null", logFile, .. command])
        {
            WorkingDirectory = directory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using Process process = Process.Start(start)!;
        return Of(process.Id) ?? new DevProcess(process.Id, -1, CurrentBootId());
    }

    /// <summary>Returns the process that has this id now, or null.</summary>
    public static DevProcess? Of(int processId) =>
        Read(processId) is { } stat ? new DevProcess(processId, stat.StartTicks, CurrentBootId()) : null;

    /// <summary>The process's current state.</summary>
    public ProcessCondition Condition
    {
        get
        {
            if (!UsesProcFs)
            {
                return PortableProcess.ConditionOf(this);
            }

            if (Read(ProcessId) is not { } stat || stat.StartTicks != StartTicks || BootId != CurrentBootId())
            {
                return ProcessCondition.Gone;
            }

            return stat.State switch
            {
                'Z' or 'X' when !HasOtherThreads => ProcessCondition.Gone,
                'T' => ProcessCondition.Paused,
                _ => ProcessCondition.Running,
            };
        }
    }

    [SupportedOSPlatformGuard("linux")]
    private bool UsesProcFs => OperatingSystem.IsLinux() && BootId != PortableProcess.NoBootId;

    // A killed process shows as a zombie while one of its threads still waits for the disk, and it still holds its resources.
    private bool HasOtherThreads
    {
        get
        {
            try
            {
                return Directory.GetDirectories($"/proc/{ProcessId}/task").Length > 1;
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    /// <summary>Sends a signal; false when the process is gone.</summary>
    public bool Signal(int signal)
    {
        if (!UsesProcFs)
        {
            return PortableProcess.Signal(this, signal);
        }

        // A pidfd opened before /proc is checked cannot refer to another process afterwards.
        int handle = (int)SystemCall(PidfdOpen, ProcessId, 0, 0, 0);
        try
        {
            if (Condition == ProcessCondition.Gone)
            {
                return false;
            }

            return (handle >= 0 ? SystemCall(PidfdSendSignal, handle, signal, 0, 0) : KillNative(ProcessId, signal)) == 0;
        }
        finally
        {
            if (handle >= 0)
            {
                _ = CloseNative(handle);
            }
        }
    }

    /// <summary>Waits until the process exits; false on timeout.</summary>
    public async Task<bool> WaitForExitAsync(TimeSpan limit, TimeProvider time, CancellationToken ct)
    {
        long begin = time.GetTimestamp();
        while (Condition != ProcessCondition.Gone)
        {
            if (time.GetElapsedTime(begin) >= limit)
            {
                return false;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(20), time, ct);
        }

        return true;
    }

    /// <summary>Parses the fields after the program name, which may itself contain spaces and parentheses.</summary>
    internal static (char State, long StartTicks)? ParseStat(string stat)
    {
        string[] fields = stat[(stat.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return fields.Length > 19 && long.TryParse(fields[19], NumberStyles.None, CultureInfo.InvariantCulture, out long ticks)
            ? (fields[0][0], ticks)
            : null;
    }

    private static (char State, long StartTicks)? Read(int processId)
    {
        try
        {
            return ParseStat(File.ReadAllText($"/proc/{processId}/stat"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static string CurrentBootId()
    {
        try
        {
            return File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial nint SystemCall(nint number, nint first, nint second, nint third, nint fourth);

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int KillNative(int processId, int signal);

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int CloseNative(int descriptor);
}
