using LogBroker.Client;

namespace LogBroker.Chaos;

/// <summary>Alternately kills or isolates one node, at a seeded random time. One fault at a time.</summary>
internal sealed class OneNodeFaults(LoadContext context, ClusterOperator op, MembershipTally tally, Random random, Action<string> note)
{
    private const int DelayMsMax = 1200;
    private const int HoldMsMax = 1000;

    private bool _isKillsTurn = random.Next(2) == 0;

    private ChaosCluster Cluster => context.Cluster;

    /// <summary>Makes a change while a node fails; returns when both are over.</summary>
    public async Task DuringAsync(Func<Task> change)
    {
        var nodes = Cluster.Nodes;
        int node = nodes[random.Next(nodes.Count)].Id;
        var delay = TimeSpan.FromMilliseconds(random.Next(DelayMsMax));
        var hold = TimeSpan.FromMilliseconds(random.Next(HoldMsMax));
        bool isLate = random.Next(2) == 0;
        _isKillsTurn = !_isKillsTurn;
        await Task.WhenAll(StrikeAsync(), change());

        async Task StrikeAsync()
        {
            await Wait.ForAsync(delay);
            await (_isKillsTurn ? KillAsync(node, hold) : CutAsync(node, hold, isLate));
        }
    }

    private async Task KillAsync(int node, TimeSpan hold)
    {
        note($"kill -9 of node {node}");
        await Cluster.KillAsync(node);
        await Wait.ForAsync(hold);
        note($"node {node} starts again");
        try
        {
            await Cluster.StartAsync(node);
            tally.Count(MembershipTally.Kills);
        }
        catch (InvalidOperationException) when (Cluster.Node(node).IsLeaving)
        {
            // It was removed meanwhile.
        }
    }

    // The isolation lasts until the node has detected it, which proves that it took effect.
    private async Task CutAsync(int node, TimeSpan hold, bool isLate)
    {
        note($"node {node} is cut off");
        await Cluster.Network.IsolateAsync(node);
        try
        {
            await Wait.UntilAsync(() => IsAloneAsync(node), ClusterOperator.Deadline, () => $"node {node} hears nobody");
            await Wait.ForAsync(hold);
            tally.Count(MembershipTally.Cuts);
        }
        finally
        {
            note($"node {node} is connected again; what waited {(isLate ? "comes late" : "is lost")}");
            await Cluster.Network.HealAsync(isLate);
        }
    }

    private Task<bool> IsAloneAsync(int node) => op.CallAsync($"list the nodes at node {node}", async admin =>
        !Cluster.Node(node).IsUp
        || (await admin.ListNodesAsync(Cluster.Network.ClientAddress(node))).Nodes
            .All(other => other.NodeId == node || other.State != NodeState.Heard));
}
