using System.Collections.Concurrent;
using LogBroker.Rpc;

namespace LogBroker.Chaos;

/// <summary>Polls every node for partition leaders and records each leader and epoch in the history. Thread-safe.</summary>
internal sealed class LeaderWatch(LoadContext context)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CallTime = TimeSpan.FromMilliseconds(1000);

    private readonly ConcurrentDictionary<(int Partition, int Epoch, int Node), bool> _seen = [];
    private readonly ConcurrentDictionary<int, (int Epoch, int Node)> _latest = [];

    /// <summary>The leader of a partition in the highest epoch observed, or 0 if there was none.</summary>
    public int LeaderOf(int partition) => _latest.GetValueOrDefault(partition).Node;

    /// <summary>The highest epoch observed.</summary>
    public int EpochOf(int partition) => _latest.GetValueOrDefault(partition).Epoch;

    /// <summary>Waits until a leader was observed for each partition. Only then does the next leader count as a change.</summary>
    public Task AllKnownAsync(TimeSpan deadline) =>
        Wait.UntilAsync(() => _latest.Count == context.PartitionsCount, deadline, () => "each partition has had a leader");

    /// <summary>Polls until stopped, including nodes that join later.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var watches = new Dictionary<ChaosNode, Task>();
        while (!stop.IsCancellationRequested)
        {
            foreach (var node in context.Cluster.Nodes.Where(node => !watches.ContainsKey(node)))
            {
                watches[node] = WatchAsync(node, stop);
            }

            await Wait.ForAsync(Pause, CancellationToken.None);
        }

        await Task.WhenAll(watches.Values);
    }

    private async Task WatchAsync(ChaosNode node, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && context.Cluster.Nodes.Contains(node))
        {
            await using var client = new NodeClient(context.Cluster.Network.ClientAddress(node.Id));
            try
            {
                while (!stop.IsCancellationRequested)
                {
                    foreach (var topic in (await client.GetMetadataAsync(CallTime, context.Topic)).Topics)
                    {
                        foreach (var partition in topic.Partitions)
                        {
                            Take(partition.Partition, partition.LeaderEpoch, partition.LeaderNodeId);
                        }
                    }

                    await Wait.ForAsync(Pause, CancellationToken.None);
                }
            }
            catch (RpcException)
            {
                await Wait.ForAsync(Pause, CancellationToken.None);
            }
        }
    }

    private void Take(int partition, int epoch, int leader)
    {
        if (leader == 0 || !_seen.TryAdd((partition, epoch, leader), true))
        {
            return;
        }

        context.Recorder.Mark(History.NoProcess, OpAction.Leader, new PlacedRecord(partition, epoch, new RecordValue(leader, 0)));
        _latest.AddOrUpdate(partition, (epoch, leader), (_, known) => epoch > known.Epoch ? (epoch, leader) : known);
    }
}
