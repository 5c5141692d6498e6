using System.Buffers;
using System.Runtime.CompilerServices;
using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// Three brokers with real threads on simulated machines in one process, for tests of which thread does what. All other tests of three
/// nodes use <see cref="SimThreeNodes"/>, which cannot race.
/// </summary>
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

    public ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    public SimDisk DiskOf(int at) => _disks[at];

    /// <summary>Starts the nodes; they know each other when it returns.</summary>
    public static async Task<ThreeNodes> Start(ILoggerFactory? loggers = null)
    {
        var cluster = new ThreeNodes { Loggers = loggers ?? NullLoggerFactory.Instance };
        for (int i = 0; i < 3; i++)
        {
            await cluster.Open(i);
        }

        await cluster.Until(
            () => cluster.Brokers.All(b => b!.NotReady is null && b.DescribeCluster().Nodes.All(n => n.Registered is not null)));
        return cluster;
    }

    public async Task Open(int at)
    {
        var settings = new BrokerSettings
        {
            DataDirectory = "/data",
            NodeId = new NodeId(at + 1),
            DiskHeadroomBytes = 0,
            MetadataSegmentBytes = Limits.SegmentBytesMin,
            Defaults = new DefaultValues { Topic = new TopicConfig { SegmentBytesMax = Limits.SegmentBytesMin } },
            CleanerIntervalMs = 20,
            Cluster = new ClusterSettings
            {
                Nodes = [.. Enumerable.Range(1, 3).Select(n => new ClusterNode(new NodeId(n), $"127.0.0.1:{7000 + n}"))],
                ClientAddress = () => $"127.0.0.1:{8001 + at}",
                TickMs = 25,

                // A stopped node is reported at once. Missed heartbeats only mean a busy machine, and must not cause an election.
                SilenceTicks = 40,
                ElectionTicksMin = 50,
                ElectionTicksMax = 80,
            },
        };
        _failures[at] = new RecordedFailure();
        var around = new BrokerDependencies(
            settings, _disks[at], _states[at], TimeProvider.System, Loggers, _failures[at], _peers.Of(settings.NodeId));
        Result<Broker> opened = await BrokerStart.Open(around, isPumped: false, null, CancellationToken.None);
        Assert.True(opened.IsOk, opened.Error?.ToString());
        Brokers[at] = opened.Value;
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

    /// <summary>Creates a topic, and waits until all nodes know it and the preferred leaders lead.</summary>
    public async Task Create(string topic, int partitions, params (string Key, string Value)[] config)
    {
        var command = new CreateTopicCommand(topic, partitions, 0, config.ToDictionary(c => c.Key, c => c.Value), topic, false);
        Assert.Null(await AtController(async b => (await b.CreateTopic(command, CancellationToken.None)).Error));
        await Until(() => Brokers.All(b => b is null || b.Topics.Find(topic) is not null)
            && Enumerable.Range(0, partitions).All(p => IsLedAsPreferred(new TopicPartition(topic, p))));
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

    public async Task<ProduceOutcome> TryProduce(int at, TopicPartition partition, byte[] batch, int timeoutMs = 5_000)
    {
        if (Brokers[at] is not { } broker)
        {
            return new ProduceOutcome(PartitionErrors.ShuttingDown(partition), default, default, default, false, -1);
        }

        var outcomes = new Outcomes();
        Outcome outcome = outcomes.Next();
        var command = new ProduceCommand(partition, outcome.Id, RequiredAcks.Quorum, timeoutMs, Epoch.None);
        await broker.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(batch)), outcomes);
        await Until(() => outcome.IsDone);
        return outcome.Response;
    }

    /// <summary>True when a partition is led by its preferred leader, or by another while that one is away.</summary>
    private bool IsLedAsPreferred(TopicPartition partition)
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
