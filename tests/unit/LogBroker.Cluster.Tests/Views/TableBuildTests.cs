using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>When views are built, and how one that is far behind its log folds many slices into one write of the store.</summary>
[Guarantee("A table equals its log")]
public sealed class TableBuildTests
{
    private static readonly string Large = new('x', LogReplayer.StepBytesMax / 2);

    [Fact]
    public async Task Slices_with_few_keys_become_one_write_of_the_newest_records()
    {
        await using TestBroker broker = TestBroker.New();
        RefusingTables tables = await Open(broker);
        await broker.ProduceOk("t", 0, Keyed.Of(("shorter", Large), ("longer", "1"), ("deleted", "1"), ("revived", "1")));
        await broker.ProduceOk("t", 0, Keyed.Of(("shorter", Large), ("revived", null)));
        await broker.ProduceOk("t", 0, Keyed.Gzip(("compressed", "first"), ("deleted", null)));
        await broker.ProduceOk("t", 0, Keyed.Gzip(("longer", "1234567890"), ("revived", "")));
        await broker.ProduceOk("t", 0, Keyed.Of(("shorter", Large), ("shorter", "2")));
        int writes = 0;
        tables.BeforeWrite = () => writes++;

        Assert.Equal(["compressed=first", "longer=1234567890", "revived=", "shorter=2"], await TableTests.Scan(broker));
        Assert.Equal(4, TableTests.View(broker).Entries);
        Assert.Equal(2, writes); // the first deletes the checkpoint of an earlier view
    }

    [Fact]
    public async Task A_build_writes_each_full_fold_and_resumes_after_it()
    {
        await using TestBroker broker = TestBroker.New();
        RefusingTables tables = await Open(broker);
        int keysPerFold = (int)(TableFold.HeldBytesMax / Large.Length);
        for (int key = 0; key < keysPerFold + 4; key++)
        {
            await broker.ProduceOk("t", 0, Keyed.Of(($"{key}", Large)));
        }

        await broker.ProduceOk("t", 0, Keyed.Of(("0", null), ("1", "newer")));
        TableView view = TableTests.View(broker);
        tables.BeforeWrite = () => tables.Refuses = view.Entries > 0;
        broker.Pump();
        Assert.Equal(keysPerFold, view.Entries);
        Assert.False(view.IsReady);

        broker.TablesAs = null;
        await broker.Restart();
        Assert.Equal([null, "newer", Large], (await TableTests.Get(broker, "0", "1", "2")).Entries.Select(TableTests.Text));
        Assert.Equal(keysPerFold + 3, TableTests.View(broker).Entries);
    }

    [Fact]
    public async Task A_scan_also_builds_the_next_partition_and_a_look_up_only_its_own()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("t", 3, ("cleanup.policy", "compact"));
        await broker.Create("unread", 2, ("cleanup.policy", "compact"));
        IEnumerable<TopicPartition> built = broker.Broker.Hosted.Replicas
            .Where(replica => ReplicaTable.Of(replica).ViewIfUsed is not null)
            .Select(replica => replica.Name);

        await TableTests.Get(broker, "a");
        Assert.Equal([new TopicPartition("t", 0)], built);

        await TableTests.Scan(broker);
        Assert.Equal([new TopicPartition("t", 0), new TopicPartition("t", 1)], built);
    }

    /// <summary>With durability=memory, a follower can lose committed records that its view has read but not yet written.</summary>
    [Fact]
    public async Task A_truncation_of_records_that_are_being_applied_stops_reads()
    {
        await using TestBroker broker = TestBroker.New();
        RefusingTables tables = await Open(broker);
        await broker.ProduceOk("t", 0, Keyed.Of(("a", "1")));
        Assert.Equal(["a=1"], await TableTests.Scan(broker));
        ReplicaTable table = ReplicaTable.Of(TableTests.ReplicaOf(broker));

        tables.BeforeWrite = () => table.BeforeTruncate(new Offset(1));
        await broker.ProduceOk("t", 0, Keyed.Of(("a", "2")));
        broker.Pump();

        Assert.False(table.View.IsReady);
    }

    private static async Task<RefusingTables> Open(TestBroker broker)
    {
        RefusingTables? tables = null;
        broker.TablesAs = inner => tables = new RefusingTables(inner);
        await broker.Open();
        await broker.Create("t", 1, ("cleanup.policy", "compact"), ("segment.bytes", "16777216"));
        return tables!;
    }
}
