using System.Diagnostics.Metrics;
using LogBroker.Protocol;
using LogBroker.Storage;
using Microsoft.Extensions.Logging;

namespace LogBroker.Cluster;

/// <summary>
/// An in-process broker that implements <see cref="IBroker"/>. Open it with <c>OpenAsync</c>, stop it with <see cref="StopAsync"/>.
/// Thread-safe. It only wires up and shuts down its components. Each owns its state and depends only on those created before it.
/// Failure policy: a damaged partition is quarantined and the others serve; a full disk refuses producers and nothing else; any
/// other failed write or sync ends the process through <see cref="IFatalFailure"/>, and nothing is acknowledged after it.
/// </summary>
public sealed class Broker : IBroker, IAsyncDisposable
{
    private readonly ReplicaEnvironment _env;
    private readonly IBrokerThreads _threads;
    private readonly DataDirectory _directory;
    private readonly IStateStore? _ownedState;
    private readonly ChangeLock _changes = new();
    private readonly ClusterView _cluster = new();
    private readonly MetadataFollower _metadata;
    private readonly TopicCommands _topics;
    private readonly ProducerIdAllocator _producerIds;
    private readonly Leaderships _leaderships;
    private readonly PartitionWriter _writer;
    private readonly PartitionReader _reader;
    private readonly PartitionLookup _lookup;
    private readonly TableReader _tables;
    private readonly ClusterFeatures _features;
    private readonly ClusterDescriber _describer;
    private readonly NodeMessages _messages;
    private readonly NodeGauges _gauges;
    private readonly Cleaning _cleaning;
    private readonly NodeTicks _ticks;
    private IDisposable? _ticker;

    internal Broker(
        ReplicaEnvironment env, IBrokerThreads threads, DataDirectory directory, IStateStore? ownedState)
    {
        _env = env;
        _threads = threads;
        _directory = directory;
        _ownedState = ownedState;

        // Partition hosting.
        var coordinators = new NodeCoordinators(env, _cluster);
        var opener = new PartitionOpener(env, threads, directory, coordinators);
        var hosting = new TopicHosting(env, threads, directory, _cluster, opener, coordinators);
        _metadata = new MetadataFollower(env, threads, directory, _changes, _cluster, opener, hosting);
        var renewal = new DiskRenewal(env, threads, directory, _changes, _cluster, opener, _metadata);
        var recovery = new SurvivorRecovery(env, threads, directory, _changes, opener, _metadata);

        // Controller operations.
        var watches = new TickWatches(env, _changes);
        var controller = new Controller(env, _changes, _cluster, hosting);
        var membership = new Membership(env, threads, directory, _changes, _cluster, controller, _metadata);
        _features = new ClusterFeatures(env, _cluster, controller, watches);
        _topics = new TopicCommands(env, threads, directory, _changes, _cluster, controller, _features, watches);
        _producerIds = new ProducerIdAllocator(_cluster, controller);
        Access = new AccessCommands(_cluster, controller, _features);
        _leaderships = new Leaderships(env, _cluster, controller, watches);
        var loads = new LeaderLoads(env, _cluster, watches);
        var endings = new MoveCompletions(env, threads, _cluster, controller);
        Moves = new BrokerMoves(env, _cluster, controller, _features, loads, new MoveReports(env, _cluster, loads, watches));

        // Client requests.
        var offsetsTopic = new OffsetsTopicCreation(env, _cluster, controller, _topics, watches);
        var coordinatorCalls = new CoordinatorCalls(env, threads, _cluster);
        Groups = new BrokerGroups(env, threads, _cluster, coordinators, offsetsTopic, watches, _features, coordinatorCalls);
        _writer = new PartitionWriter(env, _changes, _cluster, _features);
        _reader = new PartitionReader(env, _changes, _cluster);
        _lookup = new PartitionLookup(env, _cluster, watches);
        _tables = new TableReader(env, _changes, _cluster);
        _describer = new ClusterDescriber(env, directory, _cluster);

        // Peer messages, metrics and ticks.
        var groupLags = new GroupLags(env, threads, _cluster, coordinators);
        var calls = new NodeCalls(env, _changes);
        NodeCalls = calls;
        _messages = new NodeMessages(threads, _changes, membership, _features, offsetsTopic, groupLags, calls, loads, endings, recovery);
        _gauges = new NodeGauges(env, _cluster, _describer, _reader, groupLags);
        _cleaning = new Cleaning(env.Logs, threads, env.Settings);
        var replicas = new ReplicaTicks(env, threads, _changes, _cluster, hosting, renewal);
        var moves = new MoveTicks(env, threads, _changes, _cluster, hosting, endings);
        var balance = new AutoBalance(env, threads, _cluster, new ClusterSurvey(env, _cluster, loads), Moves);
        _ticks = new NodeTicks(
            env, _changes, _cluster, membership, recovery, _features, renewal, watches, _leaderships, moves, balance, replicas,
            coordinators, _cleaning, new HealthMonitor(env, threads, _cluster));
    }

