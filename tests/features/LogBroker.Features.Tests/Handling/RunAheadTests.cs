using System.Collections.Concurrent;
using LogBroker.Client;
using static LogBroker.Features.Tests.Handling.RunningHandler;

namespace LogBroker.Features.Tests.Handling;

/// <summary>A key's calls while the output of an earlier one is not acknowledged. A serializer holds that output back.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class RunAheadTests(HandlerBroker broker) : IAsyncDisposable
{
    private readonly HangingSerializer _firstOutput = new();
    private readonly Producer _output = broker.Client.CreateProducer();

    private static HandlerOptions NoDrain => Quick with { DrainTimeout = TimeSpan.Zero };

    public ValueTask DisposeAsync() => _output.DisposeAsync();

    [Fact]
    public async Task Calls_go_on_and_their_records_are_finished_in_order_when_the_output_is_acknowledged()
    {
        (string from, string to) = (await broker.TopicAsync(1, "a1", "a2"), await broker.TopicAsync(1));
        await using var handler = new RunningHandler(broker, from, (value, stop) => value == "a4" ? Hang(stop) : Write(to, value), NoDrain);
        await Wait.UntilAsync(() => handler.Done.Count == 2);
        await broker.WriteAsync(from, "a3", "a4");
        await Wait.UntilAsync(() => handler.Begun.Count == 4);
        Assert.True(await broker.CommittedAsync(from) < 1);

        _firstOutput.Result.SetResult(true);
        await broker.UntilCommittedAsync(from, 3);
        Assert.Equal(["a1", "a2", "a3", "a4"], handler.Begun);
    }

    [Fact]
    public async Task A_refused_output_repeats_the_later_calls_one_acknowledgement_at_a_time()
    {
        (string from, string to) = (await broker.TopicAsync(1, "a1", "a2", "a3"), await broker.TopicAsync(1));
        int calls = 0;
        var written = new ConcurrentQueue<int>();
        await using var handler = new RunningHandler(broker, from, async (value, _) =>
        {
            if (++calls > 3)
            {
                written.Enqueue((await broker.ReadAsync(to)).Count);
            }

            await Write(to, calls == 4 ? "a1 again" : value);
        });
        await Wait.UntilAsync(() => handler.Done.Count == 3);
        _firstOutput.Result.SetException(new InvalidDataException("refused"));
        await broker.UntilCommittedAsync(from, 3);

        Assert.Equal(["a1", "a2", "a3", "a1", "a2", "a3"], handler.Begun);
        Assert.Equal([2, 3, 4], written);
    }

    [Fact]
    public async Task A_call_that_throws_starts_no_further_call_and_repeats_no_earlier_one()
    {
        (string from, string to) = (await broker.TopicAsync(1, "a1", "a2", "a3"), await broker.TopicAsync(1));
        await using var handler = new RunningHandler(broker, from, (value, _) => value == "a2" ? FailIf(true) : Write(to, value));
        await Wait.UntilAsync(() => handler.Begun.Count == 2);
        _firstOutput.Result.SetResult(true);
        await broker.UntilCommittedAsync(from, 3);

        Assert.Equal(["a1", "a2", "a2", "a2", "a3"], handler.Begun);
    }

    [Fact]
    public async Task A_stop_leaves_the_records_that_ran_ahead_to_the_next_handler()
    {
        (string from, string to) = (await broker.TopicAsync(1, "a1", "a2", "a3"), await broker.TopicAsync(1));
        await using (var first = new RunningHandler(broker, from, (v, _) => v == "a1" ? Write(to, v) : Task.CompletedTask, NoDrain))
        {
            await Wait.UntilAsync(() => first.Done.Count == 3);
            await first.StopAsync();
        }

        _firstOutput.Result.SetResult(true);
        await using var next = new RunningHandler(broker, from, Succeed);
        await broker.UntilCommittedAsync(from, 3);
        Assert.Equal(["a1", "a2", "a3"], next.Begun);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_count_in_a_table_stays_right(bool refusesSome)
    {
        const int Records = 60;
        string from = await broker.TopicAsync(1, [.. Enumerable.Range(0, Records).Select(i => $"a{i}")]);
        await broker.Client.Topics.CreateAsync(from + "-counts", t => t.Config["cleanup.policy"] = "compact");
        Table<string, long> counts = broker.Producer.OpenTable<string, long>(from + "-counts");
        Producer<string?, long> output = broker.Producer.For<string?, long>(counts.Topic);
        HashSet<string> toRefuse = refusesSome ? ["a0", "a17", "a18", "a40"] : [];
        await using var handler = new RunningHandler(broker, from, async (value, stop) =>
        {
            long count = (await counts.GetAsync("a", new() { Linearizable = true }, stop)).Value;
            await output.EnqueueAsync(toRefuse.Remove(value) ? null : "a", count + 1, cancellationToken: stop);
        });
        await broker.UntilCommittedAsync(from, Records);

        Assert.Equal(Records, (await counts.GetAsync("a", new() { Linearizable = true })).Value);
    }

    /// <summary>Starts a write. That of a1 waits for its serializer, and the later ones of its topic wait behind it.</summary>
    private Task Write(string topic, string value)
    {
        ISerializer<string> values = value == "a1" ? _firstOutput : Serde.String;
        return Task.FromResult(_output.For(topic, Serde.String, values).ProduceAsync(value, value));
    }
}
