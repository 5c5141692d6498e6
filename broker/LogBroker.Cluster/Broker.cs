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
    private readonly DataDirectory _directory;
    private readonly IStateStore? _ownedState;
    private readonly ChangeLock _changes = new();
    private readonly ClusterView _cluster;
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
    private readonly NodeTicks _ticks;
    private IDisposable? _ticker;

    internal Broker(
        BrokerSettings settings, ReplicaEnvironment env, ClusterView cluster, TableHost tables, DataDirectory directory,
        IStateStore? ownedState)
    {
        (LocalNode self, LogEnvironment logs, IBrokerThreads threads, PeerRouter peers, ClusterMetrics metrics) = env;
        (_env, _cluster, _directory, _ownedState) = (env, cluster, directory, ownedState);

        // Plugins, which attach hooks to each replica.
        var router = new TransactionRouter(self, peers, cluster);
        var participants = new TransactionParticipants(self, logs, directory, router, () => cluster.Hosted.Replicas);
        var transactions = new TransactionCoordinators(self, settings.Transactions, metrics.Meter, threads, cluster, participants);
        var coordinators = new GroupCoordinators(self, settings.Groups, metrics, threads, cluster, router);
        var cleaning = new Cleaning(self, logs, threads, () => cluster.Hosted.Replicas, () => Supports(ClusterFeature.Transactions));
        var queues = new QueuePlugin(self, settings.Queues, peers, metrics, threads, cluster);
        var indexes = new SearchIndexes(self, logs, cluster);
        Plugins = [participants, tables, coordinators, transactions, cleaning, queues, indexes];

        // Partition hosting.
        var opener = new PartitionOpener(env, threads, directory, Plugins);
        var hosting = new TopicHosting(self, logs, peers, threads, directory, cluster, opener, Plugins);
        _metadata = new MetadataFollower(self, logs, threads, directory, _changes, cluster, opener, hosting);
        var renewal = new DiskRenewal(self, logs, peers, threads, directory, _changes, cluster, opener, _metadata);

        // Controller operations.
        var watches = new TickWatches(self, _changes);
        var controller = new Controller(self, _changes, cluster, hosting);
        var membership = new Membership(self, logs, peers, threads, directory, _changes, cluster, controller, _metadata);
        _features = new ClusterFeatures(self, peers, cluster, controller, watches);
        _topics = new TopicCommands(self, peers, threads, directory, _changes, cluster, controller, _features, watches);
        (_producerIds, Access) = (new ProducerIdAllocator(cluster, controller), new AccessCommands(cluster, controller, _features));
        _leaderships = new Leaderships(self, peers, cluster, controller, watches);
        var loads = new LeaderLoads(self, peers, cluster, watches);
        var completed = new MoveCompletions(self, peers, threads, cluster, controller);
        Moves = new BrokerMoves(self, peers, cluster, controller, _features, loads, new MoveReports(self, peers, cluster, loads, watches));

        // Client requests.
        CoordinatorTopic TopicOf(CoordinatorTopicPlan plan) => new(self, plan, peers, cluster, controller, _topics, watches);
        CoordinatorTopic offsetsTopic = TopicOf(OffsetsTopic.Plan(settings.Groups));
        CoordinatorTopic transactionsTopic = TopicOf(TransactionsTopic.Plan(settings.Transactions, settings.Groups));
        Transactions = new BrokerTransactions(
            self, settings.Transactions, cluster, _features, transactions.Host, transactionsTopic, offsetsTopic, router);
        var groups = new BrokerGroups(self, settings.Groups, threads, cluster, coordinators, offsetsTopic, _features);
        var barrier = new MetadataBarrier(self, peers, cluster);
        cluster.CatchUpWith(barrier.Pass);
        var registry = new RegistryCommands(self, peers, threads, cluster, controller, _features, watches);
        var schemas = new BrokerSchemas(cluster, _features, barrier, watches, registry);
        var archive = new BrokerArchive(
            new(env, settings.Archive, cluster, _features, directory, barrier.Pass, indexes.BuildForArchive), controller, _topics,
            new QueueSupport(settings.Queues, TopicOf(queues.StateTopic)));
        Plugins.AddRange(barrier, new BrokerMirrors(self, cluster, barrier, groups), schemas, archive);
        Plugins.Add(new MetadataSnapshots(self, logs, peers, threads, _changes, cluster, controller, hosting, _features, watches));
        (Groups, Queues) = (groups, new BrokerQueues(queues, threads, watches, controller, _features, _topics, TopicOf(queues.StateTopic)));
        _writer = new PartitionWriter(env.Refusals, _changes, cluster, _features, barrier, new MirrorImports(cluster, env.Budget, barrier));
        _reader = new PartitionReader(self, peers, threads, _changes, cluster);
        _lookup = new PartitionLookup(peers, cluster, watches);
        _tables = new TableReader(self, tables, _changes, cluster);
        _describer = new ClusterDescriber(self, logs, peers, directory, cluster);

        // Peer messages, metrics and ticks.
        var groupLags = new GroupLags(self, peers, metrics, threads, cluster, coordinators);
        var calls = new NodeCalls(self, peers, _changes);
        var recovery = new SurvivorRecovery(
            self, logs, peers, threads, directory, _changes, opener, _metadata, archive.OpenForRecovery(_changes));
        _messages = new NodeMessages(
            threads, _changes, cluster, membership, _features, offsetsTopic, transactionsTopic, router, groupLags, calls, loads, completed,
            recovery, Plugins);
        _gauges = new NodeGauges(self, logs, peers, metrics, env.Budget, threads, cluster, _describer, _reader, groupLags);
        var replicas = new ReplicaTicks(self, logs, peers, threads, _changes, cluster, hosting, renewal);
        var moves = new MoveCompletionReporter(self, peers, threads, _changes, cluster, hosting, completed);
        var balance = new AutoBalance(self, threads, cluster, new ClusterSurvey(self, peers, cluster, loads), Moves);
        _ticks = new NodeTicks(
            self, peers, _changes, membership, recovery, _features, renewal, watches, _leaderships, moves, balance, replicas,
            Plugins, new HealthMonitor(self, logs, peers, threads, cluster));
    }

    /// <summary>Runs the partitions; simulations step them explicitly.</summary>
    internal IBrokerThreads Threads => _env.Threads;

    internal ClusterView Cluster => _cluster;

    internal HostedTopics Hosted => _cluster.Hosted;

    /// <summary>True when the node may take part in partitions: its peers have not reported its data directory as stale.</summary>
    internal bool MayParticipate => _env.Peers.MayParticipate;

    /// <summary>The coordinators of this node, including unloaded ones.</summary>
    internal IEnumerable<GroupCoordinator> Coordinators => Plugins.OfType<GroupCoordinators>().Single().Host.All;

    /// <summary>The features that attach hooks to replicas. Complete before the broker starts.</summary>
    internal List<IReplicaPlugin> Plugins { get; }

    internal LocalNode Self => _env.Self;

    internal ClusterFeatures Features => _features;

    /// <summary>This broker's meter, not shared with other brokers in the process.</summary>
    internal Meter Meter => _env.Metrics.Meter;

    /// <inheritdoc/>
    public IGroups Groups { get; }

    /// <inheritdoc/>
    public ITransactions Transactions { get; }

    /// <inheritdoc/>
    public IQueues Queues { get; }

    /// <inheritdoc/>
    public IMirrors Mirrors => Plugins.OfType<BrokerMirrors>().Single();

    /// <inheritdoc/>
    public ISearchIndexes SearchIndexes => Plugins.OfType<SearchIndexes>().Single();

    /// <inheritdoc/>
    public IArchive Archive => Plugins.OfType<BrokerArchive>().Single();

    /// <inheritdoc/>
    public ISchemas Schemas => Plugins.OfType<BrokerSchemas>().Single();

    /// <inheritdoc/>
    public IAccess Access { get; }

    /// <inheritdoc/>
    public IMoves Moves { get; }

    /// <inheritdoc/>
    public INodeCalls NodeCalls => _messages.Calls;

    /// <inheritdoc/>
    public NodeId NodeId => _env.Self.Id;

    /// <inheritdoc/>
    public ClusterId ClusterId => _directory.Meta.ClusterId;

    /// <inheritdoc/>
    public bool IsFormed => _cluster.MetadataIfBootstrapped is not null;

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
        bool isMember = _directory.Meta.IsFormed; // a node that joins later opens the metadata log when it joins
        if (!_env.Self.IsStandalone)
        {
            _env.Peers.Start(
                new PeerIdentity(_env.Self.Id, _env.Self.Directory, _env.Peers.Boot), isMember ? ClusterId : null, _messages);
        }

        bool isRecovering = _env.Peers.Nodes?.Recovery.Request is not null; // replicas then open after the recovery
        if (isMember && !isRecovering && await _metadata.Start(progress, cancellation) is { } error)
        {
            return error;
        }

        _gauges.Observe();
        _ticker = Threads.StartTicks(_env.Self.Time, _ticks.Interval, _ticks.Tick);
        return null;
    }

    /// <inheritdoc/>
    public ValueTask Produce(in ProduceCommand command, BatchBuffer batch, IProduceCallback callback) =>
        _writer.Produce(command, batch, callback);

    /// <inheritdoc/>
    public void RecordRefusal(TopicPartition partition, ReadOnlySpan<byte> header, IProduceCallback callback) =>
        _writer.RecordRefusal(partition, header, callback);

    /// <inheritdoc/>
    public ValueTask<Result<ProducerIdentity>> InitProducer(ProducerIdentity? current, CancellationToken cancellation) =>
        _producerIds.Init(current, cancellation);

    /// <inheritdoc/>
    public ValueTask<Result<FetchedSlices>> Fetch(FetchCommand command, CancellationToken cancellation) =>
        _reader.Fetch(command, cancellation);

    /// <inheritdoc/>
    public ValueTask<Result<FoundOffset>> FindOffset(TopicPartition partition, LogQuery query, CancellationToken cancellation) =>
        _reader.FindOffset(partition, query);

    /// <inheritdoc/>
    public Result<EpochEnd> FindEpochEnd(TopicPartition partition, Epoch epoch, Epoch leaderEpoch) =>
        _cluster.Find(partition, out HostedPartition hosted) is { } error ? error : hosted.Replica!.Reads.FindEpochEnd(epoch, leaderEpoch);

    /// <inheritdoc/>
    public KnownPartition Find(TopicPartition partition) => _lookup.Find(partition);

    /// <inheritdoc/>
    public ValueTask<bool> WaitForLeader(TopicPartition partition, int waitMs, CancellationToken cancellation) =>
        _lookup.WaitForLeader(partition, waitMs, cancellation);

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
    public TopicLocations? Locate(string topic) => _describer.Locator.Locate(topic);

    /// <inheritdoc/>
    public ClusterDescription DescribeCluster() => _describer.Describe();

    /// <inheritdoc/>
    public IReadOnlyList<BrokerNode> Nodes => _describer.ReachableNodes;

    /// <inheritdoc/>
    public int ReplicationFactorDefault => ReplicationFactors.Default(_cluster.NodeCount);

    /// <inheritdoc/>
    public NodeId Controller => _cluster.Controller;

    /// <inheritdoc/>
    public bool Supports(ClusterFeature feature) => _features.Supports(feature);

    /// <inheritdoc/>
    public ValueTask<Result<NodeId>> TransferLeader(TopicPartition partition, NodeId to, CancellationToken cancellation) =>
        _leaderships.Transfer(partition, to, cancellation);

    /// <inheritdoc/>
    public ValueTask<BrokerError?> SetDraining(NodeId node, bool isDraining, CancellationToken cancellation) =>
        _leaderships.SetDraining(node, isDraining, cancellation);

    /// <summary>Creates the reader of the counters from which the node's samples are made.</summary>
    public NodeCounts OpenCounts() => _gauges.OpenCounts();

    /// <summary>Transfers all leaderships before the node stops. Does nothing in a single-node cluster.</summary>
    public Task TransferLeadershipsAsync(CancellationToken cancellation) => _leaderships.ResignAll(cancellation);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync(CancellationToken.None);

    /// <summary>
    /// Rejects new work, completes in-flight requests, trims and closes the logs, and releases the data directory. If
    /// <paramref name="cancellation"/> fires, or after five seconds in a cluster, it stops waiting, and the requests still in flight have
    /// an unknown outcome.
    /// </summary>
    public async Task StopAsync(CancellationToken cancellation)
    {
        if (!await _changes.Stop(cancellation))
        {
            return;
        }

        _ticker?.Dispose();
        PartitionReplica[] replicas = [.. _cluster.Hosted.Replicas];
        BrokerLog.Stopping(_env.Self.Log, replicas.Length);
        try
        {
            // Requests no longer expire, and one whose followers have stopped too would wait for its majority forever.
            TimeSpan limit = _env.Self.IsStandalone ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(5);
            await Threads.UntilAll([.. replicas.Select(r => r.Drain())]).WaitAsync(limit, _env.Self.Time, cancellation);
        }
        catch (Exception e) when (e is OperationCanceledException or TimeoutException)
        {
            BrokerLog.NotDrained(_env.Self.Log);
        }

        try
        {
            await CloseAsync(replicas);
        }
        finally
        {
            Release();
        }

        BrokerLog.Stopped(_env.Self.Log);
    }

    /// <summary>Stops the threads and closes the logs cleanly. Throws if the disk is gone.</summary>
    private async Task CloseAsync(PartitionReplica[] replicas)
    {
        Plugins.OfType<Cleaning>().Single().Stop();
        Threads.StopCleaning();
        await _env.Peers.StopAsync();
        Threads.StopLoops();
        Threads.HardStates.Dispose();
        try
        {
            foreach (PartitionReplica replica in replicas)
            {
                replica.Scheduler.Poll(); // completes requests that arrived while the loops were stopping
            }
        }
        finally
        {
            Threads.Flushes.Dispose();
        }

        WriteOrFail("closing of the journal", () => _env.Logs.Journal?.Close(threads: Threads.ParallelOpens - 1));
        if (Threads.ParallelOpens == 1)
        {
            Array.ForEach(replicas, r => r.Close());
        }
        else
        {
            Parallel.ForEach(replicas, r => r.Close());
        }

        foreach (PartitionReplica replica in replicas)
        {
            replica.Scheduler.PollIfClosed(); // completes requests that arrived during the close; later ones run on their caller
        }

        WriteOrFail("marker of a clean shutdown", _directory.MarkCleanShutdown);
    }

    private void WriteOrFail(string what, Action write)
    {
        try
        {
            write();
        }
        catch (DiskFailedException e)
        {
            _env.Logs.Fatal.Fail(what, e);
            throw;
        }
    }

    /// <summary>Safe even if the disk is gone. Meters go first: an undisposed one keeps the broker alive through its gauges.</summary>
    private void Release()
    {
        _env.Metrics.Dispose();
        _env.Logs.Metrics.Dispose();
        Plugins.ForEach(plugin => (plugin as IDisposable)?.Dispose());
        _env.Logs.Journal?.Dispose();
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
