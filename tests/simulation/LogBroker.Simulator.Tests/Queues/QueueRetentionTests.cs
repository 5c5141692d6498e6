using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.QueueScript;

namespace LogBroker.Simulator.Tests;

/// <summary>What retention keeps for queues by default (Q20), and the time limit of their dead-letter topics.</summary>
public sealed class QueueRetentionTests
{
    private const string Archived = "remote.storage.enable=true local.retention.ms=500 ";

    [Theory]
    [InlineData(ToDead, "", true)]
    [InlineData(ToDead, "retention.queues=auto", true)]
    [InlineData(ToDead, "retention.bytes=1GiB", true)]
    [InlineData(ToDead, "retention.ms=1000 retention.ms.inherited=true", true)]
    [InlineData(ToDead, Archived, true)]
    [InlineData("", "", false)]
    [InlineData(ToDead, "retention.ms=1000", false)]
    [InlineData(ToDead, "retention.queues=ignore", false)]
    [InlineData(ToDead, "retention.bytes=0", false)]
    [InlineData(ToDead, Archived + "retention.bytes=0", false)]
    public void Q20_OnlyADefaultTimeLimitWaitsAndOnlyForAQueueWithADeadLetterTopic(string queue, string topic, bool waits)
    {
        using var script = new QueueScript(queue, topic: topic + " segment.ms=1000", hasStore: true);
        script.Produce(6);
        ScriptedWorker worker = script.Worker("a");
        worker.Settle(SettleAction.Accept, worker.Fetch(2));
        SetDefaultRetention(script.Script, "1000");
        script.CrashLeader();
        script.Script.Run(20_000);

        Assert.DoesNotContain("auto", OverridesOf(script.Script, "jobs").Values);
        Assert.Equal([RedriveOutcome.Gone], script.Redrive(0));
        Assert.Equal(waits ? 0 : 4, script.Counts.Expired);
        Assert.Equal(waits ? [2] : [], script.LeaderOf(Jobs).Broker!.RetentionWaits.Select(wait => wait.Offset));
        worker = script.Worker("b");
        Assert.Equal(waits ? Range(2, 4) : [], worker.Fetch(waitMs: 5_000));
        if (waits)
        {
            worker.Settle(SettleAction.Accept, Range(2, 4));
        }

        script.Until(() => script.Call(b => b.FindOffset(Jobs, new LogQuery(LogQueryKind.AfterStart, 0), default)).Value.Offset.Value == 6);
    }

    [Fact]
    public void Q20_AnInheritedTimeLimitStopsWaitingWhenItIsSet()
    {
        using var script = new QueueScript(ToDead, topic: "retention.ms=1000 retention.ms.inherited=true segment.ms=1000");
        script.Produce(3);
        script.Script.Run(10_000);
        Assert.Equal(0, script.Counts.Expired);

        Alter(script.Script, "jobs", set: "retention.ms=1000");
        script.Until(() => script.Counts.Expired == 3);
    }

    [Fact]
    public void AScheduledJobIsReportedAsSuchUntilAnotherIsOverdue()
    {
        using var script = new QueueScript(ToDead + " queue.schedule=true", topic: "segment.ms=1000");
        SetDefaultRetention(script.Script, "5000");
        script.Produce(1, deliverAt: _ => script.NowMs + 3_600_000);
        Assert.Empty(script.Worker("a").Fetch());
        Broker broker = script.LeaderOf(Jobs).Broker!;
        Assert.Empty(broker.RetentionWaits);
        script.Until(() => broker.RetentionWaits.Any());
        Assert.True(broker.RetentionWaits.Single() is { Queue: Queue, Offset: 0, IsScheduled: true, AgeMs: > 5_000 });

        script.Produce(1);
        script.Until(() => !broker.RetentionWaits.Single().IsScheduled);
    }

    [Fact]
    public void A19_ADefaultTimeLimitStillWaitsInAClusterWithAnotherDefault()
    {
        using var lost = new ArchiveScript(nodes: 1);
        lost.RestartWith(defaults => defaults with { RetentionMs = 1_000 });
        lost.Script.Create("jobs", 1, ArchiveScript.Pairs("remote.storage.enable=true"));
        var change = new QueueChange(Queue, QueueChangeMode.CreateOrUpdate) { AddTopics = ["jobs"], Settings = Pairs(ToDead) };
        lost.Script.Request(b => b.Queues.Change(change, default));
        lost.Write(Jobs, 3);
        lost.UntilUploaded();

        using var restored = new ArchiveScript(nodes: 1, lost.Store.Objects, seed: 2);
        Assert.True(restored.Restore(new()).IsOk);
        Assert.Equal("1000", OverridesOf(restored.Script, "jobs")["retention.ms"]);
        Assert.Equal("-1", OverridesOf(restored.Script, "dead")["retention.ms"]);
        restored.Script.Run(30_000);
        Assert.Equal([0, 1, 2], restored.Offsets(Jobs));
    }

    [Fact]
    public void TheBrokerCreatesADeadLetterTopicWithFsyncAndWithoutATimeLimit()
    {
        using var script = new QueueScript(ToDead);
        IReadOnlyDictionary<string, string> overrides = OverridesOf(script.Script, "dead");
        Assert.Equal(("fsync", "-1"), (overrides["durability"], overrides["retention.ms"]));
    }

    [Theory]
    [InlineData("", "-1")]
    [InlineData("retention.ms=5000", "5000")]
    [InlineData("retention.ms=5000 retention.ms.inherited=true", "-1")]
    public void AnExistingTopicLosesOnlyADefaultTimeLimitWhenAQueueNamesIt(string settings, string retentionMs)
    {
        using var script = new QueueScript();
        script.Script.Create("dead", 1, ArchiveScript.Pairs(settings));
        script.AddQueue(Queue, ToDead);
        Assert.Equal(retentionMs, OverridesOf(script.Script, "dead")["retention.ms"]);
    }

    [Fact]
    public void TheControllerLiftsTheTimeLimitOfAnEarlierVersionsDeadLetterTopicOnce()
    {
        using var script = new QueueScript(ToDead, nodes: 3);
        Alter(script.Script, "dead", unset: "retention.ms queue.dead.letters durability"); // as 0.6.0 has created it
        script.Script.Run(3_000);
        Assert.Equal("-1", OverridesOf(script.Script, "dead")["retention.ms"]);

        Alter(script.Script, "dead", unset: "retention.ms");
        foreach (SimNode node in script.Cluster.Nodes)
        {
            node.Kill(LossMode.KeepAll);
            script.Script.Run(5_000);
            node.Start();
            script.Script.Converge();
        }

        script.AddQueue("other", ToDead);
        script.Script.Run(3_000);
        Assert.DoesNotContain("retention.ms", OverridesOf(script.Script, "dead").Keys);
    }

    private static IReadOnlyDictionary<string, string> OverridesOf(Script script, string topic) =>
        script.Cluster.Newest!.Topics.Find(topic)!.Overrides;

    private static void Alter(Script script, string topic, string set = "", string unset = "")
    {
        string[] keys = unset.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        script.Request(b => b.AlterTopic(new AlterTopicCommand(topic, ArchiveScript.Pairs(set), keys, ValidateOnly: false), default));
    }

    private static void SetDefaultRetention(Script script, string ms)
    {
        var change = new DefaultsChange(new Dictionary<string, string> { ["retention.ms"] = ms }, [], ValidateOnly: false);
        script.Request(b => new ValueTask<Result<DefaultsPlan>>(b.Defaults.Change(change, default)));
    }
}
