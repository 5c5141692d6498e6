using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Features.Tests.Handling;
using static LogBroker.Features.Tests.Queues.TestQueues;

namespace LogBroker.Features.Tests.Queues;

[Collection(nameof(TestQueues))]
public sealed class QueueAdminTests(HandlerBroker broker)
{
    private QueuesAdmin Queues => broker.Client.Queues;

    [Fact]
    public async Task A_queue_is_created_changed_reset_and_deleted()
    {
        (string queue, string other) = (await broker.TopicAsync(1, "a", "b", "c"), await broker.TopicAsync(2));
        Assert.Equal(queue + ".dead", (await Queues.CreateAsync(queue, [queue], validateOnly: true)).DeadLetterTopic);
        await FailsAsync(ErrorCode.UnknownQueue, queue, Queues.GetAsync(queue));
        await Queues.CreateAsync(queue, [queue]);
        QueueDefinition changed = await Queues.UpdateAsync(
            queue, new() { AddTopics = [other], Set = Setting(QueueSetting.Attempts, "9"), Unset = [QueueSetting.LockMs] });
        Assert.Equal([queue, other], changed.Topics);
        Assert.Contains(new QueueSetting(QueueSetting.Attempts, "9", IsDefault: false), changed.Settings);
        Assert.Contains(new QueueSetting(QueueSetting.LockMs, "30000", IsDefault: true), changed.Settings);

        Assert.Equal([3, 0, 0], (await Queues.ResetAsync(queue, Position.End, validateOnly: true)).Select(start => start.Offset));
        await broker.Client.UntilAsync(queue, c => c.Ready == 3);
        await Queues.ResetAsync(queue, Position.At(2), queue, [0]);
        await broker.Client.UntilAsync(queue, c => c.Ready == 1);
        QueueDescription listed = await Queues.DescribeAllAsync().SingleAsync(q => q.Name == queue);
        Assert.Single(listed.Partitions, p => p is { Start: 2, End: 3, BlockedBy: QueueBlockReason.NoWorker });

        await Queues.DeleteAsync(queue, validateOnly: true);
        await Queues.DeleteAsync(queue);
        await FailsAsync(ErrorCode.UnknownQueue, queue, Queues.DescribeAsync(queue));
    }

    [Fact]
    public async Task Bad_input_is_named_and_changes_nothing()
    {
        string q = await broker.QueueAsync("a");
        QueueDefinition before = await Queues.GetAsync(q);
        await FailsAsync(ErrorCode.QueueAlreadyExists, q, Queues.CreateAsync(q, [q]));
        await FailsAsync(ErrorCode.InvalidArgument, "at least one", Queues.CreateAsync("bad", []));
        await FailsAsync(ErrorCode.UnknownTopicOrPartition, "absent", Queues.CreateAsync("bad", ["absent"]));
        await FailsAsync(ErrorCode.InvalidConfig, "did you mean queue.order", Queues.CreateAsync("bad", [q], Setting("queue.ordr", "key")));
        await FailsAsync(ErrorCode.InvalidConfig, "1000 to", Queues.UpdateAsync(q, new() { Set = Setting(QueueSetting.LockMs, "5") }));
        await FailsAsync(ErrorCode.InvalidArgument, "only one", Queues.UpdateAsync(q, new() { Set = Setting("k", "1"), Unset = ["k"] }));
        await FailsAsync(ErrorCode.OffsetOutOfRange, "99", Queues.ResetAsync(q, Position.At(99)));
        await FailsAsync(ErrorCode.InvalidArgument, "more than once", Queues.ResetAsync(q, Position.End, q, [0, 0]));
        await FailsAsync(ErrorCode.UnknownTopicOrPartition, "-1", Queues.ResetAsync(q, Position.End, q, [0, -1]));
        await FailsAsync(ErrorCode.UnknownTopicOrPartition, "7", Queues.ListEntriesAsync(q, q, 7));
        await FailsAsync(ErrorCode.InvalidArgument, "max_entries", Queues.ListEntriesAsync(q, q, 0, entriesMax: 10_001));
        await FailsAsync(ErrorCode.InvalidArgument, "offsets -1", Queues.RedriveOffsetsAsync(q, q, 0, [-1]));
        await FailsAsync(ErrorCode.LimitExceeded, "10000", Queues.RedriveOffsetsAsync(q, q, 0, new long[10_001]));
        await FailsAsync(ErrorCode.UnknownQueue, "bad", Queues.RedriveAsync("bad"));
        Assert.Equal(before.Settings, (await Queues.GetAsync(q)).Settings);
        await broker.Client.UntilAsync(q, c => c.Ready == 1);
    }

    [Fact]
    public async Task A_redrive_of_chosen_dead_letters_leaves_the_others_and_none_is_repeated()
    {
        string queue = await DeadQueueAsync("a0", "a1", "a2", "a3");
        await using var worker = new RunningHandler(broker.Server, queue, (call, _) => RunningHandler.FailIf(call[1] == '3'));
        Assert.Equal(new RedriveResult(1, 0, 0, 0), await Queues.RedriveAsync(queue, new() { Filter = dead => dead.Letter.Offset == 1 }));
        Assert.Equal([0, 2, 3], await PendingAsync(queue));
        Assert.Equal(new RedriveResult(3, 0, 0, 0), await Queues.RedriveAsync(queue));
        await broker.Client.UntilAsync(queue, c => c is { Accepted: 3, Dead: 5, Unfinished: 0 });
        await worker.StopAsync();

        Assert.Equal([3], await PendingAsync(queue));
        Assert.Equal(new RedriveResult(1, 0, 0, 0), await Queues.RedriveAsync(queue));
        Assert.Equal(new RedriveResult(0, 0, 0, 0), await Queues.RedriveAsync(queue));
        Assert.Equal(["a0/1", "a1/1", "a2/1"], worker.Done.Order());
        Assert.Equal(4, (await broker.ReadAsync(queue)).Count);
    }

