using System.Diagnostics;

namespace LogBroker.Packaging.Tests;

/// <summary>An installed logbrokerd, running on ports of its own.</summary>
internal sealed class RunningBroker : IAsyncDisposable
{
    private readonly Process _process;
    private readonly Task<string> _errors;

    private RunningBroker(Process process)
    {
        _process = process;
        _errors = process.StandardError.ReadToEndAsync();
    }

    /// <summary>The options that give it free ports.</summary>
    internal static string[] FreePorts => ["--grpc", "127.0.0.1:0", "--http", "127.0.0.1:0", "--kafka", "127.0.0.1:0"];

    /// <summary>HOST:PORT of its gRPC.</summary>
    internal string Server => Ready.Grpc;

    internal ReadyLine Ready { get; private set; } = null!;

    /// <summary>Starts the one in <paramref name="programs"/>, and waits for the line that says it serves.</summary>
    internal static async Task<RunningBroker> StartAsync(
        string programs, string directory, params (string Name, string? Value)[] environment)
    {
        var broker = new RunningBroker(Command.Start(Path.Combine(programs, "logbrokerd"), FreePorts, directory, environment));
        try
        {
            using var timer = new CancellationTokenSource(Command.Patience);
            string line = await broker._process.StandardOutput.ReadLineAsync(timer.Token) ?? "it ended: " + await broker._errors;
            broker.Ready = ReadyLine.TryParse(line) ?? throw new InvalidOperationException("logbrokerd is not ready: " + line);
            return broker;
        }
        catch
        {
            await broker.DisposeAsync();
            throw;
        }
    }

    /// <summary>Sends SIGTERM, and waits for an end with exit code 0.</summary>
    internal async Task StopAsync()
    {
        using var timer = new CancellationTokenSource(Command.Patience);
        Signals.Send(_process.Id, Signals.Terminate);
        await _process.WaitForExitAsync(timer.Token);
        Assert.True(_process.ExitCode == 0, $"exit code {_process.ExitCode}: {await _errors}");
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
