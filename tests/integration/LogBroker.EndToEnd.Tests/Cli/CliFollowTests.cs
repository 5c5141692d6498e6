using System.IO.Compression;
using System.Text;
using System.Text.RegularExpressions;
using LogBroker.Cli;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary><c>produce --follow</c> while writers and logrotate change the file.</summary>
[Collection(CliBrokerDefinition.Name)]
public sealed class CliFollowTests(CliBroker broker) : IAsyncLifetime
{
    private readonly TestDirectory _directory = new();
    private CancellationTokenSource _interrupted = new();
    private Task<CliRun>? _running;
    private string _topic = "";

    private string Log => _directory.File("app.log");

    private string State => _directory.File("app.state");

    public async ValueTask InitializeAsync() => _topic = await broker.NewTopic();

    public async ValueTask DisposeAsync()
    {
        await _interrupted.CancelAsync();
        await (_running ?? Task.CompletedTask);
        _interrupted.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task Partial_lines_are_held_back_and_rotation_loses_nothing()
    {
        Follow();
        File.AppendAllText(Log, "1\nhal");
        await Arrived("1");
        File.AppendAllText(Log, "f\n");
        File.Move(Log, Log + ".1");
        File.WriteAllText(Log, "");
        await Arrived("1 half");

        // The writer has not switched to the new file yet.
        File.AppendAllText(Log + ".1", "2\n");
        File.AppendAllText(Log, "3\n");
        await Arrived("1 half 2 3");

        // The file is copied with an unread line, truncated, and grows past its old length before the next poll.
        File.WriteAllText(Log + ".2", "3\n4\n");
        File.WriteAllText(Log, "55555\n");
        await Arrived("1 half 2 3 4 55555");

        // A writer that keeps its position in a truncated file leaves zeros before it.
        File.WriteAllText(Log, new string('\0', 100_000) + "6\n");
        await Arrived("1 half 2 3 4 55555 6");
        Assert.Contains(" --skip 1\n", (await Interrupt()).Error);
    }

    [Fact]
    public async Task A_state_file_resumes_in_a_file_that_was_rotated_meanwhile()
    {
        string[] options = ["--state", State, "-i", "csv", "--key-field", "id"];
        File.WriteAllText(Log, "id,n\n1,a\nbroken\n2,b\n");
        Follow(options);
        await Arrived("1 2", "%k");
        Assert.Contains("skipped: line 3 has 1 cell", (await Interrupt()).Error);

        File.AppendAllText(Log, "3,c\n");
        File.Move(Log, Log + ".1");
        File.WriteAllText(Log, "n;id\nd;4\n");
        Follow(options);
        await Arrived("1 2 3 4", "%k");
        Assert.DoesNotContain("skipped", (await Interrupt()).Error);

        File.WriteAllText(Log, "n;id\ne;5\n");
        Follow(options);
        await Arrived("1 2 3 4 5", "%k");
        Assert.Contains("is gone", (await Interrupt(exitCode: 8)).Error);
    }

    /// <summary>Regression: the files between the first and the newest got only a warning.</summary>
    [Theory]
    [InlineData(1, "app.log.3", "app.log.2", "app.log.1")]
    [InlineData(0, "app.log.10", "app.log.9", "app.log.8")]
    [InlineData(1, "app.log.3.gz", "app.log.2.gz", "app.log.1")]
    [InlineData(1, "app-1.log", "app-2.log.gz", "app-3.log")]
    public async Task All_rotated_files_are_read_oldest_first(int secondsApart, params string[] names)
    {
        File.WriteAllText(Log, "1\n");
        Follow("--state", State);
        await Arrived("1");
        await Interrupt();

        DateTime time = DateTime.UtcNow.AddMinutes(-1);
        Write("app.log.99", "sent long ago\n", time.AddDays(-1));
        Write("app2.log", "another writer's\n", time.AddSeconds(1));
        string[] texts = ["1\n2\n", "3\n", "4\n"];
        for (int i = 0; i < names.Length; i++)
        {
            Write(names[i], texts[i], time.AddSeconds(i * secondsApart));
        }

        File.WriteAllText(Log, "5\n");
        Follow("--state", State);
        await Arrived("1 2 3 4 5");
        await Interrupt();
    }

    [Fact]
    public async Task A_file_that_is_compressed_at_its_rotation_is_not_read_again()
    {
        File.WriteAllText(Log, "1\n");
        Follow();
        await Arrived("1");
        Write("app.log.1.gz", "1\n", DateTime.UtcNow.AddSeconds(1));
        File.Delete(Log);
        File.WriteAllText(Log, "2\n");
        await Arrived("1 2");
        await Interrupt();
    }

    [Fact]
    public async Task From_the_end_only_lines_that_end_later_are_sent()
    {
        File.WriteAllText(Log, "old\nne");
        Follow("--from", "end", "--state", State);
        await Wait.UntilAsync(() => File.Exists(State));
        File.AppendAllText(Log, "w\n");
        await Arrived("new");
        await Wait.UntilAsync(() => File.ReadAllText(State).Contains("\"records\":2", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_header_outlives_truncation_and_restarts()
    {
        string[] options = ["--state", State, "-i", "csv", "--key-field", "id"];
        File.WriteAllText(Log, "id;n\nbroken\n1;a\n");
        Follow(options);
        await Arrived("1", "%k");
        File.WriteAllText(Log, "2;b,c,d\n");
        await Arrived("1 2", "%k");
        Assert.Contains("skipped: line 2 has 1 cell", (await Interrupt()).Error);

        File.AppendAllText(Log, "broken\n3;c\n");
        Follow(options);
        await Arrived("1 2 3", "%k");
        Assert.Contains("skipped: line 2 has 1 cell", (await Interrupt()).Error);

        File.WriteAllText(Log, "4;d\n");
        Follow(options);
        await Arrived("1 2 3 4", "%k");
        File.WriteAllText(Log, "n,more,id\ne,f,5\n");
        await Arrived("1 2 3 4 5", "%k");
    }

    [Theory]
    [InlineData("skipped: record 2", "-K", ";")]
    [InlineData("skipped: ")]
    public async Task A_mistyped_or_forgotten_key_leaves_the_records_for_the_corrected_command(string expectedText, params string[] key)
    {
        _topic += "-compacted";
        Assert.Equal(0, (await broker.Run("topic", "create", _topic, "-p", "1", "-c", "cleanup.policy=compact")).ExitCode);
        File.WriteAllText(Log, "1:a\n2:b\n");
        var errors = new StringWriter();
        TextWriter shared = TextWriter.Synchronized(errors);
        var host = new CliHost
        {
            Stdout = Stream.Null,
            Stderr = shared,
            Stdin = Stream.Null,
            Environment = broker.Environment.GetValueOrDefault,
        };
        async Task<CliRun> Mistyped() =>
            new((int)await CliApp.RunAsync(["produce", _topic, "-F", Log, "--state", State, .. key], host, _interrupted.Token), "", "");

        _running = Mistyped();
        await Wait.UntilAsync(() =>
        {
            lock (shared)
            {
                return errors.ToString().Contains(expectedText, StringComparison.Ordinal);
            }
        });
        await Interrupt();
        File.AppendAllText(Log, "3:c\n");
        Follow("--state", State, "-K", ":");
        await Arrived("a");
        await Arrived("a b c");
    }

    [Fact]
    public async Task Resuming_with_from_end_still_skips_the_lines_that_existed_at_first()
    {
        File.WriteAllText(Log, "old\nolder\n");
        Follow("--from", "end", "--state", State);
        await Wait.UntilAsync(() => File.Exists(State));
        await Interrupt();

        // Simulates a stop after the first old line.
        File.WriteAllText(State, Regex.Replace(File.ReadAllText(State), "\"records\":[0-9]+", "\"records\":1"));
        File.AppendAllText(Log, "new\n");
        Follow("--from", "end", "--state", State);
        await Arrived("new");
    }

    [Theory]
    [InlineData("", "lines", "1", "2")]
    [InlineData("n\n", "csv", """{"n":"1"}""", """{"n":"2"}""")]
    public async Task A_file_that_had_no_record_is_found_after_rotation(string header, string input, string first, string second)
    {
        File.WriteAllText(Log + ".9", "old\n");
        File.SetLastWriteTimeUtc(Log + ".9", DateTime.UnixEpoch);
        File.WriteAllText(Log, header);
        Follow("--state", State, "-i", input);
        await Wait.UntilAsync(() => File.Exists(State));
        await Interrupt();

        File.WriteAllText(Log + ".2.gz", "compressed\n");
        File.AppendAllText(Log, "1\n");
        File.Move(Log, Log + ".1");
        File.WriteAllText(Log, header + "2\n");
        Follow("--state", State, "-i", input);
        await Arrived(first);
        await Arrived($"{first} {second}");
        Assert.Contains("not read: app.log.2.gz", (await Interrupt(exitCode: 8)).Error);
    }

    [Fact]
    public async Task A_file_that_is_not_a_state_file_is_not_overwritten()
    {
        string other = _directory.File("notes.json");
        File.WriteAllText(Log, "1\n");
        File.WriteAllText(other, "{}");
        CliRun run = await broker.Run("produce", _topic, "-F", Log, "--state", other);
        Assert.Contains("is not a state file of produce", run.Error);
        Assert.Equal((2, "{}"), (run.ExitCode, File.ReadAllText(other)));
        Assert.Contains("--follow needs a FILE", (await broker.Run("produce", _topic, "-F")).Error);
    }

    [Fact]
    public async Task A_longer_copy_that_replaces_the_file_is_continued_but_a_rotated_file_is_new()
    {
        File.WriteAllText(Log, "1\n");
        Follow();
        await Arrived("1");
        File.WriteAllText(_directory.File("part"), "1\n2\n");
        File.Move(_directory.File("part"), Log, overwrite: true);
        await Arrived("1 2");

        File.Move(Log, Log + ".1");
        File.WriteAllText(Log, "1\n2\n3\n");
        await Arrived("1 2 1");
    }

    private void Write(string name, string text, DateTime time)
    {
        using (FileStream file = File.Create(_directory.File(name)))
        using (Stream stream = name.EndsWith(".gz", StringComparison.Ordinal) ? new GZipStream(file, CompressionMode.Compress) : file)
        {
            stream.Write(Encoding.UTF8.GetBytes(text));
        }

        File.SetLastWriteTimeUtc(_directory.File(name), time);
    }

    private void Follow(params string[] options) => _running =
        CliRun.With(["produce", _topic, "--follow", Log, .. options], environment: broker.Environment, interrupted: _interrupted.Token);

    private async Task<CliRun> Interrupt(int exitCode = 130)
    {
        await _interrupted.CancelAsync();
        CliRun run = await _running!;
        _interrupted.Dispose();
        _interrupted = new CancellationTokenSource();
        Assert.Equal(exitCode, run.ExitCode);
        return run;
    }

    /// <summary>Waits for as many records as are expected.</summary>
    private async Task Arrived(string expected, string format = "%v")
    {
        CliRun read = await broker.Run("consume", _topic, "-F", "-n", $"{expected.Split(' ').Length}", "-f", format);
        Assert.Equal(expected, read.Output.Replace('\n', ' ').Trim());
    }
}
