using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Values that Kafka accepts for the keys of topics.</summary>
public sealed class TopicValueTests
{
    [Theory]
    [InlineData("cleanup.policy", "")]
    [InlineData("cleanup.policy", "delete,compact")]
    [InlineData("index.interval.bytes", "0")]
    [InlineData("max.message.bytes", "104857600")]
    [InlineData("max.message.bytes", "10485760")]
    [InlineData("min.cleanable.dirty.ratio", "1.0E-4")]
    [InlineData("min.cleanable.dirty.ratio", "0.00001")]
    [InlineData("min.insync.replicas", "2")]
    [InlineData("retention.bytes", "-9223372036854775808")]
    [InlineData("segment.ms", "500")]
    [InlineData("unclean.leader.election.enable", "true")]
    public async Task AValueIsShownAsItWasSetAndTheTopicWorks(string key, string value)
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a", 1, (key, value));
        await broker.ProduceOk("a", 0, TestBatches.Keyed([("k", "v")]));
        await broker.Restart();
        Assert.Equal(value, TopicConfigKeys.Find(key)!.Show(broker.Broker.Topics.Find("a")!.Config));
        Assert.Equal(new Offset(1), (await broker.DeleteRecords("a", 1)).Value);
    }

    [Fact]
    public void ACompressionTypeThatWasStoredWithoutEffectGetsItWhenItIsSetAgain()
    {
        var codec = new Dictionary<string, string> { ["compression.type"] = "zstd" };
        TopicConfig config = TopicConfigKeys.Resolve(new TopicConfig(), codec).Value;
        var stored = new TopicInfo("a", new TopicId(Guid.NewGuid()), 1, 1, codec, config, "");
        Assert.True(TopicSettingEffects.Apply(stored, new Dictionary<string, string>(), hasArchive: false).Value.IgnoresCompressionType);
        Assert.False(TopicSettingEffects.Apply(stored, codec, hasArchive: false).Value.IgnoresCompressionType);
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
}
