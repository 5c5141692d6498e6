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
    private readonly DeletionClockFile _clockFile;
    private readonly IStateStore? _ownedState;
    private readonly ChangeLock _changes;
    private readonly LogScans _scans;
    private readonly MetadataFollower _metadata;
    private readonly TopicCommands _topics;
    private readonly Leaderships _leaderships;
    private readonly Healer _healer;
    private readonly PartitionRecoveries _recoveries;
    private readonly CopyClient _copies;
    private readonly Scrubber _scrubber;
    private readonly PartitionWriter _writer;
    private readonly PartitionReader _reader;
    private readonly PartitionLookup _lookup;
    private readonly TableReader _tables;
    private readonly GroupCoordinators _coordinators;
    private readonly Cleaning _cleaning;
    private readonly RegistryCommands _registry;
    private readonly NodeCalls _calls;
    private readonly ClusterDescriber _describer;
    private readonly LeaderReports _reports;
    private readonly NodeMessages _messages;
    private readonly NodeGauges _gauges;
    private readonly NodeTicks _ticks;
    private readonly QueueGauges _queueGauges;
    private readonly LimitGauges _limitGauges;
    private IDisposable? _ticker;

    internal Broker(
        BrokerSettings settings, ReplicaEnvironment env, ClusterView cluster, TableHost tables, DataDirectory directory,
        DeletionClockFile clockFile, IStateStore? ownedState)
    {
        (LocalNode self, LogEnvironment logs, IBrokerThreads threads, PeerRouter peers, ClusterMetrics metrics) = env;
        _env = env;
        Cluster = cluster;
        _directory = directory;
        _clockFile = clockFile;
        _ownedState = ownedState;
        _changes = new ChangeLock(threads.Changes);

        // Features with state in each replica.
        var router = new TransactionRouter(self, peers, cluster);
        var participants = new TransactionParticipants(
            self, logs, directory, router, () => cluster.Hosted.Replicas,
            isFeatureInUse: () => cluster.FeaturesInUse.Contains(ClusterFeature.Transactions));
        var transactions = new TransactionCoordinators(self, settings.Transactions, metrics.Meter, threads, cluster, participants);
        _coordinators = new GroupCoordinators(self, settings.Groups, metrics, threads, cluster, router);
        _cleaning = new Cleaning(self, logs, threads, () => cluster.Hosted.Replicas);
        var queues = new QueuePlugin(self, settings.Queues, peers, metrics, threads, cluster);
        var indexes = new SearchIndexes(self, logs, cluster);
        Plugins = [participants, tables, _coordinators, transactions, _cleaning, queues, indexes];
        SearchIndexes = indexes;

        // Hosting of partitions.
        var opener = new PartitionOpener(env, threads, directory, Plugins);
        _scans = new LogScans(threads, _changes);
        var hosting = new TopicHosting(self, logs, peers, threads, directory, cluster, _changes, opener, _scans, Plugins);
        _metadata = new MetadataFollower(self, logs, peers, threads, directory, _changes, cluster, opener, hosting);
        var renewal = new DiskRenewal(self, logs, peers, threads, directory, _changes, cluster, _metadata, _scans);

        // The controller, and the cluster's members and features.
        var watches = new TickWatches(self, _changes);
        var controller = new Controller(self, _changes, cluster, hosting);
        Features = new ClusterFeatures(self, peers, cluster, controller, watches);
        var defaults = new DefaultsCommands(self, logs, threads, cluster, controller, Features);
        Defaults = defaults;
        var membership = new Membership(
            self, logs, peers, threads, directory, _changes, cluster, controller, () => _metadata.Start(null, default), defaults);
        var loads = new LeaderLoads(self, logs.Space, peers, cluster, watches);
        _topics = new TopicCommands(self, peers, threads, directory, _changes, cluster, controller, watches, loads.HasRecords);
        Access = new AccessCommands(cluster, controller, Features);
        _leaderships = new Leaderships(self, peers, cluster, controller, watches);

        // Messages between nodes. A request for a feature or an internal topic gets no response: its sender watches the metadata.
        _messages = new NodeMessages(_changes, membership);
        _messages.On<FeatureRequest>((_, request) => threads.Start(() => Features.Commit(request.Feature, CancellationToken.None)));
        _messages.On<CompactionMessage>((from, m) => CompactionWatermark.Receive(cluster.Hosted.Find(m.Partition)?.Replica, from, m));

        // Moves, and healing.
        var completed = new MoveCompletions(self, peers, threads, cluster, controller);
        var outages = new NodeOutages(self, peers, cluster);
        var moveReports = new MoveReports(self, peers, cluster, loads, watches);
        var brokerMoves = new BrokerMoves(self, peers, cluster, controller, Features, loads, moveReports, outages);
        Moves = brokerMoves;
        _healer = new Healer(self, peers, threads, cluster, outages, loads, brokerMoves);
        var moves = new MoveCompletionReporter(self, peers, threads, _changes, cluster, hosting, completed);
        var balance = new AutoBalance(self, threads, cluster, new ClusterSurvey(self, peers, cluster, loads), Moves);
        _messages.On<LoadsQuery>(loads.Respond);
        _messages.On<LoadsReport>(loads.OnResponse);
        _messages.On<VotersReport>((_, report) => completed.OnReported(report.Outcomes));

        // Limits for prefixes of topic names.
        var prefixSizes = new PrefixSizes(cluster, loads);
        var byteLimits = new ByteLimits(self, threads, cluster, prefixSizes);
        TopicLimits = new LimitCommands(cluster, controller, Features, _topics, prefixSizes);
        _limitGauges = new LimitGauges(metrics.Meter, cluster, prefixSizes);

        // Consumer groups.
        CoordinatorTopic offsetsTopic = TopicOf(OffsetsTopic.Plan(settings.Groups));
        var groups = new BrokerGroups(self, settings.Groups, threads, cluster, _coordinators, offsetsTopic);
        var groupLags = new GroupLags(self, peers, metrics, threads, cluster, _coordinators);
        Groups = groups;
        _messages.On<OffsetsTopicRequest>((_, _) => threads.Start(() => offsetsTopic.Create(CancellationToken.None)));
        _messages.On<PartitionOffsetsQuery>(groupLags.OnEndOffsetsRequest);
        _messages.On<PartitionOffsetsReport>(groupLags.OnEndOffsetsResponse);

        // Transactions.
        CoordinatorTopic transactionsTopic = TopicOf(TransactionsTopic.Plan(settings.Transactions, settings.Groups));
        Transactions = new BrokerTransactions(
            self, settings.Transactions, cluster, Features, transactions.Host, transactionsTopic, offsetsTopic, router);
        _messages.On<TransactionsTopicRequest>((_, _) => threads.Start(() => transactionsTopic.Create(CancellationToken.None)));
        _messages.On<TransactionMessage>(router.Receive);

        // Work queues.
        Queues = new BrokerQueues(queues, threads, watches, controller, Features, _topics, TopicOf(queues.StateTopic));
        _queueGauges = queues.Gauges;
        var deadLetterTopics = new DeadLetterTopics(queues.Node, threads, controller);
        _messages.On<QueueMessage>((from, message) => queues.Node.Calls.Receive(from, message.Frame));

        // Mirrors, and the barrier with which they and others wait for the newest metadata.
        var barrier = new MetadataBarrier(self, peers, cluster);
        cluster.CatchUpWith(barrier.Pass);
        var mirrors = new BrokerMirrors(self, cluster, barrier, groups);
        Mirrors = mirrors;
        Plugins.AddRange(barrier, mirrors);
        _messages.On<MetadataEndMessage>((from, message) => barrier.Receive(from, message.Frame));

        // The schema registry.
        var skip = new SchemaIdSkip(self, logs.State, threads, cluster, controller);
        _registry = new RegistryCommands(self, peers, threads, cluster, controller, watches, skip);
        Schemas = new BrokerSchemas(cluster, barrier.Pass, watches, _registry);
        _messages.On<RegistryMessage>((from, message) => _registry.Receive(from, message.Frame));

        // The archive.
        var archive = new BrokerArchive(
            new(env, settings.Archive, cluster, Features, directory, barrier.Pass, indexes.BuildForArchive), controller, _topics,
            new QueueSupport(settings.Queues, TopicOf(queues.StateTopic)));
        Archive = archive;
        Plugins.Add(archive);
        _messages.On<ArchiveMessage>((_, message) => archive.Receive(message));

        // Snapshots of the metadata.
        var snapshots = new MetadataSnapshots(self, logs, peers, threads, _changes, cluster, controller, hosting, Features, watches);
        Plugins.Add(snapshots);
        _messages.On<MetadataAppliedMessage>((from, message) => snapshots.Receive(from, message.Frame));

        // Recovery from a lost majority.
        RecoveryStore store = archive.OpenForRecovery(_changes);
        var recovery = new SurvivorRecovery(self, logs, peers, threads, directory, _changes, _metadata, store);
        _messages.On<RecoveryReported>((from, message) => recovery.Receive(from, message.Report));
        _messages.On<RecoveryDecided>((_, message) => recovery.Receive(message.Decision));

        // Repair of damaged replicas, and the recovery of one partition.
        var replicaLogs = new ReplicaLogs(self, logs, directory);
        var waits = new RepairWaits(env.Self.Log);
        var states = new ReplicaStates(env, threads, _changes, cluster, replicaLogs, _scans, watches, waits);
        var copyServer = new CopyServer(env, threads, cluster, replicaLogs, _scans);
        _copies = new CopyClient(env);
        var repairParts = new RepairParts(env, cluster, replicaLogs, new QuarantinedFiles(logs, _changes, cluster, _scans), _copies, waits);
        var repairs = new ReplicaRepairs(repairParts, threads, _changes, hosting, _metadata, states);
        var singleNode = new SingleNodeRecoveries(repairParts, store, hosting);
        states.PrepareChosen = new ChosenReplicas(repairParts, store, _changes, _scans).Prepare;
        _recoveries = new PartitionRecoveries(self, peers, cluster, controller, Features, states, singleNode);
        _messages.On<ReplicaStatesMessage>((from, message) => states.Receive(from, message.Frame));
        _messages.On<CopiesRequestMessage>((from, message) => copyServer.OnRequest(from, message.Frame));
        _messages.On<CopiesResponseMessage>((_, message) => _copies.OnResponse(message.Frame));

        // Scrubbing.
        var scrubParts = new ScrubParts(self, _scans, cluster, _copies, states);
        var scrubs = new ScrubDriver(self, threads);
        _scrubber = new Scrubber(scrubParts, scrubs, env, settings.ScrubPeriodMs, waits);
        Plugins.Add(new ScrubBeforeRemoval(scrubParts, scrubs));

        // Requests of clients, and those that other nodes forward.
        var imports = new MirrorImports(cluster, env.Budget, barrier, byteLimits);
        IRecordChecks? recordChecks = settings.CreateRecordChecks?.Invoke(this);
        _writer = new PartitionWriter(env.Refusals, _changes, cluster, barrier, imports, Schemas, recordChecks, byteLimits);
        _reader = new PartitionReader(self, peers, threads, _changes, cluster);
        _lookup = new PartitionLookup(peers, cluster, watches);
        _tables = new TableReader(tables, _changes, cluster);
        _describer = new ClusterDescriber(self, logs, peers, directory, cluster);
        _reports = new LeaderReports(self, peers, watches);
        _gauges = new NodeGauges(self, logs, peers, metrics, env.Budget, threads, cluster, _describer, _reader, groupLags, _scrubber);
        _calls = new NodeCalls(self, peers, _changes);
        _messages.On<ForwardedRequest>(_calls.Handle);
        _messages.On<ForwardedResponse>((_, response) => _calls.Handle(response));

        // The tick. The state of the peers comes first, because the replicas depend on it.
        var quarantined = new QuarantinedRetention(repairParts, hosting, barrier.Pass);
        var replicas = new ReplicaTicks(self, logs, peers, threads, _changes, cluster, hosting, repairs, quarantined);
        var health = new HealthMonitor(self, logs, peers, threads, cluster);
        _ticks = new NodeTicks(self, _changes);
        _ticks.Add(() => health.Tick((int)_ticks.Interval.TotalMilliseconds));
        if (!self.IsStandalone)
        {
            _ticks.Add(membership.Tick, recovery.Tick, Features.Tick, renewal.Tick, () => peers.Tick(self.MonotonicMs));
            _ticks.Add(watches.Tick, _registry.Tick, _calls.Tick, _leaderships.Tick, moves.Tick, balance.Tick, _copies.Tick, repairs.Tick);
            _ticks.Add(_healer.Tick);
        }

        _ticks.Add(replicas.Tick, TickPlugins, replicas.Maintain, scrubs.Tick, defaults.Tick, () => clockFile.Tick(self, threads));
        _ticks.Add(deadLetterTopics.Tick, byteLimits.Tick);

        CoordinatorTopic TopicOf(CoordinatorTopicPlan plan) => new(self, plan, peers, cluster, controller, _topics, watches);
    }

    /// <summary>Runs the partitions; simulations step them explicitly.</summary>
    internal IBrokerThreads Threads => _env.Threads;

    internal ClusterView Cluster { get; }

    internal HostedTopics Hosted => Cluster.Hosted;

    /// <summary>True when the node may take part in partitions: its peers have not reported its data directory as stale.</summary>
    internal bool MayParticipate => _env.Peers.MayParticipate;

    /// <summary>The coordinators of this node, including unloaded ones.</summary>
    internal IEnumerable<GroupCoordinator> Coordinators => _coordinators.Host.All;

    /// <summary>The features that attach hooks to replicas. Complete before the broker starts.</summary>
    internal List<IReplicaPlugin> Plugins { get; }

    internal LocalNode Self => _env.Self;

    internal ClusterFeatures Features { get; }

    /// <summary>This broker's meter, not shared with other brokers in the process.</summary>
    internal Meter Meter => _env.Metrics.Meter;

    public IGroups Groups { get; }

    public ITransactions Transactions { get; }

    public IQueues Queues { get; }

    public IEnumerable<RetentionWait> RetentionWaits => _queueGauges.RetentionWaits;

    public IScrubber Scrubber => _scrubber;

    public IMirrors Mirrors { get; }

    public ISearchIndexes SearchIndexes { get; }

    public IArchive Archive { get; }

    public ISchemas Schemas { get; }

    public IAccess Access { get; }

    public IMoves Moves { get; }

    public INodeCalls NodeCalls => _calls;

    public NodeId NodeId => _env.Self.Id;

    public ClusterId ClusterId => _directory.Meta.ClusterId;

    public bool IsBootstrapped => Cluster.MetadataIfBootstrapped is not null;

    public BrokerError? NotReady => Cluster.NotReady;

    public BrokerHealth Health => Cluster.Health;

    public IReadOnlyList<BrokerNode> AllNodes => _describer.AllNodes;

    public TopicCatalog Topics => Cluster.Hosted.Catalog;

    public BrokerStatus Status => _describer.Status;

    public IReadOnlyList<HealingStatus> DescribeHealing(Func<string, bool> mayName) => _healer.Describe(mayName);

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
        bool isMember = _directory.Meta.IsBootstrapped; // a node that joins later opens the metadata log when it joins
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
        _limitGauges.Observe();
        _ticker = Threads.StartTicks(_env.Self.Time, _ticks.Interval, _ticks.Tick);
        return null;
    }

    public ValueTask Produce(in ProduceCommand command, BatchBuffer batch, IProduceCallback callback) =>
        _writer.Produce(command, batch, callback);

    public void RecordRefusal(TopicPartition partition, ReadOnlySpan<byte> header, IProduceCallback callback) =>
        _writer.RecordRefusal(partition, header, callback);

    public ValueTask<Result<ProducerIdentity>> InitProducer(ProducerIdentity? current, CancellationToken cancellation) =>
        new(ProducerIds.Init(current, _env.Self.Settings));

    public ValueTask<Result<FetchedSlices>> Fetch(FetchCommand command, CancellationToken cancellation) =>
        _reader.Fetch(command, cancellation);

    public ValueTask<Result<FoundOffset>> FindOffset(TopicPartition partition, LogQuery query, CancellationToken cancellation) =>
        _reader.FindOffset(partition, query);

    public Result<EpochEnd> FindEpochEnd(TopicPartition partition, Epoch epoch, Epoch leaderEpoch) =>
        Cluster.Find(partition, out HostedPartition hosted) is { } error ? error : hosted.Replica!.Reads.FindEpochEnd(epoch, leaderEpoch);

    public KnownPartition Find(TopicPartition partition) => _lookup.Find(partition);

    public ValueTask<bool> WaitForLeader(TopicPartition partition, int waitMs, CancellationToken cancellation) =>
        _lookup.WaitForLeader(partition, waitMs, cancellation);

    public ValueTask<Result<TableGetResult>> GetTable(TableGet request, CancellationToken cancellation) =>
        _tables.Get(request, cancellation);

    public ValueTask<Result<TablePage>> ScanTable(TableScan request, CancellationToken cancellation) => _tables.Scan(request, cancellation);

    public ValueTask<Result<TopicDescription>> CreateTopic(CreateTopicCommand command, CancellationToken cancellation) =>
        _topics.Create(command, cancellation);

    public ValueTask<Result<TopicDescription>> AlterTopic(AlterTopicCommand command, CancellationToken cancellation) =>
        _topics.Alter(command, cancellation);

    public ValueTask<Result<TopicDescription>> AddPartitions(AddPartitionsCommand command, CancellationToken cancellation) =>
        _topics.AddPartitions(command, cancellation);

    public ValueTask<Result<TopicId>> DeleteTopic(string topic, TopicId? id, bool validateOnly, CancellationToken cancellation) =>
        _topics.Delete(topic, id, validateOnly, cancellation);

    public ValueTask<Result<Offset>> DeleteRecords(
        TopicPartition partition, Offset before, bool validateOnly, CancellationToken cancellation) =>
        _topics.DeleteRecords(partition, before, validateOnly, cancellation);

    public Result<TopicDescription> DescribeTopic(string topic) => _topics.Describe(topic);

    public TopicLocations? Locate(string topic) => _describer.Locator.Locate(topic);

    public ClusterDescription DescribeCluster() => _describer.Describe();

    public async Task<ClusterDescription> DescribeProgress(string? topic, CancellationToken cancellation) =>
        _describer.Describe(await _reports.RefreshOwn(topic, cancellation));

    public Task<IReadOnlySet<NodeId>> AwaitLeaderReports(CancellationToken cancellation) => _reports.AwaitAll(cancellation);

    public IReadOnlyList<BrokerNode> Nodes => _describer.ReachableNodes;

    public bool IsStopping(NodeId node) => _describer.IsStopping(node);

    public int ReplicationFactorDefault => ReplicationFactors.Default(Cluster.NodeCount);

    public IDefaults Defaults { get; }

    public ITopicLimits TopicLimits { get; }

    public NodeId Controller => Cluster.Controller;

    public ValueTask<Result<NodeId>> TransferLeader(TopicPartition partition, NodeId to, CancellationToken cancellation) =>
        _leaderships.Transfer(partition, to, cancellation);

    public Task<Result<PartitionRecoveryPlan>> RecoverPartition(RecoverPartitionCommand command, CancellationToken cancellation) =>
        _recoveries.Recover(command, cancellation);

    public ValueTask<BrokerError?> SetDraining(NodeId node, bool isDraining, CancellationToken cancellation) =>
        _leaderships.SetDraining(node, isDraining, cancellation);

    /// <summary>Creates the reader of the counters from which the node's samples are made.</summary>
    public NodeCounts OpenCounts() => _gauges.OpenCounts();

    /// <summary>Sets whether this node reports to its peers that a preStop hook delays its stop.</summary>
    public void SetWaitingToStop(bool isWaiting) => _env.Peers.Liveness?.IsWaitingToStop = isWaiting;

    /// <summary>True when every reachable peer waits to stop or has begun to stop.</summary>
    public bool AreAllPeersWaitingToStop => _env.Peers.Liveness?.AreAllPeersWaitingToStop ?? true;

    /// <summary>Transfers all leaderships before the node stops. Does nothing in a single-node cluster.</summary>
    public Task TransferLeadershipsAsync(CancellationToken cancellation) => _leaderships.ResignAll(cancellation);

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
        PartitionReplica[] replicas = [.. Cluster.Hosted.Replicas];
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

    private void TickPlugins()
    {
        foreach (IReplicaPlugin plugin in Plugins)
        {
            plugin.Tick();
        }
    }

    /// <summary>Stops the threads and closes the logs cleanly. Throws if the disk is gone.</summary>
    private async Task CloseAsync(PartitionReplica[] replicas)
    {
        _cleaning.Stop();
        Threads.StopCleaning();
        _ = _scans.EndAll();
        Threads.StopFileWork();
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
            foreach (PartitionReplica replica in replicas)
            {
                replica.Close();
            }
        }
        else
        {
            Parallel.ForEach(replicas, r => r.Close());
        }

        foreach (PartitionReplica replica in replicas)
        {
            replica.Scheduler.Poll(); // completes requests that arrived during the close; later ones run on their caller
        }

        _scrubber.Close();
        _clockFile.Close(_env.Self);
        WriteOrFail("marker of a clean shutdown", () => _directory.MarkCleanShutdown(replicas.Select(replica => replica.Log)));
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
        foreach (var plugin in Plugins)
        {
            (plugin as IDisposable)?.Dispose();
        }

        _registry.Stop();
        _calls.Stop();
        _copies.Stop();
        _env.Logs.Journal?.Dispose();
        _env.Logs.Deletions?.Dispose();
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
