using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Cluster.Tests.MetadataScript;

namespace LogBroker.Cluster.Tests;

/// <summary>A replica moves away from a node, is recreated there, and is deleted again (R37, R39).</summary>
public sealed class MovedReplicaTests
{
    private const int Records = 3;

    private static readonly TopicPartition Name = new("t", 0);

    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    [Trait(TestTraits.Category, TestTraits.CrashPoints)]
    [Guarantee("Planned changes lose nothing")]
    public void ACrashAtAnyIoLeavesNoVoterWithoutItsRecordsAndNoUnassignedReplica(LossMode mode)
    {
        SimCrashPoints points;
        using (ScriptedHost whole = Prepared())
        {
            points = SimCrashPoints.Of(whole.Machine, () => Live(whole));
        }

        Assert.InRange(points.Count, 30, 300);
        foreach (int at in points.Sample(TestEffort.Stride(4), mode))
        {
            using ScriptedHost host = Prepared();
            host.Machine.CrashAt = at;
            Assert.Throws<SimulatedCrashException>(() => Live(host));
            host.Kill(mode, seed: at);
            Exception? failure = Record.Exception(() => Recover(host));
            Assert.True(failure is null, $"{mode}, crash at operation {at}: {failure}");
        }
    }

    [Fact]
    public void S39_AReplicaRecreatedFromOldMetadataHasNoVote()
    {
        using ScriptedHost host = Prepared();
        Offset beforeMove = host.Broker.Cluster.AppliedOffset;
        Move(host, to: 2);
        RestartWithMetadataUpTo(host, beforeMove);
        Assert.False(ReplicaOf(host)!.Core.HasVotingRights);
        host.Settle();
        Assert.False(HasFiles(host));
    }

    [Fact]
    public void S46_AnOldAssignmentLeavesTheReplicaOfALaterReassignmentOpen()
    {
        using ScriptedHost host = Prepared();
        Move(host, to: 2);
        Offset beforeReassignment = host.Broker.Cluster.AppliedOffset;
        SetTarget(host, 1);
        ReplicaIdentity? made = IdentityOf(host);
        RestartWithMetadataUpTo(host, beforeReassignment);
        Assert.False(PartitionOf(host).Includes(new NodeId(1)));
        PartitionReplica? opened = ReplicaOf(host);
        host.Settle();
        Assert.NotNull(opened);
        Assert.Same(opened, ReplicaOf(host));
        Assert.Equal(made, IdentityOf(host));
    }

    [Fact]
    public void AReassignmentThatReplacesAnotherKeepsTheLearner()
    {
        using ScriptedHost host = Prepared();
        Move(host, to: 2);
        SetTarget(host, 1);
        PartitionReplica learner = ReplicaOf(host)!;
        SetTarget(host, 1, 2);
        Assert.Same(learner, ReplicaOf(host));
        host.Kill(LossMode.LoseUnsynced);
        host.Start();
        long stored = IdentityOf(host)!.Value.ReassignmentId;
        host.Settle();
        Assert.Equal(PartitionOf(host).Target!.ReassignmentId, stored);
    }

    [Fact]
    public void TheOnlyVoterServesAfterLosingItsStateStoreDuringAReassignmentBackToIt()
    {
        using ScriptedHost host = Prepared();
        SetTarget(host, 2);
        SetTarget(host, 1, 2);
        host.Kill(LossMode.KeepAll);
        host.State.Wipe();
        host.Start();
        host.Settle();
        host.Until(() => ReplicaOf(host)!.View.Serves);
        Assert.Equal(PartitionOf(host).Target!.ReassignmentId, IdentityOf(host)!.Value.ReassignmentId);
    }

    [Fact]
    public void ALearnerWaitsForFreeSpaceForItsFiles()
    {
        using ScriptedHost host = Prepared();
        Move(host, to: 2);
        host.Disk.Fault = (_, path) =>
            path.Contains($"/{Name.Topic}~", StringComparison.Ordinal) ? new DiskFullException("write", path, errno: 28) : null;
        SetTarget(host, 1);
        Assert.False(HasFiles(host));
        host.Disk.Fault = null;
        host.Until(() => ReplicaOf(host) is not null);
    }