    [Fact]
    public async Task A_dead_letter_whose_original_is_gone_stays_until_it_is_copied()
    {
        string queue = await DeadQueueAsync("a0", "a1");
        await broker.Client.Topics.DeleteRecordsAsync(queue, new Dictionary<int, long> { [0] = 1 });
        Assert.Equal(new RedriveResult(1, 0, 0, 1), await Queues.RedriveAsync(queue));
        Assert.Equal(new RedriveResult(0, 1, 0, 0), await Queues.RedriveAsync(queue, new() { Copy = true }));
        Assert.Empty(await PendingAsync(queue));
        ConsumedRecord copy = (await broker.ReadAsync(queue))[^1];
        Assert.Equal("a0"u8, copy.Value!.Value.Span);
        Assert.Equal([ExpiresAtHeader.Key], copy.Headers.Select(header => header.Key));
    }

    [Theory]
    [InlineData("compact")]
    [InlineData("compact,delete")]
    public async Task A_dead_letter_is_not_copied_to_a_compacted_topic(string policy)
    {
        string queue = $"addresses-{policy.Length}";
        await broker.Client.Topics.CreateAsync(queue, topic =>
        {
            topic.Partitions = 1;
            topic.Config["cleanup.policy"] = policy;
        });
        await using var producer = broker.Client.CreateProducer<string, string>(queue);
        await producer.ProduceAsync("ada", "Old Street");
        await RejectAsync(await broker.Client.QueueAsync(queue), 1);
        await broker.Client.Topics.DeleteAsync(queue);
        await broker.Client.Topics.CreateAsync(queue, topic => topic.Config["cleanup.policy"] = policy);
        await Queues.UpdateAsync(queue, new() { AddTopics = [queue] });

        var skipped = new RedriveResult(0, 0, 0, 1) { GoneFromCompactedTopics = 1 };
        Assert.Equal(skipped, await Queues.RedriveAsync(queue, new() { Copy = true }));
        Assert.Empty(await broker.ReadAsync(queue));
        Assert.Single(await PendingAsync(queue));
    }

    [Fact]
    public async Task A_redrive_does_not_mistake_a_record_of_a_recreated_topic_for_the_original()
    {
        string queue = await DeadQueueAsync("old");
        await broker.Client.Topics.DeleteAsync(queue);
        await broker.Client.Topics.CreateAsync(queue, t => t.Partitions = 1);
        await using var producer = broker.Client.CreateProducer<string, string>(queue);
        await producer.ProduceAsync("n", "new");
        await using var worker = new RunningHandler(broker.Server, queue, RunningHandler.Succeed);
        await broker.Client.UntilAsync(queue, c => c.Accepted == 1);
        Assert.Equal(new RedriveResult(0, 0, 0, 1), await Queues.RedriveAsync(queue));
    }

    [Fact]
    public async Task A_dead_letter_without_its_value_is_not_copied_as_a_tombstone()
    {
        string queue = await broker.QueueAsync("a");
        await Queues.UpdateAsync(queue, new() { Set = Setting("errors.deadletterqueue.copy.record.enable", "false") });
        await RejectAsync(queue, 1);
        await broker.Client.Topics.DeleteRecordsAsync(queue, new Dictionary<int, long> { [0] = 1 });
        Assert.Equal(new RedriveResult(0, 0, 0, 1), await Queues.RedriveAsync(queue, new() { Copy = true }));
    }

    [HeavyFact]
    [Trait(TestTraits.Category, TestTraits.Long)]
    public async Task Lists_and_redrives_span_several_requests()
    {
        string topic = await broker.TopicAsync(3, [.. Enumerable.Range(0, 2_500).Select(i => $"{i % 10}")]);
        await RejectAsync(await broker.Client.QueueAsync(topic, order: "none"), 2_500);
        Assert.Equal(1_250, (await Queues.RedriveAsync(topic, new() { Filter = dead => dead.Record.Offset % 2 == 1 })).Redriven);
        Assert.Equal(new RedriveResult(1_250, 0, 0, 0), await Queues.RedriveAsync(topic));

        string[] names = [.. Enumerable.Range(100, 210).Select(i => $"~{i}")];
        await Assert.AllAsync(names, name => Queues.CreateAsync(name, [topic]));
        Assert.Equal(names, await Queues.ListAsync().Select(q => q.Name).Where(name => name[0] == '~').ToArrayAsync());
    }

    private static Dictionary<string, string> Setting(string key, string value) => new() { [key] = value };

    private ValueTask<List<long>> PendingAsync(string queue) =>
        Queues.ReadDeadLettersAsync(queue).Select(d => d.Letter.Offset).ToListAsync();

    private async Task<string> DeadQueueAsync(params string[] values) => await RejectAsync(await broker.QueueAsync(values), values.Length);

    private async Task<string> RejectAsync(string queue, int records)
    {
        HandlerOptions options = RunningHandler.Quick with { IsRetriable = _ => false };
        await using var worker = new RunningHandler(broker.Server, queue, (_, _) => RunningHandler.FailIf(true), options);
        await broker.Client.UntilAsync(queue, c => c.Dead == records && c.Unfinished == 0);
        return queue;
    }
}
