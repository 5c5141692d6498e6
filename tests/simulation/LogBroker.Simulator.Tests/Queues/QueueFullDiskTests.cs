using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.QueueScript;

namespace LogBroker.Simulator.Tests;

/// <summary>Jobs that retention waits for have filled every disk up to the headroom (Q23).</summary>
public sealed class QueueFullDiskTests
{
    private const int HeadroomBytes = 64 << 20;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void ARejectedJobDoesNotKeepTheDiskFull(int nodes)
    {
        using QueueScript script = WithJobs(nodes);
        foreach (SimNode node in script.Cluster.Nodes)
        {
            Fill(node);
        }

        FinishAndAwaitRetention(script);
        Assert.Single(script.Letters);
    }

    [Fact]
    public void FollowersWithFullDisksAcceptTheUncommittedBatchBeforeADeadLetter()
    {
        using QueueScript script = WithJobs(nodes: 3);
        SimNode leader = script.LeaderOf(Dead);
        foreach (SimNode follower in script.Cluster.Nodes.Where(node => node != leader))
        {
            Fill(follower);
        }

        Assert.Equal(ErrorCode.OutcomeUnknown, Produce(script, TestBatches.Of(1, 30_000)).Error?.Code);
        FinishAndAwaitRetention(script);
        Assert.Equal(2, script.Letters.Length);
    }

    [Fact]
    public void AClientCannotWriteAsTheSenderOfDeadLetters()
    {
        using QueueScript script = WithJobs(nodes: 1);
        byte[] batch = script.Script.Batch(1, new ProducerIdentity(ProducerId.ForDeadLetters(7), 0), sequence: 0);
        Assert.Contains("is reserved for dead letters", Produce(script, batch).Error?.Message);
    }

    private static QueueScript WithJobs(int nodes)
    {
        var script = new QueueScript(ToDead, nodes, "retention.queues=wait retention.bytes=1", headroomBytes: HeadroomBytes);
        for (int job = 0; job < 3; job++)
        {
            script.Produce(1, bytes: 600_000);
        }

        script.Script.Converge();
        return script;
    }

    private static void Fill(SimNode node)
    {
        node.Disk.TotalBytes -= node.Disk.Space("/").FreeBytes - HeadroomBytes + (8 << 20);
        Assert.False(node.Broker!.Hosted.Find(Jobs.Topic)!.Partitions[0].Replica!.Context.Env.Logs.Space.TryReserve(1L << 50));
    }

    private static ProduceOutcome Produce(QueueScript script, byte[] batch)
    {
        var done = new TaskCompletionSource<ProduceOutcome>();
        var command = new ProduceCommand(Dead, 0, RequiredAcks.Quorum, Clients.ProduceTimeoutMs, Epoch.None);
        var link = new ClientLink(script.Cluster.Nodes.Count);
        script.Script.Clients.Produce(link, script.LeaderOf(Dead).Id, command, batch, (_, outcome) => done.SetResult(outcome));
        return script.Await(done.Task);
    }

    private static void FinishAndAwaitRetention(QueueScript script)
    {
        ScriptedWorker worker = script.Worker("a");
        Assert.Equal([0], worker.Fetch(1));
        worker.Settle(SettleAction.Reject, 0);
        Assert.Equal([1, 2], worker.Drain());
        script.Until(() => script.LeaderOf(Jobs).Broker!.Hosted.Find(Jobs.Topic)!.Partitions[0].Replica!.Log.Bounds.LogStart.Value > 0);
    }
}
