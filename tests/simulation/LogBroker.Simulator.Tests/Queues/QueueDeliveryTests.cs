using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Queues.SettleAction;
using static LogBroker.Simulator.Tests.QueueScript;

namespace LogBroker.Simulator.Tests;

/// <summary>Deliveries to workers, also when other workers, records or the dead-letter topic misbehave.</summary>
public sealed class QueueDeliveryTests
{
    [Fact]
    public void AWorkerThatTakesAllItCanAndNeverSettlesLeavesLocksForOthers()
    {
        using var script = new QueueScript("share.partition.max.record.locks=100");
        script.Produce(500);
        ScriptedWorker greedy = script.Worker("greedy");
        Assert.Equal(Range(0, 50), greedy.Fetch(int.MaxValue));
        Assert.Empty(greedy.Fetch(int.MaxValue));
        Assert.Equal(Range(50, 450), script.Worker("b").Drain());
    }

    [Fact]
    public void AWorkerCannotSettleWhatItDoesNotHold()
    {
        using var script = new QueueScript();
        script.Produce(4);
        ScriptedWorker holder = script.Worker("holder");
        holder.Fetch(3);
        holder.Settle(Accept, 1);

        Assert.Equal(
            [SettleOutcome.LockLost, SettleOutcome.AlreadyFinished, SettleOutcome.LockLost, SettleOutcome.NeverDelivered],
            script.Worker("other").TrySettle(new(0, 0, Reject), new(1, 1, Release), new(2, 3, Accept), new(4, 9, Accept)).Value);
        Assert.Equal([SettleOutcome.LockLost], holder.TrySettle(new Settlement(0, 0, Accept, Attempt: 2)).Value);
        Settlement[][] malformed =
        [
            [new(0, 0, Accept), new(0, 2, Accept)], [new(2, 0, Accept)], [new(-1, 0, Accept)], [new(0, long.MaxValue, Accept)],
            [new(0, 0, Release) { DelayMs = long.MaxValue }], [new(0, 0, (SettleAction)9)],
        ];
        Assert.All(malformed, ranges => Assert.Equal(ErrorCode.InvalidArgument, holder.TrySettle(ranges).Error?.Code));
        holder.Settle(Accept, 0, 2);
    }

