using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Features.Tests.Handling;
using LogBroker.Features.Tests.Mirroring;
using static LogBroker.Features.Tests.Filters.FilteredRecords;
using static LogBroker.Features.Tests.Queues.TestQueues;

namespace LogBroker.Features.Tests.Filters;

[Collection(nameof(FilteredRecords))]
[Guarantee("Consumers see committed records in order")]
public sealed class FilteredQueueTests(HandlerBroker broker)
{
    private LogBrokerClient Client => broker.Client;

    [Fact]
    public async Task Q24_Each_queue_of_a_topic_gets_its_matches_and_counts_the_others()
    {
        string topic = await broker.PaymentsAsync(1_000);
        ConcurrentBag<long> refunds = [], large = [];
        await using Running first = Work(topic, topic + "-refunds", Refunds, refunds);
        await using Running second = Work(topic, topic + "-large", "value.total >= 998", large);
        await Client.UntilAsync(topic + "-refunds", c => c is { Accepted: 100, Filtered: 900, Unfinished: 0 });
        await Client.UntilAsync(topic + "-large", c => c is { Accepted: 2, Filtered: 998, Unfinished: 0 });
        Assert.Equal(RefundOffsets(1_000), refunds.Order());
        Assert.Equal([998L, 999], large.Order());
    }

    /// <summary>nats-io/nats-server#7268: after a change of its filter, a consumer could not get the records that it had passed.</summary>
    [Fact]
    public async Task Q25_A_new_filter_applies_from_the_cursor_on_and_a_redrive_or_a_reset_reaches_earlier_records()
    {
        var site = new Site(broker.Server, Client);
        string topic = await broker.TopicAsync(1, "a1", "b1");
        await site.RunAsync($"queue create {topic} -t {topic} --filter key=a");
        Assert.DoesNotContain("b1", await site.RunAsync($"queue peek {topic}"));
        Assert.Equal("a1", await site.WorkAsync(topic, topic));

        await site.RunAsync($"queue alter {topic} --filter key=b --yes");
        await broker.WriteAsync(topic, "a2", "b2");
        Assert.Equal("b2", await site.WorkAsync(topic, topic));
        await Client.Queues.RedriveOffsetsAsync(topic, topic, 0, [2]);
        Assert.Equal("a2", await site.WorkAsync(topic, topic));
        await Client.Queues.ResetAsync(topic, Position.Start);
        Assert.Equal("b1 b2", await site.WorkAsync(topic, topic));
    }

    [Fact]
    public async Task Q26_A_record_is_matched_by_its_schema_and_one_with_an_unknown_schema_is_a_dead_letter()
    {
        var site = new Site(broker.Server, Client);
        string topic = await broker.TopicAsync(1);
        await Client.WriteAsync(topic, [new((byte[])[0, 0, 0, 9, 9, 1])]);
        await site.RegisterAsync($"{topic}-value", "Payment", "cents");
        await site.ProduceAsync($"{topic} --schema {topic}-value", """{"cents":5} {"cents":500}""");
        ConcurrentBag<long> large = [];
        await using Running worker = Work(topic, topic, "value.cents > 100", large);
        await Client.UntilAsync(topic, c => c is { Accepted: 1, Filtered: 1, Dead: 1, Unfinished: 0 });
        Assert.Equal([2L], large);
        DeadLetter letter = (await Client.Queues.ReadDeadLettersAsync(topic).SingleAsync()).Letter;
        Assert.Equal((0, "Undecodable"), (letter.Offset, letter.ErrorType));
        Assert.Contains("schema 2313", letter.Reason);

        // Without a dead-letter topic, the worker gets it.
        var settings = new Dictionary<string, string>
        {
            [QueueSetting.DeadLetterTopic] = "",
            [QueueSetting.Filter] = "value.cents > 100",
        };
        await Client.Queues.CreateAsync(topic + "-drops", [topic], settings);
        ConcurrentBag<long> all = [];
        await using Running other = Work(topic, topic + "-drops", "value.cents > 100", all);
        await Client.UntilAsync(topic + "-drops", c => c is { Accepted: 2, Filtered: 1, Unfinished: 0 });
        Assert.Equal([0L, 2L], all.Order());
    }

    [Fact]
    public async Task A_bad_filter_changes_nothing_and_a_worker_does_not_start_with_another_one()
    {
        string topic = await broker.QueueAsync();
        await FailsAsync(ErrorCode.InvalidConfig, "at character 9", SetAsync("key = a )"));
        await FailsAsync(ErrorCode.InvalidConfig, "on one line", SetAsync("a\nb"));
        await FailsAsync(ErrorCode.InvalidConfig, "at most 2048 bytes", SetAsync($"key = {new string('x', 2_048)}"));
        Assert.Null((await Client.Queues.GetAsync(topic)).Filter);

        await SetAsync($"key = {new string('x', 2_000)}");
        Task worker = Client.HandleQueueAsync<string, string>(topic, topic, (_, _) => Task.CompletedTask, new() { Filter = Refunds });
        await FailsAsync(ErrorCode.InvalidSubscription, "but the handler's Filter is", worker);

        Task SetAsync(string filter) =>
            Client.Queues.UpdateAsync(topic, new() { Set = new Dictionary<string, string> { [QueueSetting.Filter] = filter } });
    }

    private Running Work(string topic, string queue, string filter, ConcurrentBag<long> handled)
    {
        Task Handle(Record<byte[]?, byte[]> record, CancellationToken _)
        {
            handled.Add(record.Offset);
            return Task.CompletedTask;
        }

        return new Running(stop =>
            Client.HandleQueueAsync<byte[]?, byte[]>(topic, queue, Handle, new() { Filter = filter }, cancellationToken: stop));
    }
}
