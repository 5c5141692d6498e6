using System.Buffers;
using System.Runtime.CompilerServices;
using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Cluster.Tests;

/// <summary>Three brokers with threads on simulated machines in one process.</summary>
internal sealed class ThreeNodes : IAsyncDisposable
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

    private readonly InProcessPeers _peers = new();
    private readonly SimMachine[] _machines = [new(), new(), new()];
    private readonly SimDisk[] _disks;
    private readonly SimStateStore[] _states;
    private readonly RecordedFailure[] _failures = [new(), new(), new()];
    private int _producers = 1_000_000;

    public ThreeNodes()
    {
        _disks = [.. _machines.Select(m => new SimDisk(m))];
        _states = [.. _machines.Select(m => new SimStateStore(m))];
    }

    public Broker?[] Brokers { get; } = new Broker?[3];

    /// <summary>The features that each node supports at its next start; see <see cref="NextVersion"/>.</summary>
    public IReadOnlyList<ClusterFeature>[] Reads { get; } = [ClusterFeature.All, ClusterFeature.All, ClusterFeature.All];

    /// <summary>The address that each node advertises to Kafka clients.</summary>
    public string[] KafkaAddresses { get; } = ["127.0.0.1:9001", "127.0.0.1:9002", "127.0.0.1:9003"];

    public ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Receives each broker before it starts.</summary>
    public Action<Broker>? OnCreated { get; init; }

    public SimDisk DiskOf(int at) => _disks[at];

    public SimStateStore StateOf(int at) => _states[at];

    public static async Task<ThreeNodes> Start(ILoggerFactory? loggers = null, TimeProvider? time = null)
    {
        var cluster = new ThreeNodes { Loggers = loggers ?? NullLoggerFactory.Instance, Time = time ?? TimeProvider.System };
        await cluster.OpenAll();
        return cluster;
    }

    /// <summary>Starts the nodes; they know each other when it returns.</summary>
    public async Task OpenAll()
    {
        for (int i = 0; i < 3; i++)
        {
            await Open(i);
        }

        await Until(() => Brokers.All(b => b!.NotReady is null && b.DescribeCluster().Nodes.All(n => n.Registered is not null)));
    }

    /// <summary>Restarts a node with other features, as an upgrade or a downgrade does.</summary>
    public async Task Replace(int at, IReadOnlyList<ClusterFeature> reads)
    {
        await Stop(at);
        Reads[at] = reads;
        await Open(at);
    }

    /// <summary>Uses a feature on a node, and retries while the controller changes.</summary>
    public async Task<BrokerError?> Use(int at, ClusterFeature feature)
    {
        BrokerError? error = null;
        await Until(async () =>
        {
            error = await Brokers[at]!.Features.Use(feature, CancellationToken.None);
            return error?.Code is not (ErrorCode.NotLeader or ErrorCode.OutcomeUnknown or ErrorCode.Busy);
        });
        return error;
    }

    public async Task Open(int at)
    {
        Result<Broker> opened = await TryOpen(at);
        Assert.True(opened.IsOk, opened.Error?.ToString());
    }

    public async Task<Result<Broker>> TryOpen(int at)
    {
        var settings = new BrokerSettings
        {
            DataDirectory = "/data",
            NodeId = new NodeId(at + 1),
            DiskHeadroomBytes = 0,
            MetadataSegmentBytes = Limits.SegmentBytesMin,
            Defaults = new DefaultValues { Topic = new TopicConfig { SegmentBytesMax = Limits.SegmentBytesMin } },
            Groups = new GroupSettings { OffsetsPartitions = 3 },
            CleanerIntervalMs = 20,
            KafkaAddress = () => Volatile.Read(ref KafkaAddresses[at]),
            Cluster = new ClusterSettings
            {
                Nodes = [.. Enumerable.Range(1, 3).Select(n => new ClusterNode(new NodeId(n), $"127.0.0.1:{7000 + n}"))],
                ClientAddress = () => $"127.0.0.1:{8001 + at}",
                TickMs = 25,
                SupportedFeatures = Reads[at],

                // A stopped node is reported at once. Missed heartbeats only mean a busy machine, and must not cause an election.
                SilenceTicks = 40,
                ElectionTicksMin = 50,
                ElectionTicksMax = 80,
            },
        };
        _failures[at] = new RecordedFailure();
        var around = new BrokerDependencies(
            settings, _disks[at], _states[at], Time, Loggers, _failures[at], _peers.Of(settings.NodeId))
        {
            OnCreated = OnCreated,
        };
        Result<Broker> opened = await BrokerStart.Open(around, isPumped: false, null, CancellationToken.None);
        Brokers[at] = opened.IsOk ? opened.Value : null;
        return opened;
    }

    /// <summary>Crashes a node: its work stops, and its unsynced data is lost.</summary>
    public async Task Kill(int at)
    {
        Broker broker = Brokers[at]!;
        Brokers[at] = null;
        _peers.Gone(new NodeId(at + 1));
        _machines[at].CrashAt = _machines[at].Operations + 1;
        try
        {
            await broker.StopAsync(new CancellationToken(canceled: true));
        }
        catch (Exception e) when (e is SimulatedCrashException or AggregateException)
        {
            // the machine is down
        }

        _machines[at].Restart(LossMode.LoseUnsynced, new Random(at));
    }

    /// <summary>Stops a node cleanly.</summary>
    public async Task Stop(int at)
    {
        Broker broker = Brokers[at]!;
        Brokers[at] = null;
        await broker.StopAsync(CancellationToken.None);
    }

    /// <summary>Gives a killed node an empty disk.</summary>
    public void Wipe(int at)
    {
        _disks[at] = new SimDisk(_machines[at]);
        _states[at] = new SimStateStore(_machines[at]);
    }

    public Task Until(Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string condition = "") =>
        Until(() => Task.FromResult(holds()), condition);

    public async Task Until(Func<Task<bool>> holds, [CallerArgumentExpression(nameof(holds))] string condition = "")
    {
        using var timeout = new CancellationTokenSource(WaitMax);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        while (!await holds())
        {
            Assert.False(timeout.IsCancellationRequested, $"after {WaitMax.TotalSeconds} s still not: {condition}");
            await timer.WaitForNextTickAsync();
        }
    }

    public int LeaderOf(TopicPartition partition) => Array.FindIndex(
        Brokers, b => b is not null && b.Hosted.Find(partition, out HostedPartition hosted) is null && hosted.Replica!.View.Serves);

    public async Task<int> WaitForLeader(TopicPartition partition)
    {
        int leader = -1;
        await Until(() => (leader = LeaderOf(partition)) >= 0);
        return leader;
    }

    /// <summary>Transfers a leadership. Retries: a node that has just started is unreachable, and a late one loses the election.</summary>
    public async Task MoveLeaderTo(TopicPartition partition, NodeId to)
    {
        Result<NodeId> moved = default;
        await Until(async () =>
        {
            Broker leader = Brokers[await WaitForLeader(partition)]!;
            moved = await leader.TransferLeader(partition, to, CancellationToken.None);
            return moved.IsOk ? moved.Value == to : moved.Error.Code is not (ErrorCode.NotLeader or ErrorCode.Timeout);
        });
        Assert.Equal(to, moved.Value);
    }

    /// <summary>Sends a request to the controller, and retries while the controller changes.</summary>
    public async Task<BrokerError?> AtController(Func<Broker, ValueTask<BrokerError?>> request)
    {
        BrokerError? error = null;
        await Until(async () =>
        {
            error = await request(Brokers[await WaitForLeader(new TopicPartition(MetadataPartition.TopicName, 0))]!);
            return error?.Code is not (ErrorCode.NotLeader or ErrorCode.OutcomeUnknown or ErrorCode.Busy);
        });
        return error;
    }

    public PartitionReplica ReplicaOf(int at, TopicPartition partition)
    {
        Assert.Null(Brokers[at]!.Hosted.Find(partition, out HostedPartition hosted));
        return hosted.Replica!;
    }

    /// <summary>Sets one key of a topic.</summary>
    public Task<BrokerError?> Alter(string topic, string key, string value) => AtController(async b =>
        (await b.AlterTopic(new(topic, new Dictionary<string, string> { [key] = value }, [], false), CancellationToken.None)).Error);

    public Task<TopicDescription> Create(string topic, int partitions, params (string Key, string Value)[] config) =>
        Create(topic, partitions, 0, config);

    /// <summary>Creates a topic, and waits until all nodes know it and the preferred leaders lead.</summary>
    public async Task<TopicDescription> Create(string topic, int partitions, int replicas, params (string Key, string Value)[] config)
    {
        var command = new CreateTopicCommand(topic, partitions, replicas, config.ToDictionary(c => c.Key, c => c.Value), topic, false);
        Result<TopicDescription> created = default;
        Assert.Null(await AtController(async b =>
        {
            created = await b.CreateTopic(command, CancellationToken.None);
            return created.Error;
        }));
        await Until(() => Brokers.All(b => b is null || b.Topics.Find(topic) is not null)
            && Enumerable.Range(0, partitions).All(p => IsLedAsPreferred(new TopicPartition(topic, p))));
        return created.Value;
    }

    /// <summary>
    /// Produces until some leader acknowledges it, for at most <see cref="WaitMax"/>. A batch without a producer gets one of its own:
    /// it is in the log once, however often it is sent.
    /// </summary>
    public async Task<ProduceOutcome> Produce(TopicPartition partition, byte[] batch)
    {
        if (new RecordBatch(batch).ProducerId == ProducerId.None)
        {
            batch = [.. batch];
            BatchHeader.StampProducer(batch, new ProducerId(Interlocked.Increment(ref _producers)), producerEpoch: 0, baseSequence: 0);
            BatchHeader.StampCrc(batch);
        }

        ProduceOutcome outcome = default;
        await Until(async () =>
        {
            outcome = await TryProduce(await WaitForLeader(partition), partition, batch);
            return outcome.Error?.Code is not (ErrorCode.NotLeader or ErrorCode.OutcomeUnknown);
        });
        return outcome;
    }

    public async Task<ProduceOutcome> TryProduce(
        int at, TopicPartition partition, byte[] batch, int timeoutMs = 5_000, RequiredAcks acks = RequiredAcks.Quorum)
    {
        if (Brokers[at] is not { } broker)
        {
            return new ProduceOutcome(PartitionErrors.ShuttingDown(partition), default, default, default, false, -1);
        }

        var outcomes = new Outcomes();
        Outcome outcome = outcomes.Next();
        var command = new ProduceCommand(partition, outcome.Id, acks, timeoutMs, Epoch.None);
        await broker.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(batch)), outcomes);
        await Until(() => outcome.IsDone);
        return outcome.Response;
    }

    /// <summary>True when a partition is led by its preferred leader, or by another while that one is away.</summary>
    public bool IsLedAsPreferred(TopicPartition partition)
    {
        int leader = LeaderOf(partition);
        return leader >= 0
            && Brokers[leader]!.Hosted.Find(partition, out HostedPartition hosted) is null
            && hosted.Replica!.Voters[0].Value is var preferred
            && (preferred == leader + 1 || Brokers[preferred - 1] is null);
    }

    /// <summary>Stops the brokers. One that has failed would never drain, so its failure is reported instead.</summary>
    public async ValueTask DisposeAsync()
    {
        for (int i = 0; i < Brokers.Length; i++)
        {
            if (Brokers[i] is { } broker)
            {
                Assert.True(_failures[i].Cause is null, $"node {i + 1} died: {_failures[i].Cause}");
                await broker.StopAsync(CancellationToken.None);
            }
        }
    }
}
