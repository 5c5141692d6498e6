using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Queues.SettleAction;
using static LogBroker.Simulator.Tests.QueueScript;

namespace LogBroker.Simulator.Tests;

/// <summary>Scenarios made from the bug reports of other brokers. Each names its reports.</summary>
[Guarantee("A queue gives a record to one worker at a time")]
public sealed class ReportedQueueTests
{
    private const string ShortLock = "share.record.lock.duration.ms=1000 ";

    /// <summary>KAFKA-19954, KAFKA-19632.</summary>
    [Fact]
    public void Scenario01_RangesDoNotOverlapAfterARestartInsideABatch()
    {
        using var script = new QueueScript();
        script.Produce(30);
        ScriptedWorker before = script.Worker("a", WorkerProtocol.Kafka);
        before.Fetch(20);
        long[] finished = [0, 1, 2, 7, 8, 15];
        before.Settle(Accept, finished);
        script.CrashLeader();

        ScriptedWorker after = script.Worker("b");
        Assert.Equal(Range(0, 30).Except(finished), Enumerable.Range(0, 6).SelectMany(_ => after.Fetch(5)).ToArray());
    }

    /// <summary>KAFKA-19953.</summary>
    [Fact]
    public void Scenario02_AClosedSessionReleasesOnlyItsPartOfABatch()
    {
        using var script = new QueueScript();
        script.Produce(12);
        (ScriptedWorker a, ScriptedWorker b) = (script.Worker("a", WorkerProtocol.Kafka), script.Worker("b", WorkerProtocol.Kafka));
        _ = (a.Fetch(4), b.Fetch(4), a.Fetch(4));
        WorkerResponse waiting = b.Send(null, ScriptedWorker.FetchOf(100, waitMs: 10_000));
        a.Close();

        b.Receive(waiting);
        Assert.Equal([new(0, 3, 2), new(8, 11, 2)], b.Ranges);
        b.Settle(Accept, Range(0, 12));
    }

    /// <summary>KAFKA-19859.</summary>
    [Fact]
    public void Scenario03_NothingIsSkippedWhenTheLogStartPassesHeldRecords()
    {
        using var script = new QueueScript();
        script.Produce(30);
        ScriptedWorker worker = script.Worker("a", WorkerProtocol.Kafka);
        long[] held = worker.Fetch(10);
        script.Call(b => b.DeleteRecords(Jobs, new Offset(15), false, default));

        worker.Settle(Accept, held);
        Assert.Equal(Range(15, 15), worker.Drain());
        Assert.Equal((15, 15), (script.Counts.Expired, script.Counts.Accepted));
    }

    /// <summary>KAFKA-19476.</summary>
    [Fact]
    public void Scenario04_NoRecordStaysHeldWhenItsLockExpiresWhileWritesFail()
    {
        using QueueScript script = Spread(ShortLock);
        script.Produce(4);
        script.Worker("frozen").Fetch(2);
        script.Cluster.Network.Withholds = message => message is QueueMessage { Frame.Request.WriteState: not null };
        ScriptedWorker worker = script.Worker("a");
        Assert.Empty(worker.Fetch());
        Assert.Equal(ErrorCode.Timeout, worker.TrySettle(new Settlement(2, 2, Accept)).Error?.Code);
        Assert.Equal(QueueBlocker.Coordinator, script.Status.Blocker);

        script.Cluster.Network.Release();
        script.Until(() => script.Counts.Held == 0);
        worker.Fetch();
        Assert.Equal([new(0, 1, 2), new(2, 3, 1)], worker.Ranges);
    }

    /// <summary>KAFKA-17351.</summary>
    [Fact]
    public void Scenario05_TheStartMovesOnWhenCompactionRemovesAReleasedBatch()
    {
        using var script = new QueueScript(topic: "cleanup.policy=compact segment.ms=1000 min.cleanable.dirty.ratio=0");
        ScriptedWorker worker = script.Worker("a");
        script.Produce(3, key: i => $"k{i}");
        script.Produce(3, key: i => i == 1 ? "kept" : "k0");
        worker.Settle(Release, worker.Fetch());
        script.Produce(3, key: i => $"k{i}");
        script.Script.Run(1_500);
        script.Produce(1, key: _ => "last");
        script.Until(() => script.Cluster.CompactionsSeen > 0);

        Assert.Equal([4, 6, 7, 8, 9], worker.Drain(2));
        Assert.Equal((10, 0), (script.Counts.Start, script.Counts.Unfinished));
    }

