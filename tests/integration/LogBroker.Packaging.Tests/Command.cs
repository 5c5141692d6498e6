using System.Diagnostics;

namespace LogBroker.Packaging.Tests;

/// <summary>A command that ran to its end.</summary>
internal sealed record Command(string Line, int ExitCode, string Output, string Error)
{
    /// <summary>How long a command may take that compiles nothing.</summary>
    internal static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    internal static string InRepository(string path) => Path.Combine(RepositoryRoot.Path, path);

    /// <summary>Runs a command whose directory does not matter.</summary>
    internal static Task<Command> RunAsync(string file, params string[] args) => RunAsync(file, args, RepositoryRoot.Path, Patience);

    /// <summary>What a command writes that must succeed.</summary>
    internal static async Task<string> OutputAsync(string file, params string[] args) => (await RunAsync(file, args)).MustSucceed().Output;

    /// <summary>Runs a command, and kills it with all it started at the deadline.</summary>
    internal static async Task<Command> RunAsync(
        string file, string[] args, string directory, TimeSpan deadline, params (string Name, string? Value)[] environment)
    {
        var line = file + " " + string.Join(' ', args);
        var said = Directory.CreateTempSubdirectory("logbroker-command-");
        try
        {
            // Into files: a compiler server that a build starts goes on when the build has ended, and would keep a pipe open.
            var (output, error) = (Path.Combine(said.FullName, "stdout"), Path.Combine(said.FullName, "stderr"));
            const string Script = """out=$1 err=$2; shift 2; exec "$@" > "$out" 2> "$err" """;
            using var process = Start("/bin/sh", ["-c", Script, "sh", output, error, file, .. args], directory, environment);
            await WaitAsync(process, line, deadline);
            return new Command(line, process.ExitCode, await File.ReadAllTextAsync(output), await File.ReadAllTextAsync(error));
        }
        finally
        {
            said.Delete(recursive: true);
        }
    }

    internal static Process Start(string file, string[] args, string directory, params (string Name, string? Value)[] environment)
    {
        var start = new ProcessStartInfo(file, args)
        {
            WorkingDirectory = directory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // Build nodes end with their build; the test host's own settings are not the command's; brokers on a rather full disk are healthy.
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["DOTNET_CLI_USE_MSBUILD_SERVER"] = "0";
        start.Environment["LOGBROKER__Storage__DiskLowWatermark"] = "1%";
        start.Environment["PATH"] += ":/usr/sbin:/sbin";
        foreach (var name in start.Environment.Keys.Where(IsOfTestHost).ToList())
        {
            start.Environment.Remove(name);
        }

        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        return Process.Start(start) ?? throw new InvalidOperationException($"{file} did not start");
    }

    internal Command MustSucceed()
    {
        Assert.True(ExitCode == 0, $"{Line}: exit code {ExitCode}\n{Output}\n{Error}");
        return this;
    }

    private static async Task WaitAsync(Process process, string line, TimeSpan deadline)
    {
        using var timer = new CancellationTokenSource(deadline);
        try
        {
            await process.WaitForExitAsync(timer.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"{line} took longer than {deadline}");
        }
    }

    private static bool IsOfTestHost(string name) =>
        name.StartsWith("MSBuild", StringComparison.Ordinal)
        || name.StartsWith("VSTEST", StringComparison.OrdinalIgnoreCase)
        || name is "DOTNET_HOST_PATH" or "NOTIFY_SOCKET";
}
