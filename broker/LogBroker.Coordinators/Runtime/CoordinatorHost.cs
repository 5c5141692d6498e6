using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Attaches a coordinator to each local replica of one topic, drives their timers, and routes requests to them. An entity is a group or a
/// transactional id. Thread-safe: a coordinator's state belongs to its partition's loop, so this class only posts to that loop.
/// </summary>
public sealed class CoordinatorHost<T>(
    LocalNode self,
    IBrokerThreads threads,
    ClusterView cluster,
    CoordinatorKind kind,
    long waitingBytesMax,
    Func<CoordinatorRuntime, T> create) : IReplicaPlugin
    where T : class, ICoordinator
{
    private const int RefreshMs = 1_000;

    private long _refreshedMs; // owned by the tick thread

    /// <summary>All coordinators, including those that are unloaded because another node leads their partition.</summary>
    public IEnumerable<T> All => Partitions.Select(p => RuntimeOf(p)?.Coordinator).OfType<T>();

    private HostedPartition[] Partitions => cluster.Hosted.Find(kind.Topic)?.Partitions ?? [];

    public void Attach(PartitionReplica replica)
    {
        if (replica.Topic.Name == kind.Topic)
        {
            replica.Hooks.Add(new CoordinatorRuntime(replica, kind, waitingBytesMax, create));
        }
    }

    public void Tick()
    {
        long nowMs = self.MonotonicMs;
        bool refreshes = nowMs - _refreshedMs >= RefreshMs;
        if (refreshes)
        {
            _refreshedMs = nowMs;
        }

        foreach (HostedPartition partition in Partitions)
        {
            CoordinatorRuntime? runtime = RuntimeOf(partition);
            if (refreshes && runtime is { NeedsRefresh: true })
            {
                runtime.Post(runtime.Refresh);
            }
            else if (nowMs >= runtime?.WakeAtMs)
            {
                runtime.Replica.Schedule();
            }
        }
    }

    /// <summary>Finds an entity's coordinator, or returns an error if it is not on this node.</summary>
    public BrokerError? Find(string id, out T coordinator)
    {
        coordinator = null!;
        if (cluster.NotReady is { } error)
        {
            return error;
        }

        if (Partitions is not [_, ..] partitions)
        {
            return kind.NoCoordinatorYet(id);
        }

        HostedPartition partition = partitions[CoordinatorKeys.PartitionOf(id, partitions.Length)];
        if (RuntimeOf(partition) is { Replica.CorrectedView: null } runtime)
        {
            coordinator = (T)runtime.Coordinator;
            return runtime.Replica.View.Serves ? null : runtime.Redirect(id);
        }

        ReplicaView view = CoordinatorTopic.ViewOf(partition);
        return kind.NotCoordinator(id, new TopicPartition(kind.Topic, partition.Index), view, cluster.ClientAddressOf(view.Leader));
    }

    /// <summary>Posts a request that completes once the coordinator has handled it and its changes are committed.</summary>
    internal async Task<TResult> Call<TResult>(Action<Action<TResult>> request, CancellationToken cancellation)
    {
        var response = new TaskCompletionSource<TResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        request(response.SetResult);
        await threads.Until(response.Task);
        return await response.Task.WaitAsync(cancellation);
    }

    /// <summary>Posts a request that may have to wait for requests from other members.</summary>
    internal async Task<TResult> CallAndWait<TResult>(Action<Action<TResult>> request, CancellationToken cancellation)
    {
        var response = new TaskCompletionSource<TResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        request(response.SetResult);
        return await response.Task.WaitAsync(cancellation);
    }

    private static CoordinatorRuntime? RuntimeOf(HostedPartition partition) => partition.Replica?.Hooks.Find<CoordinatorRuntime>();
}
