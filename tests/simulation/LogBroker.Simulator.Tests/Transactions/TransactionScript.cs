using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// Three nodes and a topic of two partitions. Node 1 coordinates transactions, and nodes 2 and 3 lead the partitions, so that all their
/// messages cross the network.
/// </summary>
internal sealed class TransactionScript
{
    public static readonly TopicPartition A = new("t", 0);
    public static readonly TopicPartition B = new("t", 1);
    public static readonly TopicPartition Coordinator = new(TransactionsTopic.Name, 0);
    public static readonly TopicPartition Offsets = new(OffsetsTopic.Name, 0);

    public static readonly Dictionary<string, string> Compacted = new()
    {
        ["cleanup.policy"] = "compact",
        ["segment.ms"] = "1000",
        ["min.cleanable.dirty.ratio"] = "0",
        ["delete.retention.ms"] = "1000",
    };

    public TransactionScript(Dictionary<string, string>? config = null)
    {
        Script = Script.Start(3, prepare: cluster => cluster.Settings = cluster.Settings with
        {
            ProducersPerPartitionMax = 10,
            Transactions = new TransactionSettings { Partitions = 1, IdsPerPartitionMax = 3 },
            Defaults = cluster.Settings.Defaults with { TransactionalIdExpiryMs = 60_000, OffsetsRetentionMs = 60_000 },
            Groups = cluster.Settings.Groups with { OffsetsPartitions = 1, OffsetsCheckMs = 500 },
        });
        Script.Create("t", 2, config);
        Script.Request(b => b.Transactions.FindCoordinator("id", default));
        Script.Request(b => b.Groups.FindCoordinator("group", default));
        Script.Converge();
        Lead(Coordinator, 1);
        Lead(A, 2);
        Lead(B, 3);
        Lead(Offsets, 2);
    }

    public Script Script { get; }

    public SimNetwork Network => Script.Cluster.Network;

    public SimPartition Model(TopicPartition partition) => Script.Cluster.Checks.Find(partition)!;

    public SimReplica Replica(TopicPartition partition, int node) => Script.Cluster.Checks.Find(new NodeId(node), Model(partition).Id)!;

    public void Lead(TopicPartition partition, int node)
    {
        if (!Replica(partition, node).Serves)
        {
            Script.Request(b => b.TransferLeader(partition, new NodeId(node), default));
            Script.RunUntil(() => Replica(partition, node).Serves);
        }
    }

    public T Await<T>(Task<T> task)
    {
        Assert.True(Script.Cluster.RunUntil(() => task.IsCompleted, SimScheduler.Ms(120_000)));
        return task.Result;
    }

    public void Succeed(Task<BrokerError?> task) => Assert.Null(Await(task));

    public TransactionalClient Producer(TransactionProtocol protocol, string id = "id", int timeoutMs = 60_000)
    {
        var producer = new TransactionalClient(Script.Clients, id, protocol, timeoutMs);
        Succeed(producer.Init());
        return producer;
    }

    public static byte[] Batch(TransactionalClient producer, TopicPartition partition, string? value, string? key = null)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        Assert.True(builder.TryAppend(1_000, Encoding.UTF8.GetBytes(key ?? value!), value is null ? null : Encoding.UTF8.GetBytes(value)));
        return builder.Finish(producer.Identity.Id, producer.Identity.Epoch, producer.TakeSequence(partition, 1)).ToArray();
    }

    public void Write(TransactionalClient producer, TopicPartition partition, string? value, string? key = null)
    {
        Succeed(producer.Add(partition));
        Succeed(producer.Write(partition, Batch(producer, partition, value, key)));
    }

    /// <summary>Sends a batch once, and does not wait for the response.</summary>
    public Task<Result<Offset>> Send(TransactionalClient producer, TopicPartition partition, byte[] batch, ClientLink? link = null) =>
        producer.WriteOnce(
            link ?? new ClientLink(3), Script.Cluster.Nodes.First(n => Replica(partition, n.Id.Value).Serves).Id, partition, batch);

    public void CommitOffset(TransactionalClient producer, long offset)
    {
        Succeed(producer.AddGroup("group"));
        Succeed(producer.CommitOffset("group", A, offset));
    }

    public void End(TransactionalClient producer, bool commits)
    {
        Succeed(producer.End(commits));
        Script.RunUntil(() => Model(A).FirstOpen is null && Model(B).FirstOpen is null);
    }

    /// <summary>Waits until nothing is open, and requires these committed values from every replica.</summary>
    public void AssertHas(TopicPartition partition, params string[] values)
    {
        Script.RunUntil(() => Model(partition).FirstOpen is null);
        Script.Converge();
        Assert.All(Script.Cluster.Nodes, node => Assert.Equal(values, Read(partition, node.Id.Value)));
    }

    public List<string> Read(TopicPartition partition, int node, long from = 0, int bytesMax = 1 << 20)
    {
        var values = new List<string>();
        for (var at = new Offset(from); Await(Fetch(partition, node, at, bytesMax, waitMs: 0)) is { Length: > 0 } batches;)
        {
            values.AddRange(ValuesOf(batches));
            at = PartitionReader.Take(Script.Cluster, partition, new NodeId(node), at, batches);
        }

        return values;
    }

    public Task<byte[]> Fetch(TopicPartition partition, int node, Offset at, int bytesMax, int waitMs)
    {
        var done = new TaskCompletionSource<byte[]>();
        var command = new FetchCommand([new FetchItem(partition, at, bytesMax, Epoch.None)], 1, bytesMax, waitMs) { AllowsFollower = true };
        Script.Node(node).Call(async broker => done.SetResult(ReadItem.Of((await broker.Fetch(command, default)).Value).Bytes));
        return done.Task;
    }

    public static List<string> ValuesOf(ReadOnlyMemory<byte> batches)
    {
        var values = new List<string>();
        while (!batches.IsEmpty)
        {
            var batch = new RecordBatch(batches.Span);
            if (!batch.IsControl
                && RecordReader.TryOpen(batches[..batch.TotalBytes], InflationBounds.BytesMax, out RecordReader reader) is null)
            {
                while (reader.MoveNext())
                {
                    values.Add(reader.Current.Value is { } value ? Encoding.UTF8.GetString(value.Span) : "tombstone");
                }
            }

            batches = batches[batch.TotalBytes..];
        }

        return values;
    }
}