    [Fact]
    [Guarantee("Planned changes lose nothing")]
    public void TheListOfMovesReportsWhyAMoveWaitsAndHowItEnded()
    {
        using ScriptedHost host = Prepared();
        PartitionMove Listed() => Assert.Single(host.RunOk(() => host.Broker.Moves.List(CancellationToken.None)).Moves);
        SetTarget(host, 2);
        host.Until(() => ReplicaOf(host)!.Move is not null);
        Assert.Equal(MoveState.Waiting, Listed().Progress.State);
        Assert.Equal("node 2 has never joined; start it with: logbrokerd --node-id 2 --join node-1:7071", Listed().Progress.Reason);

        host.RunOk(() => host.Broker.Moves.Cancel(null, CancellationToken.None));
        host.Until(() => PartitionOf(host).Target is null);
        Assert.Equal((MoveState.Cancelled, "1", "1"), (Listed().Progress.State, Text(Listed().From), Text(Listed().To)));

        Move(host, to: 2);
        Assert.Equal((MoveState.Done, "1", "2"), (Listed().Progress.State, Text(Listed().From), Text(Listed().To)));
        Assert.Equal("2", Text(host.Broker.Locate(Name.Topic)!.Partitions[0].Replicas));
        SetTarget(host, 1);
        Assert.Equal("the partition has no leader, and node 2 is unreachable", Listed().Progress.Reason);
    }

    [Fact]
    public void ARequestThatChangesNothingMarksNoFeature()
    {
        using var host = new ScriptedHost();
        host.Start();
        host.Settle();
        IMoves moves = host.Broker.Moves;
        host.Add(1);
        host.RunOk(() => moves.Cancel(null, CancellationToken.None));
        Assert.Null(host.Run(() => moves.Throttle(0, CancellationToken.None)));
        Assert.Equal(ErrorCode.InvalidArgument, host.Run(() => moves.Throttle(-1, CancellationToken.None))?.Code);
        Assert.Equal(ErrorCode.InvalidArgument, host.Run(() => moves.AddNode(new NodeId(2), "nowhere", CancellationToken.None))?.Code);
        string padded = $"node-2:{new string('0', 40_000)}7071";
        Assert.Equal(ErrorCode.InvalidArgument, host.Run(() => moves.AddNode(new NodeId(2), padded, CancellationToken.None))?.Code);
        Assert.Empty(host.Broker.Features.InUse);

        Assert.Null(host.Run(() => moves.Throttle(1_000, CancellationToken.None)));
        Assert.Equal([ClusterFeature.Membership], host.Broker.Features.InUse);
        Assert.Equal(1_000, moves.BytesPerSecond);
    }

    [Fact]
    public async Task ASingleNodeExplainsHowToExpandItToACluster()
    {
        await using TestBroker node = await TestBroker.Open();
        await node.Create(Name.Topic);
        IMoves moves = node.Broker.Moves;
        BrokerError? refusal = await moves.AddNode(new NodeId(2), AddressOf(2), CancellationToken.None);
        Assert.Contains("--cluster 1@HOST:PORT", refusal?.Message, StringComparison.Ordinal);
        Assert.Empty((await moves.Reassign([new WantedNodes(Name, Nodes(1))], validateOnly: false, CancellationToken.None)).Value.Moves);
        Assert.Empty((await moves.List(CancellationToken.None)).Value.Moves);
    }

