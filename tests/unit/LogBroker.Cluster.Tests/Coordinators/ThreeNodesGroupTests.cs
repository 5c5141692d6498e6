using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Groups on three nodes: finding the coordinator, and the state that survives a failover.</summary>
public sealed class ThreeNodesGroupTests
{
    private const string Group = "readers";

    private static readonly TopicPartition Place = new(OffsetsTopic.Name, CoordinatorKeys.PartitionOf(Group, 3));

    [Fact]
    public void EveryNodeNamesTheSameCoordinatorAndOthersRefuse()
    {
        using SimThreeNodes cluster = Start();
        int at = cluster.WaitForLeader(Place);
        var expected = new NodeId(at + 1);
        cluster.Until(() => cluster.Brokers.All(broker => broker!.Find(Place).Leader == expected));
        for (int node = 0; node < 3; node++)
        {
            Result<CoordinatorLocation> place = cluster.Call(node, b => b.Groups.FindCoordinator(Group, CancellationToken.None));
            Assert.Equal((expected, SimThreeNodes.ClientAddressOf(at)), (place.Value.Node, place.Value.Address));
        }

        BrokerError? refused = cluster.Call((at + 1) % 3, b => b.Groups.Commit(Group, "t", 0, 0));
        Assert.Equal(ErrorCode.NotCoordinator, refused?.Code);
        Assert.Equal(expected.ToString(), refused!.Metadata["coordinatorNodeId"]);
        Assert.Equal(SimThreeNodes.ClientAddressOf(at), refused.Metadata["coordinatorAddress"]);
    }

    [Fact]
    [Guarantee("Consumers see committed records in order")]
    public void FailoverKeepsEveryAcknowledgedCommitAndTheAssignments()
    {
        using SimThreeNodes cluster = Start();
        int first = cluster.WaitForLeader(Place);
        TestMember a = cluster.Run(first, broker => new TestMember(broker.Groups, Group, "a").Join("t"));
        TestMember b = cluster.Run(first, broker => new TestMember(broker.Groups, Group, "b").Join("t"));
        Settled(cluster, first, a, b);
        (string heldByA, string heldByB) = (a.Inbox.Holds, b.Inbox.Holds);
        (int epochA, int epochB) = (a.Epoch, b.Epoch);
        var acknowledged = new Dictionary<int, long>();
        foreach (TestMember member in new[] { a, b })
        {
            foreach (int partition in member.Inbox.Last!.Topics[0].Partitions)
            {
                for (long offset = 1; offset <= 5; offset++)
                {
                    Assert.Null(cluster.Call(first, _ => member.Commit("t", partition, offset)).Value[0]);
                    acknowledged[partition] = offset;
                }
            }
        }

        cluster.Kill(first);
        cluster.Until(() => cluster.LeaderOf(Place) is var l && l >= 0 && l != first);
        Resumed(cluster, a);
        Resumed(cluster, b);
        int next = cluster.WaitForLeader(Place);
        Assert.Equal((heldByA, heldByB), (a.Inbox.Holds, b.Inbox.Holds));
        Assert.Equal((epochA, epochB), (a.Epoch, b.Epoch));
        foreach ((int partition, long offset) in acknowledged)
        {
            Assert.Equal(offset, cluster.Call(next, broker => broker.Groups.Committed(Group, "t", partition)));
        }

        int mine = a.Inbox.Last!.Topics[0].Partitions[0];
        int other = b.Inbox.Last!.Topics[0].Partitions[0];
        Assert.Equal(ErrorCode.StaleMemberEpoch, cluster.Call(next, _ => a.Commit("t", other, 6, epoch: epochA - 1)).Error?.Code);
        Assert.Equal(5, cluster.Call(next, broker => broker.Groups.Committed(Group, "t", other)));
        Assert.Null(cluster.Call(next, _ => a.Commit("t", mine, 6)).Value[0]);
    }

    [Fact]
    [Guarantee("Consumers see committed records in order")]
    public void CommitWithoutAMajorityIsNotAcknowledged()
    {
        using SimThreeNodes cluster = Start();
        int at = cluster.WaitForLeader(Place);
        cluster.Call(at, b => b.Groups.CommitOk(Group, "t", 0, 1));
        int[] others = [.. Enumerable.Range(0, 3).Where(n => n != at)];
        cluster.Kill(others[0]);
        cluster.Kill(others[1]);
        BrokerError? error = cluster.Call(at, b => b.Groups.Commit(Group, "t", 0, 2));
        Assert.True(
            error?.Code is ErrorCode.OutcomeUnknown or ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoading, error?.ToString());
    }

    [Fact]
    [Guarantee("Planned changes lose nothing")]
    public void ACoordinatorThatTransfersLeadershipRedirectsItsMembers()
    {
        using SimThreeNodes cluster = Start();
        int first = cluster.WaitForLeader(Place);
        TestMember a = cluster.Run(first, broker => new TestMember(broker.Groups, Group, "a").Join("t"));
        cluster.Until(() => a.Inbox.Last is not null);
        string held = a.Inbox.Holds;
        cluster.MoveLeaderTo(Place, new NodeId(((first + 1) % 3) + 1));
        cluster.Until(() => a.Inbox.HasEnded);
        Assert.True(a.Inbox.Error?.Code is ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoading, a.Inbox.Error?.ToString());
        Resumed(cluster, a);
        Assert.Equal(held, a.Inbox.Holds);
    }

