using LogBroker.Cli;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The real nodes of <c>logbroker dev</c>, in a directory of their own.</summary>
internal sealed class LocalCluster : IAsyncDisposable
{
    private readonly TestDirectory _directory = new();

    public DevState State => DevState.Load(_directory.Path)!;

    /// <summary>Starts the nodes that do not run, and waits until the cluster is healthy.</summary>
    public async Task UpAsync(int nodes)
    {
        await DevAsync("up", "--nodes", $"{nodes}", "--server-path", ServerProcess.ProgramPath);
        await RunAsync("cluster", "health", "--wait-healthy");
    }

    public async Task DevAsync(params string[] words) => (await CliRun.Of(["dev", .. words, "--dir", _directory.Path])).MustSucceed();

    public async Task RunAsync(params string[] words) => (await CliRun.With([.. words, "-s", State.Servers], "record\n")).MustSucceed();

    /// <summary>The lines that a node has logged so far.</summary>
    public IReadOnlyList<string> LogOf(int node) => DevCluster.LastLines(_directory.Path, node, int.MaxValue);

    public async ValueTask DisposeAsync()
    {
        await CliRun.Of("dev", "down", "--wipe", "--timeout", "10s", "--dir", _directory.Path);
        _directory.Dispose();
    }
}
