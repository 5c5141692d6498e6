using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>A <see cref="Script"/> with spare machines, an operator's commands, and a partition that a producer writes to.</summary>
internal sealed class MoveScript
{
    private const int WaitMsMax = 30_000;
    private const int PollMs = 20;

    private IdempotentProducer _producer;

    /// <summary>Bootstraps a cluster, and creates the partition on up to three of its first nodes.</summary>
    public MoveScript(int nodes, int spares, ulong seed = 1, Action<SimCluster>? prepare = null)
    {
        Script = Script.Start(nodes, seed, spares, prepare);
        Script.Create(Name.Topic);
        Script.Send(Name, Script.Batch(10));
        Partition = Cluster.Checks.Find(Name)!;
        _producer = Script.KeepWriting(Name);
    }

    public static TopicPartition Name { get; } = new("t", 0);

    public Script Script { get; }

    public SimCluster Cluster => Script.Cluster;

    public SimPartition Partition { get; }

    public SimPartition Metadata => Cluster.Checks.Find(new TopicPartition(SimCluster.MetadataTopic, 0))!;

    /// <summary>The voter sets of the partition's last committed epoch marker, such as <c>{1,2,3>4,5,6}</c>, each in order of id.</summary>
    public string Voters => VotersOf(Partition);

    public static string VotersOf(SimPartition partition)
    {
        VoterSets sets = partition.Voters.InForce;
        return (sets with { Voters = [.. sets.Voters.OrderBy(n => n.Value)], Next = [.. sets.Next.OrderBy(n => n.Value)] }).ToString();
    }

    public SimNode Node(int id) => Script.Node(id);

    /// <summary>The replica of the partition that a node has open, or null.</summary>
    public PartitionReplica? Replica(int node) => Cluster.Checks.Find(new NodeId(node), Partition.Id)?.Live;

    /// <summary>Admits nodes and starts them; they have joined when it returns, and may not have registered yet.</summary>
    public void Add(params int[] ids)
    {
        foreach (SimNode node in ids.Select(Node))
        {
            Command(m => m.AddNode(node.Id, SimCluster.PeerAddressOf(node.Id), CancellationToken.None));
            Cluster.TakeIntoService(node);
        }

        Until(() => ids.All(id => Node(id).Broker?.Nodes.Any(n => n.Node.Value == id) == true), "the new nodes have joined");
    }

    public void Reassign(params int[] nodes) =>
        Request(m => m.Reassign([new WantedNodes(Name, [.. nodes.Select(n => new NodeId(n))])], false, CancellationToken.None));

    public void Cancel() => Request(m => m.Cancel(null, CancellationToken.None));

    public void Throttle(long bytesPerSecond) => Command(m => m.Throttle(bytesPerSecond, CancellationToken.None));

    /// <summary>Removes a node with its replicas, and waits until it is no member.</summary>
    public void Remove(int node)
    {
        Request(m => m.RemoveNode(new NodeId(node), true, false, CancellationToken.None));
        UntilRemoved(node);
    }

    public void UntilRemoved(int node) => Until(() => !Cluster.Members.Contains(new NodeId(node)), $"node {node} is removed");

    /// <summary>Stops the machine permanently, without notifying its peers.</summary>
    public void Destroy(int node) => Cluster.TakeOutOfService(Node(node), LossMode.LoseUnsynced);

    /// <summary>The progress that the cluster reports for the partition's move.</summary>
    public MoveProgress Listed() => Request(m => m.List(CancellationToken.None)).Moves.Single(m => m.Partition == Name).Progress;

    public T Request<T>(Func<IMoves, Task<Result<T>>> request) => Script.Request(b => new ValueTask<Result<T>>(request(b.Moves)));

    public void Until(Func<bool> holds, string what) => Until(() => holds() ? null : $"it is not so that {what}; the voters are {Voters}");

    /// <summary>Runs until the first step after which the condition holds.</summary>
    public void UntilStep(Func<bool> holds) => Assert.True(Cluster.RunUntil(holds, SimScheduler.Ms(WaitMsMax)), $"the voters are {Voters}");

    /// <summary>Waits until one more batch of the producer is acknowledged.</summary>
    public void UntilWritten()
    {
        Offset end = Partition.CommittedEnd;
        Until(() => Partition.AcknowledgedEnd > end, "more is acknowledged");
    }

    /// <summary>Stops the producer, and waits for all its acknowledgements.</summary>
    public void EndWriting()
    {
        _producer.End();
        Until(() => _producer.IsDone ? null : _producer.Condition);
    }

    /// <summary>Starts a new producer.</summary>
    public void BeginWriting() => _producer = Script.KeepWriting(Name);

    /// <summary>Waits until every target assignment is the current assignment, and the unassigned replicas are deleted.</summary>
    public void UntilMoved() => Until(() => SimAssignmentChecks.WhyNotReached(Cluster));

    /// <summary>The end of each scenario: all changes have ended, the partition takes records, and its voters have them all.</summary>
    public void End(string voters)
    {
        UntilMoved();
        UntilWritten();
        _producer.End();
        Until(() => _producer.IsDone ? Cluster.Checks.WhyNotConverged() : _producer.Condition);
        Assert.Equal(voters, Voters);
        Cluster.End();
    }

    private void Command(Func<IMoves, Task<BrokerError?>> command) =>
        Request<bool>(async m => await command(m) is { } error ? error : true);

    private void Until(Func<string?> whyNot)
    {
        for (int ms = 0; whyNot() is { } why; ms += PollMs)
        {
            Assert.True(ms < WaitMsMax, why);
            Script.Run(PollMs);
        }
    }
}
