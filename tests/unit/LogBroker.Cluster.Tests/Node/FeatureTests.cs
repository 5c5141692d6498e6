using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Data that an older version cannot read is written only once all nodes support it.</summary>
[Guarantee("Planned changes lose nothing")]
public sealed class FeatureTests
{
    private static readonly ClusterFeature New = NextVersion.Feature;

    [Fact]
    public async Task ASingleNodeUsesAFeatureAndRemembersItAfterARestart()
    {
        await using TestBroker node = await TestBroker.Open();
        Assert.Empty(node.Broker.Features.InUse);
        Assert.Null(await node.Broker.Features.Use(ClusterFeature.Transactions, CancellationToken.None));
        Assert.Equal([ClusterFeature.Transactions], node.Broker.Features.InUse);
        await node.Restart();
        Assert.Equal([ClusterFeature.Transactions], node.Broker.Features.InUse);
    }

    [Fact]
    public void FeaturesAreEnabledWhenTheLastNodeIsUpgradedAndDisabledOnADowngrade()
    {
        using var cluster = new SimThreeNodes();
        cluster.Nodes[0].Reads = NextVersion.Features;
        cluster.Nodes[1].Reads = NextVersion.Features;
        cluster.OpenAll();
        BrokerError? refusal = cluster.Call(0, b => b.Features.Use(New, CancellationToken.None));
        Assert.Equal(ErrorCode.UnsupportedVersion, refusal!.Code);
        Assert.Contains("node 3", refusal.Message, StringComparison.Ordinal);

        cluster.Replace(2, NextVersion.Features);
        cluster.Until(() => cluster.Brokers.All(b => b!.Features.Supports(New)));
        cluster.Replace(2, ClusterFeature.All);
        cluster.Until(() => cluster.Brokers.All(b => !b!.Features.Supports(New)));
        cluster.Replace(2, NextVersion.Features);
        cluster.Until(() => cluster.Brokers.All(b => b!.Features.Supports(New)));
    }

    [Fact]
    public void TheFeaturesOfAStoppedNodeAreStillKnownAfterTheOthersRestart()
    {
        using SimThreeNodes cluster = StartNextVersion();
        cluster.Stop(2);
        cluster.Kill(0);
        cluster.Open(0);
        cluster.Kill(1);
        cluster.Open(1);
        cluster.Until(() => cluster.Brokers.All(b => b is null || b.Features.Supports(New)));
        Assert.Null(cluster.Use(0, New));
        Assert.Null(cluster.Use(1, New));
    }

    [Fact]
    public void OnceAFeatureIsInUseANodeWithoutItIsRefusedByName()
    {
        using SimThreeNodes cluster = StartNextVersion();
        Assert.Null(cluster.Use(0, New));
        cluster.Until(() => cluster.Brokers.All(b => b!.Features.InUse.Contains(New)));
        cluster.Stop(2);
        cluster.Nodes[2].Reads = ClusterFeature.All;
        BrokerError? refusal = cluster.TryOpen(2);
        Assert.Equal(ErrorCode.UnsupportedVersion, refusal?.Code);
        Assert.Contains(New.Name, refusal!.Message, StringComparison.Ordinal);

        cluster.Nodes[2].Reads = NextVersion.Features;
        cluster.Open(2);
        Assert.Null(cluster.Use(2, New));
    }

    /// <summary>A node of 0.6.0 waits for the mark before its first lz4 batch, for example.</summary>
    [Fact]
    public void TheControllerMarksEveryFeatureOfTheBaselineOnRequest()
    {
        using var cluster = SimThreeNodes.Start();
        int follower = Array.FindIndex(cluster.Brokers, b => b!.Controller != b.NodeId);
        foreach (ClusterFeature feature in ClusterFeature.Baseline)
        {
            Assert.Null(cluster.Use(follower, feature));
        }

        Assert.Equal(24, cluster.Brokers[follower]!.Features.InUse.Count);
    }

    [Fact]
    public void EveryNodeKnowsTheKafkaAddressesOfTheReachableNodes()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Until(() => cluster.Brokers.All(b => Addresses(b!) == "127.0.0.1:9001 127.0.0.1:9002 127.0.0.1:9003"));
        cluster.KafkaAddresses[1] = "localhost:9102";
        cluster.Until(() => cluster.Brokers.All(b => Addresses(b!) == "127.0.0.1:9001 localhost:9102 127.0.0.1:9003"));
        cluster.Stop(2);
        cluster.Until(() => cluster.Brokers.All(b => b is null || Addresses(b) == "127.0.0.1:9001 localhost:9102"));
        cluster.Kill(0);
        cluster.Open(0);
        cluster.Until(() => Addresses(cluster.Brokers[0]!) == "127.0.0.1:9001 localhost:9102");
    }

    [Theory]
    [InlineData("1.0.0", "1.0.0", "", false)]
    [InlineData("1.2.0 kafka=[::1]:9092 reads=codecs,classic-groups", "1.2.0", "[::1]:9092", true)]
    [InlineData(" reads=later,codecs new=1", "", "", true)]
    [InlineData("1.2.0 reads=codecs-of-mars", "1.2.0", "", false)]
    [InlineData("", "", "", false)]
    public void VersionAddressAndFeaturesAreParsedFromANodeRecord(string about, string version, string kafka, bool readsCodecs)
    {
        var record = new NodeRecord(new NodeId(1), default, "", "", "", about);
        Assert.Equal((version, kafka, readsCodecs), (record.Version, record.KafkaAddress, record.Supports(new("codecs"))));
    }

    private static SimThreeNodes StartNextVersion()
    {
        var cluster = new SimThreeNodes();
        foreach (SimNode node in cluster.Nodes)
        {
            node.Reads = NextVersion.Features;
        }

        cluster.OpenAll();
        return cluster;
    }

    private static string Addresses(Broker broker) => string.Join(' ', broker.Nodes.Select(n => n.KafkaAddress));
}
