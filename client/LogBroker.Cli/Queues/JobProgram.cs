using System.ComponentModel;
using System.Diagnostics;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The program that <c>queue work</c> runs for each record, without a shell. It inherits stdout. Thread-safe.</summary>
internal sealed class JobProgram(CliHost host, string[] command)
{
    private const int ErrorTailCharsMax = 4_000;
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <summary>A background process that the program leaves behind can keep its stderr open for ever.</summary>
    private static readonly TimeSpan StderrWaitMax = TimeSpan.FromSeconds(1);

    private readonly string _file = Find(command[0]);

    /// <summary>Runs the program, and returns its exit code and the end of its stderr. Cancellation kills it with its children.</summary>
    /// <param name="input">Its stdin.</param>
    /// <param name="variables">Added to its environment; a null value removes a variable.</param>
    /// <param name="ct">Kills it.</param>
    /// <exception cref="CliException">It cannot be started.</exception>
    public async Task<(int ExitCode, string ErrorTail)> RunAsync(
        ReadOnlyMemory<byte> input, IReadOnlyDictionary<string, string?> variables, CancellationToken ct)
    {
        using Process process = Start(variables);
        string tail = "";
        Task copying = CopyErrorsAsync(process.StandardError);
        _ = WriteInputAsync(process.StandardInput.BaseStream, input);

        // The kill happens within the cancellation, because this process may exit right after it.
        await using (ct.Register(() => Kill(process)))
        {
            await process.WaitForExitAsync(CancellationToken.None);
        }

        await copying.WaitAsync(StderrWaitMax, host.Time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return (process.ExitCode, tail.TrimEnd());

        async Task CopyErrorsAsync(StreamReader errors)
        {
            using (errors)
            {
                char[] buffer = new char[ErrorTailCharsMax];
                while (await errors.ReadAsync(buffer, CancellationToken.None) is > 0 and var count)
                {
                    tail = string.Concat(tail.AsSpan(Math.Max(0, tail.Length + count - ErrorTailCharsMax)), buffer.AsSpan(0, count));
                    await host.Stderr.WriteAsync(buffer, 0, count);
                }
            }
        }
    }

    private Process Start(IReadOnlyDictionary<string, string?> variables)
    {
        var start = new ProcessStartInfo(_file, command.Skip(1)) { RedirectStandardInput = true, RedirectStandardError = true };
        foreach ((string name, string? value) in variables)
        {
            start.Environment[name] = value;
        }

        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            throw CliException.Usage(
                $"cannot start {ShownValue.Of(command[0])}: {new Win32Exception(e.NativeErrorCode).Message}",
                "no attempt was counted; a script needs a first line that names an existing interpreter, such as #!/bin/sh");
        }
    }

    private void Kill(Process process)
    {
        try
        {
            process.Kill(entireProcessTree: true);
        }
        catch (Exception e) when (e is Win32Exception or AggregateException)
        {
            host.Stderr.WriteLine($"logbroker: cannot kill process {process.Id}: {e.Message}");
        }
    }

    private static async Task WriteInputAsync(Stream stdin, ReadOnlyMemory<byte> input)
    {
        try
        {
            await using (stdin)
            {
                await stdin.WriteAsync(input);
            }
        }
        catch (IOException)
        {
            // The program need not read its input. Its exit code decides.
        }
    }

    /// <summary>Searches as a shell does. .NET would prefer a file of that name in the working directory to the one on the PATH.</summary>
    private static string Find(string name)
    {
        if (OperatingSystem.IsWindows())
        {
            return name;
        }

        IEnumerable<string> candidates = name.Contains('/')
            ? [name]
            : (Environment.GetEnvironmentVariable("PATH") ?? "/usr/bin:/bin").Split(':').Select(directory => Path.Combine(directory, name));
        foreach (string file in candidates.Where(File.Exists))
        {
            if ((File.GetUnixFileMode(file) & Executable) != 0)
            {
                return Path.GetFullPath(file);
            }
        }

        string quoted = ShellCommandLine.Quoted(name);
        throw CliException.Usage(
            $"cannot start {ShownValue.Of(name)}: there is no such executable file{(name.Contains('/') ? "" : " on the PATH")}",
            File.Exists(name) ? (name.Contains('/') ? $"make it executable: chmod +x {quoted}" : $"did you mean ./{quoted}?")
            : name.Contains(' ') ? $"for a shell line write: -- sh -c {quoted}"
            : null);
    }
}
