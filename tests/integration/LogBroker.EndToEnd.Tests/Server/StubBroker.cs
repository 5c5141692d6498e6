using System.Collections.Concurrent;
using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Hosting;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Queues;
using LogBroker.Replication;
using LogBroker.Rpc;
using LogBroker.Rpc.Server;
using LogBroker.Server.Configuration;
using LogBroker.Server.GrpcApi;
using LogBroker.Server.Security;
using LogBroker.Server.Settings;
using LogBroker.Views;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A broker that reports the cluster state that a test sets, and does nothing else.</summary>
internal sealed class StubBroker(int nodeId) : IBroker, IDefaults, ITopicLimits
{
    /// <summary>The cluster state that it reports.</summary>
    public ClusterDescription Cluster { get; set; } = new(new ClusterId(Guid.Empty), new NodeId(nodeId), new NodeId(1), [], []);

    /// <summary>Reported before <see cref="Cluster"/>: one for each request for the status or the partitions.</summary>
    public ConcurrentQueue<ClusterDescription> EarlierStates { get; } = new();

    /// <summary>Handles a leadership transfer.</summary>
    public Func<TopicPartition, NodeId, Result<NodeId>> Transfer { get; set; } = (_, to) => to;

    /// <summary>Handles a drain request.</summary>
    public Func<NodeId, bool, BrokerError?> Drain { get; set; } = (_, _) => null;

    /// <summary>Describes a topic.</summary>
    public Func<string, Result<TopicDescription>> Describe { get; set; } = name =>
        new BrokerError(ErrorCode.UnknownTopicOrPartition, $"topic {name} does not exist");

    public NodeId NodeId => new(nodeId);

    public ClusterId ClusterId => Cluster.Cluster ?? default;

    public bool IsBootstrapped => Cluster.Cluster is not null;

    public BrokerError? NotReady { get; set; }

    public IReadOnlyList<BrokerNode> AllNodes => Nodes;

    public BrokerHealth Health { get; set; } = BrokerHealth.Good;

    public TopicCatalog Topics => TopicCatalog.Empty;

    public IGroups Groups => throw new NotSupportedException();

    public ITransactions Transactions => throw new NotSupportedException();

    public IQueues Queues => throw new NotSupportedException();

    public IEnumerable<RetentionWait> RetentionWaits => [];

    public IReadOnlyList<HealingStatus> DescribeHealing(Func<string, bool> mayName) => [];

    public Views.ISearchIndexes SearchIndexes => throw new NotSupportedException();

    public IMirrors Mirrors => throw new NotSupportedException();

    public Archive.IArchive Archive { get; } = new StubArchive();

    public StubScrubber Scrubber { get; } = new();

    IScrubber IBroker.Scrubber => Scrubber;

    public ISchemas Schemas => throw new NotSupportedException();

    public IAccess Access => throw new NotSupportedException();

    /// <summary>Handles changes of nodes and replicas.</summary>
    public IMoves Moves { get => field ?? throw new NotSupportedException(); set; }

