using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;
using LogBroker.Server.GrpcApi;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The Cluster service maps the broker's state to the proto messages.</summary>
public sealed class ClusterServiceTests : IAsyncLifetime
{
    private readonly CancellationToken _ct = TestContext.Current.CancellationToken;
    private StubCluster _cluster = null!;
    private GrpcChannel _channel = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await StubCluster.StartAsync();
        _channel = GrpcChannel.ForAddress("http://" + _cluster.Nodes[1].Address);
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Metadata_names_every_registered_node_and_every_replica()
    {
        var request = new GetMetadataRequest();
        request.Topics.Add("orders");
        GetMetadataResponse metadata = await Call(ClusterMethods.GetMetadata, request);
        Assert.Equal(_cluster.Nodes.Select(n => n.Address), metadata.Nodes.Select(n => n.GrpcAddress));
        Assert.Equal(["r", "", "r"], metadata.Nodes.Select(n => n.Rack));
        Assert.All(metadata.Topics[0].Partitions, p => Assert.Equal([1, 2, 3], p.ReplicaNodeIds));
        Topic topic = await Call(TopicMethods.GetTopic, new GetTopicRequest { Name = "orders" });
        Assert.All(topic.Partitions, p => Assert.Equal([1, 2, 3], p.ReplicaNodeIds));
    }

    [Fact]
    public async Task Metadata_is_refused_while_topics_are_not_known_yet()
    {
        StubBroker broker = _cluster.Nodes[1].Broker;
        broker.Describe = name => new BrokerError(ErrorCode.UnknownTopicOrPartition, $"topic {name} does not exist");
        var request = new GetMetadataRequest();
        request.Topics.Add("orders");
        Assert.Empty((await Call(ClusterMethods.GetMetadata, request)).Topics);
        broker.NotReady = new BrokerError(ErrorCode.NotLeader, "not yet");
        var refused = await Assert.ThrowsAsync<RpcException>(() => Call(ClusterMethods.GetMetadata, request));
        Assert.Equal("not yet", refused.Status.Detail);
    }

