using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Data that older versions cannot read is written only once all nodes support it. The older nodes are simulated.</summary>
[Guarantee("Rolling upgrades lose nothing")]
public sealed class FeatureTests
{
    [Fact]
    public async Task ASingleNodeUsesAFeatureAndRemembersItAfterARestart()
    {
        await using TestBroker node = await TestBroker.Open();
        Assert.True(node.Broker.Supports(ClusterFeature.Codecs));
        Assert.Empty(node.Broker.Features.InUse);
        Assert.Null(await node.Broker.Features.Use(ClusterFeature.Codecs, CancellationToken.None));
        Assert.Equal([ClusterFeature.Codecs], node.Broker.Features.InUse);
        await node.Restart();
        Assert.Equal([ClusterFeature.Codecs], node.Broker.Features.InUse);
    }

    [Fact]
    public async Task FeaturesAreEnabledWhenTheLastNodeIsUpgradedAndDisabledOnADowngrade()
    {
        await using var cluster = new ThreeNodes();
        cluster.Reads[2] = [];
        await cluster.OpenAll();
        BrokerError? refusal = await cluster.Brokers[0]!.Features.Use(ClusterFeature.Codecs, CancellationToken.None);
        Assert.Equal(ErrorCode.UnsupportedCompression, refusal!.Code);
        Assert.Contains("node 3", refusal.Message, StringComparison.Ordinal);

        await cluster.Replace(2, ClusterFeatureName.All);
        await cluster.Until(() => cluster.Brokers.All(b => b!.Supports(ClusterFeature.Codecs)));
        await cluster.Replace(2, []);
        await cluster.Until(() => cluster.Brokers.All(b => !b!.Supports(ClusterFeature.Codecs)));
        await cluster.Replace(2, ClusterFeatureName.All);
        await cluster.Until(() => cluster.Brokers.All(b => b!.Supports(ClusterFeature.Codecs)));
    }

    [Fact]
    public async Task TheFeaturesOfAStoppedNodeAreStillKnownAfterTheOthersRestart()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Stop(2);
        await cluster.Kill(0);
        await cluster.Open(0);
        await cluster.Kill(1);
        await cluster.Open(1);
        await cluster.Until(() => cluster.Brokers.All(b => b is null || b.Supports(ClusterFeature.ClassicGroups)));
        Assert.Null(await cluster.Use(0, ClusterFeature.ClassicGroups));
        Assert.Null(await cluster.Use(1, ClusterFeature.ClassicGroups));
    }

    [Fact]
    public async Task OnceAFeatureIsInUseANodeWithoutItIsRefusedByName()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        Assert.Null(await cluster.Use(0, ClusterFeature.Codecs));
        await cluster.Until(() => cluster.Brokers.All(b => b!.Features.InUse.Contains(ClusterFeature.Codecs)));
        await cluster.Stop(2);
        cluster.Reads[2] = [];
        Result<Broker> opened = await cluster.TryOpen(2);
        Assert.Equal(ErrorCode.UnsupportedVersion, opened.Error?.Code);
        Assert.Contains("codecs", opened.Error!.Message, StringComparison.Ordinal);

        cluster.Reads[2] = ClusterFeatureName.All;
        await cluster.Open(2);
        Assert.Null(await cluster.Use(2, ClusterFeature.Codecs));
    }

    [Fact]
    public async Task TopicNamesWithTwoLeadingUnderscoresAreReservedUntilAllNodesAreUpgraded()
    {
        await using var cluster = new ThreeNodes();
        cluster.Reads[2] = [];
        await cluster.OpenAll();
        var command = new CreateTopicCommand("__canary", 1, 0, new Dictionary<string, string>(), "", ValidateOnly: false);
        foreach (Broker? broker in cluster.Brokers)
        {
            Assert.Equal(ErrorCode.InternalTopic, (await broker!.CreateTopic(command, CancellationToken.None)).Error?.Code);
        }

        await cluster.Replace(2, ClusterFeatureName.All);
        await cluster.Until(() => cluster.Brokers.All(b => b!.Supports(ClusterFeature.ClassicGroups)));
        await cluster.Create("__canary", 1);
    }

    [Fact]
    public async Task EveryNodeKnowsTheKafkaAddressesOfTheReachableNodes()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Until(() => cluster.Brokers.All(b => Addresses(b!) == "127.0.0.1:9001 127.0.0.1:9002 127.0.0.1:9003"));
        Volatile.Write(ref cluster.KafkaAddresses[1], "localhost:9102");
        await cluster.Until(() => cluster.Brokers.All(b => Addresses(b!) == "127.0.0.1:9001 localhost:9102 127.0.0.1:9003"));
        await cluster.Stop(2);
        await cluster.Until(() => cluster.Brokers.All(b => b is null || Addresses(b) == "127.0.0.1:9001 localhost:9102"));
        await cluster.Kill(0);
        await cluster.Open(0);
        await cluster.Until(() => Addresses(cluster.Brokers[0]!) == "127.0.0.1:9001 localhost:9102");
    }

    [Theory]
    [InlineData("0.1.0", "0.1.0", "", false)]
    [InlineData("0.2.0 kafka=[::1]:9092 reads=codecs,classic-groups", "0.2.0", "[::1]:9092", true)]
    [InlineData(" reads=later,codecs new=1", "", "", true)]
    [InlineData("0.2.0 reads=codecs-of-mars", "0.2.0", "", false)]
    [InlineData("", "", "", false)]
    public void VersionAddressAndFeaturesAreParsedFromANodeRecord(string about, string version, string kafka, bool readsCodecs)
    {
        var record = new NodeRecord(new NodeId(1), default, "", "", "", about);
        Assert.Equal((version, kafka, readsCodecs), (record.Version, record.KafkaAddress, record.Supports(ClusterFeature.Codecs)));
    }

    private static string Addresses(Broker broker) => string.Join(' ', broker.Nodes.Select(n => n.KafkaAddress));
}
