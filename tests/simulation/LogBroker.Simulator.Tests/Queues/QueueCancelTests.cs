using LogBroker.Protocol;
using static LogBroker.Queues.CancelOutcome;
using static LogBroker.Queues.SettleAction;
using static LogBroker.Simulator.Tests.QueueScript;

namespace LogBroker.Simulator.Tests;

/// <summary>Q28 in docs/internals/queues.md.</summary>
[Guarantee("A queue gives a record to one worker at a time")]
public sealed class QueueCancelTests
{
    /// <summary>In MassTransit#5526, a cancellation was reported to be ignored in some states of a job.</summary>
    [Fact]
    public void AJobIsCancelledInEveryWaitingStateAndStaysSoAfterAFailover()
    {
        using var script = new QueueScript("queue.schedule=true queue.order=key queue.backoff.ms=5000 " + ToDead, nodes: 3);
        script.Produce(7, key: i => i >= 4 ? "retried" : null, deliverAt: i => i == 3 ? script.NowMs + 5_000 : null);
        ScriptedWorker worker = script.Worker("a");
        Assert.Equal([0, 1, 2, 4], worker.Fetch());
        worker.Settle(Accept, 0);
        worker.Settle(Reject, 1);
        worker.Settle(Release, 4);
        script.Produce(10_000);

        long[] offsets = [0, 1, 2, 3, 4, 5, 9_000, 10_007];
        CancelOutcome[] outcomes = [Finished, Finished, Held, Cancelled, Cancelled, Cancelled, Cancelled, NotFound];
        Assert.Equal(outcomes, script.Cancel(offsets));
        Assert.Equal(outcomes, script.Cancel(offsets));
        Assert.Equal((4, 10_000, 0), (script.Counts.Cancelled, script.Counts.Ready, script.Counts.Waiting));
        Assert.Equal(
            [3, 4, 5, 9_000],
            script.Call(b => b.Queues.ListEntries(Queue, Jobs, 0, 100, withCancelled: true, default)).Value
                .Where(entry => entry.State == QueueEntryState.Cancelled).Select(entry => entry.Offset));

        worker.Settle(Accept, 2);
        script.CrashLeader();
        script.Script.Run(6_000);
        Assert.Equal(Range(6, 10_001).Except([9_000]), script.Worker("b").Drain());
        Assert.Equal([RedriveOutcome.NotFinished], script.Redrive(3));
        Assert.Equal(0, script.Counts.Unfinished);
    }

    [Fact]
    public void AJobOfAParkedKeyIsCancelledAndAFinishedOneBesideItIsNot()
    {
        using var script = new QueueScript("queue.order=key", limits: new() { BlockedPerKeyMax = 2 });
        script.Produce(20, key: i => i == 10 ? "other" : "long");
        ScriptedWorker worker = script.Worker("a");
        Assert.Equal([0, 10], worker.Fetch());
        worker.Settle(Accept, 0, 10);
        Assert.Equal([Finished, Cancelled, Cancelled], script.Cancel(10, 11, 19));
        Assert.Equal(16, script.Counts.Unfinished);
        Assert.Equal(Range(1, 18).Except([10, 11]), worker.Drain());
    }

    [Fact]
    public void ANewRecordAtTheOffsetOfALostCancelledOneIsDelivered()
    {
        using var script = new QueueScript(topic: "durability=memory");
        script.Produce(5);
        Assert.Equal([Cancelled], script.Cancel(3));
        script.CrashLeader();
        script.Produce(7);
        Assert.Equal(Range(0, 7), script.Worker("a").Drain());
    }

    [Fact]
    public void AResetBringsACancelledJobBackAndAnotherQueueNeverLostIt()
    {
        using var script = new QueueScript();
        script.AddQueue("audit", "");
        script.Produce(2);
        script.Cancel(0);
        Assert.Equal([1], script.Worker("a").Drain());
        Assert.Equal([0, 1], script.Worker("b", queue: "audit").Drain());
        script.Reset(0);
        Assert.Equal([0, 1], script.Worker("c").Drain());
    }

    [Fact]
    public void CancelledSchedulesFreeTheirMemory()
    {
        using var script = new QueueScript("queue.schedule=true", limits: new() { MemoryBytesMax = 64_000 });
        ScriptedWorker worker = script.Worker("a");
        for (int round = 0; round < 20; round++)
        {
            script.Produce(200, deliverAt: _ => script.NowMs + 86_400_000);
            Assert.Empty(worker.Fetch());
            Assert.Equal(200, script.Counts.Waiting);
            script.Cancel(Range(200 * round, 200));
        }
    }

    [Fact]
    public void TheStoredCancellationsGoWithTheirRecords()
    {
        using var script = new QueueScript(limits: new() { PageBits = 1 });
        script.Produce(128);
        script.Cancel(0, 40, 127);
        Assert.Equal(4, script.StoredRecords);
        script.Script.Request(b => b.DeleteRecords(Jobs, new Offset(128), false, default));
        script.Until(() => script.Counts.Start == 128 && script.StoredRecords == 1);
        Assert.Equal(125, script.Counts.Expired);
    }
}
