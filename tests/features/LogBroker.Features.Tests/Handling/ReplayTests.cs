using System.Collections.Concurrent;
using LogBroker.Client;
using static LogBroker.Features.Tests.Handling.RunningHandler;

namespace LogBroker.Features.Tests.Handling;

/// <summary>Dead letters that are handled again.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class ReplayTests(HandlerBroker broker)
{
    private readonly ConcurrentQueue<Record<string, string>> _seen = new();

    /// <summary>Billing read the whole dead-letter topic, and charged again an order that only shipping had failed on.</summary>
    [Fact]
    public async Task A_replay_delivers_the_dead_letters_of_one_group_and_topic_with_their_original_position()
    {
        string topic = await broker.TopicAsync(1, "piano", "cake", "cake", "tea");
        string other = await broker.TopicAsync(1, "refund");
        Assert.Equal(new(0, 0), await ReplayAsync(topic));
        await FailAsync(topic, topic + "-shipping", 4, v => v == "piano");
        await FailAsync(topic, topic, 4, v => v == "tea");
        await FailAsync(other, topic, 5, _ => true, topic + ".dead");
        await broker.WriteAsync(topic + ".dead", "no dead letter");

        Assert.Equal(new(1, 0), await ReplayAsync(topic));
        Record<string, string> tea = Assert.Single(_seen);
        Assert.Equal((topic, 3, "tea", (await broker.ReadAsync(topic))[3].Timestamp), (tea.Topic, tea.Offset, tea.Value, tea.Timestamp));
        Assert.Equal(1, await broker.Client.ReadDeadLettersAsync(other, topic, topic + ".dead").CountAsync());
    }

    [Fact]
    public async Task The_next_replay_delivers_only_records_that_failed_again_even_after_the_offsets_expired()
    {
        string topic = await DeadLettersAsync("a0", "a1", "a2");
        Assert.Equal(new(2, 1), await ReplayAsync(topic, v => FailIf(v == "a1")));
        await broker.Client.Groups.DeleteAsync($"{topic}:replay:{topic}");
        Assert.Equal(new(1, 0), await ReplayAsync(topic));
        Assert.Equal(new(0, 0), await ReplayAsync(topic));
        Assert.Equal([(0, 1), (1, 1), (1, 2), (1, 3), (2, 1), (1, 1)], _seen.Select(r => ((int)r.Offset, r.Attempt)));

        await broker.Client.Topics.DeleteAsync(topic + ".dead");
        await broker.WriteAsync(topic, "a3");
        await FailAsync(topic, topic, 4, _ => true);
        Assert.Equal(new(1, 0), await ReplayAsync(topic));
    }

    [Fact]
    public async Task A_stopped_replay_is_resumed_and_replays_that_run_together_share_the_work()
    {
        string topic = await DeadLettersAsync("a0", "a1", "a2", "a3");
        using var stop = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => ReplayAsync(topic, _ => stop.CancelAsync(), stop.Token));
        await broker.Client.Groups.DeleteAsync($"{topic}:replay:{topic}");
        Assert.Equal(3, (await Task.WhenAll(ReplayAsync(topic), ReplayAsync(topic))).Sum(r => r.Handled));
        Assert.Equal(["a0", "a1", "a2", "a3"], _seen.Select(r => r.Value));
    }

    [Fact]
    public async Task The_command_line_lists_and_replays_dead_letters()
    {
        string topic = await broker.TopicAsync(1, "piano", "cake", "tea");
        string[] replay = ["dead-letter", "replay", topic, "-g", topic, "-f", "%t %o %v"];
        Assert.Equal(3, (await broker.CliAsync(replay)).ExitCode);
        await FailAsync(topic, topic + "-shipping", 3, v => v == "piano");
        await FailAsync(topic, topic, 3, v => v == "tea");
        Assert.Matches($"^{topic}\t0\t2\t.*out of stock\n$", (await broker.CliAsync("dead-letter", "list", topic, "-g", topic)).Output);
        Assert.Equal(2, (await broker.CliAsync(replay)).ExitCode);
        Assert.Equal($"{topic} 2 tea\n", (await broker.CliAsync([.. replay, "--dry-run"])).MustSucceed().Output);
        Assert.Equal($"{topic} 2 tea\n", (await broker.CliAsync([.. replay, "--yes"])).MustSucceed().Output);
        Assert.Equal(new(0, 0), await ReplayAsync(topic));
    }

    private async Task<string> DeadLettersAsync(params string[] values)
    {
        string topic = await broker.TopicAsync(1, values);
        await FailAsync(topic, topic, values.Length, _ => true);
        return topic;
    }

    private async Task FailAsync(string topic, string group, long until, Func<string, bool> fails, string? deadLetterTopic = null)
    {
        await using var handler = new RunningHandler(
            broker, topic, (v, _) => FailIf(fails(v)), Quick with { DeadLetterTopic = deadLetterTopic }, c => c with { GroupId = group });
        await broker.UntilCommittedAsync(group, until);
    }

    private Task<ReplayResult> ReplayAsync(string topic, Func<string, Task>? handle = null, CancellationToken stop = default) =>
        broker.Client.ReplayDeadLettersAsync<string, string>(
            topic,
            topic,
            (record, _) =>
            {
                _seen.Enqueue(record);
                return handle?.Invoke(record.Value) ?? Task.CompletedTask;
            },
            Quick,
            cancellationToken: stop).WaitAsync(TimeSpan.FromMinutes(1), CancellationToken.None);
}
