using System.Diagnostics;

namespace LogBroker.Packaging.Tests;

/// <summary>A finished command. Commands run in a user's environment, without the test host's variables.</summary>
internal sealed record Command(string Line, int ExitCode, string Output, string Error)
{
    /// <summary>The time limit for a command that compiles nothing.</summary>
    internal static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    internal static string InRepository(string path) => Path.Combine(RepositoryRoot.Path, path);

    /// <summary>Runs a command whose directory does not matter.</summary>
    internal static Task<Command> RunAsync(string file, params string[] args) => RunAsync(file, args, RepositoryRoot.Path, Deadline);

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    internal static async Task<string> OutputAsync(string file, params string[] args) => (await RunAsync(file, args)).MustSucceed().Output;

    /// <summary>Runs a command, and kills it with all it started at the deadline.</summary>
    internal static async Task<Command> RunAsync(
        string file, string[] args, string directory, TimeSpan deadline, params (string Name, string? Value)[] environment)
    {
        var line = file + " " + string.Join(' ', args);
        var files = Directory.CreateTempSubdirectory("logbroker-command-");
        try
        {
            // The output goes to files, because a compiler server outlives its build and would keep a pipe open.
            var (output, error) = (Path.Combine(files.FullName, "stdout"), Path.Combine(files.FullName, "stderr"));
            const string Script = """out=$1 err=$2; shift 2; exec "$@" > "$out" 2> "$err" """;
            ProcessStartInfo start = StartInfo("/bin/sh", ["-c", Script, "sh", output, error, file, .. args], directory, environment);
            ProgramResult result = await ProgramRun.CaptureAsync(start, deadline);
            return new Command(line, result.ExitCode, await File.ReadAllTextAsync(output), await File.ReadAllTextAsync(error));
        }
        finally
        {
            files.Delete(recursive: true);
        }
    }

    internal static ProgramRun Start(string file, string[] args, string directory, params (string Name, string? Value)[] environment) =>
        ProgramRun.Start(StartInfo(file, args, directory, environment));

    internal Command MustSucceed()
    {
        Assert.True(ExitCode == 0, $"{Line}: exit code {ExitCode}\n{Output}\n{Error}");
        return this;
    }

    private static ProcessStartInfo StartInfo(string file, string[] args, string directory, (string Name, string? Value)[] environment)
    {
        var start = new ProcessStartInfo(file, args) { WorkingDirectory = directory };

        // MSBuild nodes must exit with their build, and brokers must be healthy on a nearly full disk.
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

        return start;
    }

    private static bool IsOfTestHost(string name) =>
        name.StartsWith("MSBuild", StringComparison.Ordinal)
        || name.StartsWith("VSTEST", StringComparison.OrdinalIgnoreCase)
        || name is "DOTNET_HOST_PATH" or "NOTIFY_SOCKET";
}
