using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

public sealed class MovePlannerTests
{
    private const long Gigabyte = 1L << 30;

    [Theory]
    [InlineData(0)]
    [InlineData(Gigabyte)]
    public void A_fourth_node_gets_a_quarter_of_replicas_and_leaders_and_no_more_is_copied(long bytes)
    {
        ClusterLayout layout = new(Nodes("", "", "", ""), OnFirstThree(12, bytes));

        MovePlan plan = Even(layout);

        Assert.All(plan.Nodes, n => Assert.Equal(new NodeLoad(9, 3, 9 * bytes), n.After));
        Assert.Equal(9, Copies(plan));
    }

    [Fact]
    public void A_new_node_gets_its_share_of_the_coordinators_although_they_are_small()
    {
        LayoutPartition[] offsets = [.. OnFirstThree(48, 0).Select(AsCoordinator)];

        MovePlan plan = Even(new(Nodes("", "", "", ""), [.. OnFirstThree(12, Gigabyte), .. offsets]));

        Assert.Equal(12, plan.Moves.Count(m => m.Partition.Topic == offsets[0].Name.Topic && m.To[0].Value == 4));
    }

    [Fact]
    public void A_plan_with_coordinators_and_drained_nodes_leaves_nothing_for_the_next()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            ClusterLayout drawn = RandomLayout(random, random.Next(3, 8), 40);
            ClusterLayout layout = new(
                [.. drawn.Nodes.Select(n => n with { MayLead = random.Next(5) > 0 })],
                [.. drawn.Partitions.Select(p => random.Next(2) == 0 ? AsCoordinator(p) : p)]);

