using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Values that Kafka accepts for the keys of topics.</summary>
public sealed class TopicValueTests
{
    [Theory]
    [InlineData("cleanup.policy", "", true)]
    [InlineData("cleanup.policy", "delete,compact", false)]
    [InlineData("index.interval.bytes", "0", true)]
    [InlineData("max.message.bytes", "104857600", true)]
    [InlineData("max.message.bytes", "10485760", false)]
    [InlineData("min.cleanable.dirty.ratio", "1.0E-4", true)]
    [InlineData("min.cleanable.dirty.ratio", "0.00001", false)]
    [InlineData("min.insync.replicas", "2", true)]
    [InlineData("retention.bytes", "-9223372036854775808", true)]
    [InlineData("segment.ms", "500", true)]
    [InlineData("unclean.leader.election.enable", "true", false)]
    public async Task AValueIsShownAsItWasSetAndTheTopicWorks(string key, string value, bool usesFeature)
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a", 1, (key, value));
        await broker.ProduceOk("a", 0, TestBatches.Keyed([("k", "v")]));
        await broker.Restart();
        Assert.Equal(value, TopicConfigKeys.Find(key)!.Show(broker.Broker.Topics.Find("a")!.Config));
        Assert.Equal(usesFeature, broker.Broker.Features.InUse.Contains(ClusterFeature.TopicSettings));
        Assert.Equal(new Offset(1), (await broker.DeleteRecords("a", 1)).Value);
    }

    [Fact]
    public void TheLimitsOfTheBrokerApplyAndATopicOverridesAClampedDefault()
    {
        TopicConfig config = TopicConfigKeys.Resolve(new TopicConfig(), new Dictionary<string, string>
        {
            ["segment.ms"] = "+1",
            ["max.message.bytes"] = "1GiB",
            ["index.interval.bytes"] = "0",
            ["cleanup.policy"] = "",
        }).Value;
        Assert.Equal((1_000, Limits.BatchBytesMax, 64), (config.SegmentAgeMsMax, config.BatchBytesMax, config.IndexIntervalBytes));
        Assert.False(config.HasDeletePolicy || config.IsCompacted);
        TopicConfigKey key = TopicConfigKeys.Find("segment.ms")!;
        Assert.Equal("5000", key.Show(key.Apply(config, "5s").Value));
    }

    [Fact]
    public async Task AValueThatNoMetadataRecordHoldsIsRefused()
    {
        await using TestBroker broker = await TestBroker.Open();
        string replicas = string.Join(',', Enumerable.Range(0, 9_000).Select(partition => $"{partition}:1"));
        BrokerError? error = (await broker.TryCreate("a", 1, ("leader.replication.throttled.replicas", replicas))).Error;
        Assert.Contains("longer than 32767 bytes", error?.Message, StringComparison.Ordinal);
    }

    /// <summary>An old node would use the default for an empty cleanup.policy, and delete records that were to be kept.</summary>
    [Fact]
    public async Task SettingsThatAnOldNodeWouldIgnoreWaitForItsUpgrade()
    {
        await using var cluster = new ThreeNodes();
        cluster.Reads[2] = [.. ClusterFeatureName.All.Where(f => f != ClusterFeature.TopicSettings)];
        await cluster.OpenAll();
        Assert.True((await cluster.Create("a", 1, ("compression.type", "zstd"), ("min.insync.replicas", "2"))).IgnoresCompressionType);
        Assert.Contains("node 3", (await cluster.Alter("a", "cleanup.policy", ""))?.Message, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.InvalidConfig, (await cluster.Alter("a", "min.insync.replicas", "3"))?.Code);

        await cluster.Replace(2, ClusterFeatureName.All);
        await cluster.Until(() => cluster.Brokers.All(b => b!.Supports(ClusterFeature.TopicSettings)));
        Assert.Null(await cluster.Alter("a", "cleanup.policy", ""));
        Assert.All(cluster.Brokers, b => Assert.True(b!.Topics.Find("a")!.IgnoresCompressionType));
        Assert.Null(await cluster.Alter("a", "compression.type", "zstd"));
        await cluster.Until(() => cluster.Brokers.All(b => b!.Topics.Find("a")!.IsRecompressionEnabled));
    }
}
