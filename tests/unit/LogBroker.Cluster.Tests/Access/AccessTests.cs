using System.Net;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Users, ACLs and quotas in the metadata log, and the operations that ACLs allow.</summary>
public sealed class AccessTests
{
    private static readonly AccessRule Rule = new("User:shop", AccessOperation.Read, AccessResource.Topic, "orders");
    private static readonly AccessChange Allow = new AccessChange.OfRule(Rule, true);

    [Fact]
    public void AclsMatchByNamePrefixAndHostAndADenyWins()
    {
        Assert.False(Reads());
        Assert.True(Reads(Rule));
        Assert.False(Reads(Rule with { Name = "order" }, Rule with { Principal = "User:Shop" }, Rule with { Host = "127.0.0.2" }));
        Assert.False(Reads(Rule with { Resource = AccessResource.Group }, Rule with { Operation = AccessOperation.Write }));
        Assert.True(Reads(Rule with { Name = "o", Pattern = AccessPattern.Prefixed }));
        Assert.True(Reads(Rule with { Pattern = AccessPattern.Prefixed, Host = "0:0:0:0:0:ffff:7f00:1" }));
        Assert.True(Reads(Rule with { Name = "*", Principal = "User:*", Operation = AccessOperation.All }));
        Assert.False(Reads(Rule, Rule with { Name = "*", Principal = "User:*", Permission = AccessPermission.Deny }));
        Assert.True(Reads(Rule, Rule with { Host = "127.0.0.2", Permission = AccessPermission.Deny }));
    }

    [Fact]
    public async Task TenThousandAclsAreOneChangeAndSurviveARestart()
    {
        await using TestBroker node = await TestBroker.Open(with: settings => settings with { MetadataSegmentBytes = 4 << 20 });
        AccessChange[] many = [.. Enumerable.Range(0, 10_000).Select(i => new AccessChange.OfRule(Rule with { Name = $"t{i}" }, true))];
        Assert.Equal(
            ErrorCode.LimitExceeded,
            (await node.Broker.Access.Change(_ => [.. many, .. many, .. many, .. many], default)).Error!.Code);
        Assert.Empty(node.Broker.Features.InUse);
        Assert.Null((await node.Broker.Access.Change(_ => many, default)).Error);
        await node.Restart();

        AccessRules rules = node.Broker.Access.State.Rules;
        Assert.True(node.Broker.Access.IsKnown);
        Assert.Equal(Enumerable.Range(0, 10_000), Enumerable.Range(0, 11_000).Where(i => Reads(rules, $"t{i}")));
    }

    [Fact]
    public async Task AnInvalidChangeIsRefusedAndChangesNothing()
    {
        await using TestBroker node = await TestBroker.Open();
        (AccessChange Change, string Expected)[] bad =
        [
            (new AccessChange.OfRule(Rule with { Principal = "shop" }, true), "must be User:NAME"),
            (new AccessChange.OfRule(Rule with { Name = "orders*" }, true), "would match no topic"),
            (new AccessChange.OfRule(Rule with { Name = "orders,bills" }, true), "would match no topic"),
            (new AccessChange.OfRule(Rule with { Name = "" }, true), "1 to 255 bytes"),
            (new AccessChange.OfRule(Rule with { Host = "127.1" }, true), "neither an IP address"),
            (new AccessChange.OfRule(Rule with { Host = "::1%" + new string('z', 40_000) }, true), "must have 1 to 255 bytes"),
            (new AccessChange.OfRule(Rule with { Operation = 0 }, true), "operation 0 is none of"),
            (new AccessChange.OfUser("*", ScramMechanism.All[0], new([1], 4096, [], [])), "stands for everybody"),
            (new AccessChange.OfUser("shop", ScramMechanism.All[0], new([1], 1, [], [])), "4096 to 16384"),
            (new AccessChange.OfQuota(new("shop"), "byte_rate", 1), "is none of producer_byte_rate"),
            (new AccessChange.OfQuota(new("shop"), QuotaKeys.ProducerByteRate, double.NaN), "above 0"),
            (new AccessChange.OfQuota(new(Ip: "127.0.0.1"), QuotaKeys.ProducerByteRate, 1), "is for users"),
        ];
        foreach ((AccessChange change, string expected) in bad)
        {
            Result<AccessChange[]> made = await node.Broker.Access.Change(_ => [Allow, change], default);
            Assert.Contains(expected, made.Error!.Message, StringComparison.Ordinal);
        }

        Assert.Same(AccessState.Empty, node.Broker.Access.State);
    }