            Assert.Empty(Even(Apply(layout, MovePlanner.Balance(layout, _ => true, 0))).Moves);
        }
    }

    [Fact]
    public void An_even_cluster_has_no_plan() => Assert.Empty(Even(new(Nodes("", "", ""), OnFirstThree(12, Gigabyte))).Moves);

    [Fact]
    public void One_large_partition_moves_instead_of_many_small_ones()
    {
        LayoutPartition[] partitions = [Partition(0, 20 * Gigabyte, 1), .. Enumerable.Range(1, 20).Select(i => Partition(i, Gigabyte, 1))];

        MovePlan plan = Even(new(Nodes("", ""), partitions));

        Assert.Equal(0, plan.Moves[0].Partition.Partition);
        Assert.InRange(Copies(plan), 1, 3);
    }

    /// <summary>redpanda-data/redpanda#6058: only a quarter moved, where the two nodes of the rack should share its replicas.</summary>
    [Fact]
    public void A_second_node_in_one_of_three_racks_takes_half_of_that_rack()
    {
        MovePlan plan = Even(new(Nodes("a", "b", "c", "a"), OnFirstThree(12, Gigabyte)));

        Assert.Equal([6, 12, 12, 6], plan.Nodes.Select(n => n.After.Replicas));
        Assert.Equal(6, Copies(plan));
    }

    [Fact]
    public void A_new_rack_gets_a_replica_of_every_partition_that_had_two_in_one_rack()
    {
        MovePlan plan = Even(new(Nodes("a", "a", "b", "c"), OnFirstThree(12, Gigabyte)));

        Assert.Equal([6, 6, 12, 12], plan.Nodes.Select(n => n.After.Replicas));
        Assert.Equal(12, Copies(plan));
    }

    [Fact]
    public void One_replica_becomes_three_and_the_leaders_spread()
    {
        ClusterLayout layout = new(Nodes("", "", ""), [.. Enumerable.Range(0, 6).Select(i => Partition(i, Gigabyte, 1))]);

        MovePlan plan = MovePlanner.Describe(layout, MovePlanner.Balance(layout, _ => true, replicas: 3));

        Assert.All(plan.Nodes, n => Assert.Equal(new NodeLoad(6, 2, 6 * Gigabyte), n.After));
    }

    [Fact]
    public void Lowering_the_replication_factor_drops_the_unreachable_node_first_and_copies_nothing()
    {
        ClusterLayout layout = new([.. Nodes("", ""), new LayoutNode(new NodeId(3), "", false, true)], OnFirstThree(6, Gigabyte));

        MovePlan plan = MovePlanner.Describe(layout, MovePlanner.Balance(layout, _ => true, replicas: 2));

        Assert.Equal([6, 6, 0], plan.Nodes.Select(n => n.After.Replicas));
        Assert.Equal(0, Copies(plan));
    }

    [Fact]
    public void An_unreachable_node_gets_no_replica_and_a_draining_node_no_leader()
    {
        LayoutNode[] nodes = [.. Nodes("", ""), new(new NodeId(3), "", true, MayLead: false), new(new NodeId(4), "", false, true)];

        MovePlan plan = Even(new(nodes, OnFirstThree(6, Gigabyte)));

        Assert.Equal([(6, 3), (6, 3), (6, 0), (0, 0)], plan.Nodes.Select(n => (n.After.Replicas, n.After.Leaders)));
    }

    [Fact]
    public void Partitions_that_may_not_move_stay()
    {
        ClusterLayout layout = new(Nodes("", "", "", ""), OnFirstThree(12, Gigabyte));

        Assert.Equal([0, 1], MovePlanner.Balance(layout, p => p.Partition < 2, 0).Select(w => w.Partition.Partition));
    }

    [Fact]
    public void The_replicas_of_a_node_are_spread_over_the_others_and_nothing_else_is_copied()
    {
        ClusterLayout layout = new(Nodes("", "", "", "", ""), OnFirstThree(12, Gigabyte));

        MovePlan plan = MovePlanner.Describe(layout, MovePlanner.Evacuate(layout, new NodeId(3)));

        Assert.Equal([12, 12, 0, 6, 6], plan.Nodes.Select(n => n.After.Replicas));
        Assert.Equal(12, Copies(plan));
    }

    /// <summary>redpanda-data/redpanda#15270: two goals sent a replica back and forth.</summary>
    [Fact]
    public void An_applied_plan_needs_no_second_plan_and_single_steps_converge()
    {
        for (int seed = 0; seed < 100; seed++)
        {
            ClusterLayout layout = RandomLayout(new Random(seed), nodes: 3 + (seed % 6), partitions: 1 + (seed % 40));
            Assert.Empty(Even(Apply(layout, MovePlanner.Balance(layout, _ => true, 0))).Moves);
            for (int steps = 0; MovePlanner.NextStep(layout, _ => true) is { } step; steps++)
            {
                Assert.True(steps < 6 * layout.Partitions.Count, $"seed {seed}: the steps do not end");
                Assert.Equal(step.Nodes.Count, step.Nodes.Distinct().Count());
                layout = Apply(layout, [step]);
            }
        }
    }

    [Fact]
    public void Ten_thousand_partitions_spread_from_three_nodes_over_a_hundred()
    {
        MovePlan plan = Even(new(Nodes([.. Enumerable.Repeat("", 100)]), OnFirstThree(10_000, Gigabyte)));

        Assert.All(plan.Nodes, n => Assert.InRange(n.After.Replicas, 270, 330));
        Assert.All(plan.Nodes, n => Assert.InRange(n.After.Leaders, 90, 110));
    }

    private static MovePlan Even(ClusterLayout layout) => MovePlanner.Describe(layout, MovePlanner.Balance(layout, _ => true, 0));

    private static LayoutPartition AsCoordinator(LayoutPartition partition) =>
        partition with { Name = new TopicPartition(OffsetsTopic.Name, partition.Name.Partition) };

    private static int Copies(MovePlan plan) => plan.Moves.Sum(m => m.To.Except(m.From).Count());

    private static LayoutNode[] Nodes(params string[] racks) =>
        [.. racks.Select((r, i) => new LayoutNode(new NodeId(i + 1), r, true, true))];

    private static LayoutPartition Partition(int index, long bytes, params int[] nodes) =>
        new(new TopicPartition("orders", index), [.. nodes.Select(n => new NodeId(n))], bytes);

    private static LayoutPartition[] OnFirstThree(int count, long bytes) =>
        [.. Enumerable.Range(0, count).Select(i => Partition(i, bytes, 1 + (i % 3), 1 + ((i + 1) % 3), 1 + ((i + 2) % 3)))];

    private static ClusterLayout RandomLayout(Random random, int nodes, int partitions)
    {
        string[] racks = random.Next(3) == 0 ? [""] : ["a", "b", "c"];
        int[] AnyNodes() => [.. Enumerable.Range(1, nodes).OrderBy(_ => random.Next()).Take(random.Next(1, 4))];
        return new(
            Nodes(random.GetItems(racks, nodes)),
            [.. Enumerable.Range(0, partitions).Select(i => Partition(i, 1L << random.Next(20, 34), AnyNodes()))]);
    }

    private static ClusterLayout Apply(ClusterLayout layout, IReadOnlyList<WantedNodes> wanted) => layout with
    {
        Partitions =
        [
            .. layout.Partitions.Select(p => p with { Nodes = wanted.FirstOrDefault(w => w.Partition == p.Name)?.Nodes ?? p.Nodes }),
        ],
    };
}
