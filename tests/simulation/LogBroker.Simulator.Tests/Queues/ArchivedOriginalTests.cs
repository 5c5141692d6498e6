using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>Deliveries, dead letters and redrives of archived records that do not fit into the archive's cache together (Q18).</summary>
public sealed class ArchivedOriginalTests : IDisposable
{
    private const int Records = 3;
    private const int RecordBytes = 100_000;

    private static readonly long[] Offsets = QueueScript.Range(0, Records);

    private readonly QueueScript _script = new(QueueScript.ToDead, topic: ArchiveScript.Tiered, hasStore: true, cacheBytes: RecordBytes);
    private readonly ScriptedWorker _worker;

    public ArchivedOriginalTests()
    {
        for (int i = 0; i < Records; i++)
        {
            _script.Produce(1, bytes: RecordBytes);
        }

        _worker = _script.Worker("w");
        Assert.Equal(Offsets, _worker.Fetch());
        _script.Until(() => _script.LeaderOf(QueueScript.Jobs).Broker!.Archive.Status().Partitions is [{ LocalStartOffset: Records }]);
    }

    public void Dispose() => _script.Dispose();

    [Fact]
    public void Q18_DeadLettersOfArchivedRecordsAreWritten()
    {
        AllowLargeLetters();
        _worker.Settle(SettleAction.Reject, Offsets);
        _script.Until(() => _script.Counts.Dead == Records);
        Assert.Equal(Enumerable.Repeat<int?>(RecordBytes, Records), _script.Letters.Select(letter => letter.Value?.Length));
    }

    [Fact]
    public void Q18_ARecordThatNoWorkerMayTakeLeavesTheCacheToDeadLetters()
    {
        AllowLargeLetters();
        var oneLock = QueueScript.Pairs("share.partition.max.record.locks=1");
        Assert.True(_script.Change(new QueueChange(QueueScript.Queue, QueueChangeMode.Update) { Settings = oneLock }).IsOk);
        _worker.Settle(SettleAction.Release, 0);
        Assert.Empty(_worker.Fetch(waitMs: 1_000));

        WorkerResponse waiting = _worker.Send([new Settlement(1, 1, SettleAction.Reject)], ScriptedWorker.FetchOf(1, waitMs: 20_000));
        _script.Until(() => _script.Counts.Dead == 1);
        Assert.False(waiting.Fetched.IsCompleted);
    }

    /// <summary>The waits for free space in the cache multiplied, until the partition's loop had no time for anything else.</summary>
    [Fact]
    public void Q12_WaitingForArchivedRecordsTakesLittleWork()
    {
        _script.Store!.Faults = new SimStoreFaults { DelayMsMin = 1_000, DelayMsMax = 1_000 };
        _worker.Settle(SettleAction.Release, Offsets);
        long steps = _script.Cluster.Scheduler.Steps;
        Assert.NotEmpty(_worker.Fetch(waitMs: 10_000));
        Assert.InRange(_script.Cluster.Scheduler.Steps - steps, 0, 400); // about 200, and 900 with the fault
    }

    [Fact]
    public void Q19_ArchivedRecordsAreRedriven()
    {
        _worker.Settle(SettleAction.Accept, Offsets);
        _script.Redrive(Offsets);
        Assert.Equal(Records, _script.Counts.Ready);
    }

    private void AllowLargeLetters()
    {
        var largeSegments = new AlterTopicCommand(QueueScript.Dead.Topic, QueueScript.Pairs("segment.bytes=1048576")!, [], false);
        _script.Call(broker => broker.AlterTopic(largeSegments, default));
    }
}
