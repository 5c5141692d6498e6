using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Queues.SettleAction;
using static LogBroker.Simulator.Tests.QueueScript;

namespace LogBroker.Simulator.Tests;

/// <summary>Q27 and Q29 in docs/internals/queues.md.</summary>
[Guarantee("A queue gives a record to one worker at a time")]
public sealed class QueueExpiryTests
{
    private const string Expiring = "queue.expiry=true queue.schedule=true " + ToDead;

    /// <summary>In rabbitmq-server#18, dead letters kept their expiry time, and vanished from the queue that read them.</summary>
    [Theory]
    [InlineData(WorkerProtocol.Stream)]
    [InlineData(WorkerProtocol.Kafka)]
    public void AnExpiredJobIsADeadLetterAndRunsOnlyAfterARedrive(WorkerProtocol protocol)
    {
        using var script = new QueueScript(Expiring + " queue.order=key");
        object?[] times = [script.NowMs + 1_000, null, "soon", script.NowMs + 60_000, "2001-01-01T00:00:00+01:00"];
        script.Produce(times.Length, key: i => i < 2 ? "a" : null, expiresAt: i => times[i]);
        script.Script.Run(1_000);
        ScriptedWorker worker = script.Worker("a", protocol);
        Assert.Equal([1, 3], worker.Fetch());
        Assert.Equal(0, worker.ExpiresInMs[0]);
        Assert.InRange(worker.ExpiresInMs[1], 58_000, 59_000);
        script.Until(() => script.Counts.Dead == 3);
        Assert.Equal(["0 Expired", "2 InvalidHeader", "4 Expired"], script.Deaths.Split(", ").Order());
        Assert.All(script.Letters, letter => Assert.Null(QueueRecords.Header(letter, "expires-at")));
        Assert.Contains("soon", script.Letters.Select(letter => QueueRecords.Header(letter, "dead-letter.expires-at")));

        worker.Settle(Accept, 1, 3);
        script.Redrive(0, 2, 4);
        script.CrashLeader();
        Assert.Equal([0, 2, 4], script.Worker("b").Drain());
    }

    /// <summary>In pulsar#21898, the time to live counted from the write, and removed scheduled messages before they were due.</summary>
    [Fact]
    public void TheTimeToLiveCountsFromWhenAJobIsDueAndTheEarlierLimitWins()
    {
        using var script = new QueueScript(Expiring + " queue.ttl.ms=2000");
        object?[] times = [null, null, "never", script.NowMs + 60_000];
        script.Produce(times.Length, deliverAt: i => i == 1 ? script.NowMs + 2_000 : null, expiresAt: i => times[i]);
        script.Script.Run(3_000);
        Assert.Equal([1, 2], script.Worker("a").Drain());
        script.Until(() => script.Counts.Dead == 2);
        Assert.Equal("0 Expired, 3 Expired", script.Deaths);
    }

    [Fact]
    public void AJobThatWaitsForItsRetryExpiresAtTheNextLeader()
    {
        using var script = new QueueScript(Expiring + " queue.backoff.ms=40000", nodes: 3);
        script.Produce(2, expiresAt: i => script.NowMs + (i == 0 ? 15_000 : 600_000));
        ScriptedWorker worker = script.Worker("a");
        worker.Settle(Release, worker.Fetch());
        script.CrashLeader();
        script.Script.Run(40_000);
        Assert.Equal([1], script.Worker("b").Drain());
        script.Until(() => script.Counts.Dead == 1);
        Assert.Equal("1", QueueRecords.Header(Assert.Single(script.Letters), "dead-letter.attempts"));
    }

    [Fact]
    public void AJobThatExpiresWhileItsLockIsCommittedIsNotDelivered()
    {
        using var script = new QueueScript(Expiring, nodes: 3);
        script.MoveLeader(Jobs, 1);
        script.MoveLeader(States, 2);
        script.Produce(1, expiresAt: _ => script.NowMs + 60_000);
        ScriptedWorker worker = script.Worker("a");
        Assert.Equal([0], worker.Drain());

        script.Produce(2, expiresAt: i => i == 0 ? script.NowMs + 200 : null);
        script.Cluster.Nodes[1].Pause();
        WorkerResponse response = worker.Send(null, ScriptedWorker.FetchOf(10, waitMs: 20_000));
        Assert.Equal([2], worker.Receive(response));
    }

    [Fact]
    public void MoreExpiredJobsThanMayAwaitTheirLettersAreWorkedOff()
    {
        using var script = new QueueScript(Expiring, limits: new() { DeadLetteringMax = 10 });
        script.Produce(500, expiresAt: i => i < 499 ? script.NowMs : null);
        Assert.Equal([499], script.Worker("a").Fetch(waitMs: 20_000));
        script.Until(() => script.Counts.Dead == 499);
        Assert.Equal(499, script.Letters.Length);
    }

    [Fact]
    public void AnOlderQueueIgnoresTheHeaderUntilItsSettingSaysOtherwise()
    {
        using var script = new QueueScript(ToDead);
        script.Produce(1, expiresAt: _ => script.NowMs);
        ScriptedWorker worker = script.Worker("a");
        Assert.Equal([0], worker.Drain());
        Assert.True(script.Set("queue.expiry=true").IsOk);
        script.Produce(1);
        Assert.Equal([1], worker.Drain());
        Assert.DoesNotContain(ClusterFeature.ExpiryAndCancelling, script.Cluster.Newest!.Features.InUse);

        script.Produce(1, expiresAt: _ => script.NowMs);
        Assert.Empty(worker.Fetch(waitMs: 2_000));
        Assert.Equal("2 Expired", script.Deaths);
        Assert.Contains(ClusterFeature.ExpiryAndCancelling, script.Cluster.Newest!.Features.InUse);
    }

    [Fact]
    public void BesideANodeOfTheLastReleaseNothingExpiresOrIsCancelled()
    {
        using var script = new QueueScript(Expiring, nodes: 3);
        RestartThirdNode(ClusterFeature.Baseline, supports: false);
        script.MoveLeader(Jobs, 1);
        script.Produce(1, expiresAt: _ => script.NowMs);
        BrokerError?[] refusals =
        [
            script.Set("queue.ttl.ms=1000").Error, script.Set("queue.expiry=true").Error,
            script.Call(b => b.Queues.Cancel(Queue, Jobs, [0], default)).Error,
            script.Call(b => b.Queues.Export(Queue, Jobs, 0, default)).Error,
        ];
        Assert.All(refusals, refusal => Assert.Contains("node 3 runs version", refusal?.Message));
        Assert.Equal([0], script.Worker("a").Drain());

        RestartThirdNode(ClusterFeature.All, supports: true);
        script.Produce(1, expiresAt: _ => script.NowMs);
        Assert.Empty(script.Worker("b").Fetch(waitMs: 3_000));
        Assert.Equal("1 Expired", script.Deaths);

        void RestartThirdNode(IReadOnlyList<ClusterFeature> reads, bool supports)
        {
            SimNode node = script.Cluster.Nodes[2];
            node.Kill(LossMode.LoseUnsynced);
            node.Reads = reads;
            node.Start();
            script.Script.RunUntil(
                () => script.Cluster.Nodes.All(n => n.Broker?.Features.Supports(ClusterFeature.ExpiryAndCancelling) == supports));
            script.Script.Converge();
        }
    }
}
