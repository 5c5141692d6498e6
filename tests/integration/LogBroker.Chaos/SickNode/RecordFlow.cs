using System.Diagnostics;
using LogBroker.Client;

namespace LogBroker.Chaos;

/// <summary>
/// A producer and a consumer group on a topic of their own. Each record holds the time at which it was sent, and the flow keeps the longest
/// time for which a partition delivered nothing new. Thread-safe.
/// </summary>
internal abstract class RecordFlow(ChaosCluster cluster, string topic) : IAsyncDisposable
{
    private const int Partitions = NodeNetwork.NodesCount;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly LoadContext _load = new(cluster, new HistoryRecorder(TimeProvider.System), topic, Partitions);
    private readonly (long SentAt, long ReceivedAt)[] _newest = new (long, long)[Partitions];
    private readonly CancellationTokenSource _stop = new();
    private Task[] _clients = [];
    private TimeSpan _longestPause;

    /// <summary>The longest pause allowed for these clients.</summary>
    public virtual TimeSpan PauseMax => TimeSpan.FromSeconds(10);

    /// <summary>The longest pause of any partition, including one in progress.</summary>
    public TimeSpan LongestPause
    {
        get
        {
            lock (_newest)
            {
                return _newest.Select(n => Stopwatch.GetElapsedTime(n.ReceivedAt)).Append(_longestPause).Max();
            }
        }
    }

    protected ChaosCluster Cluster => _load.Cluster;

    protected string Topic => _load.Topic;

    public async Task StartAsync(TimeSpan deadline)
    {
        await _load.MakeTopicAsync(1024 * 1024, deadline);
        _clients = [Task.Run(() => ProduceAsync(_stop.Token)), Task.Run(() => ConsumeAsync(_stop.Token))];
    }

    /// <summary>Waits until the cluster is healthy, a node leads a partition of this topic, and records flow.</summary>
    public async Task SettleAsync(int node, TimeSpan deadline)
    {
        await using LogBrokerClient client = _load.NewClient("operator");
        await Wait.UntilAsync(() => IsSettledAsync(client, node), deadline, () => $"all are in sync, and node {node} leads in {Topic}");
        if (!await FlowsAsync(deadline))
        {
            throw new TimeoutException($"no records flow through {Topic}, though all nodes are healthy");
        }
    }

    /// <summary>True when every partition has delivered a record that was sent after the call; false at the deadline.</summary>
    public async Task<bool> FlowsAsync(TimeSpan deadline)
    {
        long began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began) < deadline)
        {
            await Task.Delay(Interval); // because it polls
            if (Array.Find(_clients, c => c.IsFaulted) is { } failed)
            {
                throw new InvalidOperationException($"a client of {Topic} failed: {failed.Exception}");
            }

            lock (_newest)
            {
                if (_newest.All(n => n.SentAt > began))
                {
                    return true;
                }
            }
        }

        return false;
    }

    public void ForgetPauses()
    {
        lock (_newest)
        {
            _longestPause = TimeSpan.Zero;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    /// <summary>Sends one record to each partition at a fixed interval.</summary>
    protected static async Task SendAsync(Func<int, long, ValueTask> send, CancellationToken stop)
    {
        for (int turn = 0; ; turn++)
        {
            await send(turn % Partitions, Stopwatch.GetTimestamp());
            await Task.Delay(Interval, stop); // because that sets the rate
        }
    }

    protected abstract Task ProduceAsync(CancellationToken stop);

    protected abstract Task ConsumeAsync(CancellationToken stop);

    protected void OnReceived(int partition, long sentAt)
    {
        lock (_newest)
        {
            if (sentAt > _newest[partition].SentAt)
            {
                _longestPause = LongestPause;
                _newest[partition] = (sentAt, Stopwatch.GetTimestamp());
            }
        }
    }

    private async Task<bool> IsSettledAsync(LogBrokerClient client, int node)
    {
        try
        {
            ClusterStatus[] all = await Task.WhenAll(Cluster.Servers.Split(',').Select(s => client.Cluster.GetStatusAsync(s, default)));
            if (!all.All(s => s is { IsFormed: true, NodeIdsUnheard: [], PartitionsLeaderless: 0, PartitionsUnderReplicated: 0 }))
            {
                return false;
            }

            // A node that was slow to respond when the topics were created may be the preferred leader of no partition.
            PartitionMetadata[] partitions = [.. (await client.Cluster.GetMetadataAsync([Topic])).Topics.SelectMany(t => t.Partitions)];
            if (partitions.Length > 0 && partitions.All(p => p.ReplicaNodeIds[0] != node))
            {
                await client.Cluster.ReassignAsync([new(Topic, node - 1, [.. partitions[0].ReplicaNodeIds.OrderBy(id => id != node)])]);
            }

            return partitions.Any(p => p.LeaderNodeId == node);
        }
        catch (LogBrokerException e) when (e.IsRetriable)
        {
            return false;
        }
    }
}