    public Task<Result<PartitionRecoveryPlan>> RecoverPartition(RecoverPartitionCommand command, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public INodeCalls NodeCalls => throw new NotSupportedException();

    public int PartitionsLeaderless { get; set; }

    public bool IsDiskFull { get; set; }

    /// <summary>The number of status requests that fail because the node is not ready yet.</summary>
    public int StatusRefusals { get; set; }

    public BrokerStatus Status => StatusRefusals-- > 0
        ? throw new RpcException(new Status(StatusCode.Unavailable, "it is starting"))
        : new(1, 2, 0, 0, 10, 50, 100, IsDiskFull) { PartitionsLeaderless = PartitionsLeaderless };

    public TopicLocations? Locate(string topic) => null;

    public ClusterDescription DescribeCluster() => Cluster;

    public Task<ClusterDescription> DescribeProgress(string? topic, CancellationToken cancellation) =>
        Task.FromResult(EarlierStates.TryDequeue(out ClusterDescription? earlier) ? earlier : Cluster);

    public Task<IReadOnlySet<NodeId>> AwaitLeaderReports(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlySet<NodeId>>(Nodes.Select(node => node.Node).ToHashSet());

    public IReadOnlyList<BrokerNode> Nodes => [.. Cluster.Nodes.Where(n => n.IsReachable).Select(n => new BrokerNode(n.Node, "", ""))];

    public bool IsStopping(NodeId node) => false;

    public int ReplicationFactorDefault => 1;

    public ITopicLimits TopicLimits => this;

    IReadOnlyList<PrefixUsage> ITopicLimits.Measured => [];

    Task<IReadOnlyList<PrefixUsage>> ITopicLimits.List(CancellationToken cancellation) => Task.FromResult<IReadOnlyList<PrefixUsage>>([]);

    Task<BrokerError?> ITopicLimits.Change(PrefixLimits limits, bool validateOnly, CancellationToken cancellation) =>
        Task.FromResult<BrokerError?>(null);

    BrokerError? ITopicLimits.CheckNewTopic(string name) => null;

    public IDefaults Defaults => this;

    EffectiveDefaults IDefaults.Current { get; } = new(stored: null, NodeDefaults.Of(new DefaultValues()));

    Task<Result<DefaultsPlan>> IDefaults.Change(DefaultsChange change, CancellationToken cancellation) => throw new NotSupportedException();

    public NodeId Controller => Cluster.Controller;

    public ValueTask<Result<NodeId>> TransferLeader(TopicPartition partition, NodeId to, CancellationToken cancellation) =>
        ValueTask.FromResult(Transfer(partition, to));

    public ValueTask<BrokerError?> SetDraining(NodeId node, bool isDraining, CancellationToken cancellation) =>
        ValueTask.FromResult(Drain(node, isDraining));

    public Result<TopicDescription> DescribeTopic(string topic) => Describe(topic);

    public ValueTask Produce(in ProduceCommand command, BatchBuffer batch, IProduceCallback sink) => throw new NotSupportedException();

    public void RecordRefusal(TopicPartition partition, ReadOnlySpan<byte> header, IProduceCallback callback) =>
        throw new NotSupportedException();

    public ValueTask<Result<ProducerIdentity>> InitProducer(ProducerIdentity? current, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Result<EpochEnd> FindEpochEnd(TopicPartition partition, Epoch epoch, Epoch leaderEpoch) => throw new NotSupportedException();

    public KnownPartition Find(TopicPartition partition) => throw new NotSupportedException();

    public ValueTask<bool> WaitForLeader(TopicPartition partition, int waitMs, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public ValueTask<Result<FetchedSlices>> Fetch(FetchCommand command, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public ValueTask<Result<FoundOffset>> FindOffset(TopicPartition partition, LogQuery query, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public ValueTask<Result<TableGetResult>> GetTable(TableGet request, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public ValueTask<Result<TablePage>> ScanTable(TableScan request, CancellationToken cancellation) => throw new NotSupportedException();

    public ValueTask<Result<TopicDescription>> CreateTopic(CreateTopicCommand command, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public ValueTask<Result<TopicDescription>> AlterTopic(AlterTopicCommand command, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public ValueTask<Result<TopicDescription>> AddPartitions(AddPartitionsCommand command, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public ValueTask<Result<TopicId>> DeleteTopic(string topic, TopicId? id, bool validateOnly, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public ValueTask<Result<Offset>> DeleteRecords(
        TopicPartition partition, Offset before, bool validateOnly, CancellationToken cancellation) => throw new NotSupportedException();
}

/// <summary>The real services on top of a <see cref="StubBroker"/>, on a free loopback port.</summary>
internal sealed class StubNode : IAsyncDisposable
{
    private readonly GrpcServer _server;

    private StubNode(int nodeId, GrpcServices services)
    {
        Broker = new StubBroker(nodeId);
        EffectiveConfig config = ConfigLoader.Load(null, new Dictionary<string, string>(), [], out _)!;
        var facts = new LocalNodeInfo(config, () => Address, () => TimeSpan.FromSeconds(7), SharedSettings.Differences);
        new ClusterService(Broker, facts).AddTo(services);
        new TopicsService(Broker).AddTo(services);
        _server = new GrpcServer(
            new()
            {
                ConfigureListener = listen => NoAuth.Authenticator.SecurePort(listen, ListenerKind.Grpc),
                Admit = (context, method) => AuthorizedCall.AdmitAsync(context, method, Broker),
            },
            services);
    }

    public StubBroker Broker { get; }

    /// <summary>HOST:PORT.</summary>
    public string Address => _server.BoundEndPoints[0].ToString();

    /// <summary>Starts a node, which also serves the methods that a test has put into <paramref name="services"/>.</summary>
    public static async Task<StubNode> StartAsync(int nodeId, GrpcServices? services = null)
    {
        var node = new StubNode(nodeId, services ?? new GrpcServices());
        await node._server.StartAsync();
        return node;
    }

    public async ValueTask DisposeAsync()
    {
        await _server.StopAsync(TimeSpan.Zero);
        await _server.DisposeAsync();
    }
}
