using System.Buffers;
using System.Text;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Queues;
using static LogBroker.EndToEnd.Tests.ShareClient;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Accepting, releasing, rejecting and renewing the records of a share group.</summary>
public sealed class ShareAcknowledgeTests : ShareGroupTestBase
{
    [Fact]
    public async Task A_batch_has_one_type_or_one_for_each_offset()
    {
        await StartAsync(8);
        await First.TakeAsync();
        Assert.Equal(0, await First.AcknowledgeAsync(Ack(0, 5, Gap, Release, Release, Accept, Reject, Reject), Ack(6, 7, Release)));
        Assert.Equal("1-2#2 6-7#2", await Second.TakeAsync());
    }

    [Fact]
    public async Task Invalid_acknowledgements_change_nothing()
    {
        await StartAsync(5);
        await First.TakeAsync();
        ShareFetchRequest.AcknowledgementBatch[] invalid =
        [
            Ack(0, 0, Accept), Ack(1, 2, Accept), Ack(4, 3, Accept), Ack(-1, 3, Accept), Ack(2, 4, Accept, Accept), Ack(2, 2), Ack(2, 2, 5),
            Ack(2, 2, -1), Ack(2, 5, Accept), Ack(2, long.MaxValue, Accept), Ack(2, 2, Renew),
        ];
        await Assert.AllAsync(invalid, async batch => Assert.Equal(42, await First.AcknowledgeAsync(Ack(1, 1, Accept), batch)));
        Assert.Equal(42, await First.AcknowledgeAsync(Ack(0, long.MaxValue, Accept)));
        First.Version = 1;
        Assert.Equal(42, await First.RenewAsync(0, 0));
        Assert.Equal("0-4#2", await First.TakeAsync(acks: Ack(0, 4, Release)));
    }

    [Fact]
    public async Task Only_the_holder_acknowledges_and_all_of_a_partition_or_nothing()
    {
        await StartAsync(4);
        Assert.Equal("0-2", await First.TakeAsync(3));
        Assert.Equal("3-3", await Second.TakeAsync());
        Assert.Equal(121, await First.AcknowledgeAsync(Ack(0, 2, Accept), Ack(3, 3, Accept)));
        Assert.Equal(0, await First.AcknowledgeAsync(Ack(1, 2, Accept, Release)));
        Assert.Equal(121, await First.AcknowledgeAsync(Ack(1, 1, Accept)));
        Assert.Equal(121, await First.AcknowledgeAsync(Ack(2, 2, Accept)));
        Assert.Equal(0, await First.AcknowledgeAsync(Ack(0, 0, Accept)));
        Assert.Equal(0, await First.AcknowledgeAsync(Ack(0, 1, Accept))); // before the start
    }

    [Fact]
    public async Task An_expired_lock_cannot_be_acknowledged()
    {
        await StartAsync(1, ("share.record.lock.duration.ms", "1000"));
        Assert.Equal(1_000, (await First.SendAsync(First.Fetch())).AcquisitionLockTimeoutMs);
        Assert.Equal("0-0#2", await Second.TakeAsync());
        Assert.Equal(121, await First.AcknowledgeAsync(Ack(0, 0, Accept)));
    }

    [Fact]
    public async Task A_fetch_acknowledges_first_and_acquires_even_if_that_fails()
    {
        await StartAsync(4, ("share.partition.max.record.locks", "2"));
        Assert.Equal("0-1", await First.TakeAsync());
        Assert.Equal("1-1#2", await First.TakeAsync(1, Ack(0, 1, Accept, Release)));
        ShareFetchResponse.PartitionData data = PartitionOf(await Second.SendAsync(Second.Fetch(records: 0)));
        Assert.Empty(data.AcquiredRecords);
        data = PartitionOf(await Second.SendAsync(Second.Fetch(acks: Ack(1, 1, Accept))));
        Assert.Equal((0, 121, 2L), (data.ErrorCode, data.AcknowledgeErrorCode, Assert.Single(data.AcquiredRecords).LastOffset));
    }

    [Fact]
    public async Task A_renewal_restarts_the_lock_and_fetches_nothing()
    {
        await StartAsync(3);
        Assert.Equal("0-1", await First.TakeAsync(2));
        ShareFetchRequest renewal = First.Fetch(records: 0, waitMs: 0, Ack(1, 1, Renew));
        Assert.Equal(42, (await First.SendAsync(renewal, f => f.IsRenewAck = true)).ErrorCode);
        Assert.Equal("", RangesOf(await First.SendAsync(renewal, f => f.MaxBytes = 0)));
        await Wait.UntilAsync(async () =>
        {
            Assert.Equal(0, await First.RenewAsync(1, 1));
            QueueEntryInfo[] held = (await Node.Broker.Queues.ListEntries(Group, new TopicPartition(Topic, 0), 0, 2, false, default)).Value;
            return held[1].DueMs > held[0].DueMs + 20;
        });

        Assert.Equal(0, await First.ConfigureAsync("share.renew.acknowledge.enable", "false"));
        Assert.Equal(121, await First.RenewAsync(0, 1));
    }

    [Fact]
    public async Task Records_that_are_always_released_are_dropped_after_five_deliveries()
    {
        await StartAsync(100);
        Assert.Equal("0-99", await First.TakeAsync());
        for (int count = 2; count <= 5; count++)
        {
            Assert.Equal($"0-99#{count}", await First.TakeAsync(acks: Ack(0, 99, Release)));
        }

        Assert.Equal(0, await First.AcknowledgeAsync(Ack(0, 99, Release)));
        await Wait.UntilAsync(async () => await First.OffsetsAsync() == "jobs/0 from 100, lag 0");
        Assert.Equal("", await First.PollAsync());
    }

    [Fact]
    public async Task A_rejected_record_gets_a_dead_letter_with_Kafkas_headers()
    {
        await StartAsync(2, (QueueConfigKeys.DeadLetterTopic, "dead"));
        await First.TakeAsync();
        Assert.Equal(0, await First.AcknowledgeAsync(Ack(0, 1, Accept, Reject)));
        await Wait.UntilAsync(async () => await First.OffsetsAsync() == "jobs/0 from 2, lag 0");

        KafkaRecords letters = (await Node.FetchAsync(Requests.Fetch("dead", Requests.From(0)))).Records;
        Assert.Single(Requests.OffsetsIn(letters));
        Assert.All(
            ["topic.jobs", "partition.0", "offset.1", "group.workers", "delivery.count.1", "message"], // a length precedes each value
            header => Assert.Matches("__dlq.errors." + header, Encoding.Latin1.GetString(letters.Bytes.ToArray())));
    }
}