    /// <summary>Runs the partitions; simulations step them explicitly.</summary>
    internal IBrokerThreads Threads => _threads;

    internal ClusterView Cluster => _cluster;

    internal HostedTopics Hosted => _cluster.Hosted;

    /// <summary>True when the node may take part in partitions: its peers have not reported its data directory as stale.</summary>
    internal bool MayParticipate => _env.Peers.MayParticipate;

    /// <summary>The coordinators of this node, including unloaded ones.</summary>
    internal IEnumerable<GroupCoordinator> Coordinators => NodeCoordinators.In(_cluster.Hosted);

    internal ClusterFeatures Features => _features;

    /// <summary>This broker's meter, not shared with other brokers in the process.</summary>
    internal Meter Meter => _env.Metrics.Meter;

    /// <inheritdoc/>
    public IGroups Groups { get; }

    /// <inheritdoc/>
    public IAccess Access { get; }

    /// <inheritdoc/>
    public IMoves Moves { get; }

    /// <inheritdoc/>
    public INodeCalls NodeCalls { get; }

    /// <inheritdoc/>
    public NodeId NodeId => _env.Node;

    /// <inheritdoc/>
    public ClusterId ClusterId => _directory.Meta.ClusterId;

    /// <inheritdoc/>
    public bool IsFormed => _cluster.MetadataIfFormed is not null;

    /// <inheritdoc/>
    public BrokerError? NotReady => _cluster.NotReady;

    /// <inheritdoc/>
    public BrokerHealth Health => _cluster.Health;

    /// <inheritdoc/>
    public IReadOnlyList<BrokerNode> AllNodes => _describer.AllNodes;

    /// <inheritdoc/>
    public TopicCatalog Topics => _cluster.Hosted.Catalog;

    /// <inheritdoc/>
    public BrokerStatus Status => _describer.Status;

    /// <summary>Opens a broker on the operating system's disk, with the state store in the data directory; it owns both.</summary>
    /// <returns>The running broker, or the error that prevents its start, with nothing left half-created.</returns>
    public static async Task<Result<Broker>> OpenAsync(
        BrokerSettings settings,
        TimeProvider time,
        ILoggerFactory loggers,
        IFatalFailure fatal,
        IPeerTransport? peers = null,
        IProgress<RecoveryProgress>? progress = null,
        CancellationToken cancellation = default) =>
        await BrokerStart.Open(
            new BrokerDependencies(settings, HostSystem.Disk, null, time, loggers, fatal, peers), isPumped: false, progress, cancellation);

    /// <summary>Opens a broker on the given disk and state store. The caller keeps ownership of the store.</summary>
    public static async Task<Result<Broker>> OpenAsync(
        BrokerSettings settings,
        IDisk disk,
        IStateStore state,
        TimeProvider time,
        ILoggerFactory loggers,
        IFatalFailure fatal,
        IPeerTransport? peers = null,
        IProgress<RecoveryProgress>? progress = null,
        CancellationToken cancellation = default) =>
        await BrokerStart.Open(
            new BrokerDependencies(settings, disk, state, time, loggers, fatal, peers), isPumped: false, progress, cancellation);

