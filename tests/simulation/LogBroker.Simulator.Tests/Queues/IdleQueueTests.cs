using LogBroker.Protocol;

namespace LogBroker.Simulator.Tests;

public sealed class IdleQueueTests : IDisposable
{
    private readonly QueueScript _queue = new();

    private QueuePartitionStatus Published =>
        ReplicaQueues.Of(_queue.LeaderOf(QueueScript.Jobs).Broker!.Hosted.Find(QueueScript.Jobs.Topic)!.Partitions[0].Replica!)!
            .Partitions.Single().Monitor.Published!;

    public void Dispose() => _queue.Dispose();

    [Fact]
    public void AnIdleQueueIsNotPolledAndStillDeliversAtOnce()
    {
        ScriptedWorker worker = _queue.Worker("a");
        _queue.Produce(1);
        worker.Settle(SettleAction.Accept, worker.Fetch());
        _queue.Script.Run(31_000); // past the end of the lock
        WorkerResponse waiting = worker.Send(null, ScriptedWorker.FetchOf(1, Limits.FetchWaitMsMax));
        _queue.Script.Run(2_000);

        QueuePartitionStatus idle = Published;
        _queue.Script.Run(20_000);
        Assert.Same(idle, Published);
        Assert.Equal(1, idle.Counts!.Accepted);

        long producedMs = _queue.NowMs;
        _queue.Produce(1);
        Assert.Equal([1], worker.Receive(waiting));
        Assert.InRange(_queue.NowMs - producedMs, 0, 100);
    }

    [Fact]
    public void AnIdleQueueWithoutAWorkerReportsNewRecords()
    {
        _queue.Script.Run(5_000);
        _queue.Produce(3);
        _queue.Script.Run(1_100);

        Assert.Equal(3, Published.Counts!.Ready);
    }
}
