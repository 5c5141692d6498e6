using System.Collections.Concurrent;
using LogBroker.Client;
using static LogBroker.Features.Tests.Handling.RunningHandler;

namespace LogBroker.Features.Tests.Handling;

/// <summary>Pending records at a stop, at a rebalance, and when the membership is lost.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class HandlerRebalanceTests(HandlerBroker broker)
{
    [Fact]
    public async Task A_stop_finishes_all_records_up_to_the_last_started_one_and_starts_no_later_one()
    {
        string topic = await broker.TopicAsync(1, "a0", "a1", "b2", "a3");
        var gate = new TaskCompletionSource();
        await using var handler = new RunningHandler(broker, topic, (v, c) => v == "b2" ? Task.CompletedTask : gate.Task.WaitAsync(c));
        await Wait.UntilAsync(() => handler.Done.Contains("b2") && handler.Begun.Contains("a0"));
        Task stopping = handler.StopAsync();
        gate.SetResult();
        await stopping;
        Assert.Equal(["b2", "a0", "a1"], handler.Done);
        Assert.Equal(3, await broker.CommittedAsync(topic));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_call_that_a_stop_cancels_is_neither_done_nor_a_dead_letter(bool swallowsCancellation)
    {
        string topic = await broker.TopicAsync(1, "a0", "a1");
        await using var handler = new RunningHandler(
            broker,
            topic,
            (v, c) => v == "a0" ? Task.CompletedTask : swallowsCancellation ? Task.WhenAny(Hang(c)) : Hang(c),
            Quick with { Attempts = 1, DrainTimeout = TimeSpan.Zero });
        await Wait.UntilAsync(() => handler.Begun.Count == 2);
        await handler.StopAsync();
        Assert.Equal(1, await broker.CommittedAsync(topic));
        Assert.DoesNotContain(await broker.Client.Topics.ListAsync().ToListAsync(), t => t.Name == topic + ".dead");
    }

    [Fact]
    public async Task A_call_that_ignores_cancellation_is_abandoned_and_logged()
    {
        string topic = await broker.TopicAsync(1, "a0");
        await using var handler = new RunningHandler(
            broker, topic, (_, _) => Hang(CancellationToken.None), Quick with { DrainTimeout = TimeSpan.Zero });
        await Wait.UntilAsync(() => !handler.Begun.IsEmpty);
        await handler.StopAsync();
        Assert.Contains(handler.Logged, line => line.Id == 604);
        Assert.Equal(0, await broker.CommittedAsync(topic));
    }

    [Fact]
    public async Task A_member_at_its_pending_limit_releases_a_partition_with_a_failing_record()
    {
        string topic = await broker.TopicAsync(2, [.. "abcdefgh".Select(key => $"{key}0")]);
        await using var first = new RunningHandler(
            broker, topic, (_, _) => FailIf(true), new HandlerOptions { OnFailure = FailurePolicy.KeepTrying, PendingRecordsMax = 7 });
        await Wait.UntilAsync(() => first.Begun.Count >= 7);
        await using var second = new RunningHandler(broker, topic, Succeed);
        await Wait.UntilAsync(() => !second.Done.IsEmpty);
        await first.StopAsync();
        await broker.UntilCommittedAsync(topic, 8);
        Assert.Equal(8, second.Done.Count);
    }

    // Parallel consumers of other brokers have lost records when members came and went under load.
    [Fact]
    public async Task Each_record_is_handled_once_and_in_order_while_members_join_and_leave()
    {
        string topic = await broker.TopicAsync(4);
        var written = new List<string>();
        var handled = new ConcurrentQueue<string>();
        async Task HandleAsync(string value, CancellationToken cancellation)
        {
            await Wait.ForAsync(TimeSpan.FromMilliseconds(1), cancellation);
            handled.Enqueue(value);
        }

        HandlerOptions options = Quick with { DrainTimeout = TimeSpan.FromMinutes(1) };
        await using var steady = new RunningHandler(broker, topic, HandleAsync, options);
        for (int round = 0; round < 3; round++)
        {
            await using var guest = new RunningHandler(broker, topic, HandleAsync, options);
            while (guest.Done.IsEmpty)
            {
                Assert.InRange(written.Count, 0, 200_000);
                string[] more = [.. Enumerable.Range(written.Count, 200).Select(i => $"{(char)('a' + (i % 20))}{i}")];
                written.AddRange(more);
                await broker.WriteAsync(topic, more);
                await Wait.UntilAsync(() => !guest.Done.IsEmpty || written.Count - handled.Count < 100);
            }
        }

        await broker.UntilCommittedAsync(topic, written.Count);
        Assert.Equal(written.OrderBy(v => v[0]), handled.OrderBy(v => v[0]));
    }

    [Fact]
    public async Task A_lost_membership_cancels_the_calls_and_their_records_are_redelivered()
    {
        await using var own = new HandlerBroker();
        await own.InitializeAsync();
        string topic = await own.TopicAsync(1, "a0", "a1");
        int calls = 0;
        await using var handler = new RunningHandler(
            own,
            topic,
            (_, c) => Interlocked.Increment(ref calls) == 1 ? Hang(c) : Task.CompletedTask,
            change: o => o with { SessionTimeout = TimeSpan.FromSeconds(1) });
        await Wait.UntilAsync(() => !handler.Begun.IsEmpty);
        await own.Server.Nodes[0].RefuseConnectionsAsync();
        await Wait.UntilAsync(() => handler.Logged.Any(line => line.Id == 401));
        await own.Server.Nodes[0].AcceptConnectionsAsync();
        await own.UntilCommittedAsync(topic, 2);
        Assert.Equal(["a0", "a0"], handler.Begun.Take(2));
        Assert.Equal(["a0", "a1"], handler.Done.Distinct());
    }
}
