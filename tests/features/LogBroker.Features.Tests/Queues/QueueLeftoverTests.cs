using LogBroker.Client;
using LogBroker.Features.Tests.Handling;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Queues;

/// <summary>Commands say which records they have left out: of an earlier queue, after an open transaction, or not examined yet.</summary>
[Collection(nameof(TestQueues))]
public sealed class QueueLeftoverTests(HandlerBroker broker)
{
    private QueuesAdmin Queues => broker.Client.Queues;

    [Fact]
    public async Task A_queue_that_is_created_again_redrives_the_old_ones_letters_only_on_request()
    {
        string queue = await broker.QueueAsync("old");
        await RejectOneAsync(queue);
        await Queues.DeleteAsync(queue);
        await Queues.CreateAsync(queue, [queue], new Dictionary<string, string> { ["share.auto.offset.reset"] = "latest" });
        await broker.WriteAsync(queue, "new");
        await RejectOneAsync(queue);
        await Queues.ResetAsync(queue, Position.End);

        Assert.Equal(1, (await Queues.ReadDeadLettersAsync(queue).SingleAsync()).Letter.Offset);
        CliRun peek = (await broker.CliAsync("queue", "peek", queue, "--dead")).MustSucceed();
        Assert.DoesNotContain("old", peek.Output, StringComparison.Ordinal);
        Assert.Matches("skipped 1 dead letter .* --include-earlier", peek.Error);
        Assert.Equal(new RedriveResult(1, 0, 0, 0) { OfEarlierQueues = 1 }, await Queues.RedriveAsync(queue));
        Assert.Matches("skipped 1 dead letter", (await broker.CliAsync("queue", "redrive", queue, "--yes")).MustSucceed().Error);

        Assert.True((await Queues.ReadDeadLettersAsync(queue, includeEarlierQueues: true).SingleAsync()).IsOfEarlierQueue);
        (await broker.CliAsync("queue", "redrive", queue, "--include-earlier", "--yes")).MustSucceed();
        await broker.Client.UntilAsync(queue, c => c.Unfinished == 2);
    }

    [Fact]
    public async Task A_letter_without_the_id_of_its_queue_stays_the_queues()
    {
        string queue = await broker.QueueAsync("a");
        await RejectOneAsync(queue);
        ConsumedRecord letter = (await Queues.ReadDeadLettersAsync(queue).SingleAsync()).Record;
        RecordHeader[] withoutId = [.. letter.Headers.Where(header => header.Key != QueueIdHeader.Key)];
        await broker.Producer.ProduceAsync(letter.Topic, new ProducerRecord(letter.Key, letter.Value) { Headers = withoutId });
        await Queues.DeleteAsync(queue);
        await Queues.CreateAsync(queue, [queue]);
        Assert.Equal(1, (await Queues.ReadDeadLettersAsync(queue).SingleAsync()).Record.Offset);
    }

    [Fact]
    public async Task A_reset_to_the_end_beside_an_open_transaction_says_what_it_leaves()
    {
        string queue = await broker.QueueAsync("a");
        await using TransactionalProducer producer = broker.Client.CreateTransactionalProducer(queue);
        await using Transaction open = await producer.BeginAsync();
        await open.EnqueueAsync(queue, "b", "b");
        await open.FlushAsync();
        await broker.WriteAsync(queue, "c");
        await broker.Client.UntilAsync(queue, _ => true);
        CliRun run = (await broker.CliAsync("queue", "reset", queue, "--to", "end", "--apply")).MustSucceed();
        Assert.Contains($"leaves up to 2 records in {queue}/0, because a transaction is open", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Describe_shows_the_ready_records_that_a_filter_has_not_examined()
    {
        string queue = await broker.TopicAsync(1, "a", "b");
        (await broker.CliAsync("queue", "create", queue, "--filter", "key = a")).MustSucceed();
        await broker.Client.UntilAsync(queue, c => c is { Ready: 2, Unexamined: 2 });
        Assert.Contains("\nunexamined\t2\n", (await broker.CliAsync("queue", "describe", queue)).Output, StringComparison.Ordinal);
    }

    private async Task RejectOneAsync(string queue)
    {
        await using var worker = new RunningHandler(
            broker.Server, queue, (_, _) => RunningHandler.FailIf(true), RunningHandler.Quick with { IsRetriable = _ => false });
        await broker.Client.UntilAsync(queue, c => c is { Dead: 1, Unfinished: 0 });
    }
}
