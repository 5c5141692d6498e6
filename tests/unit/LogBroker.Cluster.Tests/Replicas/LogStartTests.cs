using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Deletions that have to wait for a disk, and durability=memory topics whose replicas differ after a power cut.</summary>
public sealed class LogStartTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);
    private static readonly TopicPartition Topic = new("t", 0);

    /// <summary>
    /// Regression: the producer snapshot in flight ended before the deletion's offset. No second snapshot was taken, and nothing woke the
    /// partition before its next maintenance.
    /// </summary>
    [Fact]
    public async Task ADeletionBeyondAProducerSnapshotInFlightCompletesAtOnce()
    {
        await using TestBroker broker = await TestBroker.Open(with: s => s with { SnapshotIntervalBytes = 1 });
        await broker.Create("t", 1, ("durability", "memory"));
        await broker.ProduceOk("t", 0, TestBatches.Of(5));
        Replica(broker.Broker).Maintain();
        broker.Pump();
        await broker.ProduceOk("t", 0, TestBatches.Of(5));
        Assert.Equal(new Offset(10), (await broker.DeleteRecords("t", -1)).Value);
    }

    /// <summary>Regression: a caller that had cancelled kept waiting for the deletion.</summary>
    [Fact]
    public async Task ACallerStopsWaitingForADeletionWhenItCancels()
    {
        using var disk = new ManualResetEventSlim();
        await using TestBroker broker = await TestBroker.Open(isThreaded: true);
        await broker.Create("t", 1, ("durability", "memory"));
        await broker.ProduceOk("t", 0, TestBatches.Of(5));
        broker.Disk.Fault = (operation, _) =>
        {
            if (operation == "fdatasync")
            {
                disk.Wait();
            }

            return null;
        };
        using var cancellation = new CancellationTokenSource();
        Task deletion = broker.Broker.DeleteRecords(Topic, Offset.None, false, cancellation.Token).AsTask();
        try
        {
            await cancellation.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => deletion.WaitAsync(WaitLimit));
        }
        finally
        {
            disk.Set();
        }
    }

    /// <summary>Regression: the lookup found nothing in the closed log, and returned the end offset.</summary>
    [Fact]
    public async Task ATimestampLookupFailsWhenTheLogClosesDuringIt()
    {
        await using TestBroker broker = TestBroker.New();
        await broker.Open();
        await broker.Create("t");
        await broker.ProduceOk("t", 0, TestBatches.Of(1));
        broker.Send("t", 0, TestBatches.Of(1, timestampMs: 5_000));
        var threads = (PumpedThreads)broker.Broker.Threads;
        while (threads.PollOne())
        {
        }

        PartitionReplica replica = Replica(broker.Broker);
        Assert.Equal((new Offset(1), new Offset(2)), (replica.Log.Bounds.HighWatermark, replica.Log.Bounds.End));
        var query = new LogQuery(LogQueryKind.Timestamp, 5_000);
        Assert.Equal(new Offset(1), (await replica.Reads.Offsets.Find(query)).Value.Offset);
        Task? retired = null;
        broker.Disk.Fault = (operation, _) =>
        {
            if (operation == "pread" && retired is null)
            {
                retired = replica.Retire();
                replica.Scheduler.Poll();
            }

            return null;
        };
        Result<FoundOffset> response = await replica.Reads.Offsets.Find(query);
        Assert.True(retired?.IsCompleted);
        Assert.Equal(ErrorCode.NotLeader, response.Error?.Code);
        broker.Disk.Fault = null;
    }

    /// <summary>
    /// Regression with durability=memory: a follower stopped cleanly, and the two other nodes lost power and records that it had on disk.
    /// After its return it treated the truncation of committed records as a bug, and ended its process at every start.
    /// </summary>
    [Fact]
    public void AReplicaOfAMemoryTopicIsResetWhenItHasRecordsThatTheOthersLost()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("t", 1, ("durability", "memory"));
        int leader = cluster.WaitForLeader(Topic);
        (int kept, int other) = ((leader + 1) % 3, (leader + 2) % 3);
        foreach (int loser in (int[])[leader, other])
        {
            cluster.Nodes[loser].Disk.Fault = WithoutSyncs; // else the flush thread may be faster than the power cut
        }

        Assert.Null(cluster.Produce(Topic, TestBatches.Of(5)).Error);
        cluster.Until(() => cluster.Brokers.All(b => Replica(b!).Log.Bounds.HighWatermark == new Offset(5)));
        cluster.Run(kept, b => Replica(b).StoreHighWatermark()); // as each snapshot of producers does, and each log start
        cluster.Stop(kept);
        foreach (int loser in (int[])[other, leader])
        {
            cluster.Kill(loser);
            cluster.Nodes[loser].Disk.Fault = null;
        }

        cluster.Open(leader);
        cluster.Open(other);
        ProduceOutcome outcome = cluster.Produce(Topic, TestBatches.Of(2, fill: 7));
        Assert.Equal((null, Offset.Zero), (outcome.Error, outcome.BaseOffset));

        cluster.Open(kept);
        cluster.Until(() => cluster.Brokers.All(
            b => b!.Hosted.Find(Topic, out HostedPartition hosted) is null
                && hosted.Replica is { Log: { CloseReason: null, Bounds: { HighWatermark.Value: 2, End.Value: 2 } } } replica
                && replica.Log.Epochs.Markers.SequenceEqual(Replica(cluster.Brokers[leader]!).Log.Epochs.Markers)));
        cluster.MoveLeaderTo(Topic, new NodeId(kept + 1)); // it has its vote again
    }

    /// <summary>Makes syncs of the topic's segments fail for now, so their data stays in memory.</summary>
    private static DiskBusyException? WithoutSyncs(string operation, string path) =>
        operation.EndsWith("sync", StringComparison.Ordinal) && path.Contains("/t~", StringComparison.Ordinal)
            ? new DiskBusyException(operation, path, errno: 24, "too many open files")
            : null;

    private static PartitionReplica Replica(Broker broker)
    {
        Assert.Null(broker.Hosted.Find(Topic, out HostedPartition hosted));
        return hosted.Replica!;
    }
}
