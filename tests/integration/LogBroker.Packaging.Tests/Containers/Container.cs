using System.Diagnostics;
using System.Globalization;

namespace LogBroker.Packaging.Tests;

/// <summary>A container that runs until it is stopped.</summary>
internal sealed class Container : IAsyncDisposable
{
    private readonly Process _outer;
    private readonly int _processId;
    private readonly Task<string> _log;

    /// <summary>Takes over the process around container.bash.</summary>
    internal Container(Process outer)
    {
        _outer = outer;
        _processId = int.Parse(outer.StandardError.ReadLine()!, CultureInfo.InvariantCulture);
        _log = outer.StandardError.ReadToEndAsync();
    }

    /// <summary>Waits for a line on stdout that has this text.</summary>
    internal async Task SaysAsync(string text)
    {
        using var timer = new CancellationTokenSource(Command.Patience);
        while (await _outer.StandardOutput.ReadLineAsync(timer.Token) is { } line)
        {
            if (line.Contains(text, StringComparison.Ordinal))
            {
                return;
            }
        }

        Assert.Fail($"it ended without saying \"{text}\": {await _log}");
    }

    /// <summary>Waits until the broker in it serves.</summary>
    internal Task ServesAsync() => SaysAsync("LogBroker ready: ");

    /// <summary>Sends SIGTERM to its process 1, and waits for an end with exit code 0.</summary>
    /// <returns>Its log.</returns>
    internal async Task<string> StopAsync()
    {
        using var timer = new CancellationTokenSource(Command.Patience);
        Signals.Send(_processId, Signals.Terminate);
        await _outer.WaitForExitAsync(timer.Token);
        Assert.True(_outer.ExitCode == 0, $"exit code {_outer.ExitCode}: {await _log}");
        return await _log;
    }

    public async ValueTask DisposeAsync()
    {
        _outer.Kill(entireProcessTree: true);
        await _outer.WaitForExitAsync();
        TestContext.Current.TestOutputHelper?.WriteLine(await _log);
        _outer.Dispose();
    }
}
