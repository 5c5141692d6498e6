using System.Buffers;
using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.TestKit.SourceBatches;

namespace LogBroker.Simulator.Tests;

/// <summary>Mirror topics on three nodes. The simulator checks throughout that the replicas' logs agree.</summary>
public sealed class MirrorTopicTests
{
    private static readonly TopicPartition Topic = new("m", 0);
    private static readonly TopicPartition Metadata = new(SimCluster.MetadataTopic, 0);
    private static readonly Dictionary<string, string> Mirror = new() { [TopicConfigKeys.MirrorSource] = Source };

    [Theory]
    [InlineData(1, LossMode.LoseUnsynced)]
    [InlineData(2, LossMode.Torn)]
    [InlineData(3, LossMode.KeepAll)]
    public void TwoMirrorsCopyEachRecordOnceWhileLeadersDie(ulong seed, LossMode loss)
    {
        long[] offsets = [.. Enumerable.Range(1, 20).Select(i => (i * 500_000_000L) + i)];
        Script script = Start(seed);
        for (int round = 0; LeaderOf(script) is var leader && EndAt(leader) <= offsets[^1]; round++)
        {
            Assert.InRange(round, 0, 100);
            long from = EndAt(leader);
            var sent = new List<(long End, Response Response)>();
            foreach (long offset in offsets.Where(o => o >= from).Take(4).ToArray())
            {
                sent.AddRange(Enumerable.Range(0, 2).Select(_ => (offset + 1, Import(leader, from, offset + 1, At(offset, 1)))));
                from = offset + 1;
            }

            script.Run(2 * round);
            long[] acknowledged = [.. sent.Where(s => s.Response.Outcome is { Error: null }).Select(s => s.End)];
            leader.Kill(loss);
            Assert.Distinct(acknowledged);
            Assert.InRange(EndAt(LeaderOf(script)), acknowledged.LastOrDefault(), from);
            leader.Start();
            script.Converge();
        }

        Assert.All(script.Cluster.Nodes, node => Assert.Equal(offsets, OffsetsAt(node)));
    }

    [Theory]
    [InlineData(Far - 10)]
    [InlineData(Far)]
    public void AReplicaThatWasDownCatchesUpFromALogStartInsideAGapOrABatch(long start)
    {
        Script script = Start();
        script.Node(3).Kill(LossMode.LoseUnsynced);
        Assert.Null(Await(script, Import(script.Node(2), 0, Far + 2, At(Far - 1, 3))));
        script.Request(b => b.DeleteRecords(Topic, new Offset(start), false, CancellationToken.None));
        script.Node(3).Start();
        script.Converge();
        script.Request(b => b.TransferLeader(Topic, new NodeId(3), CancellationToken.None));
        Assert.Equal(new[] { Far - 1, Far, Far + 1 }.Where(offset => offset >= start), OffsetsAt(LeaderOf(script)));
    }

    [Fact]
    public void ALeaderThatHasNotReceivedThePromotionImportsNothingAndDoesNotRefuseProducers()
    {
        Script script = Start();
        SimNode leader = script.Node(2);
        PartitionId metadata = leader.Broker!.Cluster.Metadata.Replica.Id;
        script.Cluster.Network.Withholds = message => message is PartitionMessage { Message: Raft.FetchResult result } sent
            && sent.Partition == metadata && result.RequesterDirectory == leader.Broker.Self.Directory;
        script.Request(b => b.AlterTopic(Promotion("m"), default));

        Assert.Equal(ErrorCode.Busy, Await(script, Import(leader, 0, 1, At(0, 1))));
        Assert.True(leader.Broker.Topics.Find("m")!.Config.IsMirror);
        Response imported = Import(leader, 0, 1, At(0, 1));
        Response produced = Send(leader, new ProduceCommand(Topic, 0, RequiredAcks.Quorum, 5_000, Epoch.None), script.Batch(2));
        script.Run(100);
        script.Cluster.Network.Release();
        Assert.Equal(ErrorCode.NotAMirror, Await(script, imported));
        Assert.Null(Await(script, produced));
        Assert.Equal(2, EndAt(leader));
    }