    [Fact]
    public async Task A_node_that_has_not_caught_up_lists_no_topics_and_is_not_healthy()
    {
        _cluster.Nodes[1].Broker.NotReady = new BrokerError(ErrorCode.NotLeader, "not yet");
        var refused = await Assert.ThrowsAsync<RpcException>(() => Call(TopicMethods.ListTopics, new ListTopicsRequest()));
        Assert.Equal("not yet", refused.Status.Detail);
        Assert.Contains("not caught up", (await Call(ClusterMethods.GetStatus, new GetStatusRequest())).Summary, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nodes_are_listed_with_everything_that_is_known_of_them()
    {
        StubBroker broker = _cluster.Nodes[1].Broker;
        NodeDescription[] nodes = [.. broker.Cluster.Nodes];
        nodes[0] = nodes[0] with { IsReachable = false, SilentMs = 1500, IsDraining = true };
        nodes[2] = nodes[2] with { IsReachable = false, SilentMs = -1, Registered = null };
        broker.Cluster = broker.Cluster with { Nodes = nodes };
        ListNodesResponse listed = await Call(ClusterMethods.ListNodes, new ListNodesRequest());
        Assert.Equal((StubCluster.Id.ToString(), 2, 1), (listed.ClusterId, listed.NodeId, listed.ControllerNodeId));
        Assert.Equal(
            new NodeInfo
            {
                NodeId = 1,
                State = NodeInfo.Types.State.Silent,
                GrpcAddress = _cluster.Nodes[0].Address,
                PeerAddress = "127.0.0.1:7101",
                Rack = "r",
                Version = "1.0",
                DirectoryId = new string('0', 32),
                Draining = true,
                SilentMs = 1500,
            },
            listed.Nodes[0]);
        Assert.Equal((NodeInfo.Types.State.Heard, 0L), (listed.Nodes[1].State, listed.Nodes[1].SilentMs));
        Assert.Equal(
            new NodeInfo { NodeId = 3, State = NodeInfo.Types.State.NeverHeard, PeerAddress = "127.0.0.1:7103", SilentMs = -1 },
            listed.Nodes[2]);
        Assert.Equal(2, (await Call(ClusterMethods.GetMetadata, new GetMetadataRequest())).Nodes.Count);
    }

    [Fact]
    public async Task Partitions_are_listed_by_topic_filter_and_page()
    {
        ListClusterPartitionsResponse all = await Call(ClusterMethods.ListClusterPartitions, new ListClusterPartitionsRequest());
        Assert.Equal(["__cluster_metadata/0", "orders/0", "orders/1"], all.Partitions.Select(NameOf));
        Assert.Empty(all.Partitions[1].Replicas);
        Assert.Equal(
            [(1, true, 3L, 1L), (2, true, 2L, 2L), (3, false, 1L, 3L)],
            all.Partitions[2].Replicas.Select(r => (r.NodeId, r.InSync, r.LagRecords, r.LagMs)));
        Assert.Equal(["orders/0", "orders/1"], await Names(new ListClusterPartitionsRequest { Topic = "orders" }));
        Assert.Equal(["orders/1"], await Names(new ListClusterPartitionsRequest { UnderReplicated = true }));
        Assert.Empty(await Names(new ListClusterPartitionsRequest { Leaderless = true }));
        _cluster[0] = 0;
        Assert.Equal(["orders/0"], await Names(new ListClusterPartitionsRequest { Leaderless = true }));
        Assert.Equal(["orders/0", "orders/1"], await Names(new ListClusterPartitionsRequest { Leaderless = true, UnderReplicated = true }));
        ListClusterPartitionsResponse first =
            await Call(ClusterMethods.ListClusterPartitions, new ListClusterPartitionsRequest { PageSize = 2 });
        Assert.Equal(2, first.Partitions.Count);
        Assert.Equal(["orders/1"], await Names(new ListClusterPartitionsRequest { PageSize = 2, PageToken = first.NextPageToken }));
        await Assert.ThrowsAsync<RpcException>(() => Names(new ListClusterPartitionsRequest { PageToken = "nonsense" }));
    }

    [Fact]
    public async Task The_leader_carries_out_a_transfer_and_other_nodes_name_the_leader()
    {
        Assert.Equal(3, (await Call(
            ClusterMethods.TransferLeader, new TransferLeaderRequest { Topic = "orders", Partition = 1, ToNodeId = 3 })).LeaderNodeId);
        var refused = await Assert.ThrowsAsync<RpcException>(
            () => Call(ClusterMethods.TransferLeader, new TransferLeaderRequest { Topic = "orders", Partition = 0 }));
        Assert.Equal(StatusCode.FailedPrecondition, refused.StatusCode);
        Assert.True(Rpc.StatusDetails.TryGetDetail(refused.RpcStatus!, out Google.Rpc.ErrorInfo? info));
        Assert.Equal(("NOT_LEADER", _cluster.Nodes[0].Address), (info.Reason, info.Metadata["leaderAddress"]));
        await Assert.ThrowsAsync<RpcException>(
            () => Call(ClusterMethods.SetNodeDraining, new SetNodeDrainingRequest { NodeId = 0, Draining = true }));
    }

    [Fact]
    public void Problems_are_sentences_and_the_worst_comes_first()
    {
        ClusterDescription cluster = _cluster.Nodes[1].Broker.Cluster;
        BrokerStatus status = _cluster.Nodes[1].Broker.Status;
        List<Problem> problems = ClusterProblems.Of(status with { DiskFull = true, PartitionsLeaderless = 2 }, cluster, 10);
        Assert.Equal(
            [
                "2 partitions have no leader",
                "the disk is full (50 % free): writes are rejected until space is freed",
                "1 partitions led by node 2 have a replica that is not in sync",
            ],
            problems.Select(p => p.Sentence));
        Assert.Equal([true, true, false], problems.Select(p => p.Critical));
        Assert.Equal(Problem.Types.Scope.Node, problems[1].Scope);
        Assert.Equal("3 problems: 2 partitions have no leader", ClusterProblems.Summary(problems, status));
        NodeDescription[] nodes = [.. cluster.Nodes.Select(n => n with { IsReachable = n.Node == cluster.Self })];
        Assert.Equal(
            "the cluster is not formed: cannot reach node 1, 3",
            Assert.Single(ClusterProblems.Of(status, cluster with { Cluster = null, Nodes = nodes }, 10)).Sentence);
    }

    [Fact]
    public void A_node_that_is_too_old_to_connect_is_named_with_the_way_to_upgrade()
    {
        ClusterDescription cluster = _cluster.Nodes[1].Broker.Cluster;
        NodeDescription[] nodes = [.. cluster.Nodes.Select(n => n.Node.Value == 3 ? n with { IsReachable = false, IsOutdated = true } : n)];
        Problem first = ClusterProblems.Of(_cluster.Nodes[1].Broker.Status, cluster with { Nodes = nodes }, 10)[0];
        Assert.Equal(
            "node 3 runs a version before 0.6.0: upgrade all nodes to 0.6.0 first, or stop them all and upgrade them together",
            first.Sentence);
        Assert.Equal((Problem.Types.Scope.Node, true), (first.Scope, first.Critical)); // so that it leads the summary of `cluster health`
    }

    private async Task<TResponse> Call<TRequest, TResponse>(Method<TRequest, TResponse> method, TRequest request) =>
        await _channel.Unary(method, request, new CallOptions(timeout: TestClient.CallTime, cancellationToken: _ct));

    private async Task<string[]> Names(ListClusterPartitionsRequest request) =>
        [.. (await Call(ClusterMethods.ListClusterPartitions, request)).Partitions.Select(NameOf)];

    private static string NameOf(Protocol.V1.PartitionInfo partition) => $"{partition.Topic}/{partition.Partition}";
}
