using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>A <see cref="Script"/> with a client and an operator that see only the brokers' responses.</summary>
internal sealed class AccidentScript(Script script) : IDisposable
{
    public static readonly TopicPartition T = new("t", 0);

    private readonly RetryingClient _client = new(script.Clients);
    private int _records;

    public Script Script => script;

    public SimCluster Cluster => script.Cluster;

    /// <summary>A cluster whose partition <see cref="T"/> has twelve records in three segments, on the given nodes.</summary>
    public static AccidentScript Start(int nodes, int[] replicas, string config = "", Action<SimCluster>? prepare = null)
    {
        var started = new AccidentScript(Script.Start(nodes, prepare: prepare, isChecked: false));
        started.Create(T, replicas, config);
        started.Write(12);
        started.Script.Run(2_000);
        return started;
    }

    public static byte[] Batch(byte[] value, string key = "key", long timestampMs = 1_000)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        Assert.True(builder.TryAppend(timestampMs, Encoding.UTF8.GetBytes(key), value));
        return builder.Finish().ToArray();
    }

    public void Dispose() => Cluster.End();

    public SimNode Node(int id) => script.Node(id);

    public HostedPartition? Hosted(int node, TopicPartition partition) => Node(node).Broker?.Hosted.Find(partition.Topic)?.Partitions[0];

    public PartitionReplica? Replica(int node, TopicPartition partition) => Hosted(node, partition)?.Replica;

    public string[] Segments(int node) => SimFiles.SegmentsOf(Node(node), T.Topic);

    public void Await(Task task) => script.Clients.RunToEnd(task);

    public TResult Await<TResult>(Task<TResult> task)
    {
        script.Clients.RunToEnd(task);
        return task.Result;
    }

    public void Create(TopicPartition partition, int[] nodes, string config = "") => script.Clients.RunToEnd(_client.Create(
        new CreateTopicCommand(partition.Topic, 1, nodes.Length, QueueScript.Pairs(config)!, partition.Topic, false)
        {
            Replicas = [[.. nodes.Select(node => new NodeId(node))]],
        }));

    public void Write(int records)
    {
        for (int i = 0; i < records; i++)
        {
            Write(T, Encoding.UTF8.GetBytes($"record-{_records++}".PadRight(15_000)));
        }
    }

    public RecordId Write(TopicPartition partition, byte[] value) => Await(_client.Write(partition, () => Batch(value))).Single();

    public List<RecordId> ReadAll(TopicPartition partition) => Await(_client.ReadAll(partition));

    public void AssertServes(int first, int count) =>
        Assert.Equal(QueueScript.Range(first, count), ReadAll(T).Select(record => record.Offset.Value));

    public void Commit(string group, TopicPartition partition, long offset)
    {
        script.Request(b => b.Groups.FindCoordinator(group, default));
        script.Request(b => b.Groups.Commit(new OffsetCommit(group, "", 0, [new OffsetToStore(partition, offset, -1, "")]), default));
    }

    public long Committed(string group, TopicPartition partition) =>
        script.Request(b => b.Groups.FetchCommitted(group, [partition], default)).Single().Offset;

    public List<RecordId> DrainQueue(string queue)
    {
        var handled = new List<RecordId>();
        for (int round = 0; round < 5; round++)
        {
            foreach (SimNode node in Cluster.Nodes.Where(node => node.Broker is not null))
            {
                script.Clients.RunToEnd(_client.Work(node.Id, queue, handled.Add));
            }

            script.Run(100);
        }

        return handled;
    }

    public void Stop(int node)
    {
        Node(node).Stop();
        script.RunUntil(() => Node(node).State == SimNodeState.Down);
    }

    /// <summary>Kills the nodes, changes each, and starts them again.</summary>
    public void Restart(int[] nodes, Action<SimNode> change)
    {
        foreach (SimNode node in nodes.Select(Node))
        {
            node.Kill(LossMode.KeepAll);
        }

        foreach (SimNode node in nodes.Select(Node))
        {
            change(node);
            node.Start();
        }
    }

    public void LoseSegment(int[] nodes, Index which) => Restart(nodes, node => node.LoseFile(Segments(node.Id.Value)[which]));

    /// <summary>Flips a bit in one of the records that <see cref="Write(int)"/> has numbered. The node does not notice yet.</summary>
    public void Damage(int node, int record)
    {
        (SimFile file, int at) = Find(node, record);
        file.Flip(at, 1);
    }

    /// <summary>The file of one of the records that <see cref="Write(int)"/> has numbered, and the byte of its value.</summary>
    public (SimFile File, int At) Find(int node, int record)
    {
        byte[] value = Encoding.UTF8.GetBytes($"record-{record} ");
        SimFile[] files = [.. Segments(node).Select(path => Node(node).Disk.PeekFile(path)!)];
        SimFile file = Assert.Single(files, file => file.ToArray().AsSpan().IndexOf(value) >= 0);
        return (file, file.ToArray().AsSpan().IndexOf(value));
    }

    /// <summary>Reads each copy to its end, as consumers would sooner or later.</summary>
    public void FindDamage(TopicPartition partition, params int[] nodes)
    {
        foreach (Storage.PartitionLog log in nodes.Select(node => Replica(node, partition)?.Log).OfType<Storage.PartitionLog>())
        {
            Offset from = log.Bounds.LogStart;
            _ = LogReplayer.Run(log, ref from, log.Bounds.HighWatermark, static (_, _, _) => null);
        }
    }

    /// <summary>From now on, the node supplies no copies for repairs.</summary>
    public void WithholdCopies(int node) => Cluster.Network.WithoutCopies.Add(new NodeId(node));

    public PartitionRecoveryPlan Recover(TopicPartition partition, bool validateOnly = false, params int[] lost) =>
        script.Request<PartitionRecoveryPlan>(
            async b => await b.RecoverPartition(new(partition, [.. lost.Select(node => new NodeId(node))], validateOnly), default));

    /// <summary>Stops all nodes, and starts the survivors as after <c>storage recover</c>.</summary>
    public void RecoverOffline(params int[] survivors)
    {
        SimNode[] lost = [.. Cluster.Nodes.Except(survivors.Select(Node))];
        foreach (SimNode node in lost)
        {
            Cluster.TakeOutOfService(node, LossMode.KeepAll);
        }

        Restart(survivors, node =>
        {
            var recovery = new OfflineRecovery(node.Disk, Cluster.Settings.DataDirectory);
            RecoveryPreview plan = recovery.Preview([.. lost.Select(each => each.Id)], null, CancellationToken.None).Value;
            Assert.Null(recovery.Request(plan, new Guid(node.Id.Value, 0, 0, new byte[8])));
        });
    }

    public void Trim(int before) => script.Request(b => b.DeleteRecords(T, new Offset(before), false, default));

    /// <summary>True if exactly these nodes are the voters, with the same log.</summary>
    public bool IsInSync(TopicPartition partition, params int[] nodes) => nodes.All(
        node => Replica(node, partition) is { HasVotingRights: true, VoterConfig.IsJoint: false, HasLeader: true } replica
            && replica.Log.CloseReason is null
            && replica.Voters.Count == nodes.Length
            && Replica(nodes[0], partition)!.Log.Bounds is var first
            && replica.Log.Bounds.Durable == first.Appended
            && replica.Log.Bounds.HighWatermark == first.End
            && replica.Log.Bounds.LogStart == first.LogStart);

    public void UntilInSync(params int[] nodes) => script.RunUntil(() => IsInSync(T, nodes));
}
