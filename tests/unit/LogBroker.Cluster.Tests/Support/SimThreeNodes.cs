using System.Buffers;
using System.Runtime.CompilerServices;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// Three brokers in a <see cref="SimCluster"/>, which the test's thread drives in virtual time. Nothing happens between two calls of this
/// class, and every run takes the same steps. A test may read a broker's state directly, but starts work in it only through
/// <see cref="Run{T}"/> or <c>Call</c>. Nodes are named by their index, from 0. Not thread-safe.
/// </summary>
internal sealed class SimThreeNodes : IDisposable
{
    private const int WaitSecondsMax = 30;

    private readonly SimCluster _cluster = new(seed: 1, nodes: 3);
    private int _producers = 1_000_000;

    /// <summary>Creates the machines; <see cref="OpenAll"/> starts their brokers.</summary>
    public SimThreeNodes()
    {
        _cluster.Settings = _cluster.Settings with { Groups = new GroupSettings { OffsetsPartitions = 3 } };
        foreach ((int at, SimNode node) in Nodes.Index())
        {
            node.Customize = usual => usual with
            {
                Settings = usual.Settings with { KafkaAddress = () => KafkaAddresses[at] },
                Loggers = Log,
                OnCreated = OnCreated,
            };
        }
    }

    public IReadOnlyList<SimNode> Nodes => _cluster.Nodes;

    /// <summary>The invariants, which are checked after every step.</summary>
    public SimChecks Checks => _cluster.Checks;

    /// <summary>The broker of each node; null while it is down.</summary>
    public Broker?[] Brokers => [.. Nodes.Select(node => node.Broker)];

    /// <summary>The address that each node advertises to Kafka clients.</summary>
    public string[] KafkaAddresses { get; } = ["127.0.0.1:9001", "127.0.0.1:9002", "127.0.0.1:9003"];

    /// <summary>The log of all nodes.</summary>
    public RecordingLoggers Log { get; } = new();

    /// <summary>Receives each broker before it starts.</summary>
    public Action<Broker>? OnCreated { get; init; }

    /// <summary>The virtual time since the machines were created.</summary>
    public TimeSpan Elapsed => new(_cluster.Scheduler.NowTicks);

    public static SimThreeNodes Start()
    {
        var cluster = new SimThreeNodes();
        cluster.OpenAll();
        return cluster;
    }

    public static string ClientAddressOf(int at) => $"node-{at + 1}:7070";

    /// <summary>Starts the nodes; they know each other when it returns.</summary>
    public void OpenAll()
    {
        for (int at = 0; at < 3; at++)
        {
            Open(at);
        }

        Until(() => Brokers.All(b => b!.NotReady is null && b.DescribeCluster().Nodes.All(n => n.Registered is not null)));
    }

    public void Open(int at) => Assert.Null(TryOpen(at));

    /// <summary>Starts a node. Returns null when it is up, or the error with which it refused to start.</summary>
    public BrokerError? TryOpen(int at)
    {
        Nodes[at].Start();
        Until(() => Nodes[at].State != SimNodeState.Starting);
        return Nodes[at].Refusal;
    }

    /// <summary>Cuts a node's power: its work stops, and its unsynced data is lost.</summary>
    public void Kill(int at) => Nodes[at].Kill(LossMode.LoseUnsynced);

    /// <summary>Stops a node cleanly: it transfers its leaderships first.</summary>
    public void Stop(int at)
    {
        Nodes[at].Stop();
        Until(() => Nodes[at].State == SimNodeState.Down);
    }

    /// <summary>Restarts a node with other features, as an upgrade or a downgrade does.</summary>
    public void Replace(int at, IReadOnlyList<ClusterFeature> reads)
    {
        Stop(at);
        Nodes[at].Reads = reads;
        Open(at);
    }

    /// <summary>Gives a killed node an empty disk.</summary>
    public void Wipe(int at)
    {
        Nodes[at].Wipe(disk: true, store: true);
        Checks.Exempt(Nodes[at].Id);
    }

