namespace LogBroker.Packaging.Tests;

/// <summary>An installed logbrokerd, running on ports of its own.</summary>
internal sealed class RunningBroker : IAsyncDisposable
{
    private readonly ProgramRun _run;

    private RunningBroker(ProgramRun run) => _run = run;

    /// <summary>The options that give it free ports.</summary>
    internal static string[] FreePorts => ["--grpc", "127.0.0.1:0", "--http", "127.0.0.1:0", "--kafka", "127.0.0.1:0"];

    /// <summary>HOST:PORT of its gRPC listener.</summary>
    internal string Server => Ready.Grpc;

    internal ReadyLine Ready { get; private set; } = null!;

    /// <summary>Starts the logbrokerd in <paramref name="programs"/>, and waits for its ready line.</summary>
    internal static async Task<RunningBroker> StartAsync(
        string programs, string directory, params (string Name, string? Value)[] environment)
    {
        var broker = new RunningBroker(Command.Start(Path.Combine(programs, "logbrokerd"), FreePorts, directory, environment));
        try
        {
            string line = await broker._run.WaitForOutputAsync(_ => true, Command.Deadline);
            broker.Ready = ReadyLine.TryParse(line) ?? throw new InvalidOperationException("logbrokerd is not ready: " + line);
            return broker;
        }
        catch
        {
            await broker.DisposeAsync();
            throw;
        }
    }

    /// <summary>Sends SIGTERM, and waits for exit code 0.</summary>
    internal async Task StopAsync()
    {
        Signals.Send(_run.ProcessId, Signals.Terminate);
        int exitCode = await _run.WaitForExitAsync(Command.Deadline);
        Assert.True(exitCode == 0, $"exit code {exitCode}: {_run.DescribeOutput()}");
    }

    public ValueTask DisposeAsync() => _run.DisposeAsync();
}
