using System.Text;
using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// The disks of a cluster that was killed with every kind of data: a trimmed topic with committed and aborted transactions, a compacted
/// topic, a group's offset, a queue, a journal, and a snapshot of the metadata. Immutable, so that tests share it.
/// </summary>
internal sealed class PopulatedCluster
{
    public const string Group = "group";
    public const string Queue = "work";
    public const long GroupOffset = 9;
    public static readonly TopicPartition Orders = new("orders", 0);
    public static readonly TopicPartition Table = new("table", 0);

    private const int ValueBytes = 10_000;
    private readonly List<byte[]> _values = [];
    private readonly long _stoppedTicks;

    public PopulatedCluster(int nodes, int replicas)
    {
        var script = new AccidentScript(Script.Start(nodes, prepare: Configure));
        script.Create(Orders, [.. Enumerable.Range(1, replicas)]);
        script.Create(Table, [.. Enumerable.Range(1, replicas)], "cleanup.policy=compact min.cleanable.dirty.ratio=0");
        Write(script, records: 8);
        script.Script.Request(b => b.DeleteRecords(Orders, new Offset(1), false, default));
        script.Script.Run(2_000);
        Older = [.. script.Cluster.Nodes.Select(node => node.Copy())];

        WriteTransactions(script);
        Write(script, records: 14);
        script.Script.Request(b => b.DeleteRecords(Orders, new Offset(6), false, default)); // where the second segment begins
        script.Commit(Group, Orders, GroupOffset);
        var queue = new QueueChange(Queue, QueueChangeMode.CreateOrUpdate)
        {
            AddTopics = [Orders.Topic],
            Settings = QueueScript.Pairs("share.auto.offset.reset=earliest"),
        };
        script.Script.Request(b => b.Queues.Change(queue, default));
        Assert.NotEmpty(script.DrainQueue(Queue));
        LeadAllOnFirstNode(script);
        script.Script.Send(Orders, AccidentScript.Batch("the journal has this one"u8.ToArray()));
        script.DrainQueue(Queue);
        script.Script.Run(2_000);

        Records = script.ReadAll(Orders);
        Newest = NewestOf(script.ReadAll(Table));
        Assert.NotEqual(0, script.Cluster.CompactionsSeen);
        Assert.NotEqual(Offset.Zero, script.Node(1).Broker!.Cluster.Metadata.Replica.Log.Bounds.LogStart);
        Disks = [.. script.Cluster.Nodes.Select(node => node.Copy())];
        _stoppedTicks = script.Cluster.Scheduler.NowTicks;
        script.Cluster.End();
    }

    /// <summary>Node 1 has led every partition.</summary>
    public IReadOnlyList<SimDiskCopy> Disks { get; }

    /// <summary>The disks as they were before the first transaction and the second trim.</summary>
    public IReadOnlyList<SimDiskCopy> Older { get; }

    /// <summary>The records that a reader of committed records gets from <see cref="Orders"/>.</summary>
    public IReadOnlyList<RecordId> Records { get; }

    /// <summary>The newest record of each key in <see cref="Table"/>.</summary>
    public IReadOnlyList<RecordId> Newest { get; }

    /// <summary>The values of the plain records in <see cref="Orders"/>.</summary>
    public IReadOnlyList<byte[]> Values => _values;

    public static RecordId[] NewestOf(IEnumerable<RecordId> records) =>
        [.. records.GroupBy(record => record.Key).Select(ofKey => ofKey.Last()).OrderBy(record => record.Offset.Value)];

    /// <summary>Starts other machines from these disks, after the callback has changed them.</summary>
    public AccidentScript Start(Action<SimCluster> change) => new(Script.Start(Disks.Count, seed: 2, isChecked: false, prepare: cluster =>
    {
        Configure(cluster);
        cluster.RunUntil(_stoppedTicks);
        foreach (SimNode node in cluster.Nodes)
        {
            node.Restore(Disks[node.Id.Value - 1], isSnapshot: true);
        }

        change(cluster);
    }));

    private static void Configure(SimCluster cluster) => cluster.Settings = cluster.Settings with
    {
        Journal = new JournalSettings { FileBytes = 64 * 1024, BytesMax = 128 * 1024, SyncsBeforeStart = 0 },
        MetadataSnapshotBytes = 1_000,
        Groups = cluster.Settings.Groups with { OffsetsPartitions = 1 },
        Transactions = new TransactionSettings { Partitions = 1 },
        Queues = new QueueSettings { Partitions = 1, SegmentBytes = 2 << 20 },
    };

    private static void WriteTransactions(AccidentScript script)
    {
        var producer = new TransactionalClient(script.Script.Clients, "till", default, 60_000);
        Assert.Null(script.Await(producer.Init()));
        foreach (bool commits in (bool[])[true, false])
        {
            Assert.Null(script.Await(producer.Add(Orders)));
            Assert.Null(script.Await(producer.Write(Orders, TransactionScript.Batch(producer, Orders, commits ? "paid" : "cancelled"))));
            Assert.Null(script.Await(producer.End(commits)));
        }
    }

    private static void LeadAllOnFirstNode(AccidentScript script)
    {
        foreach (TopicInfo topic in script.Node(1).Broker!.Topics.Topics)
        {
            var partition = new TopicPartition(topic.Name, 0);
            if (!script.Replica(1, partition)!.View.Serves)
            {
                script.Script.Request(b => b.TransferLeader(partition, new NodeId(1), default));
            }
        }
    }

    private void Write(AccidentScript script, int records)
    {
        for (int i = 0; i < records; i++)
        {
            byte[] value = Encoding.UTF8.GetBytes($"order-{_values.Count}".PadRight(ValueBytes, '.'));
            script.Script.Send(Orders, AccidentScript.Batch(value));
            script.Script.Send(Table, AccidentScript.Batch(value, key: $"key-{_values.Count % 17}"));
            _values.Add(value);
        }
    }
}
