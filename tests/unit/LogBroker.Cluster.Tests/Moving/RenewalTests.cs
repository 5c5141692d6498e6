using System.Buffers;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>R33: a leader that renews its epoch fails no request and drops no member.</summary>
public sealed class RenewalTests
{
    private const string Group = "readers";

    private static readonly TopicPartition Data = new("t", 0);
    private static readonly TopicPartition Place = new(OffsetsTopic.Name, CoordinatorKeys.PartitionOf(Group, 3));

    [Fact]
    [Guarantee("Planned changes lose nothing")]
    public void ProducersReadersAndMembersContinueWhileVotersAreReplaced()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create(Data.Topic, 1);
        cluster.Coordinate(Group, Place, viaNode: 0);
        int leader = cluster.WaitForLeader(Data);
        int coordinator = cluster.WaitForLeader(Place);
        PartitionReplica[] replicas = [cluster.ReplicaOf(leader, Data), cluster.ReplicaOf(coordinator, Place)];

        // No heartbeats between the moves.
        TestMember member = cluster.Run(coordinator, b => new TestMember(b.Groups, Group, "a", sessionTimeoutMs: 600_000).Join(Data.Topic));
        cluster.Until(() => member.Inbox.Holds.Length > 0);
        Epoch[] first = [.. replicas.Select(r => r.View.Epoch)];
        IReadOnlyList<NodeId>[] voters = [.. replicas.Select(r => r.Voters)];
        var outcomes = new Outcomes();
        var sent = new List<Outcome>();
        foreach (int count in new[] { 1, 3, 2, 3 })
        {
            WantedNodes[] wanted = [.. replicas.Select((r, i) => new WantedNodes(r.Name, [.. voters[i].Take(count)]))];
            Assert.Null(cluster.AtController(async b => (await b.Moves.Reassign(wanted, false, CancellationToken.None)).Error));
            cluster.Until(() =>
            {
                // Sends the old leader epoch, like a client that has not refreshed its metadata.
                sent.Add(outcomes.Next());
                var command = new ProduceCommand(Data, sent[^1].Id, RequiredAcks.Quorum, 30_000, first[0]);
                var batch = new ReadOnlySequence<byte>(Keyed.Of(("key", $"{sent.Count}")));
                cluster.Call(leader, async b => await b.Produce(command, BatchBuffer.CopyOf(batch), outcomes));
                var latest = new LogQuery(LogQueryKind.BeforeEnd, 0) { LeaderEpoch = first[0] };
                Assert.Null(cluster.Call(leader, b => b.FindOffset(Data, latest, CancellationToken.None)).Error);
                cluster.Run(coordinator, _ => member.Acknowledge());
                Result<BrokerError?[]> committed = cluster.Call(coordinator, _ => member.Commit(Data.Topic, 0, 0));
                Assert.Null(committed.Error ?? committed.Value[0]);
                Assert.True(cluster.Call(leader, _ => replicas[0].ConfirmLeadership()));
                return Array.TrueForAll(replicas, r => !r.IsMoving && r.Settled?.Voters.Nodes.Count == count);
            });
        }

        cluster.Until(() => sent.TrueForAll(s => s.IsDone));
        Assert.Equal(
            Enumerable.Range(0, sent.Count).Select(i => ((BrokerError?)null, new Offset(i))),
            sent.Select(s => (s.Response.Error, s.Response.BaseOffset)));
        Assert.False(member.Inbox.HasEnded, member.Inbox.Error?.ToString());
        Assert.Equal(first, replicas.Select(r => r.View.ServesSince));
        Assert.All(replicas.Zip(first), r => Assert.InRange(r.First.View.Epoch.Value, r.Second.Value + 8, int.MaxValue));
    }
}