    /// <summary>KAFKA-19227.</summary>
    [Fact]
    public void Scenario06_AFetchAtTheLockLimitUsesTheLocksThatItFrees()
    {
        using var script = new QueueScript("share.partition.max.record.locks=100");
        script.Produce(300);
        ScriptedWorker worker = script.Worker("a", WorkerProtocol.Kafka);
        Assert.Equal(Range(0, 100), worker.Fetch());
        Assert.Equal(QueueBlocker.LockLimit, script.Status.Blocker);
        (long sentMs, int writes) = (script.NowMs, script.StateWrites);

        Assert.Equal(Range(100, 100), worker.Receive(worker.Send([new(0, 99, Accept)], ScriptedWorker.FetchOf(500, waitMs: 10_000))));
        Assert.InRange(script.NowMs - sentMs, 0, 50);
        Assert.Equal(writes + 1, script.StateWrites);
    }

    /// <summary>KAFKA-19950.</summary>
    [Fact]
    public void Scenario07_LocksStayWhenAReplacedSessionCloses()
    {
        using var script = new QueueScript();
        script.Produce(5);
        ScriptedWorker old = script.Worker("a", WorkerProtocol.Kafka);
        long[] held = old.Fetch();
        ScriptedWorker reopened = script.Worker("a", WorkerProtocol.Kafka);
        old.Close();

        Assert.Empty(script.Worker("b").Fetch());
        Assert.Equal(ErrorCode.FencedMemberEpoch, old.TrySettle(new Settlement(0, 4, Release)).Error?.Code);
        reopened.Settle(Accept, held);
    }

    /// <summary>KAFKA-19567.</summary>
    [Fact]
    public void Scenario08_AWaitingFetchEndsWhenLeadershipMoves()
    {
        using QueueScript script = Spread("");
        WorkerResponse waiting = script.Worker("a").Send(null, ScriptedWorker.FetchOf(1, waitMs: 60_000));
        script.MoveLeader(Jobs, 3);

        Assert.True(waiting.Fetched.IsCompleted);
        Assert.Equal(ErrorCode.NotLeader, script.Await(waiting.Fetched).Single().Error?.Code);
    }

    /// <summary>KAFKA-20910.</summary>
    [Fact]
    public void Scenario09_AWriteFromBeforeAResetIsRefused()
    {
        using QueueScript script = Spread("");
        script.Produce(5);
        ScriptedWorker old = script.Worker("a");
        old.Fetch();
        script.Cluster.Network.Withholds = message => message is QueueMessage { Frame.Request.WriteState.Head.Accepted: 5 };
        WorkerResponse late = old.Send([new(0, 4, Accept)], null);
        script.Script.RunUntil(() => script.Cluster.Network.Withheld.Count > 0);
        Assert.True(script.Reset(1).IsOk);
        script.Cluster.Network.Release();

        Assert.False(script.Await(late.Settled).Single().IsOk);
        Assert.Equal([SettleOutcome.LockLost], old.TrySettle(new Settlement(0, 4, Accept)).Value);
        script.CrashLeader();
        Assert.Equal(Range(1, 4), script.Worker("b").Drain());
        script.Until(() => script.StoredRecords == 1);
    }

    /// <summary>KAFKA-20771.</summary>
    [Fact]
    public void Scenario10_DeadLettersAreSplitToFitTheirTopic()
    {
        using var script = new QueueScript(ToDead);
        script.Call(b => b.AlterTopic(new AlterTopicCommand(Dead.Topic, Pairs("max.message.bytes=5000")!, [], false), default));
        script.Produce(20, bytes: 1_000);
        script.Produce(1, key: _ => "large", bytes: 6_000);
        ScriptedWorker worker = script.Worker("a");
        worker.Settle(Reject, worker.Fetch());
        script.Until(() => script.Counts.Dead == 21);

        Assert.Equal(
            Range(0, 21).Select(at => $"{at}"), script.Letters.Select(letter => QueueRecords.Header(letter, "__dlq.errors.offset")));
        Assert.Equal([.. Enumerable.Repeat<int?>(1_000, 20), null], script.Letters.Select(letter => letter.Value?.Length));
        Assert.Contains("larger than 5000 bytes", QueueRecords.Header(script.Letters[^1], "dead-letter.omitted"));
    }

