using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster.Tests;

/// <summary>Groups on three nodes: finding the coordinator, and the state that survives a failover.</summary>
public sealed class ThreeNodesGroupTests
{
    private const string Group = "readers";

    private static readonly TopicPartition Place = new(OffsetsTopic.Name, CoordinatorKeys.PartitionOf(Group, 3));

    [Fact]
    public async Task EveryNodeNamesTheSameCoordinatorAndOthersRefuse()
    {
        await using ThreeNodes cluster = await Start();
        int at = await cluster.WaitForLeader(Place);
        var expected = new NodeId(at + 1);
        await cluster.Until(() => cluster.Brokers.All(broker => broker!.Find(Place).Leader == expected));
        foreach (Broker? broker in cluster.Brokers)
        {
            Result<CoordinatorLocation> place = await broker!.Groups.FindCoordinator(Group, TestContext.Current.CancellationToken);
            Assert.Equal((expected, $"127.0.0.1:{8001 + at}"), (place.Value.Node, place.Value.Address));
        }

        BrokerError? refused = await cluster.Brokers[(at + 1) % 3]!.Groups.Commit(Group, "t", 0, 0);
        Assert.Equal(ErrorCode.NotCoordinator, refused?.Code);
        Assert.Equal(expected.ToString(), refused!.Metadata["coordinatorNodeId"]);
        Assert.Equal($"127.0.0.1:{8001 + at}", refused.Metadata["coordinatorAddress"]);
    }

    [Fact]
    [Guarantee("Consumers see committed records in order")]
    public async Task FailoverKeepsEveryAcknowledgedCommitAndTheAssignments()
    {
        await using ThreeNodes cluster = await Start();
        int first = await cluster.WaitForLeader(Place);
        IGroups groups = cluster.Brokers[first]!.Groups;
        TestMember a = new TestMember(groups, Group, "a").Join("t");
        TestMember b = new TestMember(groups, Group, "b").Join("t");
        await Settled(cluster, a, b);
        (string heldByA, string heldByB) = (a.Inbox.Holds, b.Inbox.Holds);
        (int epochA, int epochB) = (a.Epoch, b.Epoch);
        var acknowledged = new Dictionary<int, long>();
        foreach (TestMember member in new[] { a, b })
        {
            foreach (int partition in member.Inbox.Last!.Topics[0].Partitions)
            {
                for (long offset = 1; offset <= 5; offset++)
                {
                    Assert.Null((await member.Commit("t", partition, offset)).Value[0]);
                    acknowledged[partition] = offset;
                }
            }
        }

        await cluster.Kill(first);
        await cluster.Until(() => cluster.LeaderOf(Place) is var l && l >= 0 && l != first);
        await Resumed(cluster, a);
        await Resumed(cluster, b);
        IGroups next = cluster.Brokers[await cluster.WaitForLeader(Place)]!.Groups;
        Assert.Equal((heldByA, heldByB), (a.Inbox.Holds, b.Inbox.Holds));
        Assert.Equal((epochA, epochB), (a.Epoch, b.Epoch));
        foreach ((int partition, long offset) in acknowledged)
        {
            Assert.Equal(offset, await next.Committed(Group, "t", partition));
        }

        int mine = a.Inbox.Last!.Topics[0].Partitions[0];
        int other = b.Inbox.Last!.Topics[0].Partitions[0];
        Assert.Equal(ErrorCode.StaleMemberEpoch, (await a.Commit("t", other, 6, epoch: epochA - 1)).Error?.Code);
        Assert.Equal(5, await next.Committed(Group, "t", other));
        Assert.Null((await a.Commit("t", mine, 6)).Value[0]);
    }

    [Fact]
    [Guarantee("Consumers see committed records in order")]
    public async Task CommitWithoutAMajorityIsNotAcknowledged()
    {
        await using ThreeNodes cluster = await Start();
        int at = await cluster.WaitForLeader(Place);
        IGroups groups = cluster.Brokers[at]!.Groups;
        await groups.CommitOk(Group, "t", 0, 1);
        int[] others = [.. Enumerable.Range(0, 3).Where(n => n != at)];
        await cluster.Kill(others[0]);
        await cluster.Kill(others[1]);
        BrokerError? error = await groups.Commit(Group, "t", 0, 2);
        Assert.True(
            error?.Code is ErrorCode.OutcomeUnknown or ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoading, error?.ToString());
    }

    [Fact]
    [Guarantee("Planned changes lose nothing")]
    public async Task ACoordinatorThatTransfersLeadershipRedirectsItsMembers()
    {
        await using ThreeNodes cluster = await Start();
        int first = await cluster.WaitForLeader(Place);
        TestMember a = new TestMember(cluster.Brokers[first]!.Groups, Group, "a").Join("t");
        await cluster.Until(() => a.Inbox.Last is not null);
        string held = a.Inbox.Holds;
        await cluster.MoveLeaderTo(Place, new NodeId(((first + 1) % 3) + 1));
        await cluster.Until(() => a.Inbox.HasEnded);
        Assert.True(a.Inbox.Error?.Code is ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoading, a.Inbox.Error?.ToString());
        await Resumed(cluster, a);
        Assert.Equal(held, a.Inbox.Holds);
    }