    /// <summary>Starts all components. Returns null when the broker is serving or taking part in its cluster, else the error.</summary>
    internal async Task<BrokerError?> Start(IProgress<RecoveryProgress>? progress, CancellationToken cancellation)
    {
        _env.ClientAddressOf = _cluster.ClientAddressOf;
        _env.TopicOf = id => _cluster.Hosted.Catalog.Find(id);
        _env.MoveBytesPerSecond = () => _cluster.MoveBytesPerSecond;
        _env.Tables.IsKnown = topic => _cluster.Hosted.Catalog.Find(topic) is not null;
        bool isMember = _directory.Meta.IsFormed; // a node that joins later opens the metadata log when it joins
        if (!_env.IsAlone)
        {
            _env.Peers.Start(
                new PeerIdentity(_env.Node, _env.Directory, _env.Peers.Boot), isMember ? ClusterId : null, _messages);
        }

        bool isRecovering = _env.Peers.Nodes?.Recovery.Request is not null; // it opens its replicas when that is done
        if (isMember && !isRecovering && await _metadata.Begin(progress, cancellation) is { } error)
        {
            return error;
        }

        _gauges.Observe();
        _ticker = _threads.StartTicks(_env.Time, _ticks.Interval, _ticks.Tick);
        return null;
    }

    /// <inheritdoc/>
    public ValueTask Produce(in ProduceCommand command, BatchBuffer batch, IProduceCallback sink) => _writer.Produce(command, batch, sink);

    /// <inheritdoc/>
    public ValueTask<Result<ProducerIdentity>> InitProducer(ProducerIdentity? current, CancellationToken cancellation) =>
        _producerIds.Init(current, cancellation);

    /// <inheritdoc/>
    public ValueTask<Result<FetchAnswer>> Fetch(FetchCommand command, CancellationToken cancellation) =>
        _reader.Fetch(command, cancellation);

    /// <inheritdoc/>
    public ValueTask<Result<OffsetAnswer>> FindOffset(TopicPartition partition, LogQuery query, CancellationToken cancellation) =>
        _reader.FindOffset(partition, query);

    /// <inheritdoc/>
    public Result<EpochEnd> FindEpochEnd(TopicPartition partition, Epoch epoch, Epoch leaderEpoch) =>
        _cluster.Find(partition, out HostedPartition hosted) is { } error ? error : hosted.Replica!.Reads.FindEpochEnd(epoch, leaderEpoch);

    /// <inheritdoc/>
    public KnownPartition Find(TopicPartition partition) => _lookup.Find(partition);

    /// <inheritdoc/>
    public ValueTask<bool> UntilLed(TopicPartition partition, int waitMs, CancellationToken cancellation) =>
        _lookup.UntilLed(partition, waitMs, cancellation);

    /// <inheritdoc/>
    public ValueTask<Result<TableGetResult>> GetTable(TableGet request, CancellationToken cancellation) =>
        _tables.Get(request, cancellation);

    /// <inheritdoc/>
    public ValueTask<Result<TablePage>> ScanTable(TableScan request, CancellationToken cancellation) => _tables.Scan(request, cancellation);

    /// <inheritdoc/>
    public ValueTask<Result<TopicDescription>> CreateTopic(CreateTopicCommand command, CancellationToken cancellation) =>
        _topics.Create(command, cancellation);

    /// <inheritdoc/>
    public ValueTask<Result<TopicDescription>> AlterTopic(AlterTopicCommand command, CancellationToken cancellation) =>
        _topics.Alter(command, cancellation);

    /// <inheritdoc/>
    public ValueTask<Result<TopicDescription>> AddPartitions(AddPartitionsCommand command, CancellationToken cancellation) =>
        _topics.AddPartitions(command, cancellation);

    /// <inheritdoc/>
    public ValueTask<Result<TopicId>> DeleteTopic(string topic, TopicId? id, bool validateOnly, CancellationToken cancellation) =>
        _topics.Delete(topic, id, validateOnly, cancellation);

    /// <inheritdoc/>
    public ValueTask<Result<Offset>> DeleteRecords(
        TopicPartition partition, Offset before, bool validateOnly, CancellationToken cancellation) =>
        _topics.DeleteRecords(partition, before, validateOnly, cancellation);

