using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace LogBroker.Cli;

/// <summary>
/// Starts and signals a <see cref="DevProcess"/> through .NET and the system shell, for Windows and macOS. A process is
/// identified by its id and start time. Windows has no signals: there a node is stopped by killing it, and cannot be paused.
/// </summary>
internal static class PortableProcess
{
    /// <summary>A placeholder boot id. None is needed, because the start time is wall-clock time here.</summary>
    public const string NoBootId = "portable";

    /// <summary>On Linux each process derives another's start time from the uptime, so the results differ slightly.</summary>
    private const long StartToleranceTicks = TimeSpan.TicksPerSecond;

    /// <summary>Starts a program that outlives this one and its terminal. Appends its output to a file.</summary>
    public static DevProcess Start(string logFile, string directory, IReadOnlyList<string> command)
    {
        ProcessStartInfo start = OperatingSystem.IsWindows()
            // Use the desktop shell: otherwise the node would inherit our output, and a pipe that reads it would never close.
            ? new("cmd.exe", WindowsArguments(logFile, command)) { UseShellExecute = true, WindowStyle = ProcessWindowStyle.Hidden }
            // The node must ignore Ctrl-C and a closed terminal. Signals that a shell ignores stay ignored after exec.
            : new("/bin/sh", ["-c", "trap '' HUP INT QUIT; exec \"$@\" >>\"$0\" 2>&1 </dev/null", logFile, .. command]);
        start.WorkingDirectory = directory;
        using Process process = Process.Start(start)!;
        return new DevProcess(process.Id, StartOf(process) ?? -1, NoBootId);
    }

    /// <summary>Returns the process's current state.</summary>
    public static ProcessCondition ConditionOf(DevProcess known)
    {
        using Process? process = Find(known);
        if (process is null)
        {
            return ProcessCondition.Gone;
        }

        return OperatingSystem.IsWindows()
            ? ProcessCondition.Running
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
            // Send the signal by name, because macOS numbers signals differently.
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
            process.Kill(entireProcessTree: true); // the process is the shell, and the node is its child
        }

        return true;
    }

    /// <summary>Builds the arguments of cmd.exe. With /s it strips only the outer quotes; a Windows path cannot contain a quote.</summary>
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

    /// <summary>Returns null when the process has exited, or belongs to another user.</summary>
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

    private static (int ExitCode, string Output) Shell(string line, DevProcess target)
    {
        string[] arguments = ["-c", line + " 2>/dev/null", target.ProcessId.ToString(CultureInfo.InvariantCulture)];
        using Process shell = Process.Start(new ProcessStartInfo("/bin/sh", arguments) { RedirectStandardOutput = true })!;
        string output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        return (shell.ExitCode, output.Trim());
    }
}
