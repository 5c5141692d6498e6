using System.Diagnostics;
using LogBroker.Cli;

namespace LogBroker.Client.Tests;

/// <summary>After Ctrl-C the CLI prints a command. Typed unchanged, that command must resume the interrupted run.</summary>
public sealed class ResumeHintTests
{
    [Fact]
    public async Task AnInterruptedProducerResumesWithItsOptions()
    {
        Platform.RequireUnix("it parses the command with bash");
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        string directory = Directory.CreateTempSubdirectory("logbroker-hint-").FullName;
        using var removed = new Removal(directory);
        string file = Path.Combine(directory, "it's my input");
        string[] lines = [.. Enumerable.Range(0, 2_000).Select(i => $"k{i}:v{i}")];
        await File.WriteAllLinesAsync(file, lines);
        using var interrupted = new CancellationTokenSource();

        // At this rate the file outlasts the wait, so the interruption cannot come too late on a busy machine.
        Task<CliCall> running = CliCall.RunAsync(
            broker, ["produce", "t", file, "-K", ":", "-H", "from:a b", "--header=x:$y", "--rate", "20/s"], interrupted.Token);
        await Wait.UntilAsync(() => broker.Partition("t").End >= 5);
        await interrupted.CancelAsync();
        CliCall run = await running;
        Assert.Equal(130, run.ExitCode);
        string[] resumed = await TypedAsync(run.Error);
        Assert.Contains("20/s", resumed);
        (await CliCall.RunAsync(broker, [.. resumed.Select(word => word == "20/s" ? "100k" : word)])).MustSucceed();
        CliCall all = (await CliCall.RunAsync(broker, ["consume", "t", "-f", "%k:%v %h"])).MustSucceed();
        Assert.Equal(lines.Select(static l => l + " from=a b,x=$y"), all.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    /// <summary>A record that the producer had not accepted yet once counted as unacknowledged, so the run could not be resumed.</summary>
    [Fact]
    public async Task AnUnsentRecordIsNotReportedAsUnacknowledged()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        using var interrupted = new CancellationTokenSource();
        CliCall run = await CliCall.RunAsync(broker, ["produce", "t"], interrupted.Token, stdin: new InterruptedInput(interrupted));
        Assert.Equal(130, run.ExitCode);
        Assert.DoesNotContain("not acknowledged", run.Error);
        Assert.Contains("produce t", run.Error);
    }

    [Fact]
    public async Task AnInterruptedConsumerResumesWithItsOptions()
    {
        Platform.RequireUnix("it parses the command with bash");
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        (await CliCall.RunAsync(broker, ["produce", "t", "-p", "1"], input: "a\nb\n")).MustSucceed();
        using var interrupted = new CancellationTokenSource();
        var stdout = new MemoryStream();
        Task<CliCall> running = CliCall.RunAsync(
            broker, ["consume", "t", "-F", "-p", "1", "-f", "%o '%v'", "-n", "4", "--from", "0"], interrupted.Token, stdout: stdout);
        await Wait.UntilAsync(() => stdout.Length >= "0 'a'\n1 'b'\n".Length);
        await interrupted.CancelAsync();
        CliCall run = await running;
        Assert.Equal(
            $"stopped after 2 records; resume with: logbroker consume t -p 1 -F -f '%o '\\''%v'\\''' -s {broker.Address} --timeout 2m "
            + "--from 2 --count 2\n",
            run.Error);
        (await CliCall.RunAsync(broker, ["produce", "t", "-p", "1"], input: "c\nd\ne\n")).MustSucceed();
        Assert.Equal("2 'c'\n3 'd'\n", (await CliCall.RunAsync(broker, await TypedAsync(run.Error))).MustSucceed().Output);
    }

    /// <summary>Ctrl-C while records were buffered once gave exit code 0 and no message.</summary>
    [Fact]
    public async Task ABusyConsumerIsInterruptedAndPrintsTheResumeCommand()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        string many = string.Concat(Enumerable.Repeat(new string('x', 1_000) + "\n", 1_000));
        (await CliCall.RunAsync(broker, ["produce", "t"], input: many)).MustSucceed();
        using var interrupted = new CancellationTokenSource();
        CliCall run = await CliCall.RunAsync(broker, ["consume", "t"], interrupted.Token, stdout: new Interrupting(interrupted));
        Assert.Equal(130, run.ExitCode);
        Assert.Contains("resume with: logbroker consume t ", run.Error);
    }

    [Theory]
    [InlineData("plain-1.txt", "plain-1.txt")]
    [InlineData("", "''")]
    [InlineData("a b", "'a b'")]
    [InlineData("\\n", "'\\n'")]
    [InlineData("~x", "'~x'")]
    [InlineData("a\n'b", "$'a\\u000a\\'b'")]
    public void WordsAreQuotedForTheShell(string word, string quoted) => Assert.Equal(quoted, ShellCommandLine.Quoted(word));

    /// <summary>Has bash parse the printed command, and returns its arguments.</summary>
    private static async Task<string[]> TypedAsync(string error)
    {
        string command = error[error.IndexOf("logbroker ", StringComparison.Ordinal)..].Trim();
        var start = new ProcessStartInfo("bash", ["-c", "logbroker() { printf '%s\\n' \"$@\"; }; " + command]);
        ProgramResult shell = await ProgramRun.CaptureAsync(start);
        return shell.Output.Split('\n')[..^1];
    }

    /// <summary>Returns one line for each read, and simulates Ctrl-C during the second read.</summary>
    private sealed class InterruptedInput(CancellationTokenSource interrupted) : MemoryStream
    {
        private int _reads;

        public override int Read(Span<byte> buffer)
        {
            if (++_reads == 2)
            {
                interrupted.Cancel();
            }

            "x\n"u8.CopyTo(buffer);
            return 2;
        }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            new(Read(buffer.Span));
    }

    /// <summary>Simulates Ctrl-C at the first output.</summary>
    private sealed class Interrupting(CancellationTokenSource interrupted) : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer)
        {
            base.Write(buffer);
            interrupted.Cancel();
        }
    }

    private sealed class Removal(string directory) : IDisposable
    {
        public void Dispose() => Directory.Delete(directory, recursive: true);
    }
}
