using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>Watches the archive's status, and sets other histories aside as <c>archive resolve</c> does. Not thread-safe.</summary>
internal sealed class ArchiveOperator(Clients clients)
{
    private const int WaitLimitMs = 90_000;
    private const int PollMs = 200;

    /// <summary>The ids of the clusters that hold what was set aside.</summary>
    public List<string> KeptIds { get; } = [];

    public IEnumerable<PartitionArchive> Status =>
        clients.Cluster.InService.SelectMany(node => node.Broker?.Archive.Status().Partitions ?? []);

    /// <summary>Waits until all records are uploaded and no partition reports a problem.</summary>
    /// <param name="ruleForOtherHistory">The rule by which a partition's log may have lost what the store has, or null.</param>
    public async Task AwaitUploads(Func<TopicPartition, SimLossRule?> ruleForOtherHistory)
    {
        for (int ms = 0; Status.FirstOrDefault(IsBehind) is { } behind; ms += PollMs)
        {
            if (ms >= WaitLimitMs)
            {
                throw new SimViolation("ArchiveConverges", $"long after all was healed, {behind}");
            }

            var contradicted = new List<TopicPartition>();
            foreach (TopicPartition partition in Status.Where(p => p.HasOtherHistory).Select(p => new TopicPartition(p.Topic, p.Partition)))
            {
                if (ruleForOtherHistory(partition) is { } rule)
                {
                    clients.Cluster.AllowedLosses.Allow(rule, partition, "the store has another history, which is set aside");
                    contradicted.Add(partition);
                }
            }

            if (contradicted.Count > 0)
            {
                await Resolve(contradicted);
            }

            await clients.Sleep(PollMs);
        }
    }

    public static bool IsBehind(PartitionArchive status) =>
        status.Problem.Length > 0 || !status.IsListed || Math.Max(status.ArchivedEndOffset, status.StartOffset) < status.HighWatermark;

    private async Task Resolve(List<TopicPartition> partitions)
    {
        string id = new Guid(clients.Random.Next(), 1, 1, new byte[8]).ToString("N");
        KeptIds.Add(id);
        await SetAside(new SetAsideHistoryRequest { KeptClusterId = id, CopiesMetadata = true });
        foreach (TopicPartition partition in partitions.OrderBy(partition => partition.Topic == SimCluster.MetadataTopic))
        {
            await SetAside(new SetAsideHistoryRequest { KeptClusterId = id, Topic = partition.Topic, Partition = partition.Partition });
        }
    }

    /// <summary>A request may take longer than the other clients wait, so it is made in the node's process.</summary>
    private async Task SetAside(SetAsideHistoryRequest request)
    {
        Result<SetAsideHistoryResponse>? response = null;
        for (int ms = 0; response is not { IsOk: true, Value.ObjectsLeft: 0 }; ms += PollMs)
        {
            if (ms >= WaitLimitMs)
            {
                throw new SimViolation("ArchiveConverges", $"{request} does not succeed: {response?.Error}");
            }

            bool isPending = true;
            SimNode node = clients.Cluster.Node(clients.Next(response?.Error));
            node.Call(async broker =>
            {
                response = await broker.Archive.SetAsideHistory(request, CancellationToken.None);
                isPending = false;
            });
            do
            {
                await clients.Sleep(PollMs);
            }
            while (isPending && node.State == SimNodeState.Up);
        }
    }
}
