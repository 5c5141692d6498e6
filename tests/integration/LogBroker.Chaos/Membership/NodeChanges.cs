namespace LogBroker.Chaos;

/// <summary>Adds, replaces and removes nodes, and checks what became of their replicas. One change at a time.</summary>
internal sealed class NodeChanges(
    LoadContext context, ClusterOperator op, OneNodeFaults faults, MembershipTally tally, Random random, Action<string> note)
{
    private readonly List<int> _freeIds = [];
    private int _lastId = NodeNetwork.NodesCount;

    private ChaosCluster Cluster => context.Cluster;

    public async Task AddAsync()
    {
        await faults.DuringAsync(JoinAsync);
        tally.Count(MembershipTally.Added);
    }

    /// <summary>Destroys the oldest node and replaces it with a new one. No other fault is injected meanwhile.</summary>
    public async Task ReplaceDeadAsync()
    {
        var before = await op.PlacementAsync();
        int old = before.Nodes[0];
        note($"the machine of node {old} is destroyed");
        await Cluster.ScrapAsync(old);
        int by = await JoinAsync();
        await ReplaceAsync(old, by);
        await CheckReplacedAsync(before, old, by);
    }

    public async Task ReplaceLivingAsync()
    {
        var before = await op.PlacementAsync();
        int old = before.Nodes[0];
        int by = await JoinAsync();
        Cluster.Node(old).IsLeaving = true;
        await faults.DuringAsync(() => ReplaceAsync(old, by));
        await CheckReplacedAsync(before, old, by);
        await Cluster.ScrapAsync(old);
    }

    public async Task RemoveAsync()
    {
        var before = await op.PlacementAsync();
        int node = before.Nodes[random.Next(before.Nodes.Count)];
        Cluster.Node(node).IsLeaving = true;
        await faults.DuringAsync(() => OrderAsync($"remove-node {node} --move", admin => admin.RemoveNodeAsync(node, moveReplicas: true)));
        var after = await GoneAsync(node);
        foreach (var partition in before.On(node).Where(p => after.Partitions[p].Count != before.Partitions[p].Count))
        {
            context.AddProblem($"{partition} is on {string.Join(',', after.Partitions[partition])} after the removal of node {node}");
        }

        await Cluster.ScrapAsync(node);
        tally.Count(MembershipTally.Removed);
    }

    /// <summary>Admits and starts a node, sometimes reusing the id of a removed one.</summary>
    private async Task<int> JoinAsync()
    {
        int id = _freeIds.Count > 0 && random.Next(4) == 0 ? _freeIds[random.Next(_freeIds.Count)] : ++_lastId;
        _freeIds.Remove(id);
        var members = Cluster.Nodes;
        int through = members[random.Next(members.Count)].Id;
        string address = Cluster.Network.PeerAddress(through, id);
        note($"node {id} joins through node {through}");
        await OrderAsync($"add-node {id} {address}", admin => admin.AddNodeAsync(id, address));
        await Cluster.JoinAsync(id, through);
        await Wait.UntilAsync(
            () => op.CallAsync("list the nodes", async admin =>
                (await admin.ListNodesAsync()).Nodes.Any(node => node.NodeId == id && node.Address.Length > 0)),
            ClusterOperator.Deadline,
            () => $"node {id} has registered");
        return id;
    }

    private Task ReplaceAsync(int old, int by) => OrderAsync($"replace-node {old} {by}", admin => admin.ReplaceNodeAsync(old, by));

    private async Task CheckReplacedAsync(Placement before, int old, int by)
    {
        var after = await GoneAsync(old);
        foreach (var partition in before.On(old))
        {
            if (!after.Partitions[partition].SequenceEqual(before.Partitions[partition].Select(node => node == old ? by : node)))
            {
                context.AddProblem($"{partition} was on {string.Join(',', before.Partitions[partition])} and is on "
                    + $"{string.Join(',', after.Partitions[partition])} after node {by} has replaced node {old}");
            }
        }

        tally.Count(MembershipTally.Replaced);
    }

    /// <summary>Waits for all reassignments to complete, then checks that the node is gone from the metadata.</summary>
    private async Task<Placement> GoneAsync(int node)
    {
        await op.RestAsync();
        var after = await op.PlacementAsync();
        if (after.Nodes.Contains(node) || after.Partitions.Values.Any(nodes => nodes.Contains(node)))
        {
            context.AddProblem($"all moves have ended, and node {node} is still a member or has replicas");
        }

        _freeIds.Add(node);
        return after;
    }

    private Task OrderAsync(string command, Func<Client.ClusterAdmin, Task> call)
    {
        note(command);
        return op.OrderAsync(command, call);
    }
}
