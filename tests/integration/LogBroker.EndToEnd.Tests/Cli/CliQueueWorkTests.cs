using System.Runtime.Versioning;
using System.Text.Json;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary><c>queue work</c> with real commands.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class CliQueueWorkTests(CliBroker broker) : IClassFixture<CliBroker>
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task The_exit_code_accepts_retries_or_rejects()
    {
        CliQueue queue = await CliQueue.With(broker, "0\n3\n65\n", "--attempts", "2");
        CliRun run = await queue.Run("work", "-n", "4", "--", "sh", "-c", "echo try $LOGBROKER_RECORD_ATTEMPT >&2; exit $(cat)");
        Assert.Contains("1 succeeded, 3 failed", run.Error);
        await queue.Until("unfinished", 0);
        Assert.Equal(
            ["failed with exit code 3: try 2", "rejected by exit code 65: try 1"],
            (await queue.DeadLetters()).Select(dead => dead.GetProperty("reason").GetString()).Order());
    }

    [Fact]
    public async Task Key_and_value_reach_the_command_as_data()
    {
        const string Text = "$(echo x) `echo y` ; 'é' \"*\"";
        CliQueue queue = await CliQueue.With(broker, "");
        await queue.Produce($"{Text}\nsecond\n", "-k", Text);
        CliRun run = await queue.Run("work", "-n", "1", "-q", "--", "sh", "-c", "printenv LOGBROKER_RECORD_KEY >&2; cat >&2");
        Assert.Equal($"{Text}\n{Text}", run.MustSucceed().Error);
        var whole = JsonElement.Parse((await queue.Run("work", "-n", "1", "-q", "-i", "jsonl", "--", "sh", "-c", "cat >&2")).Error);
        Assert.Equal((Text, "second"), (whole.GetProperty("key").GetString(), whole.GetProperty("value").GetString()));
    }

    [Fact]
    public async Task A_huge_key_and_an_unread_value_do_not_stop_the_worker()
    {
        CliQueue queue = await CliQueue.With(broker, "");
        await queue.Produce(new string('v', 500_000), "-k", new string('k', 200_000));
        (await queue.Run("work", "-n", "1", "--", "sh", "-c", "! printenv LOGBROKER_RECORD_KEY")).MustSucceed();
        Assert.Empty(await queue.Peek());
    }

    [Fact]
    public async Task Count_is_exact_with_several_commands_at_a_time()
    {
        CliQueue queue = await CliQueue.With(broker, string.Concat(Enumerable.Repeat("a\n", 9)), "--attempts", "1");
        (await queue.Run("work", "-n", "6", "-j", "4", "--", "true")).MustSucceed();
        Assert.Equal(Enumerable.Repeat("a ready 0", 3), await queue.Peek());
    }

    [Fact]
    public async Task A_command_that_cannot_be_started_does_not_count_as_an_attempt()
    {
        using var directory = new TestDirectory();
        string script = directory.File("job");
        await File.WriteAllTextAsync(script, $"#!{directory.File("missing")}\n", TestContext.Current.CancellationToken);
        CliQueue queue = await CliQueue.With(broker, "a\nb\n", "--attempts", "1");
        Assert.Contains("chmod +x", (await queue.Run("work", "--", script)).Error);
        File.SetUnixFileMode(script, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        CliRun run = await queue.Run("work", "--", script);
        Assert.Contains("interpreter", run.Error);
        Assert.Equal(2, run.ExitCode);
        Assert.Equal(["a ready 0", "b ready 0"], await queue.Peek());
    }

    [Fact]
    public async Task A_command_that_takes_too_long_is_killed_as_a_failed_attempt()
    {
        CliQueue queue = await CliQueue.With(broker, "a\n", "--attempts", "1");
        Assert.Equal(8, (await queue.Run("work", "-n", "1", "--attempt-timeout", "100ms", "--", "sleep", "600")).ExitCode);
        await queue.Until("unfinished", 0);
        Assert.Single(await queue.DeadLetters());
    }

    /// <summary>A terminal sends Ctrl-C to the whole process group. A supervisor may signal only the worker.</summary>
    [Theory]
    [InlineData(true, "10m")]
    [InlineData(false, "100ms")]
    public async Task An_interrupted_command_ends_and_does_not_count_as_an_attempt(bool signalsGroup, string drainTimeout)
    {
        CliQueue queue = await CliQueue.With(broker, "a\nb\n", "--attempts", "1");
        await using ProgramRun worker = Start(queue, drainTimeout, "echo $$; exec sleep 600");
        string child = await worker.WaitForOutputAsync(_ => true, Deadline);
        int id = worker.ProcessId;
        Assert.True(signalsGroup ? Signals.SendToGroup(id, Signals.Interrupt) : Signals.Send(id, Signals.Terminate));
        Assert.Equal(130, await worker.WaitForExitAsync(Deadline));
        Assert.False(Directory.Exists($"/proc/{child}"));
        Assert.Equal(["a ready 0", "b ready 0"], await queue.Peek());
    }

    [Fact]
    public async Task A_command_that_finishes_during_the_stop_is_accepted()
    {
        CliQueue queue = await CliQueue.With(broker, "a\nb\n");
        await using ProgramRun worker = Start(queue, "10m", "trap 'exit 0' TERM; echo $$; while :; do sleep 0.05; done");
        int child = int.Parse(await worker.WaitForOutputAsync(_ => true, Deadline), provider: null);
        Assert.True(Signals.Send(worker.ProcessId, Signals.Terminate));
        await worker.WaitForErrorAsync(line => line.StartsWith("stopping", StringComparison.Ordinal), Deadline);
        await queue.Until("ready", 1);
        Assert.True(Signals.Send(child, Signals.Terminate));
        Assert.Equal(130, await worker.WaitForExitAsync(Deadline));
        Assert.Equal(["b ready 0"], await queue.Peek());
    }

    private ProgramRun Start(CliQueue queue, string drainTimeout, string script) => ProgramRun.Start(
        "setsid",
        [
            "env", "--default-signal=INT", CliBroker.ProgramPath, "queue", "work", queue.Name, "--drain-timeout", drainTimeout,
            "--", "sh", "-c", script,
        ],
        broker.Environment);
}
