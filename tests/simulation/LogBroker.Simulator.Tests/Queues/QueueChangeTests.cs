using LogBroker.Protocol;
using static LogBroker.Simulator.Tests.QueueScript;

namespace LogBroker.Simulator.Tests;

/// <summary>Creating, changing, resetting and deleting queues.</summary>
public sealed class QueueChangeTests
{
    [Theory]
    [InlineData("work", "jobs", "", ErrorCode.QueueAlreadyExists, "exists already")]
    [InlineData("", "jobs", "", ErrorCode.InvalidGroupId, "1 to 1024 bytes")]
    [InlineData("new", "nowhere", "", ErrorCode.UnknownTopicOrPartition, "nowhere")]
    [InlineData("new", "__share_group_state", "", ErrorCode.InternalTopic, "__share_group_state")]
    [InlineData("new", "jobs", "queue.ordre=key", ErrorCode.InvalidConfig, "did you mean queue.order?")]
    [InlineData("new", "jobs", "share.delivery.count.limit=0", ErrorCode.InvalidConfig, "1 to 32767, or -1")]
    [InlineData("new", "jobs", "share.record.lock.duration.ms=999", ErrorCode.InvalidConfig, "1000 to 43200000")]
    [InlineData("new", "jobs", "share.auto.offset.reset=by_duration:1h", ErrorCode.InvalidConfig, "by_duration:PT1H")]
    [InlineData("new", "jobs", "errors.deadletterqueue.topic.name=jobs", ErrorCode.InvalidConfig, "its own dead-letter topic")]
    [InlineData("new", "jobs", "", ErrorCode.LimitExceeded, "limit of 1 queues")]
    public void ARefusedCreationChangesNothing(string name, string topic, string settings, ErrorCode code, string message)
    {
        using var script = new QueueScript(limits: new() { QueuesMax = 1 });
        Offset before = script.LeaderOf(Jobs).Broker!.Cluster.AppliedOffset;
        BrokerError? error = script.Change(new(name, QueueChangeMode.Create) { AddTopics = [topic], Settings = Pairs(settings) }).Error;

        Assert.Equal(code, error?.Code);
        Assert.Contains(message, error!.Message);
        Assert.Equal(before, script.LeaderOf(Jobs).Broker!.Cluster.AppliedOffset);
    }

    [Theory]
    [InlineData("earliest", 0)]
    [InlineData("by_duration:PT2S", 2)]
    [InlineData("latest", 4)]
    public void TheFirstOffsetIsFixedWhenTheTopicIsAdded(string reset, int first)
    {
        using var script = new QueueScript();
        script.Produce(2);
        script.Script.Run(5_000);
        script.Produce(2);
        script.AddQueue("late", $"share.auto.offset.reset={reset}");
        script.Produce(2);
        Assert.Equal(Range(first, 6 - first), script.Worker("a", queue: "late").Drain());
    }

    [Fact]
    public void OrderCannotChangeAndAResetStaysInsideTheLog()
    {
        using var script = new QueueScript();
        script.Produce(3);
        var change = new QueueChange(Queue, QueueChangeMode.Update) { Settings = Pairs("queue.order=key") };
        Assert.Equal(ErrorCode.InvalidConfig, script.Change(change).Error?.Code);
        Assert.All([-5, 999], offset => Assert.Equal(ErrorCode.OffsetOutOfRange, script.Reset(offset).Error?.Code));
        Assert.Equal(Range(0, 3), script.Worker("a").Drain());
    }

    [Fact]
    public void ChangesThroughDifferentNodesAtOnceAreAllKept()
    {
        using var script = new QueueScript(nodes: 3);
        string[] settings = ["queue.backoff.ms=1", "queue.backoff.max.ms=2", "share.delivery.count.limit=3"];
        var changes = new List<Task<Result<QueueInfo>>>();
        foreach ((int i, string setting) in settings.Index())
        {
            var change = new QueueChange(Queue, QueueChangeMode.Update) { Settings = Pairs(setting) };
            script.Cluster.Nodes[i].Enter(() => changes.Add(script.Cluster.Nodes[i].Broker!.Queues.Change(change, default).AsTask()));
        }

        Assert.All(changes, change => Assert.Null(script.Await(change).Error));
        Assert.All(script.Cluster.Nodes, node => Assert.Equal(3, node.Broker!.Queues.Find(Queue)!.Overrides.Count));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void DeletingAQueueOrItsTopicEndsFetchesAndRemovesTheState(bool deletesQueue)
    {
        using var script = new QueueScript();
        script.Produce(600);
        ScriptedWorker worker = script.Worker("a");
        worker.Fetch();
        WorkerResponse waiting = worker.Send(null, ScriptedWorker.FetchOf(1, waitMs: 60_000));
        Assert.Equal(4, script.StoredRecords);
        Assert.Null(deletesQueue
            ? script.Call(b => b.Queues.Delete(Queue, keepsSettings: false, default))
            : script.Call(b => b.DeleteTopic(Jobs.Topic, null, false, default)).Error);

        Assert.NotNull(script.Await(waiting.Fetched).Single().Error);
        script.Script.RunUntil(() => script.StoredRecords == 0);
        Assert.Equal(0, script.LeaderOf(States).Broker!.Plugins.OfType<QueuePlugin>().Single().Node.MemoryBytes);
    }
}
