namespace LogBroker.TestTools;

/// <summary>
/// A logbrokerd process from the build output, on free loopback ports. Disposing it kills the process, and deletes the data directory
/// unless the caller supplied it.
/// </summary>
public sealed class ServerProcess : IAsyncDisposable
{
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(60);

    private readonly TestDirectory? _ownDirectory;
    private readonly ProgramRun _run;

    private ServerProcess(ProgramRun run, string dataDirectory, TestDirectory? ownDirectory, ReadyLine ready)
    {
        _run = run;
        DataDirectory = dataDirectory;
        _ownDirectory = ownDirectory;
        Ready = ready;
    }

    /// <summary>The path of logbrokerd, in the build configuration of the tests.</summary>
    public static string ProgramPath { get; } = FindProgram();

    public string DataDirectory { get; }

    public ReadyLine Ready { get; }

    /// <summary>HOST:PORT.</summary>
    public string GrpcAddress => Ready.Grpc;

    /// <summary>HOST:PORT.</summary>
    public string HttpAddress => Ready.Http;

    /// <summary>HOST:PORT, a Kafka client's bootstrap.servers.</summary>
    public string KafkaAddress => Ready.Kafka;

    public Uri HttpUri(string path) => new($"http://{HttpAddress}{path}");

    public string GrpcUri => "http://" + GrpcAddress;

    public int ProcessId => _run.ProcessId;

    public IReadOnlyList<string> OutputLines => _run.OutputLines;

    public IReadOnlyList<string> ErrorLines => _run.ErrorLines;

    /// <summary>Starts a broker and waits for its ready line.</summary>
    /// <param name="dataDirectory">Null for a new one.</param>
    /// <param name="arguments">Further flags.</param>
    /// <param name="environment">Further variables.</param>
    /// <param name="wrapper">A program and its arguments that the server is started with, such as strace.</param>
    /// <param name="grpc">HOST:PORT for clients.</param>
    /// <param name="kafka">HOST:PORT for Kafka clients; null for the broker's default.</param>
    /// <param name="deadline">How long the start may take; a minute when null.</param>
    public static async Task<ServerProcess> StartAsync(
        string? dataDirectory = null,
        string[]? arguments = null,
        Dictionary<string, string>? environment = null,
        string[]? wrapper = null,
        string grpc = "127.0.0.1:0",
        string? kafka = "127.0.0.1:0",
        TimeSpan? deadline = null)
    {
        var own = dataDirectory is null ? new TestDirectory() : null;
        string directory = dataDirectory ?? own!.File("data");
        arguments = [.. kafka is null ? [] : (string[])["--kafka", kafka], .. arguments ?? []];
        string[] words =
            [.. wrapper ?? [], ProgramPath, "--data-dir", directory, "--grpc", grpc, "--http", "127.0.0.1:0", .. arguments];
        var run = ProgramRun.Start(words[0], words[1..], environment);
        try
        {
            string ready = await run.WaitForOutputAsync(line => ReadyLine.TryParse(line) is not null, deadline ?? StartTime);
            return new ServerProcess(run, directory, own, ReadyLine.TryParse(ready)!);
        }
        catch (Exception)
        {
            await run.DisposeAsync();
            own?.Dispose();
            throw;
        }
    }

    /// <summary>Runs logbrokerd until it exits, to test a failed startup or a subcommand.</summary>
    public static Task<ProgramResult> RunAsync(
        string[] arguments, Dictionary<string, string>? environment = null, string? workingDirectory = null) =>
        ProgramRun.RunAsync(ProgramPath, arguments, environment, workingDirectory);

    /// <summary>Kills the broker, as kill -9 does, and waits for its exit.</summary>
    public async Task KillAsync()
    {
        if (OperatingSystem.IsWindows())
        {
            _run.Kill();
        }
        else
        {
            Signal(Signals.Kill);
        }

        await _run.WaitForExitAsync(TimeSpan.FromSeconds(30));
    }

    /// <summary>Sends SIGTERM and returns the exit code. Skips the test on Windows, which has no such signal.</summary>
    public async Task<int> StopAsync(TimeSpan? deadline = null)
    {
        Signal(Signals.Terminate);
        return await _run.WaitForExitAsync(deadline ?? TimeSpan.FromSeconds(30));
    }

    public void Signal(int signal)
    {
        Platform.RequireUnix("it sends a signal to the broker");

        // The wrapper, when there is one, runs the server as its child: signals are for the server.
        int target = _run.ChildOf(ProcessId) ?? ProcessId;
        Signals.Send(target, signal);
    }

    public Task<int> WaitForExitAsync(TimeSpan deadline) => _run.WaitForExitAsync(deadline);

    public Task<string> WaitForErrorAsync(Func<string, bool> matches, TimeSpan deadline) => _run.WaitForErrorAsync(matches, deadline);

    public async ValueTask DisposeAsync()
    {
        await _run.DisposeAsync();
        _ownDirectory?.Dispose();
    }

    private static string FindProgram()
    {
        var output = new DirectoryInfo(AppContext.BaseDirectory);
        string framework = output.Name;
        string configuration = output.Parent!.Name;
        string root = RepositoryRoot.Path;
        string file = OperatingSystem.IsWindows() ? "logbrokerd.exe" : "logbrokerd";
        string program = System.IO.Path.Combine(root, "broker", "LogBroker.Server", "bin", configuration, framework, file);
        Assert.True(File.Exists(program), $"{program} is not there: build LogBroker.Server first");
        return program;
    }
}
