using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Limits for prefixes of topic names, in the controller and in the leaders.</summary>
public sealed class TopicLimitTests
{
    private static readonly (string, string) Memory = ("durability", "memory");
    private static readonly (string, string) LargeSegments = ("segment.bytes", "1073741824");

    [Fact]
    public async Task EveryMatchingLimitAppliesAndSurvivesARestart()
    {
        await using TestBroker broker = await TestBroker.Open();
        await Set(broker, new("a.") { PartitionsMax = 5 });
        await Set(broker, new("a.b") { PartitionsMax = 2 });
        await broker.Restart();
        await broker.Create("a", 9);
        await broker.Create("a_", 9);
        AssertViolates("partitions=2 of prefix \"a.b\"", (await broker.TryCreate("a.b", 3)).Error);
        await broker.Create("a.b", 1);
        await broker.Create("a.c", 4);
        AssertViolates("partitions=5 of prefix \"a.\"", (await broker.AddPartitions("a.b", 2, validateOnly: true)).Error);
        Assert.Equal(ErrorCode.TopicAlreadyExists, (await broker.TryCreate("a.b")).Error?.Code);

        Assert.True((await broker.DeleteTopic("a.c")).IsOk);
        Assert.True((await broker.AddPartitions("a.b", 2)).IsOk);
    }

    [Fact]
    public async Task OnlyAChangeThatBreaksALimitFurtherIsRefused()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("old", 3, Memory);
        await broker.Create("plain");
        await Set(broker, new("*") { AllowsMemoryDurability = false });
        AssertViolates("allow-memory=false", (await broker.TryCreate("new", 1, Memory)).Error);
        AssertViolates("allow-memory=false", (await broker.AddPartitions("old", 4)).Error);
        AssertViolates("allow-memory=false", await Alter("plain", "durability", "memory"));
        var defaults = new DefaultsChange(new Dictionary<string, string> { ["durability"] = "memory" }, [], ValidateOnly: false);
        AssertViolates("\"plain\"", (await broker.Broker.Defaults.Change(defaults, default)).Error);

        await Set(broker, new("*") { AllowsMemoryDurability = false, PartitionsMax = 1, ReplicasMin = 3 });
        Assert.Null(await Alter("old", "retention.ms", "1000"));
        Assert.True((await broker.AddPartitions("old", 3)).IsOk);
        Assert.Null(await Alter("old", "durability", "fsync"));

        async Task<BrokerError?> Alter(string topic, string key, string value) =>
            (await broker.Broker.AlterTopic(new(topic, new Dictionary<string, string> { [key] = value }, [], false), default)).Error;
    }

    [Theory]
    [InlineData("", 1, 1, 1, "begins no topic name")]
    [InlineData("shop*", 1, 1, 1, "begins no topic name")]
    [InlineData("a", -1, 1, 1, "partitions -1")]
    [InlineData("a", 1, -1, 1, "bytes -1")]
    [InlineData("a", 1, 1, 0, "min-replicas 0")]
    public async Task BadLimitsChangeNothing(string prefix, int partitions, long bytes, int replicas, string message)
    {
        await using TestBroker broker = await TestBroker.Open();
        var limits = new PrefixLimits(prefix) { PartitionsMax = partitions, BytesMax = bytes, ReplicasMin = replicas };
        Assert.Contains(message, (await broker.Broker.TopicLimits.Change(limits, false, default))?.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(ClusterFeature.PrefixLimits, broker.Broker.Features.InUse);
    }

    [Fact]
    public void TheStoredFormatIsUnchanged()
    {
        var record = new MetadataRecord.LimitsSet(
            new("a") { PartitionsMax = 0, BytesMax = 300, ReplicasMin = 3, AllowsMemoryDurability = false });
        byte[] stored = Convert.FromHexString("011d0a0161100018ac0220032801");
        Assert.Equal(stored, record.Write());
        Assert.Equal(record, MetadataRecord.Read(stored).Value);
    }

    [Fact]
    public void LimitsNeedTheirFeatureOnEveryNode()
    {
        using var cluster = new SimThreeNodes();
        cluster.Nodes[2].Reads = ClusterFeature.Baseline;
        cluster.OpenAll();
        cluster.Until(() => cluster.Brokers.All(b => b!.Features.Refusal(ClusterFeature.PrefixLimits)?.Code != ErrorCode.Busy));
        BrokerError? error = cluster.AtController(b => new(b.TopicLimits.Change(new("a") { BytesMax = 1 }, false, default)));
        Assert.Equal(ErrorCode.UnsupportedVersion, error?.Code);
    }

    /// <summary>Without the rolls, all records would be in one segment, which retention by size never deletes.</summary>
    [Fact]
    public async Task RetentionBySizeKeepsATopicBelowALimitThatIsSmallerThanASegment()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("t", 1, LargeSegments, ("retention.bytes", "2000000"));
        await Set(broker, new("t") { BytesMax = 5_000_000 });
        for (int second = 0; second < 20; second++)
        {
            await broker.ProduceOk("t", 0, Large());
            PassASecond(broker);
        }

        Assert.InRange(Assert.Single(broker.Broker.TopicLimits.Measured).Bytes, 2_000_000, 5_000_000);
    }

    [Fact]
    public async Task AFullPrefixLosesNothingAndIsRolledOnce()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("t", 1, LargeSegments);
        await broker.ProduceOk("t", 0, Large());
        await Set(broker, new("t") { BytesMax = 100_000 });
        await broker.Restart();
        for (int second = 0; second < 3; second++)
        {
            PassASecond(broker);
        }

        Assert.Equal(ErrorCode.PrefixFull, (await broker.Produce("t", 0, Large())).Error?.Code);
        Assert.Single(await broker.ReadAll("t"));
        Assert.Equal(2, broker.Broker.Hosted.Find("t")!.Partitions[0].Replica!.Log.SegmentCount);

        await Set(broker, new("t"));
        PassASecond(broker);
        await broker.ProduceOk("t", 0, Large());
    }

    private static byte[] Large()
    {
        using var builder = new BatchBuilder(Limits.BatchBytesDefault);
        Assert.True(builder.TryAppend(0, OptionalBytes.Null, new byte[600_000]));
        return builder.Finish().ToArray();
    }

    private static void PassASecond(TestBroker broker)
    {
        for (int tick = 0; tick < 20; tick++)
        {
            broker.Time.Advance(TimeSpan.FromMilliseconds(50));
            broker.Pump();
        }
    }

    private static async Task Set(TestBroker broker, PrefixLimits limits) =>
        Assert.Null(await broker.Broker.TopicLimits.Change(limits, validateOnly: false, default));

    private static void AssertViolates(string part, BrokerError? error)
    {
        Assert.Equal(ErrorCode.PolicyViolation, error?.Code);
        Assert.Contains(part, error!.Message, StringComparison.Ordinal);
    }
}
