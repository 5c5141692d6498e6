using System.Collections.Concurrent;
using LogBroker.Client;
using static LogBroker.Features.Tests.Handling.RunningHandler;

namespace LogBroker.Features.Tests.Handling;

/// <summary>The concurrency and ordering of handler calls, and the offsets that are committed meanwhile.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class HandlerOrderTests(HandlerBroker broker)
{
    [Fact]
    public async Task Nothing_is_committed_past_a_record_that_is_not_done()
    {
        string topic = await broker.TopicAsync(1, "a0", "b1", "c2", "b3", "a4");
        var gate = new TaskCompletionSource();
        await using var handler = new RunningHandler(broker, topic, (v, c) => v == "b1" ? gate.Task.WaitAsync(c) : Task.CompletedTask);
        await Wait.UntilAsync(() => handler.Done.Count == 3);
        await broker.UntilCommittedAsync(topic, 1);
        Assert.DoesNotContain("b3", handler.Begun);

        gate.SetResult();
        await broker.UntilCommittedAsync(topic, 5);
        Assert.Equal(["b1", "b3"], handler.Done.Skip(3));
    }

    [Theory]
    [InlineData(HandlingOrder.Key)]
    [InlineData(HandlingOrder.Partition)]
    public async Task The_order_holds_through_retries(HandlingOrder order)
    {
        string[] values = [.. Enumerable.Range(0, 300).Select(i => $"{(char)('a' + (i % 7))}{i}")];
        string topic = await broker.TopicAsync(1, values);
        var failed = new ConcurrentDictionary<string, bool>();
        HandlerOptions options = Quick with { Order = order, PendingRecordsMax = 50 };
        await using var handler = new RunningHandler(broker, topic, (v, _) => FailIf(v.EndsWith('3') && failed.TryAdd(v, true)), options);
        await broker.UntilCommittedAsync(topic, values.Length);
        Assert.Equal(30, failed.Count);
        Func<string, char> lane = order == HandlingOrder.Key ? v => v[0] : _ => '-';
        Assert.Equal(values.OrderBy(lane), handler.Done.OrderBy(lane));
    }

    [Fact]
    public async Task No_more_calls_run_than_the_concurrency_allows()
    {
        string topic = await broker.TopicAsync(1, [.. Enumerable.Range(0, 20).Select(i => $"a{i}")]);
        using var turns = new SemaphoreSlim(0);
        await using var handler = new RunningHandler(
            broker, topic, (_, c) => turns.WaitAsync(c), Quick with { Order = HandlingOrder.None, Concurrency = 3 });
        for (int done = 0; done < 20; done++)
        {
            await Wait.UntilAsync(() => handler.Begun.Count >= Math.Min(20, done + 3));
            Assert.Equal(Math.Min(20, done + 3), handler.Begun.Count);
            turns.Release();
        }

        await broker.UntilCommittedAsync(topic, 20);
    }

    [Theory]
    [InlineData(4, 1000)]
    [InlineData(1000, 12)]
    public async Task Reading_waits_while_too_much_is_pending(int recordsMax, long bytesMax)
    {
        string topic = await broker.TopicAsync(1, "a0", "b1", "c2", "d3", "e4", "f5");
        var gate = new TaskCompletionSource();
        Consumer? member = null;
        await using var handler = new RunningHandler(
            broker,
            topic,
            (_, c) => gate.Task.WaitAsync(c),
            Quick with { PendingRecordsMax = recordsMax, PendingBytesMax = bytesMax },
            o => o with { OnAssigned = (consumer, _, _) => new ValueTask(Task.FromResult(member = consumer)) });
        await Wait.UntilAsync(() => handler.Begun.Count >= 4);
        await broker.UntilCommittedAsync(topic, 0);
        Assert.Equal(4, member!.Assignment.Single().Position);
        gate.SetResult();
        await broker.UntilCommittedAsync(topic, 6);
    }

    [Fact]
    public async Task A_record_that_waits_for_its_retry_holds_up_neither_other_keys_nor_a_stop()
    {
        string topic = await broker.TopicAsync(1, "a0", "b1", "c2");
        var day = TimeSpan.FromDays(1);
        await using var handler = new RunningHandler(
            broker,
            topic,
            (v, _) => FailIf(v == "b1"),
            new HandlerOptions { Concurrency = 1, RetryBackoff = day, RetryBackoffMax = day, DrainTimeout = TimeSpan.FromMinutes(30) });
        await Wait.UntilAsync(() => handler.Done.Count == 2 && handler.Begun.Count == 3);
        await handler.StopAsync();
        Assert.Equal(1, await broker.CommittedAsync(topic));
    }

    /// <summary>The keys a and d go to different partitions. Whichever is read first cannot end before the other has begun.</summary>
    [Fact]
    public async Task The_backlog_of_one_partition_does_not_keep_another_waiting()
    {
        string topic = await broker.TopicAsync(2, [.. from key in "ad" from i in Enumerable.Range(0, 1_000) select $"{key}{i}"]);
        await using var handler = new RunningHandler(
            broker, topic, (v, c) => v[1..] == "900" ? Hang(c) : Wait.ForAsync(TimeSpan.FromMilliseconds(10), c),
            Quick with { Order = HandlingOrder.Partition, PendingRecordsMax = 50 });
        await Wait.UntilAsync(() => handler.Done.Contains("a5") && handler.Done.Contains("d5"));
    }

    [Fact]
    public async Task Retries_may_outlast_the_poll_interval()
    {
        string topic = await broker.TopicAsync(1, "a0", "a1", "a2");
        var interval = TimeSpan.FromSeconds(1);
        Task? outage = null;
        await using var handler = new RunningHandler(
            broker,
            topic,
            (_, _) => FailIf(!(outage ??= Wait.ForAsync(interval * 2.2)).IsCompleted),
            new HandlerOptions { OnFailure = FailurePolicy.KeepTrying, Attempts = 1, RetryBackoffMax = interval, PendingRecordsMax = 1 },
            o => o with { MaxPollInterval = interval });
        await broker.UntilCommittedAsync(topic, 3);
        Assert.Equal(["a0", "a1", "a2"], handler.Done);
        Assert.DoesNotContain(handler.Logged, line => line.Id == 406);
    }
}
