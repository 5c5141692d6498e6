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
    public async Task FeaturesAreEnabledWhenTheLastNodeIsUpgradedAndDisabledOnADowngrade()
    {
        await using var cluster = new ThreeNodes();
        Array.Fill(cluster.Reads, NextVersion.Features, 0, 2);
        await cluster.OpenAll();
        BrokerError? refusal = await cluster.Brokers[0]!.Features.Use(New, CancellationToken.None);
        Assert.Equal(ErrorCode.UnsupportedVersion, refusal!.Code);
        Assert.Contains("node 3", refusal.Message, StringComparison.Ordinal);

        await cluster.Replace(2, NextVersion.Features);
        await cluster.Until(() => cluster.Brokers.All(b => b!.Features.Supports(New)));
        await cluster.Replace(2, ClusterFeature.All);
        await cluster.Until(() => cluster.Brokers.All(b => !b!.Features.Supports(New)));
        await cluster.Replace(2, NextVersion.Features);
        await cluster.Until(() => cluster.Brokers.All(b => b!.Features.Supports(New)));
    }

    [Fact]
    public async Task TheFeaturesOfAStoppedNodeAreStillKnownAfterTheOthersRestart()
    {
        await using ThreeNodes cluster = await StartNextVersion();
        await cluster.Stop(2);
        await cluster.Kill(0);
        await cluster.Open(0);
        await cluster.Kill(1);
        await cluster.Open(1);
        await cluster.Until(() => cluster.Brokers.All(b => b is null || b.Features.Supports(New)));
        Assert.Null(await cluster.Use(0, New));
        Assert.Null(await cluster.Use(1, New));
    }

    [Fact]
    public async Task OnceAFeatureIsInUseANodeWithoutItIsRefusedByName()
    {
        await using ThreeNodes cluster = await StartNextVersion();
        Assert.Null(await cluster.Use(0, New));
        await cluster.Until(() => cluster.Brokers.All(b => b!.Features.InUse.Contains(New)));
        await cluster.Stop(2);
        cluster.Reads[2] = ClusterFeature.All;
        Result<Broker> opened = await cluster.TryOpen(2);
        Assert.Equal(ErrorCode.UnsupportedVersion, opened.Error?.Code);
        Assert.Contains(New.Name, opened.Error!.Message, StringComparison.Ordinal);

        cluster.Reads[2] = NextVersion.Features;
        await cluster.Open(2);
        Assert.Null(await cluster.Use(2, New));
    }

    /// <summary>A node of 0.6.0 waits for the mark before its first lz4 batch, for example.</summary>
    [Fact]
    public async Task TheControllerMarksEveryFeatureOfTheBaselineOnRequest()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        int follower = Array.FindIndex(cluster.Brokers, b => b!.Controller != b.NodeId);
        foreach (ClusterFeature feature in ClusterFeature.Baseline)
        {
            Assert.Null(await cluster.Use(follower, feature));
        }

        Assert.Equal(24, cluster.Brokers[follower]!.Features.InUse.Count);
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

    private static async Task<ThreeNodes> StartNextVersion()
    {
        var cluster = new ThreeNodes();
        Array.Fill(cluster.Reads, NextVersion.Features);
        await cluster.OpenAll();
        return cluster;
    }

    private static string Addresses(Broker broker) => string.Join(' ', broker.Nodes.Select(n => n.KafkaAddress));
}
