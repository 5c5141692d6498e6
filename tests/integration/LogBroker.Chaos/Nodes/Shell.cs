using System.Diagnostics;

namespace LogBroker.Chaos;

/// <summary>A fault cannot be injected on this machine: a program or root is missing. The message says which.</summary>
internal sealed class FaultUnavailableException(string message) : Exception(message);

/// <summary>Runs system commands.</summary>
internal static class Shell
{
    private static readonly TimeSpan RunTime = TimeSpan.FromSeconds(30);

    /// <summary>Runs a program and returns its output.</summary>
    /// <exception cref="FaultUnavailableException">The program is missing or exited with a nonzero code.</exception>
    public static async Task<string> RunAsync(string program, params string[] arguments)
    {
        var (code, output, error) = await TryRunAsync(program, arguments);
        return code == 0
            ? output
            : throw new FaultUnavailableException($"{program} {string.Join(' ', arguments)} ended with {code}: {error.Trim()}");
    }

    /// <summary>Runs a program without checking its exit code.</summary>
    public static Task<(int Code, string Output, string Error)> TryRunAsync(string program, params string[] arguments) =>
        TryRunAsync(program, RunTime, arguments);

    /// <summary>The same with a time limit of its own.</summary>
    public static async Task<(int Code, string Output, string Error)> TryRunAsync(string program, TimeSpan limit, string[] arguments)
    {
        ProgramResult result = await ProgramRun.CaptureAsync(new ProcessStartInfo(Find(program), arguments), limit);
        return (result.ExitCode, result.Output, result.Error);
    }

    /// <summary>The path of a program.</summary>
    /// <exception cref="FaultUnavailableException">It is not installed.</exception>
    public static string Find(string program)
    {
        if (program.Contains('/'))
        {
            return program;
        }

        string[] places = [.. (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':'), "/usr/sbin", "/sbin"];
        return places.Where(place => place.Length > 0).Select(place => Path.Combine(place, program)).FirstOrDefault(File.Exists)
            ?? throw new FaultUnavailableException($"{program} is not installed.");
    }

    public static void RequireRoot(string what)
    {
        if (!Environment.IsPrivilegedProcess)
        {
            throw new FaultUnavailableException($"{what} needs root.");
        }
    }
}
