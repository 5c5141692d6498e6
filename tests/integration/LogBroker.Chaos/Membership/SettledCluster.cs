using System.Globalization;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Chaos;

/// <summary>Checks the final state: the nodes agree, every replica is in sync, and no node keeps stray partition files.</summary>
internal sealed class SettledCluster(LoadContext context, ClusterOperator op)
{
    /// <summary>Waits for that state and returns the placement.</summary>
    /// <exception cref="TimeoutException">It was not reached; the message says what is wrong.</exception>
    public async Task<Placement> WaitAsync()
    {
        await op.RestAsync();
        var placement = await op.PlacementAsync();
        string[] wrong = [];
        await Wait.UntilAsync(
            async () => (wrong = await op.CallAsync("list the partitions", admin => WrongAsync(admin, placement))).Length == 0,
            ClusterOperator.Deadline,
            () => $"the cluster has settled; {string.Join("; ", wrong.Take(10))}");
        return placement;
    }

    /// <summary>The partitions that have a directory in a data directory, except the metadata log.</summary>
    private static HashSet<TopicPartition> PartitionsIn(string dataDirectory) =>
    [
        .. from topic in new DirectoryInfo(Path.Combine(dataDirectory, "topics")).GetDirectories()
           let name = topic.Name.Split('~')[0]
           where name != Placement.MetadataTopic
           from partition in topic.GetDirectories()
           select new TopicPartition(name, int.TryParse(partition.Name, CultureInfo.InvariantCulture, out int number) ? number : -1),
    ];

    private async Task<string[]> WrongAsync(ClusterAdmin admin, Placement placement)
    {
        var wrong = new List<string>();
        int[] running = [.. context.Cluster.Nodes.Select(node => node.Id)];
        var whole = new HashSet<TopicPartition>();
        foreach (int node in running)
        {
            string server = context.Cluster.Network.ClientAddress(node);
            var own = await ClusterOperator.PlacementAsync(admin, server);
            if (!own.Nodes.SequenceEqual(running))
            {
                wrong.Add($"node {node} says that the nodes are {string.Join(',', own.Nodes)}");
            }

            wrong.AddRange(own.MovedSince(placement).Select(p => $"node {node} has another placement of {p} than the controller"));
            wrong.AddRange(WrongFiles(node, placement));
            whole.UnionWith((await admin.ListPartitionsAsync(server: server))
                .Where(p => p.Replicas.Count(replica => replica.IsInSync) >= Math.Max(PartitionChanges.Replicas, p.ReplicaNodeIds.Count))
                .Select(p => new TopicPartition(p.Topic, p.Partition)));
        }

        return [.. wrong, .. placement.Partitions.Keys.Except(whole).Select(p => $"no leader says that {p} has all its replicas in sync")];
    }

    private string[] WrongFiles(int node, Placement placement)
    {
        try
        {
            var found = PartitionsIn(context.Cluster.Disks.DataDirectory(node));
            return
            [
                .. found.Except(placement.On(node)).Select(p => $"node {node} has files of {p}, which is not its own"),
                .. placement.On(node).Except(found).Select(p => $"node {node} has no files of {p}"),
            ];
        }
        catch (DirectoryNotFoundException e)
        {
            return [$"node {node}: {e.Message}"];
        }
    }
}
