using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>A broker with a registry, and the command line against it.</summary>
public sealed class DecodingBroker : IAsyncLifetime
{
    public LogBrokerTestServer Server { get; private set; } = null!;

    public LogBrokerClient Client { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Server = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions { ServesRegistry = true });
        Client = Server.CreateClient();
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Server.DisposeAsync();
    }

    /// <summary>Runs a command whose arguments are separated by spaces, and checks its exit code.</summary>
    internal async Task<CliRun> RunAsync(string command, string input = "", int exitCode = 0)
    {
        CliRun run = await CliRun.With(command.Split(' '), input, environment: new() { ["LOGBROKER_SERVERS"] = Server.Servers });
        Assert.True(run.ExitCode == exitCode, $"{command} ended with {run.ExitCode}: {run.Error}");
        return run;
    }
}
