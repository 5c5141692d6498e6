using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;
using static LogBroker.Features.Tests.Handling.RunningHandler;

namespace LogBroker.Features.Tests.Handling;

/// <summary>Records that fail permanently go to the dead-letter topic.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class DeadLetterTests(HandlerBroker broker)
{
    [Fact]
    public async Task A_dead_letter_keeps_its_bytes_origin_and_reason_and_does_not_grow_by_failing_again()
    {
        string topic = await broker.TopicAsync(1, "a0");
        DateTimeOffset time = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() - 60);
        await broker.Producer.For<string, string>(topic).ProduceAsync("a", "a1", timestamp: time, headers: [new("tenant", [7])]);
        await broker.WriteAsync(topic, "a2");
        await using var handler = new RunningHandler(broker, topic, (v, _) => FailIf(v == "a1"));
        await broker.UntilCommittedAsync(topic, 3);
        Assert.Equal(["a0", "a1", "a1", "a1", "a2"], handler.Begun);

        ConsumedRecord dead = Assert.Single(await broker.ReadAsync(topic + ".dead"));
        Assert.Equal(("a", "a1", "tenant"), (Text(dead.Key), Text(dead.Value), dead.Headers[0].Key));
        DeadLetter letter = DeadLetter.From(dead.Headers)!;
        Assert.Equal(new(topic, 0, 1, time, topic, 3, "System.IO.InvalidDataException", "out of stock", letter.Details), letter);
        Assert.Contains(nameof(FailIf), letter.Details, StringComparison.Ordinal);
        Assert.Null(DeadLetter.From([dead.Headers[0]]));

        await using var again = new RunningHandler(
            broker, topic + ".dead", (_, _) => FailIf(true), Quick with { IsRetriable = _ => false });
        await broker.UntilCommittedAsync(topic + ".dead", 1);
        ConsumedRecord twice = Assert.Single(await broker.ReadAsync(topic + ".dead.dead"));
        Assert.Equal((dead.Headers.Count, 1), (twice.Headers.Count, DeadLetter.From(twice.Headers)!.Attempts));
    }

    [Fact]
    public async Task A_record_is_not_committed_before_its_dead_letter_is_acknowledged()
    {
        string topic = await broker.TopicAsync(1, "a0", "a1", "a2");
        await broker.Client.Topics.CreateAsync(topic + ".dead", t => t.Config["max.message.bytes"] = "100");
        await using var handler = new RunningHandler(broker, topic, (v, _) => FailIf(v == "a1"), Quick with { Attempts = 1 });
        await Wait.UntilAsync(() => handler.Logged.Any(l => l.Id == 603 && l.Text.Contains("max.message.bytes", StringComparison.Ordinal)));
        await broker.UntilCommittedAsync(topic, 1);
        Assert.Equal(["a0", "a1"], handler.Begun);

        await broker.Client.Topics.DeleteAsync(topic + ".dead");
        await broker.UntilCommittedAsync(topic, 3);
        Assert.Equal("a1", Text(Assert.Single(await broker.ReadAsync(topic + ".dead")).Value));
    }

    [Theory]
    [InlineData(false, "a0,null,,null")]
    [InlineData(true, "a0,")]
    public async Task Tombstones_reach_the_handler_unless_they_are_skipped(bool skips, string expected)
    {
        string topic = await broker.TopicAsync(1, "a0");
        foreach (string? value in (string?[])[null, "", null])
        {
            await broker.Producer.For<string, string?>(topic).ProduceAsync("a", value);
        }

        await using var handler = new RunningHandler(broker, topic, Succeed, Quick with { SkipTombstones = skips });
        await broker.UntilCommittedAsync(topic, 4);
        Assert.Equal(expected, string.Join(',', handler.Done.Select(v => v ?? "null")));
    }

    [Fact]
    public async Task A_record_that_cannot_be_deserialized_is_dead_lettered_unchanged_without_retries()
    {
        string topic = await broker.TopicAsync(1);
        byte[] noText = [0xFF, 0xFE];
        await broker.Producer.ProduceAsync(topic, new ProducerRecord(noText));
        await broker.WriteAsync(topic, "a1");
        await using var handler = new RunningHandler(broker, topic, Succeed);
        await broker.UntilCommittedAsync(topic, 2);
        ConsumedRecord dead = Assert.Single(await broker.ReadAsync(topic + ".dead"));
        Assert.Equal(noText, dead.Value!.Value.ToArray());
        Assert.Null(dead.Key);
        Assert.Equal(0, DeadLetter.From(dead.Headers)!.Attempts);
        Assert.Equal(["a1"], handler.Begun);
    }

    // In other systems, a long failure reason has made a dead letter too large to be written.
    [Fact]
    public async Task The_largest_record_with_the_longest_reason_fits_in_a_dead_letter()
    {
        string topic = await broker.TopicAsync(1, new string('a', Limits.BatchBytesDefault - 100));
        await using var handler = new RunningHandler(
            broker, topic, (value, _) => throw new FormatException(value), Quick with { Attempts = 1 });
        await broker.UntilCommittedAsync(topic, 1);
        Assert.Equal(1000, DeadLetter.From(Assert.Single(await broker.ReadAsync(topic + ".dead")).Headers)!.Reason.Length);
    }

    [Fact]
    public async Task A_call_that_exceeds_the_attempt_timeout_fails()
    {
        string topic = await broker.TopicAsync(1, "a0");
        HandlerOptions options = Quick with { AttemptTimeout = TimeSpan.FromMilliseconds(5), DeadLetterTopic = topic + "-late" };
        await using var handler = new RunningHandler(broker, topic, (_, c) => Hang(c), options);
        await broker.UntilCommittedAsync(topic, 1);
        DeadLetter letter = DeadLetter.From(Assert.Single(await broker.ReadAsync(topic + "-late")).Headers)!;
        Assert.Equal(("System.TimeoutException", 3), (letter.ErrorType, letter.Attempts));
    }

    [Fact]
    public async Task An_exception_of_the_retry_filter_ends_the_handler_and_loses_nothing()
    {
        string topic = await broker.TopicAsync(1, "a0", "a1");
        await using var handler = new RunningHandler(
            broker, topic, (v, _) => FailIf(v == "a1"), Quick with { IsRetriable = _ => throw new FormatException() });
        await Assert.ThrowsAsync<FormatException>(() => handler.Running.WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.Equal(1, await broker.CommittedAsync(topic));
    }

    [Theory]
    [InlineData("orders", null, "orders")]
    [InlineData(null, "orders.*", null)]
    [InlineData(null, "orders.*", "orders-failed")]
    public void A_handler_that_would_read_its_own_dead_letters_is_refused(string? topic, string? regex, string? dead)
    {
        var consumer = new ConsumerOptions { GroupId = "billing", Topics = topic is null ? [] : [topic], TopicRegex = regex };
        var refused = Assert.Throws<ArgumentException>(() => new HandlerOptions { DeadLetterTopic = dead }.Validate(consumer));
        Assert.Contains("DeadLetterTopic", refused.Message, StringComparison.Ordinal);
    }

    private static string Text(ReadOnlyMemory<byte>? bytes) => Encoding.UTF8.GetString(bytes!.Value.Span);
}
