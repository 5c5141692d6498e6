namespace LogBroker.Features.Tests.Handling;

/// <summary>Runs docs/examples/OrderService in a temporary directory, which keeps its database across restarts.</summary>
internal sealed class OrderServiceProcess(string servers) : IAsyncDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("logbroker-orders-");
    private ProgramRun? _run;

    public static string Project { get; } = Path.Combine(RepositoryRoot.Path, "docs", "examples", "OrderService");

    public void Start(params string[] settings)
    {
        var built = new DirectoryInfo(AppContext.BaseDirectory);
        string program = Path.Combine(Project, "bin", built.Parent!.Name, built.Name, "OrderService.dll");
        string[] arguments = [program, "--urls", "http://127.0.0.1:0", "--ConnectionStrings:log", servers, .. settings];
        _run?.Dispose();
        _run = ProgramRun.Start("dotnet", arguments, new() { ["DOTNET_TieredPGO"] = "0" }, _directory.FullName);
    }

    public Task<string> WaitForOutputAsync(string text) =>
        _run!.WaitForOutputAsync(line => line.Contains(text, StringComparison.Ordinal), TimeSpan.FromMinutes(2));

    public async Task<HttpClient> ConnectAsync()
    {
        const string Listening = "Now listening on: ";
        string ready = await WaitForOutputAsync(Listening);
        return new HttpClient { BaseAddress = new Uri(ready.Split(Listening)[1]) };
    }

    /// <summary>Sends a signal, and returns the exit code.</summary>
    public Task<int> SignalAsync(int signal)
    {
        Signals.Send(_run!.ProcessId, signal);
        return _run.WaitForExitAsync(TimeSpan.FromMinutes(1));
    }

    public async ValueTask DisposeAsync()
    {
        if (_run is not null)
        {
            await _run.DisposeAsync();
        }

        _directory.Delete(recursive: true);
    }
}
