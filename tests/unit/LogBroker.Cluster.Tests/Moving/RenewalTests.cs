using System.Buffers;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>R33 on brokers with threads: a leader that renews its epoch fails no request and drops no member.</summary>
public sealed class RenewalTests
{
    private const string Group = "readers";

    private static readonly TopicPartition Data = new("t", 0);
    private static readonly TopicPartition Place = new(OffsetsTopic.Name, CoordinatorKeys.PartitionOf(Group, 3));

    [Fact]
    [Guarantee("Planned changes lose nothing")]
    public async Task ProducersReadersAndMembersContinueWhileVotersAreReplaced()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create(Data.Topic, 1);
        await cluster.Coordinate(Group, Place, viaNode: 0);
        Broker leader = cluster.Brokers[await cluster.WaitForLeader(Data)]!;
        PartitionReplica[] replicas = [ReplicaOf(leader, Data), ReplicaOf(cluster.Brokers[await cluster.WaitForLeader(Place)]!, Place)];
        IGroups groups = cluster.Brokers[await cluster.WaitForLeader(Place)]!.Groups;

        // No heartbeats between the moves.
        TestMember member = new TestMember(groups, Group, "a", sessionTimeoutMs: 600_000).Join(Data.Topic);
        await cluster.Until(() => member.Inbox.Holds.Length > 0);
        Epoch[] first = [.. replicas.Select(r => r.View.Epoch)];
        IReadOnlyList<NodeId>[] voters = [.. replicas.Select(r => r.Voters)];
        var outcomes = new Outcomes();
        var sent = new List<Outcome>();
        foreach (int count in new[] { 1, 3, 2, 3 })
        {
            WantedNodes[] wanted = [.. replicas.Select((r, i) => new WantedNodes(r.Name, [.. voters[i].Take(count)]))];
            Assert.Null(await cluster.AtController(async b => (await b.Moves.Reassign(wanted, false, CancellationToken.None)).Error));
            await cluster.Until(async () =>
            {
                // Sends the old leader epoch, like a client that has not refreshed its metadata.
                sent.Add(outcomes.Next());
                var command = new ProduceCommand(Data, sent[^1].Id, RequiredAcks.Quorum, 30_000, first[0]);
                await leader.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(GroupTester.Records(1))), outcomes);
                var latest = new LogQuery(LogQueryKind.BeforeEnd, 0) { LeaderEpoch = first[0] };
                Assert.Null((await leader.FindOffset(Data, latest, CancellationToken.None)).Error);
                member.Acknowledge();
                Result<BrokerError?[]> committed = await member.Commit(Data.Topic, 0, 0);
                Assert.Null(committed.Error ?? committed.Value[0]);
                Assert.True(await replicas[0].ConfirmLeadership());
                return Array.TrueForAll(replicas, r => !r.IsMoving && r.Settled?.Voters.Nodes.Count == count);
            });
        }

        await cluster.Until(() => sent.TrueForAll(s => s.IsDone));
        Assert.Equal(
            Enumerable.Range(0, sent.Count).Select(i => ((BrokerError?)null, new Offset(i))),
            sent.Select(s => (s.Response.Error, s.Response.BaseOffset)));
        Assert.False(member.Inbox.HasEnded, member.Inbox.Error?.ToString());
        Assert.Equal(first, replicas.Select(r => r.View.ServesSince));
        Assert.All(replicas.Zip(first), r => Assert.InRange(r.First.View.Epoch.Value, r.Second.Value + 8, int.MaxValue));
    }

    private static PartitionReplica ReplicaOf(Broker broker, TopicPartition partition)
    {
        Assert.Null(broker.Hosted.Find(partition, out HostedPartition hosted));
        return hosted.Replica!;
    }
}