    [Fact]
    public void ARestartedNodeAuthorizesNoClientUntilItHasCaughtUp()
    {
        using var cluster = SimThreeNodes.Start();

        // In the last rounds the node has missed nothing, and its leader has nothing to send.
        foreach (int round in (int[])[1, 2, 3, 4, 5])
        {
            cluster.Stop(2);
            if (round < 3)
            {
                AccessChange change = new AccessChange.OfRule(Rule, IsAdded: round == 2);
                Assert.Null(cluster.AtController(async broker => (await broker.Access.Change(_ => [change], default)).Error));
            }

            cluster.Open(2);
            IAccess access = cluster.Brokers[2]!.Access;
            AccessState? first = null;
            cluster.Until(() => (first = access.IsKnown ? access.State : null) is not null);
            Assert.NotEmpty(first!.DecoyKey);
            Assert.Equal(round > 1, Reads(first.Rules, "orders"));
        }

        cluster.Kill(0);
        cluster.Kill(1);
        cluster.Kill(2);
        cluster.Open(2);
        Assert.False(cluster.Brokers[2]!.Access.IsKnown);
    }

    [Fact]
    public void TheStoredFormatIsUnchanged()
    {
        string file = Path.Combine(RepositoryRoot.Path, "tests", "golden", "access-record.hex");
        byte[] stored = Convert.FromHexString(string.Concat(File.ReadLines(file).Select(line => line.Split('#')[0].Replace(" ", ""))));
        var record = (MetadataRecord.AccessChanged)MetadataRecord.Read(stored).Value;

        Assert.Equal(
            [
                "set the decoy key",
                "added rule: Allow User:a from * to Read Topic t (Prefixed)",
                "set SCRAM-SHA-512 credential of user a",
                "deleted SCRAM-SHA-256 credential of user a",
                "set quota k=1.5 of user=a client-id=<default>",
            ],
            record.Changes.Select(change => change.ToString()));
        Assert.Equal(stored, record.Write());
        Assert.Equal(ErrorCode.CorruptBatch, MetadataRecord.Read(stored.AsSpan(..^1)).Error!.Code);
    }

    [Fact]
    public void TheStoredFormatOfMirroredAclsIsUnchanged()
    {
        string file = Path.Combine(RepositoryRoot.Path, "tests", "golden", "mirrored-acl-record.hex");
        byte[] stored = Convert.FromHexString(string.Concat(File.ReadLines(file).Select(line => line.Split('#')[0].Replace(" ", ""))));
        var record = (MetadataRecord.AccessChanged)MetadataRecord.Read(stored).Value;

        const string Text = "Allow User:a from * to Read Topic t (Prefixed)";
        Assert.Equal(
            [$"added rule of source e: {Text}", $"deleted rule of source w: {Text}"], record.Changes.Select(change => change.ToString()));
        Assert.Equal(stored, record.Write());
    }

    [Fact]
    public void TheSourceOfAnAclNeedsItsFeatureOnEveryNodeAndSurvivesARestart()
    {
        using var cluster = new SimThreeNodes();
        cluster.Nodes[2].Reads = ClusterFeature.Baseline;
        cluster.OpenAll();
        AccessChange mirrored = new AccessChange.OfRule(Rule, true) { MirrorSource = "east" };
        BrokerError? Add() => cluster.AtController(async broker => (await broker.Access.Change(_ => [mirrored], default)).Error);
        cluster.Until(() => cluster.Brokers.All(b => b!.Features.Refusal(ClusterFeature.MirroredAcls)?.Code != ErrorCode.Busy));
        Assert.Equal(ErrorCode.UnsupportedVersion, Add()?.Code);

        cluster.Replace(2, ClusterFeature.All);
        cluster.Until(() => cluster.Brokers.All(b => b!.Features.Supports(ClusterFeature.MirroredAcls)));
        Assert.DoesNotContain(ClusterFeature.MirroredAcls, cluster.Brokers[0]!.Features.InUse);
        Assert.Null(Add());
        cluster.Replace(2, ClusterFeature.All);
        cluster.Until(() => cluster.Brokers.All(b => b!.Access.State.MirrorSources.GetValueOrDefault(Rule, []).Contains("east")));
        cluster.Until(() => cluster.Brokers.All(b => b!.Features.InUse.Contains(ClusterFeature.MirroredAcls)));
    }

    private static bool Reads(params AccessRule[] rules) =>
        Reads(rules.Aggregate(AccessRules.Empty, (all, rule) => all.With(rule, isAdded: true)), "orders");

    private static bool Reads(AccessRules rules, string topic) =>
        (rules.OperationsOn(new("shop", []), IPAddress.Loopback, AccessResource.Topic, topic)
            & AccessRules.BitOf(AccessOperation.Read)) != 0;
}
