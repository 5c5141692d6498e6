using LogBroker.Protocol.V1;
using LogBroker.Rpc;
using LogBroker.Features.Tests.Handling;
using Outcome = LogBroker.Protocol.V1.SettledPartition.Types.Outcome;

namespace LogBroker.Features.Tests.Queues;

/// <summary>Valid and invalid Work, Receive and Settle calls, as a client without the SDK sends them.</summary>
[Collection(nameof(TestQueues))]
public sealed class WorkProtocolTests(HandlerBroker broker)
{
    private const string AcceptFirst = "'settle':[{'topic':'TOPIC','ranges':[{'action':1}";

    [Fact]
    public async Task Only_the_worker_that_received_a_record_can_settle_it()
    {
        string queue = await broker.QueueAsync("a1", "b1", "c1");
        using RawWorker holder = Worker(queue), stranger = Worker(queue, "stranger");
        ReceivedRecord[] records = [.. await holder.ReceiveAsync(), .. await holder.ReceiveAsync()];
        Assert.Equal(
            [(0L, 1, "a", "a1"), (1L, 1, "b", "b1")],
            records.Select(r => (r.Offset, r.Attempt, r.Key.ToStringUtf8(), r.Value.ToStringUtf8())));
        Assert.Equal(Outcome.LockLost, await stranger.AcceptAsync(0));
        Assert.Equal(Outcome.NeverDelivered, await holder.AcceptAsync(99));
        Assert.Equal(Outcome.Done, await holder.AcceptAsync(0));
        Assert.Equal(Outcome.AlreadyFinished, await holder.AcceptAsync(0));
        await broker.Client.UntilAsync(queue, c => c is { Accepted: 1, Held: 1, Ready: 1 });
    }

    [Fact]
    public async Task Credit_limits_deliveries_and_can_be_taken_back()
    {
        string queue = await broker.QueueAsync("a", "b", "c");
        using RawWorker worker = Worker(queue), other = Worker(queue, "other");
        await worker.OpenAsync(credit: 2);
        Assert.Equal([(0L, 1L)], (await worker.ReadAsync()).Delivery.Ranges.Select(r => (r.First, r.Last)));
        await worker.SendAsync("{'creditRecords':5,'clockMs':1000000}");
        Assert.InRange((await worker.ReadAsync()).Delivery.LockedAtMs, 1_000_000, 1_060_000);
        await worker.SendAsync("{'creditRecords':-4," + AcceptFirst + "]}]}");
        Assert.Equal([Outcome.Done], (await worker.ReadAsync()).Settled[0].Outcomes);
        await broker.WriteAsync(queue, "d");
        Assert.Equal(3, Assert.Single(await other.ReceiveAsync()).Offset);
        await worker.SendAsync("{}");
        Assert.Equal(new WorkResponse(), await worker.ReadAsync());
    }

    [Fact]
    public async Task A_heartbeat_reports_whether_the_queue_and_the_topics_are_unchanged()
    {
        string queue = await broker.QueueAsync("a");
        using RawWorker worker = Worker(queue);
        await worker.OpenAsync(credit: 1);
        Assert.NotNull((await worker.ReadAsync()).Delivery);
        Assert.False(await IsUnchangedAsync());
        await Wait.UntilAsync(IsUnchangedAsync); // other tests change the broker too

        await broker.Client.Topics.AddPartitionsAsync(queue, 2);
        Assert.False(await IsUnchangedAsync());
        await Wait.UntilAsync(IsUnchangedAsync);

        async Task<bool> IsUnchangedAsync()
        {
            await worker.SendAsync("{}");
            return (await worker.ReadAsync()).MetadataUnchanged;
        }
    }

    /// <summary>A worker that stops closes its stream after that response, so a later delivery would stay locked (Q10).</summary>
    [Fact]
    public async Task Nothing_is_delivered_after_a_worker_revokes_its_credit_and_releases_all_records()
    {
        const string GiveBackAll = "'settle':[{'topic':'TOPIC','giveBackOthers':true}]";
        using RawWorker worker = Worker(await broker.QueueAsync("a"));
        await worker.OpenAsync(credit: 1);
        await worker.ReadAsync();
        for (int round = 0; round < 500; round++)
        {
            await worker.SendAsync("{" + GiveBackAll + "}");
            Assert.Null((await worker.ReadAsync()).Delivery);

            await worker.SendAsync("{'creditRecords':1}");
            await worker.SendAsync("{'creditRecords':-1," + GiveBackAll + "}");
            if ((await worker.ReadAsync()).Delivery is not null)
            {
                Assert.NotEmpty((await worker.ReadAsync()).Settled);
                await worker.SendAsync("{'creditRecords':1," + GiveBackAll + "}"); // the delivery has left the credit at -1
                Assert.Null((await worker.ReadAsync()).Delivery);
            }
        }
    }

