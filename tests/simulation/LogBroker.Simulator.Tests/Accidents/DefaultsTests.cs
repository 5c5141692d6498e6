using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>The rules of docs/internals/defaults.md.</summary>
[Guarantee("Only a rule or a command deletes records")]
public sealed class DefaultsTests
{
    private const string Retention = "retention.ms";
    private const string Week = "604800000";

    private static readonly DefaultValues LeftOut = new();
    private static readonly DefaultValues Forever = Configured("retention.ms=-1");

    [Theory]
    [InlineData("retention.ms=1")]
    [InlineData("retention.bytes=1")]
    [InlineData("cleanup.policy=compact min.cleanable.dirty.ratio=0")]
    public void ALeaderWithOtherDefaultsDeletesNothingAndHealthNamesBothValues(string pairs)
    {
        using var script = Start(3, [1, 2, 3]);
        script.Restart([1], node => node.Defaults = Configured(pairs));
        script.Script.Request(b => b.TransferLeader(T, new NodeId(1), default));
        script.Script.Run(20_000);
        script.AssertServes(0, 12);
        Assert.Matches("in the cluster, but configured as .* on node 1; ", Current(script, 2).Warnings().First());
    }

    [Fact]
    public void ARollingRestartChangesADefaultWithItsLastNode()
    {
        using var script = Start(3, [1, 2, 3]);
        foreach (int node in (int[])[1, 2, 3])
        {
            script.Script.Run(10_000);
            script.AssertServes(0, 12);
            script.Restart([node], each => each.Defaults = Configured("retention.ms=1000 segment.bytes=65536"));
        }

        script.Script.RunUntil(() => script.Replica(1, T)?.Log.Bounds.LogStart.Value == 12);
        Assert.Empty(Current(script, 1).Warnings());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void AKeyThatIsLeftOutChangesNothingUntilItIsUnset(int nodes)
    {
        int[] all = [.. Enumerable.Range(1, nodes)];
        using var script = StartWith([.. all.Select(_ => Forever)]);
        Assert.DoesNotContain(ClusterFeature.Defaults, script.Node(1).Broker!.Features.InUse);
        script.Restart(all, node => node.Defaults = LeftOut);
        script.Script.RunUntil(() => script.Node(1).Broker?.Defaults.Current.Warnings().Any() == true);
        AssertValue(script, Retention, "-1");
        Assert.Contains("no node has in its configuration any more", Assert.Single(Current(script, 1).Warnings()));
        Assert.Contains(ClusterFeature.Defaults, script.Node(1).Broker!.Features.InUse);

        Change(script, "", Retention);
        AssertValue(script, Retention, Week);
        Assert.Empty(Current(script, 1).Warnings());
    }

    [Fact]
    public void WhileFirstValuesDifferTheSafestHoldsAndEachKeyIsDecidedAlone()
    {
        const string Common = " table.ttl.ms=5000";
        DefaultValues lax = Configured("retention.ms=1000 durability=memory cleanup.policy=compact" + Common);
        using var script = StartWith([lax, Configured("retention.ms=-1 max.message.bytes=2000000" + Common), lax], isTogether: false);
        AssertValue(script, Retention, "-1");
        AssertValue(script, "durability", "fsync");
        AssertValue(script, "cleanup.policy", "");
        AssertValue(script, "max.message.bytes", $"{Math.Max(2_000_000, new TopicConfig().BatchBytesMax)}");
        Assert.Equal(["table.ttl.ms"], Current(script, 1).Stored!.Configured.Keys);
        Assert.Contains(Current(script, 3).Warnings(), warning => warning.Contains("1000 on nodes 1, 3 and as -1 on node 2"));

        script.Restart([2], node => node.Defaults = lax);
        AssertValue(script, Retention, "1000");
    }

    [Fact]
    public void ATopicsValueWinsOverOneThatWasSetAndThatOverTheConfiguration()
    {
        using var script = StartWith([Forever, Forever, Forever]);
        script.Script.Create("plain");
        script.Script.Create("own", 1, QueueScript.Pairs("retention.ms=7000")!);
        DefaultsPlan plan = Change(script, "retention.ms=1h");
        Assert.Equal("plain", Assert.Single(plan.Topics).Name);
        script.Restart([1, 2, 3], node => node.Defaults = Configured("retention.ms=5000"));
        AssertValue(script, Retention, "3600000");
        TopicCatalog topics = script.Cluster.Newest!.Topics;
        Assert.Equal((3_600_000, 7_000), (topics.Find("plain")!.Config.RetentionMs, topics.Find("own")!.Config.RetentionMs));
        Assert.Empty(topics.Find("plain")!.Overrides);

        Change(script, "", Retention);
        AssertValue(script, Retention, "5000");
    }

    [Fact]
    public void NothingIsStoredOrSetBeforeTheUpgradeIsCompleteAndADowngradeKeepsWhatIsStored()
    {
        using var script = StartWith([Forever, Forever, Forever], oldNode: 3);
        Assert.Contains("node 3", Assert.Throws<InvalidOperationException>(() => Change(script, "retention.ms=1h")).Message);
        script.Restart([3], node => node.Reads = ClusterFeature.All);
        script.Script.RunUntil(() => script.Node(1).Broker?.Features.Supports(ClusterFeature.Defaults) == true);
        script.Restart([3], node => node.Reads = ClusterFeature.Baseline);
        script.Script.RunUntil(() => script.Node(1).Broker?.Features.Supports(ClusterFeature.Defaults) == false);
        script.Restart([1], node => node.Defaults = Configured("retention.ms=1000"));
        script.Script.Run(3_000);
        AssertValue(script, Retention, "-1");
        Assert.Contains("node 3", Assert.Throws<InvalidOperationException>(() => Change(script, "retention.ms=1h")).Message);
    }

    [Fact]
    public void ARecoveryKeepsTheValuesAndIgnoresWhatTheSurvivorWasOnceStartedWith()
    {
        using var script = StartWith([Forever, Forever, Forever]);
        Change(script, "retention.bytes=1GiB");
        script.Restart([2], node => node.Defaults = Configured("retention.ms=1000"));
        script.Script.Run(3_000);
        script.Node(2).Defaults = LeftOut;
        script.RecoverOffline(2);
        script.Script.Run(10_000);
        AssertValue(script, Retention, "-1");
        AssertValue(script, "retention.bytes", $"{1L << 30}");
    }

    [Fact]
    public void DefaultsThatWouldHarmTheBrokersOwnTopicsDoNotApplyToThem()
    {
        using var script = Start(3, [1, 2, 3], "retention.ms=-1");
        script.Commit("early", T, 3);
        Change(script, "retention.ms=1 retention.bytes=1 max.message.bytes=70 durability=memory compression.type=gzip segment.ms=1000");
        script.Commit("late", T, 5);
        script.Script.Run(10_000);
        script.Restart([1, 2, 3], _ => { });
        Assert.Equal((3, 5), (script.Committed("early", T), script.Committed("late", T)));
        Assert.All(
            script.Cluster.Newest!.Topics.Topics.Where(topic => topic.IsInternal),
            topic => Assert.Equal(TopicDurability.Fsync, topic.Config.Durability));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("remote.storage.enable=false", false)]
    [InlineData("cleanup.policy=compact", false)]
    [InlineData("durability=memory", false)]
    public void OnlyNewTopicsThatCanBeArchivedGetTheDefaultOfTheArchive(string config, bool isArchived)
    {
        using var archive = new ArchiveScript(nodes: 1);
        archive.Script.Create("earlier");
        Change(new AccidentScript(archive.Script), "remote.storage.enable=true");
        archive.Script.Create("later", 1, ArchiveScript.Pairs(config));
        archive.Script.Request(b => b.Groups.FindCoordinator("g", default));
        string[] archived = [.. archive.Cluster.Newest!.Topics.Topics.Where(topic => topic.Config.IsArchived).Select(topic => topic.Name)];
        Assert.Equal(isArchived ? ["later"] : [], archived);
    }

    [Fact]
    public void BackupsGoOnAndARestoreHasTheDefaultsThoughTheirObjectCannotBeReplaced()
    {
        using var lost = new ArchiveScript(nodes: 1);
        lost.Script.Create("earlier");
        lost.UntilUploaded();
        lost.Store.Refuses = (operation, key) => operation == "put" && key.EndsWith("topic-defaults", StringComparison.Ordinal);
        Change(new AccidentScript(lost.Script), "retention.ms=-1");
        lost.CrashLeader(ArchiveScript.ClusterLog);
        lost.Script.Create("later");
        lost.UntilUploaded();

        using var restored = new ArchiveScript(nodes: 1, lost.Store.Objects, seed: 2);
        Assert.True(restored.Restore(new()).IsOk);
        Assert.Equal("-1", restored.Cluster.Newest!.Topics.Find("later")!.Overrides[Retention]);
    }

    private static DefaultValues Configured(string pairs) =>
        QueueScript.Pairs(pairs).Aggregate(LeftOut, (values, pair) => DefaultKeys.Find(pair.Key)!.Apply(values, pair.Value!).Value);

    /// <summary>Starts a cluster. Unless all nodes are together, the last one is down until the others have registered.</summary>
    private static AccidentScript StartWith(DefaultValues[] defaults, bool isTogether = true, int oldNode = 0)
    {
        var script = new AccidentScript(Script.Start(defaults.Length, isChecked: false, prepare: cluster =>
        {
            foreach (SimNode node in cluster.Nodes)
            {
                node.Defaults = defaults[node.Id.Value - 1];
                node.Reads = node.Id.Value == oldNode ? ClusterFeature.Baseline : ClusterFeature.All;
            }
        }));
        if (!isTogether)
        {
            script.Script.RunUntil(() => script.Cluster.Newest is not null);
            script.Cluster.Nodes[^1].Pause();
            script.Script.Run(5_000);
            script.Cluster.Nodes[^1].Resume();
        }

        script.Script.Run(5_000);
        return script;
    }

    private static EffectiveDefaults Current(AccidentScript script, int node) => script.Node(node).Broker!.Defaults.Current;

    private static void AssertValue(AccidentScript script, string key, string expected)
    {
        script.Script.Run(5_000);
        Assert.All(
            script.Cluster.InService, node => Assert.Equal(expected, DefaultKeys.Find(key)!.Show(Current(script, node.Id.Value).Values)));
    }

    private static DefaultsPlan Change(AccidentScript script, string set, params string[] unset) => script.Script.Request<DefaultsPlan>(
        async broker => await broker.Defaults.Change(
            new DefaultsChange(QueueScript.Pairs(set)!, unset, ValidateOnly: false) { RemovesLeftOutValues = true }, default));
}
