using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>Finds the coordinator of a group on this node, posts requests to it, and awaits the responses. Thread-safe.</summary>
internal sealed class CoordinatorCalls(ReplicaEnvironment env, IBrokerThreads threads, ClusterView cluster)
{
    /// <summary>Finds a group's coordinator, or returns an error if it is not on this node.</summary>
    public BrokerError? Find(string group, out GroupCoordinator coordinator)
    {
        BrokerError? error = FindAny(group, out coordinator);
        return group.Length == 0 ? GroupChecks.GroupId(group) : error;
    }

    /// <summary>As <see cref="Find"/>, also for the empty group id. As in Kafka, that group has offsets and never members.</summary>
    public BrokerError? FindAny(string group, out GroupCoordinator coordinator)
    {
        coordinator = null!;
        if ((GroupChecks.GroupIdLength(group) ?? cluster.NotReady) is { } error)
        {
            return error;
        }

        if (cluster.Hosted.Find(OffsetsTopic.Name) is not { } topic)
        {
            return GroupErrors.NoCoordinatorYet(group);
        }

        HostedPartition partition = topic.Partitions[GroupIds.PartitionOf(group, topic.Partitions.Length)];
        var name = new TopicPartition(OffsetsTopic.Name, partition.Index);
        if (partition.Replica is { Companion: GroupCoordinator found, CorrectedView: null })
        {
            coordinator = found;
            ReplicaView here = partition.Replica.View;
            return here.Serves ? null : coordinator.RefusalNow(group);
        }

        ReplicaView view = partition.Replica?.AdvertisedView ?? partition.Elsewhere?.View
            ?? ReplicaView.Starting with { Detail = partition.Detail };
        return GroupErrors.NotCoordinator(group, name, view, env.ClientAddressOf(view.Leader));
    }

    /// <summary>Posts a request that completes once the coordinator has handled it and its changes are committed.</summary>
    public async Task<T> Call<T>(Action<Action<T>> request, CancellationToken cancellation)
    {
        var answered = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        request(answered.SetResult);
        await threads.Until(answered.Task);
        return await answered.Task.WaitAsync(cancellation);
    }

    /// <summary>Posts a request that may have to wait for requests from other members.</summary>
    public async Task<T> CallAndWait<T>(Action<Action<T>> request, CancellationToken cancellation)
    {
        var answered = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        request(answered.SetResult);
        return await answered.Task.WaitAsync(cancellation);
    }
}
