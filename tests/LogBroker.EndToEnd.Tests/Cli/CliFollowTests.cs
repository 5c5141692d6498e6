namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary><c>produce --follow</c>, with what writers and logrotate do to a file.</summary>
[Collection(CliBrokerDefinition.Name)]
public sealed class CliFollowTests(CliBroker broker) : IAsyncLifetime
{
    private readonly TestDirectory _directory = new();
    private CancellationTokenSource _interrupted = new();
    private Task<CliRun>? _running;
    private string _topic = "";

    private string Log => _directory.File("app.log");

    public async ValueTask InitializeAsync() => _topic = await broker.NewTopic();

    public async ValueTask DisposeAsync()
    {
        await _interrupted.CancelAsync();
        await (_running ?? Task.CompletedTask);
        _interrupted.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task Half_lines_wait_and_rotation_loses_nothing()
    {
        Follow();
        File.AppendAllText(Log, "1\nhal");
        await Arrived("1");
        File.AppendAllText(Log, "f\n");
        File.Move(Log, Log + ".1");
        File.WriteAllText(Log, "");
        await Arrived("1 half");

        // The writer has not changed over yet.
        File.AppendAllText(Log + ".1", "2\n");
        File.AppendAllText(Log, "3\n");
        await Arrived("1 half 2 3");

        // Copied with a line that was not read, truncated, and longer than before at the next look.
        File.WriteAllText(Log + ".2", "3\n4\n");
        File.WriteAllText(Log, "55555\n");
        await Arrived("1 half 2 3 4 55555");

        // A writer that keeps its place in a truncated file leaves zeros in front.
        File.WriteAllText(Log, new string('\0', 100_000) + "6\n");
        await Arrived("1 half 2 3 4 55555 6");
        Assert.Contains(" --skip 1\n", (await Interrupt()).Error);
    }

    [Fact]
    public async Task A_state_goes_on_in_a_file_that_was_rotated_meanwhile()
    {
        string[] options = ["--state", _directory.File("app.state"), "-i", "csv", "--key-field", "id"];
        File.WriteAllText(Log, "id,n\n1,a\nbroken\n2,b\n");
        Follow(options);
        await Arrived("1 2", "%k");
        Assert.Contains("left out: line 3 has 1 cell", (await Interrupt()).Error);

        File.AppendAllText(Log, "3,c\n");
        File.Move(Log, Log + ".1");
        File.WriteAllText(Log, "n;id\nd;4\n");
        Follow(options);
        await Arrived("1 2 3 4", "%k");
        Assert.DoesNotContain("left out", (await Interrupt()).Error);

        File.WriteAllText(Log, "n;id\ne;5\n");
        Follow(options);
        await Arrived("1 2 3 4 5", "%k");
        Assert.Contains("is gone", (await Interrupt()).Error);
    }

    [Fact]
    public async Task From_the_end_only_lines_that_end_later_are_sent()
    {
        string state = _directory.File("app.state");
        File.WriteAllText(Log, "old\nne");
        Follow("--from", "end", "--state", state);
        await Wait.UntilAsync(() => File.Exists(state));
        File.AppendAllText(Log, "w\n");
        await Arrived("new");
        await Wait.UntilAsync(() => File.ReadAllText(state).Contains("\"records\":2", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_file_that_is_no_state_is_not_replaced()
    {
        string other = _directory.File("notes.json");
        File.WriteAllText(Log, "1\n");
        File.WriteAllText(other, "{}");
        CliRun run = await broker.Run("produce", _topic, "-F", Log, "--state", other);
        Assert.Contains("is no state of produce", run.Error);
        Assert.Equal((2, "{}"), (run.ExitCode, File.ReadAllText(other)));
        Assert.Contains("--follow needs a FILE", (await broker.Run("produce", _topic, "-F")).Error);
    }

    private void Follow(params string[] options) => _running =
        CliRun.With(["produce", _topic, "--follow", Log, .. options], environment: broker.Environment, interrupted: _interrupted.Token);

    private async Task<CliRun> Interrupt()
    {
        await _interrupted.CancelAsync();
        CliRun run = await _running!;
        _interrupted.Dispose();
        _interrupted = new CancellationTokenSource();
        Assert.Equal(130, run.ExitCode);
        return run;
    }

    /// <summary>Waits for as many records as are expected.</summary>
    private async Task Arrived(string expected, string format = "%v")
    {
        CliRun read = await broker.Run("consume", _topic, "-F", "-n", $"{expected.Split(' ').Length}", "-f", format);
        Assert.Equal(expected, read.Output.Replace('\n', ' ').Trim());
    }
}