    /// <summary>
    /// Regression: a node that restarted alone after hours reached its old high watermark and marked its state store as up to date. If that
    /// happened twice, it could miss a deletion permanently.
    /// </summary>
    [Fact]
    public async Task TheCheckpointTimeAdvancesOnlyWhenTheReplicaIsKnownToBeCaughtUp()
    {
        var time = new LaterTime();
        await using ThreeNodes cluster = await Start(time);
        int away = (await cluster.WaitForLeader(Place) + 1) % 3;
        PartitionId id = cluster.Brokers[away]!.Hosted.Find(OffsetsTopic.Name)!.Partitions[Place.Partition].Replica!.Id;
        long AsOfMs() => cluster.StateOf(away).Get(StateKey.Of(id, StateKind.CoordinatorCheckpoint)) is { } mark
            ? BinaryPrimitives.ReadInt64BigEndian(mark.AsSpan(8))
            : 0;
        await CommitSomewhere(cluster, 1);
        await cluster.Until(() => AsOfMs() > 0);
        for (int at = 0; at < 3; at++)
        {
            await cluster.Stop(at);
        }

        time.Later = TimeSpan.FromHours(5);
        await cluster.Open(away);
        var maintained = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await cluster.Until(() => cluster.Brokers[away]!.Coordinators.Count() == 3);
        GroupCoordinator coordinator = cluster.Brokers[away]!.Coordinators.ElementAt(Place.Partition);
        coordinator.Runtime.Post(coordinator.Runtime.Refresh);
        coordinator.Runtime.Post(coordinator.Runtime.Refresh);
        coordinator.Runtime.Post(maintained.SetResult);
        await maintained.Task.WaitAsync(TestContext.Current.CancellationToken);
        long fourHoursAgoMs = time.GetUtcNow().AddHours(-4).ToUnixTimeMilliseconds();
        Assert.True(AsOfMs() < fourHoursAgoMs, "it does not know what was committed meanwhile");
        await cluster.Open((away + 1) % 3);
        await cluster.Open((away + 2) % 3);
        await CommitSomewhere(cluster, 2);
        await cluster.Until(() => AsOfMs() > fourHoursAgoMs);
    }

    private static async Task CommitSomewhere(ThreeNodes cluster, long offset)
    {
        BrokerError? error = null;
        await cluster.Until(async () =>
        {
            error = await cluster.Brokers[await cluster.WaitForLeader(Place)]!.Groups.Commit(Group, "t", 0, offset);
            return error is null || !IsTransient(error);
        });
        Assert.Null(error);
    }

    /// <summary>True for errors that clients retry, including those of a node that has not loaded the metadata yet.</summary>
    private static bool IsTransient(BrokerError error) =>
        error.Code is ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoading or ErrorCode.OutcomeUnknown or ErrorCode.NotLeader;

    /// <summary>A wall clock that is ahead.</summary>
    private sealed class LaterTime : TimeProvider
    {
        public TimeSpan Later { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Later;
    }

    private static async Task<ThreeNodes> Start(TimeProvider? time = null)
    {
        ThreeNodes cluster = await ThreeNodes.Start(time: time);
        await cluster.Create("t", 4);
        for (int p = 0; p < 4; p++)
        {
            Assert.Null((await cluster.Produce(new TopicPartition("t", p), GroupTester.Records(10))).Error);
        }

        await cluster.Until(() => cluster.Brokers.All(b => b!.Topics.Find("t") is not null));
        int viaNode =
            (await cluster.WaitForLeader(new TopicPartition(MetadataPartition.TopicName, 0)) + 1) % 3; // this node must call the controller
        await cluster.Coordinate(Group, Place, viaNode);
        return cluster;
    }

    private static Task Settled(ThreeNodes cluster, params TestMember[] members) => cluster.Until(() =>
    {
        foreach (TestMember member in members.Where(m => m.Inbox.Last is not null))
        {
            member.Acknowledge();
        }

        return members.All(m => m.Inbox.Last is not null && m.Inbox.Holds.Split(' ').Length == 4 / members.Length);
    });

    /// <summary>Reopens the stream until the coordinator accepts it.</summary>
    private static async Task Resumed(ThreeNodes cluster, TestMember member)
    {
        MemberMessage.Assigned? before = member.Inbox.Last;
        await cluster.Until(async () =>
        {
            member.Inbox.Recall(before);
            member.Resume(cluster.Brokers[await cluster.WaitForLeader(Place)]!.Groups, "t");
            await cluster.Until(() => member.Inbox.HasEnded || member.Inbox.Last is not null);
            return !(member.Inbox.HasEnded && member.Inbox.Error is { } error && IsTransient(error));
        });
        Assert.False(member.Inbox.HasEnded, member.Inbox.Error?.ToString());
    }
}
