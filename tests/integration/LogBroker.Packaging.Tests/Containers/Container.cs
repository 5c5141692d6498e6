using System.Globalization;

namespace LogBroker.Packaging.Tests;

/// <summary>A container that runs until it is stopped.</summary>
/// <param name="outer">The process around container.bash. The first line on its stderr is the id of the container's process 1.</param>
internal sealed class Container(ProgramRun outer) : IAsyncDisposable
{
    private string Log => string.Join('\n', outer.ErrorLines.Skip(1));

    /// <summary>Waits for a line on stdout that has this text.</summary>
    internal Task WaitForOutputAsync(string text) =>
        outer.WaitForOutputAsync(line => line.Contains(text, StringComparison.Ordinal), Command.Deadline);

    /// <summary>Waits for the ready line of the broker in it.</summary>
    internal Task WaitUntilReadyAsync() => WaitForOutputAsync("LogBroker ready: ");

    /// <summary>Sends SIGTERM to its process 1, and waits for exit code 0.</summary>
    /// <returns>Its log.</returns>
    internal async Task<string> StopAsync()
    {
        string processId = await outer.WaitForErrorAsync(_ => true, Command.Deadline);
        Signals.Send(int.Parse(processId, CultureInfo.InvariantCulture), Signals.Terminate);
        int exitCode = await outer.WaitForExitAsync(Command.Deadline);
        Assert.True(exitCode == 0, $"exit code {exitCode}: {Log}");
        return Log;
    }

    public async ValueTask DisposeAsync()
    {
        await outer.DisposeAsync();
        TestContext.Current.TestOutputHelper?.WriteLine(Log);
    }
}