    /// <summary>
    /// Regression: a node that restarted alone after hours reached its old high watermark and marked its state store as up to date. If that
    /// happened twice, it could miss a deletion permanently.
    /// </summary>
    [Fact]
    public void TheCheckpointTimeAdvancesOnlyWhenTheReplicaIsKnownToBeCaughtUp()
    {
        using SimThreeNodes cluster = Start();
        int away = (cluster.WaitForLeader(Place) + 1) % 3;
        PartitionId id = cluster.Brokers[away]!.Hosted.Find(OffsetsTopic.Name)!.Partitions[Place.Partition].Replica!.Id;
        long AsOfMs() => cluster.Nodes[away].Store.Get(StateKey.Of(id, StateKind.CoordinatorCheckpoint)) is { } mark
            ? BinaryPrimitives.ReadInt64BigEndian(mark.AsSpan(8))
            : 0;
        CommitSomewhere(cluster, 1);
        cluster.Until(() => AsOfMs() > 0);
        for (int at = 0; at < 3; at++)
        {
            cluster.Stop(at);
        }

        var later = TimeSpan.FromHours(5);
        foreach (SimNode node in cluster.Nodes)
        {
            node.WallOffsetTicks = later.Ticks;
        }

        cluster.Open(away);
        cluster.Until(() => cluster.Brokers[away]!.Coordinators.Count() == 3);
        GroupCoordinator coordinator = cluster.Brokers[away]!.Coordinators.ElementAt(Place.Partition);
        bool isMaintained = false;
        cluster.Run(away, _ =>
        {
            coordinator.Runtime.Post(coordinator.Runtime.Refresh);
            coordinator.Runtime.Post(coordinator.Runtime.Refresh);
            coordinator.Runtime.Post(() => isMaintained = true);
        });
        cluster.Until(() => isMaintained);
        long fourHoursAgoMs = (SimTime.Begin + cluster.Elapsed + later).AddHours(-4).ToUnixTimeMilliseconds();
        Assert.True(AsOfMs() < fourHoursAgoMs, "it does not know what was committed meanwhile");
        cluster.Open((away + 1) % 3);
        cluster.Open((away + 2) % 3);
        CommitSomewhere(cluster, 2);
        cluster.Until(() => AsOfMs() > fourHoursAgoMs);
    }

    private static void CommitSomewhere(SimThreeNodes cluster, long offset)
    {
        BrokerError? error = null;
        cluster.Until(() =>
        {
            error = cluster.Call(cluster.WaitForLeader(Place), b => b.Groups.Commit(Group, "t", 0, offset));
            return error is null || !IsTransient(error);
        });
        Assert.Null(error);
    }

    /// <summary>True for errors that clients retry, including those of a node that has not loaded the metadata yet.</summary>
    private static bool IsTransient(BrokerError error) =>
        error.Code is ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoading or ErrorCode.OutcomeUnknown or ErrorCode.NotLeader;

    private static SimThreeNodes Start()
    {
        SimThreeNodes cluster = SimThreeNodes.Start();
        cluster.Create("t", 4);
        for (int p = 0; p < 4; p++)
        {
            Assert.Null(cluster.Produce(new TopicPartition("t", p), GroupTester.Records(10)).Error);
        }

        int viaNode =
            (cluster.WaitForLeader(new TopicPartition(MetadataPartition.TopicName, 0)) + 1) % 3; // this node must call the controller
        cluster.Coordinate(Group, Place, viaNode);
        return cluster;
    }

    private static void Settled(SimThreeNodes cluster, int coordinator, params TestMember[] members) => cluster.Until(() =>
    {
        foreach (TestMember member in members.Where(m => m.Inbox.Last is not null))
        {
            cluster.Run(coordinator, _ => member.Acknowledge());
        }

        return members.All(m => m.Inbox.Last is not null && m.Inbox.Holds.Split(' ').Length == 4 / members.Length);
    });

    /// <summary>Reopens the stream until the coordinator accepts it.</summary>
    private static void Resumed(SimThreeNodes cluster, TestMember member)
    {
        MemberMessage.Assigned? before = member.Inbox.Last;
        cluster.Until(() =>
        {
            member.Inbox.Recall(before);
            cluster.Run(cluster.WaitForLeader(Place), b => member.Resume(b.Groups, "t"));
            cluster.Until(() => member.Inbox.HasEnded || member.Inbox.Last is not null);
            return !(member.Inbox.HasEnded && member.Inbox.Error is { } error && IsTransient(error));
        });
        Assert.False(member.Inbox.HasEnded, member.Inbox.Error?.ToString());
    }
}
