using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>The time that a new high watermark takes to reach a follower (R13).</summary>
public sealed class WatermarkTests
{
    private const int Writes = 100;
    private const int TickMs = 50;

    private static readonly TopicPartition Topic = new("t", 0);

    [Fact]
    public void FollowersWithoutReadersGetAtMostOneEmptyResponsePerTick()
    {
        Script script = Start();
        long fromTicks = script.Cluster.Scheduler.NowTicks;
        int responses = CountEmptyResponses(script, Follower(script));
        long ticks = (script.Cluster.Scheduler.NowTicks - fromTicks) / SimScheduler.Ms(TickMs);
        Assert.InRange(ticks, 1, Writes / 3);
        Assert.InRange(responses, 0, ticks + 1);
    }

    [Fact]
    public void TheLastHighWatermarkComesWithTheNextTick()
    {
        Script script = Start();
        for (int i = 0; i < 10; i++)
        {
            script.Run(333);
            Offset end = script.Send(Topic, script.Batch(1)).BaseOffset + 1;
            script.Run(TickMs + 20);
            Assert.All(Replicas(script), replica => Assert.Equal(end, replica.Live!.Log.Bounds.HighWatermark));
        }
    }

    [Fact]
    public void AFollowerWithAReaderGetsTheHighWatermarkAtOnce()
    {
        Script script = Start();
        NodeId follower = Follower(script);
        var fetch = new FetchCommand([new FetchItem(Topic, Offset.Zero, 1024, Epoch.None)], 1, 1024, 0) { AllowsFollower = true };
        script.RequestOnce(follower.Value, b => b.Fetch(fetch, CancellationToken.None))!.Value.Value.Dispose();
        Assert.InRange(CountEmptyResponses(script, follower), Writes * 9 / 10, 2 * Writes);
    }

    [Fact]
    public void AFollowerOfATableGetsTheHighWatermarkAtOnce()
    {
        Script script = Start(new() { ["cleanup.policy"] = "compact" });
        Assert.InRange(CountEmptyResponses(script, Follower(script)), Writes * 9 / 10, 2 * Writes);
    }

    /// <summary>
    /// A consumer learns an offset from the leader and fetches it from a follower at once. Redpanda refused that
    /// (redpanda-data/redpanda#31581), and Kafka let the fetch wait until its timeout (KAFKA-14334).
    /// </summary>
    [Fact]
    public void AFirstFetchAtAFollowerWaitsForTheHighWatermarkAndNoLonger()
    {
        Script script = Start();
        NodeId follower = Follower(script);
        script.Send(Topic, script.Batch(1));
        Offset last = script.Send(Topic, script.Batch(1)).BaseOffset;
        long fromTicks = script.Cluster.Scheduler.NowTicks;
        var fetch = new FetchCommand([new FetchItem(Topic, last, 1024, Epoch.None)], 1, 1024, 2_000) { AllowsFollower = true };
        using FetchedSlices response = script.RequestOnce(follower.Value, b => b.Fetch(fetch, CancellationToken.None))!.Value.Value;
        Assert.Null(response.Items[0].Error);
        Assert.Equal(last + 1, response.Items[0].Slice.NextOffset);
        Assert.InRange(script.Cluster.Scheduler.NowTicks - fromTicks, 0, SimScheduler.Ms(TickMs + 20));
    }

    private static Script Start(Dictionary<string, string>? config = null)
    {
        Script script = Script.Start(3);
        script.Create(Topic.Topic, config: config);
        script.Request(b => b.TransferLeader(Topic, new NodeId(1), CancellationToken.None)); // the node that gets the first request
        script.Send(Topic, script.Batch(1, key: "k"));
        script.Converge();
        return script;
    }

    private static SimReplica[] Replicas(Script script) =>
        [.. script.Cluster.InService.Select(node => script.Cluster.Checks.Find(node.Id, script.Cluster.Checks.Find(Topic)!.Id)!)];

    private static NodeId Follower(Script script) => Replicas(script).First(replica => !replica.Serves).Node;

    /// <summary>Counts the fetch responses without entries during writes. The follower catches up after each write.</summary>
    private static int CountEmptyResponses(Script script, NodeId follower)
    {
        PartitionId id = script.Cluster.Checks.Find(Topic)!.Id;
        int responses = 0;
        script.Cluster.Network.Sending = (_, to, message) => responses +=
            to == follower && message is PartitionMessage { Message: FetchResult, Entries: null } sent && sent.Partition == id ? 1 : 0;
        for (int i = 0; i < Writes; i++)
        {
            script.Send(Topic, script.Batch(1, key: "k"));
            script.Run(3);
        }

        return responses;
    }
}