    /// <summary>Takes steps until a condition holds. It is checked after every step, and may itself take steps.</summary>
    public void Until(Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string condition = "") => Assert.True(
        _cluster.RunUntil(holds, WaitSecondsMax * TimeSpan.TicksPerSecond),
        $"after {WaitSecondsMax} s of virtual time still not: {condition}");

    /// <summary>Takes the steps of a span of virtual time.</summary>
    public void RunFor(TimeSpan time) => _cluster.RunUntil((Elapsed + time).Ticks);

    /// <summary>Runs an action in a node's process. It takes no step.</summary>
    public void Run(int at, Action<Broker> action)
    {
        Broker? broker = Nodes[at].Broker;
        Assert.NotNull(broker);
        Nodes[at].Enter(() => action(broker));
    }

    /// <summary>Runs a function in a node's process. It takes no step, so a task that it returns needs <see cref="Finish"/>.</summary>
    public T Run<T>(int at, Func<Broker, T> function)
    {
        T result = default!;
        Run(at, broker => { result = function(broker); });
        return result;
    }

    /// <summary>Takes steps until a task of a node's process has completed, and returns its result.</summary>
    public T Finish<T>(Task<T> task, [CallerArgumentExpression(nameof(task))] string what = "")
    {
        Until(() => task.IsCompleted, $"{what} has completed");
        return task.GetAwaiter().GetResult();
    }

    /// <summary>Sends a request to a node, and takes steps until it responds.</summary>
    [OverloadResolutionPriority(1)] // an async lambda fits both
    public T Call<T>(int at, Func<Broker, Task<T>> request, [CallerArgumentExpression(nameof(request))] string what = "") =>
        Finish(Run(at, request), what);

    /// <summary>Sends a request to a node, and takes steps until it responds.</summary>
    public T Call<T>(int at, Func<Broker, ValueTask<T>> request, [CallerArgumentExpression(nameof(request))] string what = "") =>
        Call(at, async broker => await request(broker), what);

    /// <summary>Runs work in a node's process, and takes steps until it has completed.</summary>
    public void Call(int at, Func<Broker, Task> work, [CallerArgumentExpression(nameof(work))] string what = "")
    {
        Task task = Run(at, work);
        Until(() => task.IsCompleted, $"{what} has completed");
        task.GetAwaiter().GetResult();
    }

    /// <summary>The node whose replica serves as the leader, or -1.</summary>
    public int LeaderOf(TopicPartition partition) => Array.FindIndex(
        Brokers, b => b is not null && b.Hosted.Find(partition, out HostedPartition hosted) is null && hosted.Replica!.View.Serves);

    public int WaitForLeader(TopicPartition partition)
    {
        Until(() => LeaderOf(partition) >= 0, $"{partition} has a leader");
        return LeaderOf(partition);
    }

    /// <summary>Waits until the preferred leader leads a partition, or another node while that one is down.</summary>
    public void WaitForPreferredLeader(TopicPartition partition)
    {
        Until(IsLedAsPreferred, $"{partition} is led by its preferred leader");

        bool IsLedAsPreferred()
        {
            int leader = LeaderOf(partition);
            if (leader < 0)
            {
                return false;
            }

            int preferred = ReplicaOf(leader, partition).Voters[0].Value - 1;
            return preferred == leader || Brokers[preferred] is null;
        }
    }

    public PartitionReplica ReplicaOf(int at, TopicPartition partition)
    {
        Assert.Null(Brokers[at]!.Hosted.Find(partition, out HostedPartition hosted));
        return hosted.Replica!;
    }

    /// <summary>Transfers a leadership. Retries, because a node that has just started is unreachable.</summary>
    public void MoveLeaderTo(TopicPartition partition, NodeId to)
    {
        Result<NodeId> moved = default;
        Until(() =>
        {
            moved = Call(WaitForLeader(partition), b => b.TransferLeader(partition, to, CancellationToken.None));
            return moved.IsOk ? moved.Value == to : moved.Error.Code is not (ErrorCode.NotLeader or ErrorCode.Timeout);
        });
        Assert.Equal(to, moved.Value);
    }

