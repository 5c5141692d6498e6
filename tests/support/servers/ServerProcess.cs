namespace LogBroker.TestTools;

/// <summary>
/// A real logbrokerd from its build output, on free ports of the loopback, with a data directory that is removed at the end unless
/// it was given. Killed by its process id when the test ends.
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

    /// <summary>The program that `dotnet build` made, of the configuration that the tests were built in.</summary>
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

    /// <summary>Starts one and waits for its ready line.</summary>
    /// <param name="dataDirectory">Null for a new one.</param>
    /// <param name="arguments">Further flags.</param>
    /// <param name="environment">Further variables.</param>
    /// <param name="wrapper">A program and its arguments that the server is started with, such as strace.</param>
    /// <param name="grpc">HOST:PORT for clients.</param>
    /// <param name="kafka">HOST:PORT for Kafka clients; null for what the broker does by itself.</param>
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

    /// <summary>Runs logbrokerd to its end: for starts that are refused and for its other commands.</summary>
    public static Task<ProgramResult> RunAsync(
        string[] arguments, Dictionary<string, string>? environment = null, string? workingDirectory = null) =>
        ProgramRun.RunAsync(ProgramPath, arguments, environment, workingDirectory);

    /// <summary>kill -9, and waits until it is gone.</summary>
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

    /// <summary>SIGTERM, and the exit code.</summary>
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
