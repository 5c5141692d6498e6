using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace LogBroker.Cli;

/// <summary>
/// Starts and signals a <see cref="DevProcess"/> by the calls of .NET and the shell of the system, for Windows and macOS. A process is
/// known by its number and the time of its start. Windows has no signals: there a node is stopped by killing it, and cannot be paused.
/// </summary>
internal static class PortableProcess
{
    /// <summary>Stands for the boot, which need not be known: the start is a time of day here.</summary>
    public const string NoBootId = "portable";

    /// <summary>On Linux each process works the start of another one out from the time since the boot, and they differ a little.</summary>
    private const long StartToleranceTicks = TimeSpan.TicksPerSecond;

    /// <summary>Starts a program that outlives this one and its terminal; what it writes is appended to a file.</summary>
    public static DevProcess Start(string logFile, string directory, IReadOnlyList<string> command)
    {
        ProcessStartInfo start = OperatingSystem.IsWindows()
            // By the desktop's shell, for else the node would inherit our output, and a pipe behind it would never end.
            ? new("cmd.exe", WindowsArguments(logFile, command)) { UseShellExecute = true, WindowStyle = ProcessWindowStyle.Hidden }
            // Ctrl-C and a closed terminal are not for it: what a shell ignores, the program that replaces it ignores too.
            : new("/bin/sh", ["-c", "trap '' HUP INT QUIT; exec \"$@\" >>\"$0\" 2>&1 </dev/null", logFile, .. command]);
        start.WorkingDirectory = directory;
        using Process process = Process.Start(start)!;
        return new DevProcess(process.Id, StartOf(process) ?? -1, NoBootId);
    }

    /// <summary>What it is doing.</summary>
    public static ProcessCondition ConditionOf(DevProcess known)
    {
        using Process? process = Find(known);
        return process is null ? ProcessCondition.Gone
            : OperatingSystem.IsWindows() ? ProcessCondition.Running
            : Shell("ps -o state= -p \"$0\"", known).Output switch
            {
                "" or ['Z', ..] => ProcessCondition.Gone,
                ['T', ..] => ProcessCondition.Paused,
                _ => ProcessCondition.Running,
            };
    }

    /// <summary>Sends a signal, given by its number on Linux; false when the process is gone.</summary>
    /// <exception cref="CliException">The system has no such signal.</exception>
    public static bool Signal(DevProcess known, int signal)
    {
        using Process? process = Find(known);
        if (process is null)
        {
            return false;
        }

        if (!OperatingSystem.IsWindows())
        {
            // By name: macOS has other numbers.
            string name = signal switch
            {
                DevProcess.Kill => "KILL",
                DevProcess.Stop => "STOP",
                DevProcess.Continue => "CONT",
                _ => "TERM",
            };
            return Shell($"kill -s {name} \"$0\"", known).ExitCode == 0;
        }

        if (signal is DevProcess.Stop)
        {
            throw CliException.Usage("Windows cannot pause a process", "end the node with: logbroker dev kill N");
        }

        if (signal is DevProcess.Kill or DevProcess.Terminate)
        {
            process.Kill(entireProcessTree: true); // it is the shell, and the node its child
        }

        return true;
    }

    /// <summary>With /s the shell takes the outer quotes off, and no others. A path of Windows has no quote in it.</summary>
    internal static string WindowsArguments(string logFile, IReadOnlyList<string> command) =>
        $"/d /s /c \"{string.Join(' ', command.Select(word => $"\"{word}\""))} >>\"{logFile}\" 2>&1 <nul\"";

    private static Process? Find(DevProcess known)
    {
        Process process;
        try
        {
            process = Process.GetProcessById(known.ProcessId);
        }
        catch (ArgumentException)
        {
            return null;
        }

        if (StartOf(process) is { } start && Math.Abs(start - known.StartTicks) <= StartToleranceTicks)
        {
            return process;
        }

        process.Dispose();
        return null;
    }

    /// <summary>Null when it has ended, or is another user's.</summary>
    private static long? StartOf(Process process)
    {
        try
        {
            return process.HasExited ? null : process.StartTime.ToUniversalTime().Ticks;
        }
        catch (Exception e) when (e is Win32Exception or InvalidOperationException)
        {
            return null;
        }
    }

    private static (int ExitCode, string Output) Shell(string line, DevProcess about)
    {
        string[] arguments = ["-c", line + " 2>/dev/null", about.ProcessId.ToString(CultureInfo.InvariantCulture)];
        using Process shell = Process.Start(new ProcessStartInfo("/bin/sh", arguments) { RedirectStandardOutput = true })!;
        string output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        return (shell.ExitCode, output.Trim());
    }
}