    /// <summary>Sends a request to the controller, and retries while the controller changes.</summary>
    public BrokerError? AtController(Func<Broker, ValueTask<BrokerError?>> request) =>
        RetryWhileControllerChanges(() => Call(WaitForLeader(new TopicPartition(MetadataPartition.TopicName, 0)), request));

    /// <summary>Uses a feature on a node, and retries while the controller changes.</summary>
    public BrokerError? Use(int at, ClusterFeature feature) =>
        RetryWhileControllerChanges(() => Call(at, b => b.Features.Use(feature, CancellationToken.None)));

    /// <summary>Sets one key of a topic.</summary>
    public BrokerError? Alter(string topic, string key, string value) => AtController(async b =>
        (await b.AlterTopic(new(topic, new Dictionary<string, string> { [key] = value }, [], false), CancellationToken.None)).Error);

    public TopicDescription Create(string topic, int partitions, params (string Key, string Value)[] config) =>
        Create(topic, partitions, 0, config);

    /// <summary>Creates a topic, and waits until all nodes know it and the preferred leaders lead.</summary>
    public TopicDescription Create(string topic, int partitions, int replicas, params (string Key, string Value)[] config)
    {
        var command = new CreateTopicCommand(topic, partitions, replicas, config.ToDictionary(c => c.Key, c => c.Value), topic, false);
        Result<TopicDescription> created = default;
        Assert.Null(AtController(async b =>
        {
            created = await b.CreateTopic(command, CancellationToken.None);
            return created.Error;
        }));
        Until(() => Brokers.All(b => b is null || b.Topics.Find(topic) is not null));
        for (int partition = 0; partition < partitions; partition++)
        {
            WaitForPreferredLeader(new TopicPartition(topic, partition));
        }

        return created.Value;
    }

    /// <summary>
    /// Produces until some leader acknowledges it. A batch without a producer gets one of its own: it is in the log once, however often it
    /// is sent.
    /// </summary>
    public ProduceOutcome Produce(TopicPartition partition, byte[] batch)
    {
        if (new RecordBatch(batch).ProducerId == ProducerId.None)
        {
            batch = [.. batch];
            BatchHeader.StampProducer(batch, new ProducerId(++_producers), producerEpoch: 0, baseSequence: 0);
            BatchHeader.StampCrc(batch);
        }

        ProduceOutcome outcome = default;
        Until(() =>
        {
            outcome = TryProduce(WaitForLeader(partition), partition, batch);
            return outcome.Error?.Code is not (ErrorCode.NotLeader or ErrorCode.OutcomeUnknown);
        });
        return outcome;
    }

    /// <summary>Sends a batch to one node, once, and takes steps until it responds.</summary>
    public ProduceOutcome TryProduce(
        int at, TopicPartition partition, byte[] batch, int timeoutMs = 5_000, RequiredAcks acks = RequiredAcks.Quorum) =>
        Finish(StartProduce(at, partition, batch, timeoutMs, acks));

    /// <summary>Sends a batch to one node, once. It takes no step.</summary>
    public Task<ProduceOutcome> StartProduce(
        int at, TopicPartition partition, byte[] batch, int timeoutMs, RequiredAcks acks = RequiredAcks.Quorum) => Run(at, async broker =>
    {
        var outcomes = new Outcomes();
        Outcome outcome = outcomes.Next();
        var command = new ProduceCommand(partition, outcome.Id, acks, timeoutMs, Epoch.None);
        await broker.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(batch)), outcomes);
        return await outcome.Value;
    });

    public void Dispose() => _cluster.End();

    private BrokerError? RetryWhileControllerChanges(Func<BrokerError?> request)
    {
        BrokerError? error = null;
        Until(() =>
        {
            error = request();
            return error?.Code is not (ErrorCode.NotLeader or ErrorCode.OutcomeUnknown or ErrorCode.Busy);
        });
        return error;
    }
}
