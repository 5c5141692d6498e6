using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.EndToEnd.Tests.ShareClient;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Which records a share fetch acquires, and which bytes it sends.</summary>
public sealed class ShareFetchTests : ShareGroupTestBase
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_default_mode_acquires_whole_batches(short version)
    {
        First.Version = version;
        await StartAsync(96);
        await ProduceAsync(4);
        await ProduceAsync(5);
        ShareFetchResponse rounded = await First.SendAsync(First.Fetch(3), f => f.ShareAcquireMode = 0);
        Assert.Equal(("0-95", 30_000), (RangesOf(rounded), rounded.AcquisitionLockTimeoutMs));
        Assert.Equal("96-99", RangesOf(await First.SendAsync(First.Fetch(), f => (f.ShareAcquireMode, f.MaxBytes) = (0, 1))));
    }

    [Fact]
    public async Task A_fetch_waits_for_the_first_record_but_not_for_MinBytes()
    {
        await First.JoinAsync(Topic);
        Assert.Equal("", RangesOf(await First.SendAsync(First.Fetch(waitMs: 20))));
        Task<ShareFetchResponse> waiting = First.SendAsync(First.Fetch(), f => f.MinBytes = 1_000_000);
        await ProduceAsync(1);
        Assert.Equal("0-0", RangesOf(await waiting));
    }

    [Fact]
    public async Task A_strict_limit_sends_only_the_acquired_part_of_a_large_batch()
    {
        await First.JoinAsync(Topic);
        await ProduceAsync(100, valueBytes: 150);
        Assert.Equal("0-2", await First.TakeAsync(3));
        Assert.Equal([3L], Requests.OffsetsIn(PartitionOf(await Second.SendAsync(Second.Fetch(1))).Records));
    }

    [Fact]
    public async Task Q24_A_share_consumer_gets_only_the_records_that_match_the_filter_of_its_group()
    {
        Assert.Equal((short)KafkaError.InvalidConfig, await First.ConfigureAsync("queue.filter", "(value"));
        await StartAsync(3, ("queue.filter", "value contains refund"));
        using var batch = new BatchBuilder(Limits.BatchBytesMax);
        foreach (string value in (string[])["sale", "refund", "sale", "sale", "refund"])
        {
            Assert.True(batch.TryAppend(1_000, OptionalBytes.Null, System.Text.Encoding.UTF8.GetBytes(value)));
        }

        await Node.ProduceOkAsync(Topic, batch.Finish().ToArray());
        Assert.Equal([4L, 7], Requests.OffsetsIn(PartitionOf(await First.SendAsync(First.Fetch())).Records));
        Assert.Equal(0, await First.AcknowledgeAsync(Ack(4, 4, Accept), Ack(7, 7, Accept)));
        Assert.Equal("jobs/0 from 8, lag 0", await First.OffsetsAsync());
    }

    [Fact]
    public async Task One_held_record_does_not_stall_the_others()
    {
        await StartAsync(3_001);
        Assert.Equal("0-0", await First.TakeAsync(1));
        for (int from = 1; from < 3_000; from += 500)
        {
            Assert.Equal($"{from}-{from + 499}", await Second.TakeAsync());
            Assert.Equal(0, await Second.AcknowledgeAsync(Ack(from, from + 499, Accept)));
        }

        Assert.Equal("jobs/0 from 0, lag 1", await First.OffsetsAsync());
    }

    [Fact]
    public async Task A_member_that_requests_everything_leaves_records_for_others()
    {
        await StartAsync(3_000);
        Assert.StartsWith("0-", await First.TakeAsync(int.MaxValue), StringComparison.Ordinal);
        Assert.NotEqual("", await Second.PollAsync());
    }

    [Fact]
    public async Task Markers_are_never_acquired_and_read_committed_skips_aborted_and_open_transactions()
    {
        ShareClient uncommitted = await ConnectAsync("uncommitted");
        await uncommitted.JoinAsync(Topic);
        await StartAsync(1, ("share.isolation.level", "read_committed"));
        await EndAsync(await BeginAsync("aborted"), commits: false, endOffset: 4);
        EndTxnRequest open = await BeginAsync("open");

        Assert.Equal("0-2 4-5", await uncommitted.TakeAsync());
        Assert.Equal("0-0", await First.TakeAsync());
        Assert.Equal("", await First.PollAsync());
        await EndAsync(open, commits: true, endOffset: 7);
        Assert.Equal("4-5", await First.TakeAsync());
    }

    [Fact]
    public async Task Offsets_that_compaction_removed_are_not_acquired()
    {
        await Node.CreateAsync("table", 1, ("cleanup.policy", "compact"), ("segment.bytes", "65536"), ("min.cleanable.dirty.ratio", "0"));
        ShareClient member = await ConnectAsync(topic: "table");
        await member.JoinAsync("table");
        string large = new('x', 40_000);
        await Node.ProduceOkAsync("table", TestBatches.Keyed([("a", "1"), ("b", "1"), ("b", "2"), ("c", large)]));
        await Node.ProduceOkAsync("table", TestBatches.Keyed([("d", large)]));
        await Wait.UntilAsync(async () =>
            !Requests.OffsetsIn((await Node.FetchAsync(Requests.Fetch("table", Requests.From(0)))).Records).Contains(1));

        Assert.Equal("0-0 2-3", await member.TakeAsync(3));
        Assert.Equal(0, await member.AcknowledgeAsync(Ack(0, 0, Accept), Ack(2, 3, Accept)));
        Assert.Equal("table/0 from 4, lag 1", await member.OffsetsAsync());
    }

    [Fact]
    public async Task Records_before_the_log_start_are_not_delivered_and_can_be_acknowledged()
    {
        await StartAsync(20);
        await ProduceAsync(10);
        Assert.Equal("0-4", await First.TakeAsync(5));
        await Node.Broker.DeleteRecords(new TopicPartition(Topic, 0), new Offset(25), validateOnly: false, default);
        Assert.Equal("25-29", await Second.TakeAsync());
        Assert.Equal(0, await First.AcknowledgeAsync(Ack(0, 4, Release)));
        Assert.Equal("", await First.PollAsync());
    }

    /// <summary>Writes two records in a new transaction, and returns the request that ends it.</summary>
    private async Task<EndTxnRequest> BeginAsync(string id)
    {
        var init = new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = 60_000 };
        InitProducerIdResponse producer = null!;
        await Wait.UntilAsync(async () => (producer = await Node.Kafka.RequestAsync<InitProducerIdResponse>(init, 5)).ErrorCode == 0);
        byte[] batch = TestBatches.Keyed([("a", "1"), ("b", "2")], producer: producer.ProducerId, sequence: 0);
        BatchHeader.StampTransactional(batch, true);

        // Like a client, it retries until the coordinator has admitted the write.
        KafkaError error = default;
        await Wait.UntilAsync(async () =>
            (error = (KafkaError)(await Node.ProduceAsync(Topic, batch, transactionalId: id)).ErrorCode) != KafkaError.NotEnoughReplicas);
        Assert.Equal(KafkaError.None, error);
        return new EndTxnRequest { TransactionalId = id, ProducerId = producer.ProducerId, ProducerEpoch = producer.ProducerEpoch };
    }

    private async Task EndAsync(EndTxnRequest request, bool commits, long endOffset)
    {
        request.Committed = commits;
        Assert.Equal(0, (await Node.Kafka.RequestAsync<EndTxnResponse>(request, 5)).ErrorCode);
        await Wait.UntilAsync(async () => (await Node.FetchAsync(Requests.Fetch(Topic, Requests.From(0)))).LastStableOffset == endOffset);
    }
}
