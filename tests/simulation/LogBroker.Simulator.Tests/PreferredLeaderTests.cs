using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>A requested leadership transfer meets the automatic one to the preferred leader, which is checked once a second.</summary>
public sealed class PreferredLeaderTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    private readonly Script _script = Script.Start(nodes: 3);
    private readonly NodeId _preferred;
    private readonly NodeId[] _others;

    public PreferredLeaderTests()
    {
        _script.Create(Orders.Topic);
        _script.Run(7_000);
        _preferred = _script.Request(b => b.TransferLeader(Orders, NodeId.None, CancellationToken.None));
        _others = [.. _script.Cluster.Nodes.Select(n => n.Id).Where(id => id != _preferred)];
    }

    [Fact]
    public void ATransferSucceedsEvenIfLeadershipReturnsWithinOneTick()
    {
        foreach (NodeId target in _others)
        {
            // After the restart, the target's ticks fall between those of the preferred leader.
            _script.Cluster.Node(target).Kill(LossMode.LoseUnsynced);
            _script.Run(20);
            _script.Cluster.Node(target).Start();
            _script.Run(7_000);
            for (int delayMs = 900; delayMs < 1_000; delayMs += 2)
            {
                _script.Run(delayMs);
                Result<NodeId> result = Transfer(_preferred, target);
                Assert.True(result.IsOk, result.Error?.Message);
                Assert.Equal(target, result.Value);
                _script.RunUntil(() => LeaderKnownTo(_preferred) == _preferred);
            }
        }
    }

    [Fact]
    public void ATransferThatWaitsForItsTargetIsRedirectedWhenLeadershipReturns()
    {
        DirectoryId lagging = _script.Cluster.Node(_others[1]).Broker!.Self.Directory;
        _script.Cluster.Network.Withholds = m => m is PartitionMessage { Message: FetchRequest } p && p.Directory == lagging;
        _script.Send(Orders, _script.Batch(1), _preferred);
        _script.Run(3_000);
        Assert.True(Transfer(_preferred, _others[0]).IsOk);
        _script.Run(100);
        Assert.Equal(_others[0], LeaderKnownTo(_others[0]));

        Assert.Equal(ErrorCode.NotLeader, Transfer(_others[0], _others[1]).Error?.Code);
    }

    private NodeId LeaderKnownTo(NodeId node) =>
        _script.Cluster.Node(node).Broker!.DescribeCluster().Partitions.Single(p => p.Name == Orders).Leader;

    private Result<NodeId> Transfer(NodeId from, NodeId to)
    {
        Result<NodeId>? result = null;
        _script.Cluster.Node(from).Call(async broker => result = await broker.TransferLeader(Orders, to, CancellationToken.None));
        _script.RunUntil(() => result is not null);
        return result!.Value;
    }
}
