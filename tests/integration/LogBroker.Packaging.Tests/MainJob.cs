namespace LogBroker.Packaging.Tests;

/// <summary>The smoke test for every kind of installation: creates a topic, produces records and consumes them.</summary>
internal static class MainJob
{
    /// <summary>Runs the smoke test with the CLI.</summary>
    /// <param name="logbroker">Runs the command line with these arguments.</param>
    internal static async Task DoAsync(Func<string[], Task<Command>> logbroker)
    {
        (await logbroker(["topic", "create", "orders", "--partitions", "3"])).MustSucceed();
        // A file that every machine and the image have, and that does not change.
        (await logbroker(["produce", "orders", "/proc/sys/kernel/ostype"])).MustSucceed();
        await ReadAsync(logbroker);
    }

    /// <summary>Checks that the smoke test's records can be consumed.</summary>
    internal static async Task ReadAsync(Func<string[], Task<Command>> logbroker) => Assert.Equal(
        "Linux\n", (await logbroker(["consume", "orders", "--from", "start", "--until", "end", "-f", "%v"])).MustSucceed().Output);

    /// <summary>Runs the smoke test with the broker and the CLI in a directory, exports the topic, and opens the console.</summary>
    internal static async Task DoAsync(string programs, string directory, params (string Name, string? Value)[] environment)
    {
        await using var broker = await RunningBroker.StartAsync(programs, directory, environment);
        string logbroker = Path.Combine(programs, "logbroker");
        Task<Command> RunAsync(params string[] args) =>
            Command.RunAsync(logbroker, [.. args, "-s", broker.Server, "--timeout", "2m"], directory, Command.Deadline, environment);
        await DoAsync(RunAsync);
        (await RunAsync("topic", "export", "orders", "lake")).MustSucceed();
        Assert.Single(Directory.GetFiles(Path.Combine(directory, "lake"), "*.parquet"));
        using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        browser.DefaultRequestHeaders.Add("Accept", "text/html");
        Assert.Contains("<html", await browser.GetStringAsync($"http://{broker.Ready.Http}/"), StringComparison.Ordinal);
        await broker.StopAsync();
    }
}
