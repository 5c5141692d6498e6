using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.ArchiveScript;

namespace LogBroker.Simulator.Tests;

/// <summary>Readers of local records do not depend on the store (A17 in docs/internals/archive.md).</summary>
public sealed class LocalReaderTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A13_ANewLeaderFindsALocalTimestampDuringAStoreOutage(int nodes)
    {
        using ArchiveScript s = new ArchiveScript(nodes).WithArchivedRecords(10);
        s.Store.IsUnmounted = true;
        s.Write(T, 5);
        s.Script.Run(1_000);
        s.CrashLeader(T);

        Assert.Equal(new Offset(12), s.Find(LogQueryKind.Timestamp, 12).Value.Offset);
        Assert.Equal(new Offset(10), s.Find(LogQueryKind.Timestamp, 10).Value.Offset);
        Assert.Equal(new Offset(15), s.Find(LogQueryKind.Timestamp, 1_000).Value.Offset);
        Assert.Equal(ErrorCode.OffsetNotAvailable, s.Find(LogQueryKind.Timestamp, 9).Error?.Code);
    }

    [Fact]
    public void A13_ANewReplicaLearnsTheArchivesTimesFromItsFirstListing()
    {
        using ArchiveScript s = new ArchiveScript().WithArchivedRecords(10);
        s.MoveToNewNode(T);
        s.Until(() => s.Status(T).IsListed);
        s.Script.Run(1_000);
        s.Store.IsUnmounted = true;
        s.Write(T, 5);
        SimNode leader = s.Leader(T).Node;
        leader.Kill(LossMode.KeepAll);
        leader.Start();

        Assert.Equal(new Offset(12), s.Find(LogQueryKind.Timestamp, 12).Value.Offset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Q12_AQueueWithOneArchivedRecordDeliversTheLocalOnesDuringAStoreOutage(bool hangs)
    {
        using var s = new QueueScript(topic: Tiered, hasStore: true);
        s.Produce(1);
        ScriptedWorker worker = s.Worker("w");
        Assert.Equal([0], worker.Fetch());
        s.Until(() => s.LeaderOf(QueueScript.Jobs).Broker!.Archive.Status().Partitions is [{ LocalStartOffset: 1 }]);
        s.Store!.IsUnmounted = !hangs;
        s.Store.Faults = new SimStoreFaults { Hangs = hangs ? 1 : 0 };
        worker.Settle(SettleAction.GiveBack, 0);
        s.Produce(3);

        Assert.Equal([1, 2, 3], worker.Fetch(waitMs: 500));
        worker.Settle(SettleAction.Accept, 1, 2, 3);
        WorkerResponse waiting = worker.Send(null, ScriptedWorker.FetchOf(1, waitMs: 30_000));
        s.Until(() => s.Status.Detail.Contains("offset 0 waits for the archive", StringComparison.Ordinal));

        s.Store.IsUnmounted = false;
        s.Store.Faults = new SimStoreFaults();
        Assert.Equal([0], worker.Receive(waiting));
        Assert.Equal(1, worker.Ranges[0].Attempt);
    }

    [Fact]
    public void Q12_AQueueAtItsLockLimitDoesNotBlameAStoreThatHasRecovered()
    {
        using var s = new QueueScript("share.partition.max.record.locks=1", topic: Tiered, hasStore: true);
        s.Produce(1);
        ScriptedWorker worker = s.Worker("w");
        Assert.Equal([0], worker.Fetch());
        s.Until(() => s.LeaderOf(QueueScript.Jobs).Broker!.Archive.Status().Partitions is [{ LocalStartOffset: 1 }]);
        s.Store!.IsUnmounted = true;
        worker.Settle(SettleAction.GiveBack, 0);
        WorkerResponse waiting = worker.Send(null, ScriptedWorker.FetchOf(1, waitMs: 30_000));
        s.Until(() => s.Status.Detail.Contains("offset 0 waits for the archive", StringComparison.Ordinal));
        s.Produce(1);
        Assert.Equal([1], worker.Receive(waiting));

        s.Store.IsUnmounted = false;
        worker.Send(null, ScriptedWorker.FetchOf(1, waitMs: 30_000));
        s.Until(() => s.Status.Blocker == QueueBlocker.LockLimit);
    }
}
