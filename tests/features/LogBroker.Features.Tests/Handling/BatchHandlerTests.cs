using System.Collections.Concurrent;
using LogBroker.Client;

namespace LogBroker.Features.Tests.Handling;

public sealed class BatchHandlerTests(HandlerBroker broker) : IClassFixture<HandlerBroker>
{
    private static readonly HandlerOptions FullBatches = RunningHandler.Quick with { BatchSize = 100, BatchWait = TimeSpan.FromHours(1) };

    private readonly ConcurrentQueue<int[]> _calls = new();

    [Theory]
    [InlineData(1000, 100)]
    [InlineData(20, 20)]
    public async Task A_batch_starts_when_it_is_full_or_nothing_more_can_be_read(int pendingMax, int size)
    {
        await HandleAsync(await NumbersAsync(300), 300, FullBatches with { PendingRecordsMax = pendingMax }, _ => Task.CompletedTask);
        Assert.Equal(Enumerable.Range(0, 300).Chunk(size), _calls);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(37)]
    [InlineData(99)]
    public async Task Only_the_bad_record_of_a_batch_is_retried_and_dead_lettered(int bad)
    {
        string topic = await NumbersAsync(100);
        await HandleAsync(topic, 100, FullBatches, batch => RunningHandler.FailIf(batch.Contains(bad)));

        Assert.Equal(Enumerable.Range(0, 100).Except([bad]), _calls.Where(batch => !batch.Contains(bad)).SelectMany(batch => batch));
        DeadLetter letter = DeadLetter.From(Assert.Single(await broker.ReadAsync(topic + ".dead")).Headers)!;
        Assert.Equal((bad, 3), (letter.Offset, letter.Attempts));
        Assert.InRange(_calls.Count, 5, 15);
    }

    [Fact]
    public async Task An_unreadable_record_is_left_out_and_a_short_outage_loses_nothing()
    {
        string topic = await NumbersAsync(50);
        await broker.WriteAsync(topic, "no number");
        await broker.Producer.For<int, int>(topic).ProduceAsync(50, 50);
        await HandleAsync(topic, 52, FullBatches with { BatchSize = 52 }, _ => RunningHandler.FailIf(_calls.Count <= 8));

        Assert.Equal(Enumerable.Range(0, 51), _calls.Skip(8).SelectMany(batch => batch));
        Assert.Equal(50, DeadLetter.From(Assert.Single(await broker.ReadAsync(topic + ".dead")).Headers)!.Offset);
    }

    [Fact]
    public async Task Exactly_once_drops_what_a_failed_batch_has_written()
    {
        string target = await broker.TopicAsync(1);
        await HandleAsync(await NumbersAsync(100), 100, RunningHandler.Quick with { ExactlyOnce = true }, async batch =>
        {
            foreach (int number in batch)
            {
                await broker.Producer.For<int, int>(target).EnqueueAsync(number, number);
                await RunningHandler.FailIf(number == 60);
            }
        });

        await broker.ReadAsync(target, atLeast: 99);
        var written = broker.Client.ReadAsync<int, int>(target, Position.Start, Position.End).Select(r => r.Value);
        Assert.Equal(Enumerable.Range(0, 100).Except([60]), await written.ToListAsync());
    }

    [Fact]
    public async Task A_stop_leaves_a_batch_that_is_still_filling_to_the_next_owner()
    {
        string topic = await NumbersAsync(150);
        await HandleAsync(topic, 100, FullBatches, _ => Task.CompletedTask);
        Assert.Single(_calls);
        await HandleAsync(topic, 150, RunningHandler.Quick, _ => Task.CompletedTask);
        Assert.Equal(Enumerable.Range(0, 150), _calls.SelectMany(batch => batch));
    }

    private async Task<string> NumbersAsync(int count)
    {
        string topic = await broker.TopicAsync(1);
        var producer = broker.Producer.For<int, int>(topic);
        for (int i = 0; i < count; i++)
        {
            await producer.EnqueueAsync(i, i);
        }

        await producer.FlushAsync();
        return topic;
    }

    private async Task HandleAsync(string topic, long untilCommitted, HandlerOptions options, Func<int[], Task> handle)
    {
        using var stop = new CancellationTokenSource();
        Task running = broker.Client.HandleBatchesAsync<Nothing, int>(
            new ConsumerOptions { GroupId = topic, Topics = [topic], CommitInterval = TimeSpan.FromMilliseconds(20) },
            (records, _) =>
            {
                int[] batch = [.. records.Select(r => r.Value)];
                _calls.Enqueue(batch);
                return handle(batch);
            },
            options,
            cancellationToken: stop.Token);
        await broker.UntilCommittedAsync(topic, untilCommitted);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }
}