    /// <summary>
    /// KAFKA-20672, pulsar#6960, nats-server#7817. The steps: the plan, the append and the removal, each with its response.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void Scenario11_OneDeadLetterAtWhicheverStepTheLeaderDies(int step)
    {
        using QueueScript script = Spread(ToDead);
        script.MoveLeader(Dead, 3);
        script.Produce(1);
        ScriptedWorker worker = script.Worker("a");
        worker.Fetch();
        int messages = -2; // the rejection's own write
        script.Cluster.Network.Withholds = message => message is QueueMessage && ++messages == step;
        worker.TrySettle(new Settlement(0, 0, Reject) { Failure = new FailureReason("Declined", "the card has expired", "") });
        script.Script.RunUntil(() => messages >= step);
        script.CrashLeader();
        script.Cluster.Network.Release();
        script.Until(() => script.Counts is { Dead: 1, Unfinished: 0 });

        Assert.Equal("the card has expired", QueueRecords.Header(Assert.Single(script.Letters), "dead-letter.reason"));
    }

    /// <summary>KAFKA-17541, pulsar#5881, rabbitmq-website#2207.</summary>
    [Fact]
    public void Scenario12_OnlyTheRecordThatCrashesWorkersBecomesADeadLetter()
    {
        using var script = new QueueScript(ToDead);
        script.Produce(500);
        ScriptedWorker worker = script.Worker("0", WorkerProtocol.Kafka);
        for (int lives = 1; worker.Fetch(500) is [_, ..] held; lives++)
        {
            if (held.Contains(250))
            {
                worker.Close();
                worker = script.Worker($"{lives}", WorkerProtocol.Kafka);
            }
            else
            {
                worker.Settle(Accept, held);
            }
        }

        Assert.Equal((499, 1), (script.Counts.Accepted, script.Counts.Dead));
        Assert.Equal("5", QueueRecords.Header(Assert.Single(script.Letters), "dead-letter.attempts"));
    }

    /// <summary>nats-server#3361.</summary>
    [Fact]
    public void Scenario13_AttemptsSurviveRestartsAndEndAtTheLimit()
    {
        using var script = new QueueScript(ShortLock + "share.delivery.count.limit=3");
        script.Produce(1);
        for (int attempt = 1; attempt <= 3; attempt++)
        {
            ScriptedWorker worker = script.Worker($"{attempt}");
            worker.Fetch(waitMs: 5_000);
            Assert.Equal([new(0, 0, attempt)], worker.Ranges);
            script.CrashLeader();
        }

        Assert.Empty(script.Worker("last").Fetch(waitMs: 5_000));
        Assert.Equal((1, 0), (script.Counts.Dead, script.Counts.Unfinished));
    }

    /// <summary>nats.go#968.</summary>
    [Fact]
    public void Scenario14_WaitingRetriesDoNotHoldUpNewRecords()
    {
        using var script = new QueueScript();
        script.Produce(5_000);
        ScriptedWorker worker = script.Worker("a");
        while (worker.Fetch() is [var first, .., var last])
        {
            worker.TrySettle(new Settlement(first, last, Release) { DelayMs = 4 * 3_600_000 });
        }

        script.Produce(10);
        Assert.Equal(Range(5_000, 10), worker.Drain());
        AdvanceClock(script, TimeSpan.FromHours(4));
        Assert.Equal(Range(0, 5_000), worker.Drain());
    }

    /// <summary>pulsar#22716, #25028, #20638.</summary>
    [Theory]
    [InlineData(2)]
    [HeavyData(100)]
    public void Scenario15_ScheduledRecordsBetweenFinishedOnesSurviveAFailover(int batches)
    {
        using QueueScript script = Spread("queue.schedule=true share.partition.max.record.locks=100000");
        long dueMs = script.NowMs + 3_600_000;
        for (int i = 0; i < batches; i++)
        {
            script.Produce(10_100, deliverAt: at => at % 101 == 0 ? null : dueMs + at);
        }

        ILookup<bool, long> isScheduled = Range(0, batches * 10_100).ToLookup(offset => offset % 101 != 0);
        Assert.True(isScheduled[false].SequenceEqual(script.Worker("a").Drain()));
        script.CrashLeader();
        script.Produce(1);
        ScriptedWorker worker = script.Worker("b");
        Assert.Equal([batches * 10_100], worker.Drain());
        Assert.Equal(batches * 10_000, script.Counts.Waiting);

        AdvanceClock(script, TimeSpan.FromHours(2));
        Assert.True(isScheduled[true].SequenceEqual(worker.Drain(50_000).Order()));
    }