    [Fact]
    public void PipelinedImportsOutliveTheController()
    {
        Script script = Start();
        script.Node(1).Kill(LossMode.KeepAll);
        Response[] sent = [.. Enumerable.Range(0, 20).Select(i => Import(script.Node(2), i, i + 1, At(i, 1)))];
        Assert.All(sent, response => Assert.Null(Await(script, response)));
    }

    [Fact]
    public void DeadLettersWaitUntilTheirTopicIsPromoted()
    {
        using var queue = new QueueScript(QueueScript.ToDead);
        queue.Script.Request(b => b.AlterTopic(new AlterTopicCommand("dead", Mirror, [], false), default));
        queue.Produce(1);
        ScriptedWorker worker = queue.Worker("a");
        worker.Settle(SettleAction.Reject, worker.Fetch());
        queue.Script.Run(3_000);
        Assert.Empty(queue.Letters);
        queue.Script.Request(b => b.AlterTopic(Promotion("dead"), default));
        queue.Until(() => queue.Counts.Dead == 1);
        Assert.Single(queue.Letters);
    }

    /// <summary>Node 1 is the controller, and node 2 leads the mirror topic.</summary>
    /// <summary>The node has the new setting up to one poll before the replica applies it.</summary>
    [Fact]
    public void ATopicThatHasJustBecomeAMirrorRefusesProducers()
    {
        Script script = Start();
        SimNode leader = LeaderOf(script);
        PartitionReplica replica = ReplicaAt(leader)!;
        replica.Context.Topic = replica.Topic with { Config = replica.Topic.Config with { MirrorSource = "" } };
        Response response = Send(leader, new(Topic, 0, RequiredAcks.Quorum, 5_000, Epoch.None), script.Batch(1));
        script.RunUntil(() => response.Outcome is not null);
        Assert.Equal(ErrorCode.MirrorTopic, response.Outcome?.Error?.Code);
    }

    private static Script Start(ulong seed = 1)
    {
        Script script = Script.Start(3, seed);
        script.Create("m", config: Mirror);
        script.Request(b => b.TransferLeader(Metadata, new NodeId(1), CancellationToken.None));
        script.Request(b => b.TransferLeader(Topic, new NodeId(2), CancellationToken.None));
        script.Converge();
        return script;
    }

    private static AlterTopicCommand Promotion(string topic) => new(topic, new Dictionary<string, string>(), [.. Mirror.Keys], false);

    private static PartitionReplica? ReplicaAt(SimNode node) => node.Broker?.Hosted.Find("m")?.Partitions[0].Replica;

    private static long EndAt(SimNode node) => ReplicaAt(node)!.Log.Bounds.HighWatermark.Value;

    private static SimNode LeaderOf(Script script)
    {
        SimNode? leader = null;
        script.RunUntil(() => (leader = script.Cluster.Nodes.FirstOrDefault(node => ReplicaAt(node)?.View.Serves == true)) is not null);
        return leader!;
    }

    private static List<long> OffsetsAt(SimNode node)
    {
        var offsets = new List<long>();
        Offset from = ReplicaAt(node)!.Log.Bounds.LogStart;
        Assert.Null(LogReplayer.Run(ReplicaAt(node)!.Log, ref from, new Offset(EndAt(node)), (batches, first, _) =>
            LogReplayer.EachRecord(batches, first, record =>
            {
                offsets.Add(record.Offset.Value);
                return null;
            })));
        return offsets;
    }

    private static Response Import(SimNode node, long from, long end, byte[] batches) => Send(
        node, new(Topic, 0, RequiredAcks.Quorum, 5_000, Epoch.None) { ExpectedOffset = from, Import = new(Source, new(end)) }, batches);

    private static Response Send(SimNode node, ProduceCommand command, byte[] batches)
    {
        var response = new Response();
        node.Call(broker => broker.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(batches)), response).AsTask());
        return response;
    }

    private static ErrorCode? Await(Script script, Response response)
    {
        script.RunUntil(() => response.Outcome is not null);
        return response.Outcome!.Value.Error?.Code;
    }

    private sealed class Response : IProduceCallback
    {
        public ProduceOutcome? Outcome { get; private set; }

        public void Completed(ulong correlationId, in ProduceOutcome outcome) => Outcome = outcome;
    }
}
