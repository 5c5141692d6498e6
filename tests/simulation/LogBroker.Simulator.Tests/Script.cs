using System.Text;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>A simulated cluster without random faults, which a test drives step by step.</summary>
internal sealed class Script
{
    private static readonly long ResponseTicksMax = SimScheduler.Ms(20_000);

    private readonly Clients _clients;
    private readonly ClientLink _link;
    private int _batches;

    private Script(int nodes, ulong seed, int spares = 0, bool isChecked = true)
    {
        Cluster = new SimCluster(seed, nodes, Tracing, spares: spares) { IsChecked = isChecked };
        var quiet = new Swarm { Nodes = nodes, FaultySeconds = 0, Network = new SimNetworkFaults(), ValueBytesMax = 100 };
        _clients = new Clients(Cluster, quiet, Cluster.Random.Fork());
        _clients.Heal();
        _link = new ClientLink(nodes + spares);
    }

    public SimCluster Cluster { get; }

    public Clients Clients => _clients;

    /// <summary>With LOGBROKER_SIMULATOR_TRACE=1 a scenario prints every step.</summary>
    private static Action<string>? Tracing =>
        Environment.GetEnvironmentVariable("LOGBROKER_SIMULATOR_TRACE") == "1" ? Console.WriteLine : null;

    /// <summary>Starts all nodes except the spares.</summary>
    public static Script Start(int nodes, ulong seed = 1, int spares = 0, Action<SimCluster>? prepare = null, bool isChecked = true)
    {
        var script = new Script(nodes, seed, spares, isChecked);
        prepare?.Invoke(script.Cluster);
        foreach (SimNode node in script.Cluster.InService)
        {
            node.Start();
        }

        return script;
    }

    /// <summary>Starts a new cluster from copies of disks. Its checks know nothing of earlier acknowledgements.</summary>
    public static Script StartFrom(IReadOnlyList<SimDiskCopy> copies, bool isSignalled, int spares = 0)
    {
        var script = new Script(copies.Count, seed: 2, spares) { _batches = 1_000_000 }; // values that no copy contains
        foreach (SimNode node in script.Cluster.InService)
        {
            node.Restore(copies[node.Id.Value - 1]);
            if (isSignalled)
            {
                node.Disk.Open("/data/restored.signal", DiskAccess.CreateNew).Dispose();
            }

            node.Start();
        }

        return script;
    }

    public SimNode Node(int id) => Cluster.Node(new NodeId(id));

    public void Run(double ms) => Cluster.RunUntil(Cluster.Scheduler.NowTicks + SimScheduler.Ms(ms));

    public void RunUntil(Func<bool> holds) => Assert.True(Cluster.RunUntil(holds, ResponseTicksMax), Cluster.Checks.WhyNotConverged());

    public void Converge() => RunUntil(
        () => Cluster.InService.All(n => n.State == SimNodeState.Up) && Cluster.Checks.WhyNotConverged() is null);

    /// <summary>Sends a request to one node after the other until it succeeds.</summary>
    public T Request<T>(Func<Broker, ValueTask<Result<T>>> request)
    {
        var refusals = new HashSet<string>();
        for (int attempt = 0; attempt < 200; attempt++)
        {
            bool hasEnded = false;
            bool isDone = false;
            Result<T> result = default;
            _clients.Request(_link, NodeForAttempt(attempt), request, (end, response) =>
            {
                isDone = end == CallEnd.Responded && response.IsOk;
                result = response;
                hasEnded = true;
            });
            RunUntil(() => hasEnded);
            if (isDone)
            {
                return result.Value;
            }

            refusals.Add(result.Error?.Message ?? "no answer");
            Run(50);
        }

        throw new InvalidOperationException($"no node did it: {string.Join("; ", refusals)}");
    }

    /// <summary>Sends a request to one node, once. Returns null if the node does not respond.</summary>
    public Result<T>? RequestOnce<T>(int node, Func<Broker, ValueTask<Result<T>>> request)
    {
        bool isOver = false;
        Result<T>? received = null;
        _clients.Request(_link, new NodeId(node), request, (end, response) =>
        {
            received = end == CallEnd.Responded ? response : default(Result<T>?);
            isOver = true;
        });
        RunUntil(() => isOver);
        return received;
    }

    public TopicDescription Create(string topic, int partitions = 1, IReadOnlyDictionary<string, string>? config = null) => Request(
        b => b.CreateTopic(
            new CreateTopicCommand(topic, partitions, 0, config ?? new Dictionary<string, string>(), topic, false),
            CancellationToken.None));

    public byte[] Batch(int records, ProducerIdentity? producer = null, int sequence = -1, string? key = null)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        _batches++;
        for (int i = 0; i < records; i++)
        {
            Invariant.Require(builder.TryAppend(
                1_000, key is null ? OptionalBytes.Null : Encoding.UTF8.GetBytes(key), BitConverter.GetBytes(((long)_batches << 32) + i)));
        }

        return producer is { } p ? builder.Finish(p.Id, p.Epoch, sequence).ToArray() : builder.Finish().ToArray();
    }

    /// <summary>Sends a batch to one node after the other until it is acknowledged, or to one node only.</summary>
    public ProduceOutcome Send(TopicPartition partition, byte[] batch, NodeId? to = null)
    {
        for (int attempt = 0; attempt < 200; attempt++)
        {
            ProduceOutcome? outcome = null;
            bool hasEnded = false;
            _clients.Produce(_link, to ?? NodeForAttempt(attempt), partition, batch, (end, response) =>
            {
                outcome = end == CallEnd.Responded ? response : null;
                hasEnded = true;
            });
            RunUntil(() => hasEnded);
            if (outcome is { Error: null })
            {
                return outcome.Value;
            }

            Assert.True(outcome?.Error is null || ErrorCatalogue.Get(outcome.Value.Error!.Code).IsRetriable, outcome?.Error?.ToString());
            Run(50);
        }

        throw new InvalidOperationException("the batch was never acknowledged");
    }

    /// <summary>Sends a batch to a node once. The node must respond.</summary>
    public ProduceOutcome SendOnce(int node, ProduceCommand command, byte[] batch)
    {
        (CallEnd End, ProduceOutcome Outcome)? result = null;
        _clients.Produce(_link, new NodeId(node), command, batch, (end, outcome) => result = (end, outcome));
        RunUntil(() => result is not null);
        Assert.Equal(CallEnd.Responded, result!.Value.End);
        return result.Value.Outcome;
    }

    /// <summary>An idempotent producer that writes to a partition from now on, whatever happens.</summary>
    public IdempotentProducer KeepWriting(TopicPartition partition)
    {
        var producer = new IdempotentProducer(_clients, partition, (records, identity, sequence) => Batch(records, identity, sequence));
        producer.Begin();
        return producer;
    }

    private NodeId NodeForAttempt(int attempt) => Cluster.InService[attempt % Cluster.InService.Count].Id;
}