    /// <inheritdoc/>
    public Result<TopicDescription> DescribeTopic(string topic) => _topics.Describe(topic);

    /// <inheritdoc/>
    public TopicPlaces? Locate(string topic) => _describer.Locator.Locate(topic);

    /// <inheritdoc/>
    public ClusterDescription DescribeCluster() => _describer.Describe();

    /// <inheritdoc/>
    public IReadOnlyList<BrokerNode> Nodes => _describer.ReachableNodes;

    /// <inheritdoc/>
    public int ReplicationFactorDefault => ReplicationFactors.Default(_cluster.NodeCount);

    /// <inheritdoc/>
    public NodeId Controller => _cluster.MetadataIfFormed?.Replica.AdvertisedView.Leader ?? NodeId.None;

    /// <inheritdoc/>
    public bool Supports(ClusterFeature feature) => _features.Supports(feature);

    /// <inheritdoc/>
    public ValueTask<Result<NodeId>> TransferLeader(TopicPartition partition, NodeId to, CancellationToken cancellation) =>
        _leaderships.Transfer(partition, to, cancellation);

    /// <inheritdoc/>
    public ValueTask<BrokerError?> SetDraining(NodeId node, bool isDraining, CancellationToken cancellation) =>
        _leaderships.SetDraining(node, isDraining, cancellation);

    /// <summary>Transfers all leaderships before the node stops. Does nothing in a single-node cluster.</summary>
    public Task TransferLeadershipsAsync(CancellationToken cancellation) => _leaderships.ResignAll(cancellation);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync(CancellationToken.None);

    /// <summary>
    /// Rejects new work, completes in-flight requests, trims and closes the logs, and releases the data directory. If
    /// <paramref name="cancellation"/> fires, it stops waiting, and the requests still in flight have an unknown outcome.
    /// </summary>
    public async Task StopAsync(CancellationToken cancellation)
    {
        if (!await _changes.Stop())
        {
            return;
        }

        _ticker?.Dispose();
        PartitionReplica[] replicas = [.. _cluster.Hosted.Replicas];
        BrokerLog.Stopping(_env.Log, replicas.Length);
        try
        {
            await _threads.UntilAll([.. replicas.Select(r => r.Drain())]).WaitAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            BrokerLog.NotDrained(_env.Log);
        }

        try
        {
            await CloseAsync(replicas);
        }
        finally
        {
            Release();
        }

        BrokerLog.Stopped(_env.Log);
    }

    /// <summary>Stops the threads and closes the logs cleanly. Throws if the disk is gone.</summary>
    private async Task CloseAsync(PartitionReplica[] replicas)
    {
        _cleaning.Stop();
        _threads.StopCleaning();
        await _env.Peers.StopAsync();
        _threads.StopLoops();
        _threads.HardStates.Dispose();
        try
        {
            foreach (PartitionReplica replica in replicas)
            {
                replica.Turns.Poll(); // completes requests that arrived while the loops were stopping
            }
        }
        finally
        {
            _threads.Flushes.Dispose();
        }

        if (_threads.ParallelOpens == 1)
        {
            Array.ForEach(replicas, r => r.Close());
        }
        else
        {
            Parallel.ForEach(replicas, r => r.Close());
        }

        foreach (PartitionReplica replica in replicas)
        {
            replica.Turns.PollIfClosed(); // completes requests that arrived during the close; later ones complete on the caller's thread
        }

        _directory.MarkCleanShutdown();
    }

    /// <summary>Safe even if the disk is gone. Meters go first: an undisposed one keeps the broker alive through its gauges.</summary>
    private void Release()
    {
        _env.Metrics.Dispose();
        _env.Logs.Metrics.Dispose();
        _cleaning.Dispose();
        _env.Tables.Dispose();
        _ownedState?.Dispose();
        _directory.Dispose();
    }

    /// <summary>Simulates a crash: releases only the meters, which would outlive the broker. Do not use the broker afterwards.</summary>
    internal void Abandon()
    {
        _ticker?.Dispose();
        _env.Metrics.Dispose();
        _env.Logs.Metrics.Dispose();
    }
}
