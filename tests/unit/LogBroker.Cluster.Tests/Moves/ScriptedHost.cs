using System.Buffers;
using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// Node 1, the controller of a cluster whose other nodes the test simulates. It uses one thread and virtual time, so two runs have the same
/// disk operations. A step in which the machine crashes throws <see cref="SimulatedCrashException"/>.
/// </summary>
internal sealed class ScriptedHost : IDisposable
{
    private readonly SimScheduler _scheduler = new();
    private readonly Wire _wire = new();
    private SimProcess _process = null!;
    private RecordedFailure _fatal = new();
    private Broker? _broker;
    private Exception? _escaped;
    private int _ids;

    public ScriptedHost()
    {
        Disk = new SimDisk(Machine);
        State = new SimStateStore(Machine);
    }

    public SimMachine Machine { get; } = new();

    public SimDisk Disk { get; }

    public SimStateStore State { get; }

    public int MetadataSegmentBytes { get; init; } = Limits.SegmentBytesMin;

    public Broker Broker => _broker!;

    /// <summary>Opens the broker; it has read only the metadata that it knows to be committed.</summary>
    public void Start()
    {
        _fatal = new RecordedFailure();
        _process = new SimProcess(_scheduler, () => 0) { Left = escaped => (_escaped ??= escaped) is null };
        var settings = new BrokerSettings
        {
            DataDirectory = "/data",
            NewId = () => new Guid(++_ids, 0, 0, new byte[8]),
            DiskHeadroomBytes = 0,
            RetentionCheckMs = 1_000,
            MetadataSegmentBytes = MetadataSegmentBytes,
            Defaults = new DefaultValues { Topic = new TopicConfig { SegmentBytesMax = Limits.SegmentBytesMin } },
            Cluster = new ClusterSettings
            {
                Nodes = [new ClusterNode(new NodeId(1), MetadataScript.AddressOf(1))],
                ClientAddress = () => "node-1:7070",
                Seed = 1,
            },
        };
        var around = new BrokerDependencies(settings, Disk, State, _process.Time, NullLoggerFactory.Instance, _fatal, _wire);
        _broker = RunOk(() => BrokerStart.Open(around, isPumped: true, null, CancellationToken.None));
    }

    /// <summary>Runs until the node leads the metadata log, has registered, and hosts all that is committed.</summary>
    public void Settle()
    {
        Until(() => Broker.Cluster is { NotReady: null, Nodes.Length: > 0, Metadata: { Replica.View.Serves: true } metadata }
            && Broker.Cluster.AppliedOffset >= metadata.Replica.Log.Bounds.End);
    }

    public void Kill(LossMode mode, int seed = 1)
    {
        Dispose();
        _escaped = null;
        Machine.Restart(mode, new Random(seed));
    }

    /// <summary>Calls the broker, and runs until the call completes.</summary>
    public T Run<T>(Func<Task<T>> call)
    {
        Task<T>? task = null;
        _process.Enter(() => task = call());
        Until(() => task?.IsCompleted == true);
        return task!.GetAwaiter().GetResult();
    }

    /// <summary>Runs a call that must succeed, and returns its value.</summary>
    public T RunOk<T>(Func<Task<Result<T>>> call)
    {
        Result<T> result = Run(call);
        Assert.True(result.IsOk, result.Error?.ToString());
        return result.Value;
    }

    public void Add(int node) =>
        Assert.Null(Run(() => Broker.Moves.AddNode(new NodeId(node), MetadataScript.AddressOf(node), CancellationToken.None)));

    public void Create(string topic, int partitions, int node)
    {
        var command = new CreateTopicCommand(topic, partitions, 1, new Dictionary<string, string>(), "", ValidateOnly: false)
        {
            Replicas = [.. Enumerable.Repeat(MetadataScript.Nodes(node), partitions)],
        };
        RunOk(() => Broker.CreateTopic(command, CancellationToken.None).AsTask());
    }

    public void Produce(TopicPartition partition, byte[] batch)
    {
        var outcomes = new Outcomes();
        Outcome outcome = outcomes.Next();
        var command = new ProduceCommand(partition, outcome.Id, RequiredAcks.Quorum, 30_000, Epoch.None);
        _process.Enter(() => _ = Broker.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(batch)), outcomes).AsTask());
        Until(() => outcome.IsDone);
        Assert.Null(outcome.Response.Error);
    }

    /// <summary>Delivers a message from another node.</summary>
    public void ReceiveFrom(int node, PeerMessage message) => _process.Enter(
        () => _wire.Receiver!.Received(new PeerIdentity(new NodeId(node), MetadataScript.DirectoryOf(node), default), message));

    /// <summary>Node 2 reports that the moves of these partitions have reached their targets.</summary>
    public void ReportCompletedMoves(IEnumerable<PartitionInfo> partitions) =>
        ReceiveFrom(2, new VotersReport([.. partitions.Select(p => new ReportedVoters(p.Id, new SettledVoters(new Epoch(9), p.Target!)))]));

    public void Until(Func<bool> holds)
    {
        long endTicks = _scheduler.NowTicks + SimScheduler.Ms(30_000);
        while (true)
        {
            Machine.RequireUp();
            Assert.True((_escaped ?? _fatal.Cause) is null, $"the broker died: {_escaped ?? _fatal.Cause}");
            if (holds())
            {
                return;
            }

            bool hasWorked = true;
            _process.Enter(() => hasWorked = _process.RunPosted() || (_broker?.Threads as PumpedThreads)?.Step() == true);
            Assert.True(hasWorked || _scheduler.StepUntil(endTicks), "it did not happen in 30 s");
        }
    }

    public void Dispose()
    {
        _process.Die();
        _broker?.Abandon();
        _broker = null;
    }

    /// <summary>Drops outgoing messages, and exposes the receiver to the test.</summary>
    private sealed class Wire : IPeerTransport
    {
        public IPeerReceiver? Receiver { get; private set; }

        public void Start(PeerIdentity self, ClusterId? cluster, IPeerReceiver receiver) => Receiver = receiver;

        public void SetPeers(PeerList peers)
        {
        }

        public void Probe(string address)
        {
        }

        public void Joined(ClusterId cluster)
        {
        }

        public void Require(ClusterFeature feature)
        {
        }

        public void Send(NodeId to, PeerMessage message) => (message as PartitionMessage)?.Entries?.Dispose();

        public long QueuedBytes(NodeId to) => 0;

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