    /// <summary>pulsar#21199, #23999.</summary>
    [Theory]
    [InlineData(1)]
    [HeavyData(100)]
    public void Scenario16_AFailingKeyAndAHugeKeyDoNotHoldUpTheRest(int batches)
    {
        using var script = new QueueScript("queue.order=key share.delivery.count.limit=-1");
        script.Produce(2, key: _ => "failing");
        for (int i = 0; i < batches; i++)
        {
            script.Produce(20_000, key: _ => "huge");
        }

        int rest = 2 + (batches * 20_000);
        script.Produce(30, key: i => $"k{i % 3}");
        var accepted = new List<long>();
        for (int round = 0; round < 1_200; round++)
        {
            ScriptedWorker worker = script.Worker($"{round}", WorkerProtocol.Kafka);
            long[] held = worker.Fetch();
            Assert.Equal(new AcquiredRange(0, 0, round + 1), worker.Ranges[0]);
            worker.Settle(Accept, held[1..]);
            accepted.AddRange(held[1..]);
            worker.Close();
        }

        Assert.Equal(Range(2, 1_200), accepted.Where(offset => offset < rest));
        Assert.Equal(Range(rest, 30), accepted.Where(offset => offset >= rest));
        Assert.Equal(rest - 1_200, script.Counts.Unfinished);
        Assert.InRange(script.StoredRecords, 1, 8);
    }

    /// <summary>rabbitmq-server#15473.</summary>
    [Fact]
    public void Scenario17_ADeliveryThatWasLostInAnElectionIsRepeated()
    {
        using QueueScript script = Spread("");
        script.Produce(4);
        script.Worker("a").Fetch(2);
        script.Worker("a").Fetch(2); // the worker never sees this response
        script.CrashLeader();
        Assert.Empty(script.Worker("b").Fetch());

        ScriptedWorker worker = script.Worker("a");
        worker.Receive(worker.Send([new(0, 1, Renew, 1)], ScriptedWorker.FetchOf(10), givesBackOthers: true));
        Assert.Equal([new(2, 3, 1)], worker.Ranges);
        worker.Settle(Accept, Range(0, 4));
    }

    /// <summary>azure-service-bus#152, pulsar#17060.</summary>
    [Fact]
    public void Scenario18_RenewedRecordsOutliveThreeLockTimes()
    {
        using var script = new QueueScript(ShortLock);
        script.Produce(10);
        (ScriptedWorker slow, ScriptedWorker other) = (script.Worker("slow"), script.Worker("other"));
        long[] held = slow.Fetch();
        for (int i = 0; i < 10; i++)
        {
            Assert.Empty(other.Fetch(waitMs: 333));
            slow.Settle(Renew, held);
        }

        Assert.Equal([SettleOutcome.Done], slow.TrySettle(new Settlement(0, 9, Accept, Attempt: 1)).Value);
    }

    /// <summary>rabbitmq-server#5257. One reconnection for each minute of a day.</summary>
    [Fact]
    public void Scenario19_ReconnectingToAnEmptyQueueStoresNothing()
    {
        using var script = new QueueScript();
        script.Until(() => script.StateWrites == 1);
        for (int minute = 0; minute < 24 * 60; minute++)
        {
            ScriptedWorker worker = script.Worker($"{minute}", minute % 2 == 0 ? WorkerProtocol.Kafka : WorkerProtocol.Stream);
            Assert.Empty(worker.Receive(worker.Send([], ScriptedWorker.FetchOf(10, waitMs: 10), givesBackOthers: true)));
            worker.Close();
        }

        Assert.Equal((1, 1, 0), (script.StateWrites, script.StoredRecords, script.Describe().Workers.Count));
    }

    /// <summary>azure-service-bus#464.</summary>
    [Fact]
    public void Scenario20_RetriesAndRedrivesStayInTheirQueue()
    {
        using var script = new QueueScript(ToDead);
        script.AddQueue("other", "");
        script.Produce(2);
        (ScriptedWorker worker, ScriptedWorker other) = (script.Worker("a"), script.Worker("a", queue: "other"));
        Assert.Equal([0, 1], other.Drain());
        worker.Settle(Release, worker.Fetch());
        worker.Settle(Reject, worker.Fetch(1));
        script.Script.RunUntil(() => script.Letters.Length == 1);

        Assert.Equal([RedriveOutcome.Redriven, RedriveOutcome.NotFinished, RedriveOutcome.NotFinished], script.Redrive(0, 1, 2));
        worker.Fetch();
        Assert.Equal([new(0, 0, 1), new(1, 1, 2)], worker.Ranges);
        Assert.Empty(other.Fetch());
    }

