using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>New partitions get a leader, even if the metadata's records of the nodes are out of date (R27).</summary>
public sealed class PlacementTests
{
    private static readonly TopicPartition Earlier = new("earlier", 0);

    private readonly Script _script = Script.Start(3);
    private readonly SimNode _controller;
    private readonly SimNode _other;

    public PlacementTests()
    {
        _script.Create(Earlier.Topic);
        _script.Converge();
        _controller = _script.Cluster.Node(_script.Node(1).Broker!.Controller);
        _other = _script.Cluster.Nodes.Last(node => node != _controller);
    }

    private PeerRouter Peers => _controller.Broker!.Cluster.Metadata.Replica.Context.Env.Peers;

    [Fact]
    public void ANodeThatShutsDownGetsNoReplica()
    {
        _other.Call(broker => broker.TransferLeadershipsAsync(CancellationToken.None));
        _script.RunUntil(() => Peers.Liveness!.IsLeaving(_other.Id));
        Assert.DoesNotContain(_other.Id, PlaceSixPartitions());
    }

    [Fact]
    public void ANodeWhoseDiskHangsGetsNoReplica()
    {
        _script.KeepWriting(Earlier);
        _other.SyncsHang = true;
        _script.RunUntil(() => Peers.Liveness!.ConditionOf(_other.Id) == NodeCondition.Unhealthy);
        Assert.DoesNotContain(_other.Id, PlaceSixPartitions());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void AWipedNodeVotesInAPartitionThatIsCreatedBeforeItRegisters(int replicas)
    {
        DirectoryId lost = _other.Broker!.Self.ReplicaDirectory;
        _other.Kill(LossMode.KeepAll);
        _other.Wipe(disk: true, store: true);
        _script.Cluster.Checks.Exempt(_other.Id);
        _other.Start();
        _script.RunUntil(() => Peers.Liveness!.DirectoryOf(_other.Id) is { } directory && directory != lost);
        Assert.Contains(_controller.Broker!.Cluster.Nodes, node => node.Directory == lost);

        NodeId[] nodes = [_other.Id, _controller.Id];
        Assert.Null(TryCreate(Command(1, replicas) with { Replicas = [nodes[..replicas]] }));
        Assert.Equal(Offset.Zero, _script.Send(new TopicPartition("t", 0), _script.Batch(1)).BaseOffset);
    }

    [Fact]
    public void APartitionWaitsUntilItsOnlyNodeHasRenewedAStaleCopy()
    {
        DirectoryId stale = _other.Broker!.Self.ReplicaDirectory;
        SimDiskCopy copy = _other.Copy();
        _script.KeepWriting(Earlier);
        _script.Run(3_000);
        _other.Kill(LossMode.KeepAll);
        _other.Restore(copy);
        _other.Start();
        _script.RunUntil(() => Peers.Disks!.Others.IsReportedStale(_other.Id, stale));

        CreateTopicCommand command = Command(1, 1) with { Replicas = [[_other.Id]] };
        Assert.Contains("has not renewed its stale data directory", TryCreate(command)?.Message, StringComparison.Ordinal);
        _script.Request(broker => broker.CreateTopic(command, CancellationToken.None));
        Assert.Equal(Offset.Zero, _script.Send(new TopicPartition("t", 0), _script.Batch(1)).BaseOffset);
    }

    /// <summary>The partition named the lost directory as its only voter, and never got a leader.</summary>
    [Fact]
    public void APartitionWaitsUntilItsOnlyNodeResponds()
    {
        _other.Kill(LossMode.KeepAll);
        _other.Wipe(disk: true, store: true);
        _script.Cluster.Checks.Exempt(_other.Id);
        _script.RunUntil(() => NodePresence.Of(_other.Id, _controller.Broker!.Self, Peers).IsSilent);

        CreateTopicCommand command = Command(1, 1) with { Replicas = [[_other.Id]] };
        Assert.Contains($"responds ({_other.Id}): start one of them", TryCreate(command)?.Message, StringComparison.Ordinal);
        _other.Start();
        _script.Request(broker => broker.CreateTopic(command, CancellationToken.None));
        Assert.Equal(Offset.Zero, _script.Send(new TopicPartition("t", 0), _script.Batch(1)).BaseOffset);
    }

    /// <summary>One of the partition's two voters was the lost directory, so it never got a leader.</summary>
    [Fact]
    public void APartitionWaitsForTheFirstHeartbeatOfANodeThatHasConnected()
    {
        _other.Kill(LossMode.KeepAll);
        _other.Wipe(disk: true, store: true);
        _script.Cluster.Checks.Exempt(_other.Id);
        _other.Start();
        _script.RunUntil(() => Peers.Liveness!.AwaitsFirstHeartbeat(_other.Id));

        CreateTopicCommand command = Command(1, 2) with { Replicas = [[_other.Id, _controller.Id]] };
        Assert.Contains("has not reported its data directory", TryCreate(command)?.Message, StringComparison.Ordinal);
        _script.Request(broker => broker.CreateTopic(command, CancellationToken.None));
        Assert.Equal(Offset.Zero, _script.Send(new TopicPartition("t", 0), _script.Batch(1)).BaseOffset);
    }

    [Fact]
    public void APartitionWaitsForASilentNodeWhoseLastHeartbeatNamedAnotherDirectory()
    {
        DirectoryId lost = _other.Broker!.Self.ReplicaDirectory;
        _other.Kill(LossMode.KeepAll);
        _other.Wipe(disk: true, store: true);
        _script.Cluster.Checks.Exempt(_other.Id);
        _script.Cluster.Network.Withholds = message => message is NodeRegistration;
        _other.Start();
        _script.RunUntil(() => Peers.Liveness!.DirectoryOf(_other.Id) is { } directory && directory != lost);
        _other.Kill(LossMode.KeepAll);
        _script.RunUntil(() => NodePresence.Of(_other.Id, _controller.Broker!.Self, Peers).IsSilent);

        CreateTopicCommand command = Command(1, 2) with { Replicas = [[_other.Id, _controller.Id]] };
        Assert.Contains("has not reported its data directory", TryCreate(command)?.Message, StringComparison.Ordinal);
        _other.Start();
        _script.Request(broker => broker.CreateTopic(command, CancellationToken.None));
        Assert.Equal(Offset.Zero, _script.Send(new TopicPartition("t", 0), _script.Batch(1)).BaseOffset);
    }

    private static CreateTopicCommand Command(int partitions, int replicas) =>
        new("t", partitions, replicas, new Dictionary<string, string>(), "t", false);

    private BrokerError? TryCreate(CreateTopicCommand command)
    {
        Task<Result<TopicDescription>>? created = null;
        _controller.Call(broker => created = broker.CreateTopic(command, CancellationToken.None).AsTask());
        _script.RunUntil(() => created is { IsCompleted: true });
        return created!.Result.Error;
    }

    private NodeId[] PlaceSixPartitions()
    {
        _script.Request(broker => broker.CreateTopic(Command(6, 1), CancellationToken.None));
        return [.. _script.Cluster.Newest!.Topics.Find("t")!.Placements.SelectMany(placement => placement.Nodes)];
    }
}
