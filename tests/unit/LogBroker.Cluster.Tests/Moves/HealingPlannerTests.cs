using LogBroker.Protocol;
using static LogBroker.Cluster.Tests.MetadataScript;

namespace LogBroker.Cluster.Tests;

public sealed class HealingPlannerTests
{
    private const long Bytes = 1_000;

    private readonly MetadataScript _script = new(5);
    private readonly Dictionary<int, long> _spareBytes = [];
    private readonly HashSet<int> _draining = [];
    private MoveProgress? _progress;

    [Fact]
    public void A_few_moves_run_at_a_time_and_spread_over_the_other_nodes()
    {
        _script.Create("t", [.. Enumerable.Repeat<int[]>([5, 1, 2], 20)]);
        HealingPlan first = Heal(5);
        Assert.Equal(HealingPlanner.MovesMax, first.Targets.Count);
        Assert.Empty(Heal(5).Targets);

        do
        {
            _script.EndMoves();
        }
        while (Heal(5).IsInProgress);
        Assert.Equal([10, 10], Partitions("t").CountBy(nodes => nodes).Select(same => same.Value));
        Assert.Equal(["3,1,2", "4,1,2"], Partitions("t").Distinct());
    }

    [Theory]
    [InlineData(MoveState.Waiting)]
    [InlineData(MoveState.Copying)]
    public void Stalled_moves_and_partitions_without_a_leader_hold_up_nothing(MoveState state)
    {
        _script.Create("a-single", [.. Enumerable.Repeat<int[]>([5], 10)]);
        _script.Create("t", [.. Enumerable.Repeat<int[]>([1, 2, 5], 10)]);
        Heal(5);
        _progress = new MoveProgress(state, "it never ends", HealingPlanner.StalledMs, 0, 0, -1);

        HealingPlan plan = Heal(5);

        Assert.Equal(3, plan.Targets.Count);
        Assert.Equal(10, plan.States.Values.Count(each => each == HealingState.NoLeader));
        Assert.DoesNotContain(Partitions("t"), nodes => nodes.Contains('5', StringComparison.Ordinal));
    }

    /// <summary>redpanda-data/redpanda#5839: the planner did not count the moves that it had planned already.</summary>
    [Fact]
    public void Pending_and_planned_copies_count_against_a_nodes_space()
    {
        _script.Create("other", [1]);
        _script.SetTarget("other", 3);
        _script.Create("t", [.. Enumerable.Repeat<int[]>([1, 2, 5], 4)]);
        _spareBytes[3] = (3 * Bytes) + 1;
        _spareBytes[4] = -1;

        HealingPlan plan = Heal(5);

        Assert.Equal(["1,2,3", "1,2,3", "1,2,5", "1,2,5"], Partitions("t"));
        Assert.Equal(2, plan.States.Values.Count(state => state == HealingState.NoSpace));
    }

    [Theory]
    [InlineData(false, "1,2,4")]
    [InlineData(true, "1,2,3")]
    public void A_rack_is_shared_only_if_the_other_has_no_node_that_is_not_drained(bool isDrained, string expected)
    {
        string[] racks = ["a", "b", "a", "c", "c"];
        for (int node = 1; node <= racks.Length; node++)
        {
            _script.Register(node, racks[node - 1]);
        }

        _script.Create("t", [1, 2, 5]);
        _draining.UnionWith(isDrained ? [4] : []);
        Heal(5);
        Assert.Equal([expected], Partitions("t"));
    }

    [Theory]
    [InlineData("1,2,5", "1,4,5", "1,4,5")] // it can finish
    [InlineData("1,2,3", "1,2,5", "1,2,4")] // its new node is dead
    [InlineData("1,2,5", "4,5", "4,3")] // its nodes have no majority
    public void Only_a_move_that_cannot_finish_gets_another_node(string from, string to, string expected)
    {
        _script.Create("t", [.. from.Split(',').Select(int.Parse)]);
        _script.SetTarget("t", [.. to.Split(',').Select(int.Parse)]);
        Heal(5);
        Assert.Equal([expected], Partitions("t"));
    }

    [Fact]
    public void A_move_is_not_sent_back_to_where_it_began()
    {
        _script.Create("t", [1, 2, 3]);
        _script.SetTarget("t", 1, 2, 5);
        Assert.Equal(HealingState.NoNode, Heal(4, 5).States[_script.Partition("t").Id]);
        Assert.Equal(["1,2,5"], Partitions("t"));
    }

    [Fact]
    public void The_controller_stays_the_preferred_leader_of_at_least_three_voters()
    {
        Heal(1);
        _script.EndMoves();
        Assert.Equal("2,3,4", Text(_script.Metadata.Nodes));
        Heal(1, 3);
        _script.EndMoves();
        Assert.Equal("2,4,5", Text(_script.Metadata.Nodes));
        Assert.Empty(Heal(1, 3, 4).Targets);
        Assert.Empty(Heal(1).Targets);
        Heal();
        Assert.Equal("2,4,5,1,3", Text(_script.Metadata.FinalNodes));
    }

    private IEnumerable<string> Partitions(string topic) =>
        PartitionInfo.AllOf(_script.Partition(topic).Topic).Select(partition => Text(partition.FinalNodes));

    /// <summary>Node 2 plans while these nodes are given up, and commits the plan.</summary>
    private HealingPlan Heal(params int[] dead)
    {
        _script.Unreachable.Clear();
        _script.Unreachable.UnionWith(dead);
        ClusterMap map = _script.Map;
        map = map with { Nodes = [.. map.Nodes.Select(n => n with { IsDraining = _draining.Contains(n.Node.Value) })] };
        IEnumerable<PartitionInfo> led = map.Partitions.Where(p => 2 * p.Nodes.Count(n => dead.Contains(n.Value)) < p.Nodes.Count);
        var loads = new LoadResponses(led.ToDictionary(p => p.Id, p => new PartitionLoad(p.Id, Bytes, false, _progress)), []);
        foreach (MapNode node in map.Nodes)
        {
            loads.SpareBytes[node.Node] = _spareBytes.GetValueOrDefault(node.Node.Value, 1_000 * Bytes);
        }

        HealingPlan plan = HealingPlanner.Plan(new HealingView(map, new NodeId(2), Nodes(dead).ToHashSet()), loads, _ => Bytes, [], true);
        _script.Commit(new MoveDecision([], plan.Targets));
        return plan;
    }
}
