using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.QueueScript;

namespace LogBroker.Simulator.Tests;

/// <summary>After a recovery, the dead-letter topic can have plans that the queue's state has lost (Q17).</summary>
public sealed class DeadLetterRollbackTests
{
    [Theory]
    [InlineData(1, true)] // the next letter must not pass for a duplicate
    [InlineData(2, true)]
    [InlineData(2, false)] // a committed plan must not stay fenced
    public void ALetterIsWrittenThoughTheTargetHasLaterEpochs(short epochsAhead, bool isLoadedAgain)
    {
        using var script = new QueueScript(ToDead);
        script.Produce(2);
        RejectNext(script);
        script.Until(() => script.Letters.Length == 1 && script.Counts.DeadLettering == 0);

        ProducerId producer = new RecordBatch(script.Cluster.Checks.Find(Dead)!.Appended.Last()).ProducerId;
        byte[] lost = script.Script.Batch(1, new ProducerIdentity(producer, epochsAhead), sequence: 0);
        SimNode leader = script.LeaderOf(Dead);
        PartitionReplica target = leader.Broker!.Hosted.Find(Dead.Topic)!.Partitions[0].Replica!;
        leader.Enter(() => new DeadLetterAppend(_ => { }).Start(target, lost));
        script.Until(() => script.Letters.Length == 2);
        if (isLoadedAgain)
        {
            script.CrashLeader();
        }

        RejectNext(script);
        script.Until(() => script.Letters.Length == 3);
        Assert.Equal("1", QueueRecords.Header(script.Letters[2], "dead-letter.offset"));
    }

    private static void RejectNext(QueueScript script)
    {
        ScriptedWorker worker = script.Worker($"worker-{script.NowMs}");
        worker.Settle(SettleAction.Reject, worker.Fetch(records: 1, waitMs: 5_000));
    }
}