    [Fact]
    public void WaitingWorkersShareASmallBurst()
    {
        using var script = new QueueScript();
        ScriptedWorker[] workers = [.. Enumerable.Range(0, 4).Select(i => script.Worker($"{i}"))];
        WorkerResponse[] waiting = [.. workers.Select(worker => worker.Send(null, ScriptedWorker.FetchOf(8, waitMs: 10_000)))];
        script.Produce(8);
        Assert.Equal([2, 2, 2, 2], workers.Zip(waiting, (worker, response) => worker.Receive(response).Length).ToArray());
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Gzip)]
    public void AFetchOfASmallPartOfABatchSendsOnlyThatPartAndOfALargePartTheWholeBatch(CompressionCodec codec)
    {
        using var script = new QueueScript();
        script.Produce(100, bytes: 50, codec: codec);
        script.Produce(100, bytes: 50, codec: codec);
        ScriptedWorker worker = script.Worker("a");
        Assert.Equal((3, 3), (worker.Fetch(3).Length, worker.Records.Count));
        Assert.Equal((60, 100), (worker.Fetch(60).Length, worker.Records.Count));
        Assert.Equal(Range(63, 37), worker.Receive(worker.Send(null, ScriptedWorker.FetchOf(1) with { RoundsUpToBatch = true })));
    }

    [Fact]
    public void RecordsBeyondTheByteLimitAreReleasedWithoutCountingAnAttempt()
    {
        using var script = new QueueScript();
        for (int i = 0; i < 3; i++)
        {
            script.Produce(1, bytes: 50_000);
        }

        script.Produce(1_000);
        ScriptedWorker worker = script.Worker("a");
        Assert.Equal([0], worker.Receive(worker.Send(null, ScriptedWorker.FetchOf(100) with { BytesMax = 20_000 })));
        worker.Fetch(2);
        Assert.Equal([new(1, 2, 1)], worker.Ranges);
    }

    [Fact]
    public void AScheduledRecordIsDeliveredOnTimeAndOneWithAnInvalidScheduleIsADeadLetter()
    {
        using var script = new QueueScript("queue.schedule=true " + ToDead);
        long dueMs = script.NowMs + 2_345;
        object[] headers = [dueMs, "tomorrow", "", -5, 60_000, dueMs * 1_000_000, $" {dueMs}\n", $"{dueMs - 1}.5", $"{dueMs}e-3"];
        script.Produce(headers.Length, deliverAt: i => headers[i]);
        ScriptedWorker worker = script.Worker("a");
        Assert.Empty(worker.Drain());
        Assert.Equal((5, 4), (script.Counts.InvalidSchedules, script.Counts.Waiting));
        Assert.Equal([0, 6, 7, 8], worker.Fetch(waitMs: 10_000));
        Assert.InRange(script.NowMs - dueMs, 0, 20);
        Assert.Equal("1 InvalidHeader, 2 InvalidHeader, 3 InvalidHeader, 4 InvalidHeader, 5 InvalidHeader", script.Deaths);
        Assert.Contains("deliver-at is \"tomorrow\"; allowed: ", QueueRecords.Header(script.Letters[0], "dead-letter.reason"));
        Assert.Equal("tomorrow", QueueRecords.Header(script.Letters[0], "dead-letter.deliver-at"));
        script.Redrive(1);
        Assert.Equal([1], worker.Fetch());
    }

    /// <summary>Schedules used the clock of retention, which takes an hour to accept the time that passed during a suspension.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void AScheduledRecordIsDeliveredOnTimeAfterTheMachinesWereSuspended(int nodes)
    {
        const long SleepMs = 30 * 60_000;
        using var script = new QueueScript("queue.schedule=true", nodes);
        script.Produce(1, deliverAt: _ => script.NowMs + (SleepMs / 2));
        ScriptedWorker worker = script.Worker("a");
        Assert.Empty(worker.Fetch());
        foreach (SimNode node in script.Cluster.Nodes)
        {
            node.WallOffsetTicks = SleepMs * TimeSpan.TicksPerMillisecond;
        }

        long dueMs = script.NowMs + SleepMs + 2_000;
        script.Produce(1, deliverAt: _ => dueMs);
        Assert.Equal([0], worker.Fetch(waitMs: 1_500));
        Assert.Equal([1], worker.Fetch(waitMs: 10_000));
        Assert.InRange(script.NowMs + SleepMs - dueMs, 0, 100);
    }

    [Fact]
    public void TheCursorStopsAtTheMemoryLimitAndResumes()
    {
        using var script = new QueueScript("queue.schedule=true", limits: new() { MemoryBytesMax = 16_000, ScanRecordsMax = 50 });
        script.Produce(1_000, deliverAt: _ => script.NowMs + 1_000);
        ScriptedWorker worker = script.Worker("a");
        Assert.Empty(worker.Fetch());
        Assert.Equal((QueueBlocker.Memory, 100), (script.Status.Blocker, script.Counts.Cursor));
        script.Script.Run(1_000);
        Assert.Equal(Range(0, 1_000), worker.Drain());
    }

    [Fact]
    public void QueuesThatUseUpTheMemoryDoNotStopASmallOne()
    {
        using var script = new QueueScript("queue.schedule=true", limits: new() { MemoryBytesMax = 16_000, ScanRecordsMax = 10 });
        script.Produce(1_000, deliverAt: i => i < 999 ? script.NowMs + 3_600_000 : null);
        foreach (string large in (string[])["a", "b", "c", "d"])
        {
            script.AddQueue(large, "queue.schedule=true share.auto.offset.reset=earliest");
            Assert.Empty(script.Worker("w", queue: large).Fetch());
        }

        script.Reset(970);
        Assert.Equal([999], script.Worker("w").Drain());
    }

    [Fact]
    public void ARepeatedPlanThatNoLongerFitsLosesOnlyItsLargestValue()
    {
        using var script = new QueueScript(ToDead, nodes: 3);
        script.MoveLeader(Jobs, 1);
        script.MoveLeader(Dead, 2);
        Array.ForEach([100, 9_000, 100], bytes => script.Produce(1, bytes: bytes));
        script.Cluster.Network.Withholds = message => message is QueueMessage { Frame.Request.HasDeadLetters: true };
        ScriptedWorker worker = script.Worker("a");
        worker.Settle(Reject, worker.Fetch());
        script.Script.RunUntil(() => script.Cluster.Network.Withheld.Count > 0);
        script.Script.Request(b => b.AlterTopic(new AlterTopicCommand(Dead.Topic, Pairs("max.message.bytes=5000")!, [], false), default));
        script.Script.Converge();
        script.Cluster.Network.Withholds = null;

        script.Until(() => script.Counts.Dead == 3);
        Assert.Equal([100, null, 100], script.Letters.Select(letter => letter.Value?.Length));
    }

    [Fact]
    public void ALeaderWhoseClockIsAheadStillWritesItsDeadLetters()
    {
        using var script = new QueueScript(ToDead, nodes: 3);
        script.MoveLeader(Jobs, 1);
        script.MoveLeader(Dead, 2);
        script.Produce(2);
        script.LeaderOf(Jobs).WallOffsetTicks = TimeSpan.TicksPerDay;
        ScriptedWorker worker = script.Worker("a");
        worker.Settle(Reject, worker.Fetch());

        script.Until(() => script.Letters.Length == 2);
        Assert.All(script.Letters, letter => Assert.InRange(script.NowMs - letter.TimestampMs, 0, 1_000));
    }

    [Fact]
    public void RecordsThatReplaceALostEndOfTheLogAreDelivered()
    {
        using var script = new QueueScript(topic: "durability=memory");
        script.Produce(5);
        ScriptedWorker worker = script.Worker("a");
        worker.Settle(Accept, worker.Fetch(3));
        script.CrashLeader();
        script.Produce(7);
        Assert.Equal(Range(0, 7), script.Worker("a").Drain());
    }

    [Theory]
    [InlineData(null, "does not exist")]
    [InlineData("max.message.bytes=0", "raise max.message.bytes")]
    [InlineData("max.message.bytes=100", "raise max.message.bytes")]
    public void NoRecordIsLostWhileTheDeadLetterTopicRefusesWrites(string? config, string cause)
    {
        using var script = new QueueScript(ToDead, limits: new() { DeadLetteringMax = 3 });
        script.Call(b => b.DeleteTopic(Dead.Topic, null, false, default));
        _ = config is null ? null : script.Script.Create(Dead.Topic, 1, Pairs(config)!);
        script.Produce(5);
        ScriptedWorker worker = script.Worker("a");
        worker.Settle(Reject, worker.Fetch(3));
        Assert.Empty(worker.Fetch());
        script.CrashLeader();
        script.Until(() => script.Status.Blocker == QueueBlocker.DeadLetterTopic);
        Assert.Contains(cause, script.Status.Detail);

        script.Call(b => b.DeleteTopic(Dead.Topic, null, false, default));
        script.Script.Create(Dead.Topic);
        Assert.Equal([3, 4], script.Worker("a").Fetch(waitMs: 5_000));
        Assert.Equal(3, script.Letters.Length);
    }

    [Theory]
    [InlineData("wait", 0)]
    [InlineData("ignore", 4)]
    public void RetentionWaitsForAQueueOnlyIfTheTopicIsConfiguredTo(string setting, int expired)
    {
        using var script = new QueueScript(topic: $"retention.queues={setting} retention.ms=1000 segment.ms=1000");
        script.Produce(6);
        ScriptedWorker worker = script.Worker("a");
        worker.Settle(Accept, worker.Fetch(2));
        script.CrashLeader();
        script.Script.Run(10_000);

        Assert.Equal([RedriveOutcome.Gone], script.Redrive(0));
        Assert.Equal(expired, script.Counts.Expired);
        Assert.Equal(Range(2 + expired, 4 - expired), script.Worker("a").Drain());
    }

    /// <summary>The new leader adopts the old one's log start when that returns, which would expire a record redriven meanwhile.</summary>
    [Fact]
    public void ARecordThatAnEarlierLeaderHasDeletedIsNotRedriven()
    {
        using var script = new QueueScript(nodes: 3, topic: "retention.queues=wait retention.ms=1000 segment.ms=1000");
        script.Produce(2);
        script.Worker("a").Drain();
        PartitionReplica replica = script.LeaderOf(Jobs).Broker!.Hosted.Find(Jobs.Topic)!.Partitions[0].Replica!;
        script.Cluster.Network.Withholds = _ => replica.Log.Bounds.LogStart.Value > 0;
        script.Script.RunUntil(() => replica.Log.Bounds.LogStart.Value > 0);
        script.LeaderOf(Jobs).Kill(TestKit.LossMode.KeepAll);
        script.Cluster.Network.Withholds = null;

        Assert.Equal([RedriveOutcome.Gone], script.Redrive(1));
    }

    [Fact]
    public void DescribeReportsWhatBlocksDelivery()
    {
        using var script = new QueueScript("queue.order=key");
        script.Produce(3, key: _ => "k");
        script.Script.Run(5_000);
        Assert.Equal((QueueBlocker.NoWorker, 3), (script.Status.Blocker, script.Counts.Ready));
        Assert.InRange(script.Counts.OldestReadyAgeMs, 5_000, 6_000);

        script.Worker("a").Fetch();
        Assert.Equal((QueueBlocker.Key, 1), (script.Status.Blocker, script.Describe().Workers.Single().Held));
        Assert.Equal(
            [(0, QueueEntryState.Held, "a"), (1L, QueueEntryState.BlockedByKey, "")],
            script.Call(b => b.Queues.ListEntries(Queue, Jobs, 0, 2, false, default)).Value.Select(e => (e.Offset, e.State, e.Worker)));
    }
}