    /// <summary>pulsar#2584: the record was redelivered after twice the lock time.</summary>
    [Fact]
    public void AnUnsettledRecordIsRedeliveredAfterOneLockTime()
    {
        using var script = new QueueScript(ShortLock);
        script.Produce(1);
        script.Worker("frozen").Fetch();
        long deliveredMs = script.NowMs;

        Assert.Equal([0], script.Worker("b").Fetch(waitMs: 10_000));
        Assert.InRange(script.NowMs - deliveredMs, 1_000, 1_020);
    }

    /// <summary>rabbitmq-server#4305: a late acknowledgement settled a later delivery.</summary>
    [Fact]
    public void ASettlementFromBeforeARestartDoesNotSettleTheNextAttempt()
    {
        using var script = new QueueScript(ShortLock);
        script.Produce(1);
        script.Worker("a").Fetch();
        script.CrashLeader();
        ScriptedWorker worker = script.Worker("a");
        worker.Fetch(waitMs: 10_000);

        Assert.Equal([SettleOutcome.LockLost], worker.TrySettle(new Settlement(0, 0, Accept, Attempt: 1)).Value);
        Assert.Equal([SettleOutcome.Done], worker.TrySettle(new Settlement(0, 0, Accept, Attempt: 2)).Value);
    }

    /// <summary>nats-server#6387: the retry stayed, and slowed the consumer down.</summary>
    [Fact]
    public void ARecordThatIsDeletedDuringItsBackoffFreesItsKey()
    {
        using var script = new QueueScript("queue.order=key queue.backoff.ms=3600000");
        script.Produce(2, key: _ => "k");
        ScriptedWorker worker = script.Worker("a");
        worker.Settle(Release, worker.Fetch());
        script.Call(b => b.DeleteRecords(Jobs, new Offset(1), false, default));

        Assert.Equal([1], worker.Drain());
        Assert.Equal((1, 0), (script.Counts.Expired, script.Counts.Unfinished));
    }

    /// <summary>rabbitmq-server#11159: a record that two queues rejected to each other was dropped.</summary>
    [Fact]
    public void ARecordSurvivesACycleOfDeadLetterTopics()
    {
        using var script = new QueueScript(ToDead);
        script.Produce(1);
        Assert.True(script.Change(new QueueChange("back", QueueChangeMode.Create)
        {
            AddTopics = [Dead.Topic],
            Settings = Pairs($"errors.deadletterqueue.topic.name={Jobs.Topic}"),
        }).IsOk);
        ScriptedWorker forth = script.Worker("a");
        ScriptedWorker back = script.Worker("b", queue: "back");
        for (long round = 0; round < 3; round++)
        {
            Assert.Equal([round], forth.Fetch(waitMs: 5_000));
            Assert.Equal("0"u8, forth.Records[^1].Value!.Value.Span);
            forth.Settle(Reject, round);
            WorkerResponse fetched = back.Send(null, new QueueFetch([Dead], 1, 1 << 20, 5_000));
            Assert.Equal([round], back.Receive(fetched));
            back.Settle(Dead, Reject, round);
        }
    }

    /// <summary>MassTransit#4867: after its dead-letter queue was deleted, a rejected record was delivered in a loop.</summary>
    [Fact]
    public void ARejectedRecordWaitsForADeletedDeadLetterTopic()
    {
        using var script = new QueueScript(ToDead);
        script.Produce(2);
        script.Script.Request(b => b.DeleteTopic(Dead.Topic, null, validateOnly: false, default));
        ScriptedWorker worker = script.Worker("a");
        worker.Settle(Reject, worker.Fetch(1));
        Assert.Equal([1], worker.Drain());
        Assert.Empty(worker.Fetch(waitMs: 20_000));
        Assert.Contains("it does not exist; create it", script.Status.Detail);

        script.Script.Create(Dead.Topic, 1);
        script.Until(() => script.Counts.Dead == 1);
        Assert.Single(script.Letters);
    }

    /// <summary>Three nodes: the first leads the jobs, and the second coordinates.</summary>
    private static QueueScript Spread(string settings)
    {
        var script = new QueueScript(settings, nodes: 3);
        script.MoveLeader(Jobs, 1);
        script.MoveLeader(States, 2);
        return script;
    }

    private static void AdvanceClock(QueueScript script, TimeSpan by)
    {
        SimNode leader = script.LeaderOf(Jobs);
        leader.Enter(() => leader.Broker!.Queues.AdvanceClock(by));
    }
}
