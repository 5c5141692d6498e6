using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>What a fetch or a lookup gets from a replica with a damaged batch.</summary>
[Guarantee("Damage is repaired from any replica")]
public sealed class DamagedReadTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    private static readonly FetchCommand FromStart =
        new([new FetchItem(Orders, Offset.Zero, 1 << 20, Epoch.None)], BytesMin: 1, BytesMax: 1 << 20, WaitMsMax: 0);

    /// <summary>The SDK's consumer ended with PARTITION_QUARANTINED, although the cluster repaired the replica within seconds.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_damaged_leader_with_peers_sends_its_client_on_to_the_next_leader(bool isLookup)
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create(Orders.Topic, 1);
        cluster.Produce(Orders, TestBatches.Of(5, valueBytes: 100));
        int damaged = cluster.WaitForLeader(Orders);
        cluster.Until(() => Enumerable.Range(0, 3).All(at => cluster.ReplicaOf(at, Orders).Log.Bounds.Flushed.Value == 5));
        Damage(cluster.Nodes[damaged]);

        BrokerError? error = isLookup
            ? cluster.Call(damaged, b => b.FindOffset(Orders, new LogQuery(LogQueryKind.Timestamp, 0), CancellationToken.None)).Error
            : cluster.Call(damaged, b => ErrorOf(b, FromStart));
        Assert.Equal(ErrorCode.NotLeader, error?.Code);
        Assert.Contains("its replica is quarantined: /data/topics/orders~", error!.Message, StringComparison.Ordinal);
        Assert.False(error.Metadata.ContainsKey("leaderNodeId"));

        cluster.Until(() =>
        {
            error = cluster.Call(cluster.WaitForLeader(Orders), b => ErrorOf(b, FromStart));
            Assert.NotEqual(ErrorCode.PartitionQuarantined, error?.Code);
            return error is null;
        });
    }

    [Fact]
    public void A_closed_replica_that_waits_for_its_repair_names_the_damage()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create(Orders.Topic, 1);
        cluster.Produce(Orders, TestBatches.Of(5, valueBytes: 100));
        cluster.Until(() => cluster.ReplicaOf(0, Orders).Log.Bounds.HighWatermark.Value == 5);
        cluster.Stop(1);
        cluster.Stop(2);
        Damage(cluster.Nodes[0]);

        Broker broker = cluster.Brokers[0]!;
        Assert.Null(broker.Hosted.Find(Orders, out HostedPartition hosted));
        Assert.False(cluster.Run(0, _ => hosted.Replica!.Log.Read(Offset.Zero, new Offset(5), 1 << 20)).IsOk);
        cluster.Until(() => broker.Hosted.Find(Orders, out _) is not null);
        BrokerError? error = cluster.Call(0, b => ErrorOf(b, FromStart));
        Assert.Equal(ErrorCode.NotLeader, error?.Code);
        Assert.Contains("crc expected", error!.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, true, ErrorCode.PartitionQuarantined)]
    [InlineData(false, false, ErrorCode.PartitionQuarantined)]
    [InlineData(false, true, null)]
    public async Task Only_batches_that_are_passed_on_can_go_unverified(bool verifiesReads, bool passesOn, ErrorCode? expected)
    {
        await using TestBroker broker = await TestBroker.Open(with: settings => settings with { VerifiesReads = verifiesReads });
        await broker.Create(Orders.Topic);
        await broker.ProduceOk(Orders.Topic, 0, TestBatches.Of(5, valueBytes: 100));
        Damage(broker.Disk);
        Assert.Equal(expected, (await ErrorOf(broker.Broker, FromStart with { PassesBatchesOn = passesOn }))?.Code);
    }

    /// <summary>A full response verified one batch of each further partition, and dropped it.</summary>
    [Fact]
    public async Task A_batch_for_which_the_response_has_no_space_is_not_read()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("first");
        await broker.Create(Orders.Topic);
        await broker.ProduceOk("first", 0, TestBatches.Of(5, valueBytes: 100));
        await broker.ProduceOk(Orders.Topic, 0, TestBatches.Of(5, valueBytes: 100));
        Damage(broker.Disk);
        FetchItem[] items = [FromStart.Items[0] with { Partition = new TopicPartition("first", 0) }, FromStart.Items[0]];

        var command = new FetchCommand(items, BytesMin: 1_000, BytesMax: 1_000, WaitMsMax: 60_000);
        using FetchedSlices response = (await broker.Broker.Fetch(command, CancellationToken.None)).Value;
        Assert.Equal((5, 0, null), (response.Items[0].Slice.NextOffset.Value, response.Items[1].Slice.Length, response.Items[1].Error));
    }

    private static void Damage(SimNode node)
    {
        node.IsDamaged = true;
        Damage(node.Disk);
    }

    private static void Damage(SimDisk disk) => disk.Corrupt(
        disk.AllFiles.Single(file => file.Contains("/orders~", StringComparison.Ordinal) && Path.GetExtension(file) == ".log"),
        bytes => bytes[EpochMarker.Bytes + 450] ^= 1);

    private static async Task<BrokerError?> ErrorOf(Broker broker, FetchCommand command)
    {
        using FetchedSlices response = (await broker.Fetch(command, CancellationToken.None)).Value;
        return response.Items[0].Error;
    }
}