    [HeavyFact]
    public void TenThousandPartitionsMoveInOneRequest()
    {
        using var host = new ScriptedHost { MetadataSegmentBytes = 4 * 1024 * 1024 };
        host.Start();
        host.Settle();
        host.Add(2);
        host.Add(3);
        host.ReceiveFrom(2, new NodeRegistration(new NodeRecord(new NodeId(2), DirectoryOf(2), "node-2:7070", AddressOf(2), "", "")));
        host.Until(() => host.Broker.Cluster.Nodes.Length == 2);
        host.Until(() => host.Broker.Cluster.Metadata.Replica.Context.Env.Peers.Liveness!.Knows(new NodeId(2)));
        host.ReceiveFrom(2, new Heartbeat(1, default, 0, 0, 0, IsLeaving: false) { Disk = new DiskGeneration(DirectoryOf(2), 1) });
        host.Create(Name.Topic, Limits.PartitionsPerTopicMax, node: 2);
        MovePlan plan = host.RunOk(() => host.Broker.Moves.ReplaceNode(new NodeId(2), new NodeId(3), false, CancellationToken.None));
        Assert.Equal(Limits.PartitionsPerTopicMax, plan.Moves.Count);

        host.ReportCompletedMoves(PartitionInfo.MovingOf(PartitionOf(host).Topic));
        host.Until(() => host.Broker.Cluster.Removed.Count == 1);
        Assert.All(host.Broker.Locate(Name.Topic)!.Partitions, p => Assert.Equal(3, Assert.Single(p.Replicas).Value));
    }

    /// <summary>Node 1 has the only replica, with records; node 2 is admitted.</summary>
    private static ScriptedHost Prepared()
    {
        var host = new ScriptedHost();
        host.Start();
        host.Settle();
        host.Create(Name.Topic, partitions: 1, node: 1);
        host.Produce(Name, TestBatches.Of(Records));
        host.Add(2);
        return host;
    }

    private static void Live(ScriptedHost host)
    {
        Move(host, to: 2);
        SetTarget(host, 1);
        SetTarget(host, 1, 2);
        Move(host, to: 2);
    }

    private static void Recover(ScriptedHost host)
    {
        host.Start();
        Assert.True(ReplicaOf(host) is not { Core.HasVotingRights: true } early || early.Log.Bounds.End.Value == Records);
        host.Settle();
        PartitionInfo partition = PartitionOf(host);
        if (partition.ReassignmentId == VoterSets.NoReassignment)
        {
            Assert.Equal((true, Records), (ReplicaOf(host)!.Core.HasVotingRights, ReplicaOf(host)!.Log.Bounds.End.Value));
        }
        else if (partition.Includes(new NodeId(1)))
        {
            Assert.False(ReplicaOf(host)!.Core.HasVotingRights);
            Assert.Equal(HostingRule.RequiredMoveId(partition, new NodeId(1)), IdentityOf(host)!.Value.ReassignmentId);
        }
        else
        {
            Assert.Equal((null, false, false), (ReplicaOf(host), HasFiles(host), IdentityOf(host)!.Value.HasVotingRights));
            Assert.Single(host.State.Scan(StateKey.OfPartition(partition.Id)));
        }
    }

    private static void SetTarget(ScriptedHost host, params int[] nodes) =>
        host.RunOk(() => host.Broker.Moves.Reassign([new WantedNodes(Name, Nodes(nodes))], validateOnly: false, CancellationToken.None));

    private static void Move(ScriptedHost host, int to)
    {
        SetTarget(host, to);
        host.ReportCompletedMoves([PartitionOf(host)]);
        host.Until(() => PartitionOf(host).Target is null);
        host.Settle();
        Assert.False(HasFiles(host));
    }

    private static void RestartWithMetadataUpTo(ScriptedHost host, Offset known)
    {
        host.Kill(LossMode.KeepAll);
        var batch = new StateBatch();
        HardStateStore.PutHighWatermark(batch, new PartitionId(MetadataPartition.TopicId, 0), known);
        host.State.Write(batch, sync: true);
        host.Start();
    }

    private static PartitionInfo PartitionOf(ScriptedHost host) => new(host.Broker.Topics.Find(Name.Topic)!, Name.Partition);

    private static PartitionReplica? ReplicaOf(ScriptedHost host) => host.Broker.Hosted.Find(Name.Topic)?.Partitions[0].Replica;

    private static ReplicaIdentity? IdentityOf(ScriptedHost host) => ReplicaIdentityStore.Find(host.State, PartitionOf(host).Id);

    private static bool HasFiles(ScriptedHost host) => host.Disk.AllFiles
        .Concat(DataDirectory.ListPartitions(host.Disk, "/data").Select(p => p.Path))
        .Any(path => path.Contains($"/{Name.Topic}~", StringComparison.Ordinal));
}
