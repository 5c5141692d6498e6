using LogBroker.Client;

namespace LogBroker.Features.Tests.Handling;

/// <summary>A handler passed over records that were deleted unread, and left only a line in its log.</summary>
[Guarantee("Consumers see committed records in order")]
public sealed class HandlerGapTests(HandlerBroker broker) : IClassFixture<HandlerBroker>
{
    private LogBrokerClient Client => broker.Client;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_handler_writes_one_dead_letter_for_a_gap_and_continues(bool isExactlyOnce)
    {
        string topic = await GroupBeforeGapAsync();
        await using var handler = new RunningHandler(broker, topic, RunningHandler.Succeed, new() { ExactlyOnce = isExactlyOnce });
        await broker.UntilCommittedAsync(topic, 5);
        await handler.StopAsync();

        Assert.Equal(["e"], handler.Done);
        DeadLetter letter = DeadLetter.From(Assert.Single(await broker.ReadAsync(topic + ".dead", atLeast: 1)).Headers)!;
        Assert.Equal((topic, topic, 1, 4), (letter.Topic, letter.Group, letter.Offset, letter.DeletedUntil));
    }

    [Fact]
    public async Task The_dead_letter_of_a_gap_is_listed_but_not_replayed()
    {
        string topic = await GroupBeforeGapAsync();
        await using var handler = new RunningHandler(broker, topic, (_, _) => RunningHandler.FailIf(true));
        await broker.UntilCommittedAsync(topic, 5);

        // Version 0.6.0 replays only records with this header.
        Assert.Null((await broker.ReadAsync(topic + ".dead"))[0].Headers.GetText("dead-letter.timestamp"));
        CliRun list = (await broker.CliAsync("dead-letter", "list", topic, "-g", topic, "-o", "jsonl")).MustSucceed();
        Assert.Contains("offsets 1 to 3", list.Output);
        Assert.Equal(1, await Client.ReadDeadLettersAsync(topic, topic).CountAsync());
        List<string> replayed = [];
        Assert.Equal(new ReplayResult(1, 0), await ReplayAsync(topic, replayed));
        Assert.Equal(["e"], replayed);
    }

    [Theory]
    [InlineData(FailurePolicy.KeepTrying)]
    [InlineData(FailurePolicy.DeadLetter)]
    public async Task Without_a_dead_letter_the_handler_ends_with_the_error_once(FailurePolicy policy)
    {
        string topic = await GroupBeforeGapAsync();

        // A compacted topic refuses a record without a key.
        await Client.Topics.CreateAsync(topic + ".dead", t => t.Config["cleanup.policy"] = "compact");
        var options = new HandlerOptions { OnFailure = policy };
        await using var ended = new RunningHandler(broker, topic, RunningHandler.Succeed, options);
        var gap = await Assert.ThrowsAsync<RecordsDeletedException>(() => ended.Running);
        Assert.Equal((1, 4), (gap.FirstOffset, gap.NextOffset));
        Assert.Equal(policy == FailurePolicy.DeadLetter, gap.InnerException is LogBrokerException);
        Assert.Empty(ended.Begun);

        await using var restarted = new RunningHandler(broker, topic, RunningHandler.Succeed, options);
        await broker.UntilCommittedAsync(topic, 5);
        Assert.Equal(["e"], restarted.Done);
    }

    [Fact]
    public async Task A_handler_that_allows_gaps_writes_no_dead_letter()
    {
        string topic = await GroupBeforeGapAsync();
        await using var handler = new RunningHandler(
            broker, topic, RunningHandler.Succeed, change: consumer => consumer with { Read = new() { AllowGaps = true } });
        await broker.UntilCommittedAsync(topic, 5);

        Assert.Contains(handler.Logged, line => line.Id == 301);
        await Assert.ThrowsAsync<LogBrokerException>(() => Client.Topics.GetAsync(topic + ".dead"));
    }

    [Fact]
    public async Task A_replay_that_misses_dead_letters_replays_the_others_writes_none_and_throws_once()
    {
        string topic = await broker.TopicAsync(1, "a1");
        await using var handler = new RunningHandler(broker, topic, (_, _) => RunningHandler.FailIf(true));
        await broker.UntilCommittedAsync(topic, 1);
        List<string> replayed = [];
        await ReplayAsync(topic, replayed);
        await broker.WriteAsync(topic, "a2", "a3");
        await broker.UntilCommittedAsync(topic, 3);
        await Client.Topics.DeleteRecordsAsync(topic + ".dead", new Dictionary<int, long> { [0] = 2 });

        var gap = await Assert.ThrowsAsync<RecordsDeletedException>(() => ReplayAsync(topic, replayed));
        Assert.Equal((topic + ".dead", 1, 2), (gap.Topic, gap.FirstOffset, gap.NextOffset));
        Assert.Equal(new ReplayResult(0, 0), await ReplayAsync(topic, replayed));
        Assert.Equal(["a1", "a3"], replayed);
        Assert.Single(await broker.ReadAsync(topic + ".dead"));
    }

    private Task<ReplayResult> ReplayAsync(string topic, List<string> replayed) => Client.ReplayDeadLettersAsync<string, string>(
        topic,
        topic,
        (record, _) =>
        {
            replayed.Add(record.Value);
            return Task.CompletedTask;
        });

    /// <summary>A topic that has only "e" left, at offset 4. The group of its name has committed offset 1.</summary>
    private async Task<string> GroupBeforeGapAsync()
    {
        string topic = await broker.TopicAsync(1, "a", "b", "c", "d", "e");
        await (await Client.Groups.PlanResetAsync(topic, Position.At(1), [topic])).ApplyAsync();
        await Client.Topics.DeleteRecordsAsync(topic, new Dictionary<int, long> { [0] = 4 });
        return topic;
    }
}
