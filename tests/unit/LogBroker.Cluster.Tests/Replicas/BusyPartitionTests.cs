using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Periodic work on a partition that always has an append in flight.</summary>
public sealed class BusyPartitionTests
{
    private static readonly TopicPartition Busy = new("t", 0);

    /// <summary>Retention waited for a producer snapshot that only the next check stored, and by then it wanted a later start.</summary>
    [Theory]
    [InlineData("fsync")]
    [InlineData("memory")]
    public async Task One_check_of_retention_deletes_all_that_is_due(string durability)
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("t", 1, ("retention.bytes", "1"), ("durability", durability));
        PartitionReplica replica = ReplicaOf(broker);
        for (int check = 0; check < 3; check++)
        {
            FillSegments(broker, 3);
            Offset due = replica.Log.SegmentStartOf(replica.Log.Bounds.HighWatermark);
            replica.Maintain();
            StayBusy(broker, flushes: 6);
            Assert.Equal(due, replica.Log.Bounds.LogStart);
        }
    }

    [Fact]
    public async Task Retention_deletes_what_the_stored_snapshot_covers_and_logs_that_the_rest_waits()
    {
        using var loggers = new RecordingLoggers();
        await using TestBroker broker = TestBroker.New();
        broker.Loggers = loggers;
        broker.Settings = broker.Settings with { SnapshotIntervalBytes = 1 };
        await broker.Open();
        await broker.Create("t");
        PartitionReplica replica = ReplicaOf(broker);
        FillSegments(broker, 2);
        replica.Maintain();
        broker.Pump();
        Offset covered = replica.Log.Bounds.End; // the next batch begins a segment
        await Alter(broker, "retention.bytes", "1");
        FillSegments(broker, 3);

        for (int check = 0; check < 2; check++)
        {
            Assert.DoesNotContain(loggers.Lines, line => line.StartsWith("Retention has been waiting", StringComparison.Ordinal));
            replica.Maintain();
            RunWithoutFlush(broker);
            Assert.Equal(covered, replica.Log.Bounds.LogStart);
        }

        Assert.Single(loggers.Lines, line => line.StartsWith("Retention has been waiting", StringComparison.Ordinal));
        broker.Pump();
    }

    [Fact]
    public async Task Retention_that_is_switched_off_while_it_waits_deletes_nothing()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("t", 1, ("retention.bytes", "1"));
        PartitionReplica replica = ReplicaOf(broker);
        FillSegments(broker, 3);
        replica.Maintain();
        RunWithoutFlush(broker);

        replica.Configure(replica.Topic with { Config = replica.Topic.Config with { RetentionBytes = -1 } });
        broker.Pump();
        Assert.Equal(Offset.Zero, replica.Log.Bounds.LogStart);
    }

    [Fact]
    public async Task A_producer_snapshot_is_stored_without_another_check()
    {
        await using TestBroker broker = await TestBroker.Open(with: settings => settings with { SnapshotIntervalBytes = 1 });
        await broker.Create("t");
        PartitionReplica replica = ReplicaOf(broker);
        StayBusy(broker, flushes: 2);
        Offset end = replica.Log.Bounds.End;
        replica.Maintain();
        StayBusy(broker, flushes: 2);
        Assert.True(replica.Producers.StoredUpTo >= end);
    }

    /// <summary>Regression: the table became ready only in a step during which nothing was committed.</summary>
    [Fact]
    public async Task A_table_becomes_ready_although_it_lags_the_log_after_each_step()
    {
        await using TestBroker broker = TestBroker.New();
        RefusingTables tables = null!;
        broker.TablesAs = inner => tables = new RefusingTables(inner);
        await broker.Open();
        await broker.Create("t", 1, ("cleanup.policy", "compact"));
        await broker.ProduceOk("t", 0, Keyed.Of(("a", "1")));
        var threads = (PumpedThreads)broker.Broker.Threads;
        tables.BeforeWrite = () =>
        {
            broker.Send("t", 0, Keyed.Of(("b", "2")));
            while (threads.PollOne() || threads.Flush())
            {
            }
        };

        TableView view = ReplicaTable.Of(ReplicaOf(broker)).View;
        Task<bool> ready = view.Reached(Offset.Zero);
        for (int steps = 0; steps < 20; steps++)
        {
            broker.Time.Advance(TimeSpan.FromMilliseconds(10));
            _ = threads.StartOne();
        }

        tables.BeforeWrite = null;
        Assert.True(ready.IsCompleted);
        Assert.InRange(view.Freshness.BehindMs, 1, 50);
    }

    /// <summary>
    /// Regression: the index was stored only while its last change was flushed, so a restart read the log from an old offset.
    /// </summary>
    [Fact]
    public async Task The_transaction_index_is_stored_although_it_changes_before_each_flush()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("t");
        PartitionReplica replica = ReplicaOf(broker);
        var index = new ReplicaTransactionIndex(replica.Context, isInUse: () => true);
        for (int producer = 1; producer <= 2; producer++)
        {
            StayBusy(broker, flushes: 1);
            Offset end = replica.Log.Bounds.End;
            byte[] first = ProducerBatches.Of(producer, epoch: 0, sequence: 0);
            BinaryPrimitives.WriteInt64BigEndian(first, end.Value - 1);
            BatchHeader.StampTransactional(first, isTransactional: true);
            index.Index.Apply(first, end);
            Assert.Equal(producer == 2, index.TryStore());
        }

        TransactionIndex stored = new StoredTransactionIndex(broker.State, replica.Id).Load()!;
        Assert.Equal(new Offset(1), stored.Covered);
        Assert.Equal(new ProducerId(1), Assert.Single(stored.Open).Producer);
    }

    private static PartitionReplica ReplicaOf(TestBroker broker)
    {
        Assert.Null(broker.Broker.Hosted.Find(Busy, out HostedPartition hosted));
        return hosted.Replica!;
    }

    private static async Task Alter(TestBroker broker, string key, string value) => Assert.Null((await broker.Broker.AlterTopic(
        new AlterTopicCommand("t", new Dictionary<string, string> { [key] = value }, [], false), CancellationToken.None)).Error);

    /// <summary>Leaves an append that is not flushed.</summary>
    private static void FillSegments(TestBroker broker, int count)
    {
        for (int i = 0; i < count; i++)
        {
            broker.Send("t", 0, TestBatches.Of(1, valueBytes: Limits.SegmentBytesMin * 2 / 3));
            StayBusy(broker, flushes: 1);
        }
    }

    /// <summary>Appends a record after each flush, so that no poll finds the whole log durable.</summary>
    private static void StayBusy(TestBroker broker, int flushes)
    {
        var threads = (PumpedThreads)broker.Broker.Threads;
        for (int i = 0; i < flushes; i++)
        {
            RunWithoutFlush(broker);
            _ = threads.Flush();
            broker.Send("t", 0, TestBatches.Of(1));
            RunWithoutFlush(broker);
        }
    }

    private static void RunWithoutFlush(TestBroker broker)
    {
        var threads = (PumpedThreads)broker.Broker.Threads;
        while (threads.PollOne() || threads.StartOne())
        {
        }
    }
}
