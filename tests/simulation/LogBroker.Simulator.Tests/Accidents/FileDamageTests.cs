using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.PopulatedCluster;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// Damages each kind of file in each way, with and without the state store, after Ganesan et al., "Redundancy Does Not Imply Fault
/// Tolerance" (FAST 2017). Lower efforts take a sample of the table.
/// </summary>
[Trait("Category", TestTraits.Damages)]
[Guarantee("Only a rule or a command deletes records")]
public sealed class FileDamageTests
{
    private static readonly Lazy<PopulatedCluster> Replicated = new(() => new PopulatedCluster(nodes: 3, replicas: 3));
    private static readonly Lazy<PopulatedCluster> OneReplica = new(() => new PopulatedCluster(nodes: 3, replicas: 1));
    private static readonly Lazy<PopulatedCluster> OneNode = new(() => new PopulatedCluster(nodes: 1, replicas: 1));

    /// <summary>Events that report damage: a quarantine, a truncation, a damaged journal, missing first segments.</summary>
    private static readonly int[] DamageEvents = [2000, 2001, 2002, 2008, 2009];

    public static MatrixTheoryData<Harm, string> OnOneNode => new(Enum.GetValues<Harm>(), ["leader", "follower", "stopped cleanly"]);

    public static MatrixTheoryData<Harm, string> OnAllCopies => new(Enum.GetValues<Harm>(), ["all three", "only replica", "single node"]);

    [Theory]
    [MemberData(nameof(OnOneNode))]
    public void DamageOnOneOfThreeNodesLosesNothing(Harm harm, string role) => Each(harm, role, damage =>
    {
        PopulatedCluster data = Replicated.Value;
        int victim = role == "leader" ? 1 : 3;
        using AccidentScript script = role == "stopped cleanly"
            ? DamageAfterCleanStop(data, damage, victim)
            : data.Start(cluster => damage.Apply(cluster.Nodes[victim - 1], data.Older[victim - 1]));
        AssertHasEverything(script, data);
        RestartIfUnreadable(script, damage, [victim]);
        if (script.Node(victim).Refusal is { } refusal)
        {
            Assert.Equal("meta.json", damage.File);
            Assert.Matches("meta.json.*(backup|empty directory)", refusal.Message);
            return;
        }

        // Reads check the node's records only while it leads. A read may find damage that startup did not, so it leads twice.
        for (int turn = 0; turn < 2; turn++)
        {
            foreach (TopicInfo topic in script.Node(2).Broker!.Topics.Topics)
            {
                var partition = new TopicPartition(topic.Name, 0);
                script.Script.RunUntil(() => script.IsInSync(partition, 1, 2, 3));
                script.Script.Request(b => b.TransferLeader(partition, new NodeId(victim), default));
            }

            AssertHasEverything(script, data);
        }
    });

    [Theory]
    [MemberData(nameof(OnAllCopies))]
    public void DamageOnAllReplicasDestroysNoIntactRecordAndAnyLossIsReported(Harm harm, string copies) => Each(harm, copies, damage =>
    {
        (PopulatedCluster data, int[] victims) = copies switch
        {
            "all three" => (Replicated.Value, new[] { 1, 2, 3 }),
            "only replica" => (OneReplica.Value, [1]),
            _ => (OneNode.Value, [1]),
        };
        Dictionary<string, HashSet<byte[]>> intact = [];
        using AccidentScript script = data.Start(cluster =>
        {
            foreach (int victim in victims)
            {
                damage.Apply(cluster.Nodes[victim - 1], data.Older[victim - 1]);
            }

            intact[Orders.Topic] = SimFiles.ValuesOn(cluster.Nodes, Orders.Topic, data.Values);
            intact[Table.Topic] = SimFiles.ValuesOn(cluster.Nodes, Table.Topic, data.Values.TakeLast(data.Newest.Count));
        });
        script.Script.Run(3_000);
        RestartIfUnreadable(script, damage, victims);

        List<RecordId>? orders = ReadAfterRemedy(script, Orders, victims);
        List<RecordId>? table = ReadAfterRemedy(script, Table, victims);
        Assert.All(intact, of => Assert.Equal(of.Value.Count, SimFiles.ValuesOn(script.Cluster.Nodes, of.Key, of.Value).Count));
        Assert.Empty((orders ?? []).Except(data.Records));
        bool hasAll = orders?.SequenceEqual(data.Records) == true && table is not null && NewestOf(table).SequenceEqual(data.Newest);
        if (damage is { Harm: Harm.Unreadable, LosesState: false })
        {
            Assert.True(hasAll, "a passing error has changed something");
        }

        // A node that has lost its state, or whose state is older, can only report that it no longer knows where its logs ended.
        int[] reports = [.. DamageEvents, 3001, 3033];
        Assert.True(
            hasAll || victims.Select(script.Node).Any(node => node.Refusal is not null || node.Warnings.Overlaps(reports)),
            $"the loss is not reported; the events are {string.Join(' ', script.Node(1).Warnings)}");
    });

    private static void Each(Harm harm, string where, Action<FileDamage> check)
    {
        int stride = TestEffort.Stride(5);
        var failures = new List<string>();
        foreach (FileDamage damage in FileDamage.Of(harm).Where((_, index) => (index + ((int)harm * 3) + where.Length) % stride == 0))
        {
            if (Record.Exception(() => check(damage)) is { } failure)
            {
                failures.Add($"{damage}: {failure}");
            }
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }

    /// <summary>After a clean shutdown there is no journal, and the next start trusts even the last segments.</summary>
    private static AccidentScript DamageAfterCleanStop(PopulatedCluster data, FileDamage damage, int victim)
    {
        AccidentScript script = data.Start(_ => { });
        script.Script.Run(2_000);
        SimNode node = script.Node(victim);
        node.Stop();
        script.Script.RunUntil(() => node.State == SimNodeState.Down);
        bool isOfJournal = damage.File.StartsWith("journal", StringComparison.Ordinal);
        (isOfJournal ? damage with { File = "clean-shutdown" } : damage).Apply(node, data.Older[victim - 1]);
        node.Start();
        return script;
    }

    private static void RestartIfUnreadable(AccidentScript script, FileDamage damage, int[] victims)
    {
        if (damage.Harm == Harm.Unreadable)
        {
            script.Restart(victims, node => node.Disk.Fault = null);
            script.Script.Run(3_000);
        }
    }

    private static void AssertHasEverything(AccidentScript script, PopulatedCluster data)
    {
        Assert.Equal(data.Records, script.ReadAll(Orders));
        Assert.Equal(data.Newest, NewestOf(script.ReadAll(Table)));
        Assert.Equal(GroupOffset, script.Committed(Group, Orders));
        Assert.Empty(script.DrainQueue(Queue));
    }

    /// <summary>Reads the partition, after recovering it if necessary. Returns null if the repair requires stopping the nodes.</summary>
    private static List<RecordId>? ReadAfterRemedy(AccidentScript script, TopicPartition partition, int[] victims)
    {
        if (victims.Any(node => script.Hosted(node, partition) is null) || !script.Cluster.Nodes.Any(n => n.Broker!.Cluster.IsController))
        {
            return null;
        }

        script.FindDamage(partition, victims);
        if (!script.Cluster.IsStandalone)
        {
            script.Recover(partition);
            script.Script.RunUntil(() => script.IsInSync(partition, victims));
        }

        return script.Hosted(1, partition)!.State == PartitionState.Online ? script.ReadAll(partition) : null;
    }
}
