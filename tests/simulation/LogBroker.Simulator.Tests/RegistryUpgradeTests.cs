using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>The schema registry in a cluster with nodes of older versions.</summary>
public sealed class RegistryUpgradeTests
{
    private static readonly RegistryCommand Change = new() { Configure = new() { Compatibility = (int)SchemaCompatibility.Full } };

    /// <summary>A node without the feature "mirror" does not know the request with which a node catches up either.</summary>
    [Theory]
    [InlineData(ClusterFeature.Schemas)]
    [InlineData(ClusterFeature.Mirror)]
    public void AnOlderNodeKeepsTheRegistryEmptyAndCannotReturnOnceItWasChanged(ClusterFeature firstUnknown)
    {
        ClusterFeature[] older = [.. ClusterFeatureName.All.Where(feature => feature < firstUnknown)];
        Script script = Script.Start(3, prepare: cluster => cluster.Nodes[2].Reads = older);
        script.Request(b => b.TransferLeader(new(SimCluster.MetadataTopic, 0), new NodeId(3), CancellationToken.None));
        script.Converge();
        Assert.Equal(ErrorCode.UnknownSchema, script.RequestOnce(1, b => b.Schemas.Find(1, default))?.Error?.Code);
        Assert.Matches("schemas .* node 3", Send(Change)?.Error?.Message);

        // A command that changes nothing still allows a downgrade.
        Restart(ClusterFeatureName.All);
        Assert.False(script.Request<RegistryOutcome>(b => new(b.Schemas.Change(new() { Configure = new() }, default))).Changed);
        Restart(older);
        Restart(ClusterFeatureName.All);

        Assert.True(Send(Change)?.Value.Changed);
        script.RunUntil(() => script.Node(3).Broker!.Schemas.Catalog.SettingsOf("s").Compatibility == SchemaCompatibility.Full);
        script.Node(3).MayDie = true;
        Restart(older);
        Assert.Contains("schemas", script.Node(3).Refusal?.Message, StringComparison.Ordinal);

        Result<RegistryOutcome>? Send(RegistryCommand command) =>
            script.RequestOnce<RegistryOutcome>(1, b => new(b.Schemas.Change(command, default)));

        void Restart(IReadOnlyList<ClusterFeature> reads)
        {
            script.Run(100);
            script.Node(3).Kill(LossMode.KeepAll);
            script.Node(3).Reads = reads;
            script.Node(3).Start();
            script.Run(3_000);
        }
    }

    [Fact]
    public void AnOlderNodeKeepsTopicsFromEnforcingTheirSchema()
    {
        ClusterFeature[] older = [.. ClusterFeatureName.All.Where(feature => feature < ClusterFeature.SchemaEnforcement)];
        Script script = Script.Start(3, prepare: cluster => cluster.Nodes[2].Reads = older);
        script.Request(b => b.TransferLeader(new(SimCluster.MetadataTopic, 0), new NodeId(1), CancellationToken.None));
        script.Converge();
        script.RunUntil(() => script.Node(1).Broker!.Supports(ClusterFeature.Schemas)); // all nodes have reported their features
        var create = new CreateTopicCommand(
            "t", 1, 3, ArchiveScript.Pairs("schema.content.validation=true"), RequestId: "", ValidateOnly: false);
        Assert.Matches("enforce their schema .* node 3", script.RequestOnce(1, b => b.CreateTopic(create, default))?.Error?.Message);

        script.Node(3).Kill(LossMode.KeepAll);
        script.Node(3).Reads = ClusterFeatureName.All;
        script.Node(3).Start();
        script.Run(3_000);
        script.Request(b => b.CreateTopic(create, default));
        script.RunUntil(() => script.Node(3).Broker!.Features.InUse.Contains(ClusterFeature.SchemaEnforcement));
    }
}