    [Fact]
    public async Task Many_settlements_are_acknowledged_in_order_before_the_stream_ends()
    {
        using RawWorker worker = Worker(await broker.QueueAsync("a"));
        await worker.OpenAsync(credit: 1);
        await worker.ReadAsync();
        for (int i = 0; i < 100; i++)
        {
            await worker.SendAsync("{" + AcceptFirst + "]}]}");
        }

        await worker.Call.RequestStream.CompleteAsync();
        for (int i = 0; i < 100; i++)
        {
            Assert.Equal([i == 0 ? Outcome.Done : Outcome.AlreadyFinished], (await worker.ReadAsync()).Settled[0].Outcomes);
        }

        Assert.False(await worker.Call.ResponseStream.MoveNext());
    }

    [Fact]
    public async Task A_newer_stream_replaces_an_older_one_but_not_the_reverse()
    {
        string queue = await broker.QueueAsync("a");
        using RawWorker first = Worker(queue), second = Worker(queue), delayed = Worker(queue);
        await first.OpenAsync(credit: 2, sequence: 1);
        await first.ReadAsync();
        await second.OpenAsync(credit: 0, sequence: 3);
        await RefusedAsync("newer stream", first.ReadAsync());
        await delayed.OpenAsync(credit: 1, sequence: 2);
        await Assert.ThrowsAsync<RpcException>(delayed.ReadAsync);
        await second.SendAsync("{" + AcceptFirst + "]}]}");
        Assert.Equal([Outcome.Done], (await second.ReadAsync()).Settled[0].Outcomes);
    }

    [Fact]
    public async Task A_worker_with_unlimited_credit_that_never_reads_costs_a_record_one_attempt()
    {
        string queue = await broker.Client.QueueAsync(await broker.TopicAsync(1, "a", "b"), lockMs: 4_000);
        using RawWorker frozen = Worker(queue);
        await frozen.OpenAsync(credit: int.MaxValue);
        await Wait.UntilAsync(async () => await broker.Client.Queues.ListEntriesAsync(queue, queue, 0)
            is [{ Failures: > 0, State: Client.QueueRecordState.Ready }, _]);
        await using var worker = new RunningHandler(broker.Server, queue, RunningHandler.Succeed);
        await broker.Client.UntilAsync(queue, c => c.Accepted == 2);
        Assert.Equal(["a/2", "b/2"], worker.Done.Order().Distinct());
    }

    [Theory]
    [InlineData(",{'first':1}]}]", "action 0 must be")]
    [InlineData(",{'first':1,'action':9}]}]", "action 9 must be")]
    [InlineData(",{'action':2}]}]", "must not overlap")]
    [InlineData(",{'first':-1,'action':1}]}]", "first -1 is out of range")]
    [InlineData(",{'first':5,'last':4,'action':1}]}]", "last 4 is out of range")]
    [InlineData(",{'first':1,'action':1,'attempt':-1}]}]", "attempt -1 is out of range")]
    [InlineData(",{'first':1,'action':2,'delayMs':-1}]}]", "delay_ms -1 is out of range")]
    [InlineData("]},{'topic':'TOPIC'}]", "more than once")]
    [InlineData("]},{'topic':'other'}]", "is not among the partitions")]
    [InlineData("]}],'creditBytes':-1", "credit_bytes -1 is out of range")]
    [InlineData("]}],'open':{}", "first request only")]
    public async Task An_invalid_request_ends_the_stream_and_settles_nothing(string rest, string message)
    {
        using RawWorker worker = Worker(await broker.QueueAsync("a"));
        await worker.OpenAsync(credit: 1);
        await worker.ReadAsync();
        await worker.SendAsync("{" + AcceptFirst + rest + "}");
        await RefusedAsync(message, worker.ReadAsync());
        Assert.Equal(Outcome.Done, await worker.AcceptAsync(0));
    }

    [Theory]
    [InlineData("{'creditRecords':1}", "must be in the first request")]
    [InlineData("{'open':{'queue':'q','workerId':'w'}}", "partitions 0 is out of range")]
    [InlineData("{'open':{'queue':'q','partitions':[{}]}}", "1 to 255 characters")]
    [InlineData("{'open':{'workerId':'w','partitions':[{}]}}", "1 to 1,024 bytes")]
    public async Task An_invalid_first_request_is_refused(string request, string message)
    {
        using RawWorker worker = Worker("q");
        await worker.SendAsync(request);
        await RefusedAsync(message, worker.ReadAsync());
    }

    [Fact]
    public async Task A_missing_queue_and_invalid_limits_are_named()
    {
        string topic = await broker.TopicAsync(1);
        using RawWorker worker = Worker(topic);
        await RefusedAsync("max_records 1001 is out of range", worker.ReceiveAsync(records: 1_001));
        await RefusedAsync("max_wait_ms -1 is out of range", worker.ReceiveAsync(waitMs: -1));
        await RefusedAsync($"queue \"{topic}\" does not exist", worker.ReceiveAsync());
        await worker.OpenAsync(credit: 1);
        Assert.Equal((int)StatusCode.NotFound, (await worker.ReadAsync()).Delivery.Error.Code);
    }

    private static async Task RefusedAsync(string message, Task call) =>
        Assert.Contains(message, (await Assert.ThrowsAsync<RpcException>(() => call)).Status.Detail, StringComparison.Ordinal);

    private RawWorker Worker(string queue, string id = "raw") => new(broker.Server.Servers, queue, id);
}
