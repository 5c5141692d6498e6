using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>Attaches queues to the replicas of topics, and coordinators to those of the state topic. Thread-safe.</summary>
internal sealed class QueuePlugin : IReplicaPlugin, IDisposable
{
    private const long WaitingBytesMax = 64L * 1024 * 1024;

    private QueueCatalog _announced = QueueCatalog.Empty; // guarded by the lock under which metadata is applied

    public QueuePlugin(
        LocalNode self, QueueSettings settings, PeerRouter peers, ClusterMetrics metrics, IBrokerThreads threads, ClusterView cluster)
    {
        Node = new QueueNode(self, settings, cluster, new QueueCalls(self, peers, threads), new QueueCounters(metrics.Meter));
        Workers = new QueueWorkers(self, cluster);
        Coordinators = new CoordinatorHost<QueueCoordinator>(
            self, threads, cluster, QueueCoordinator.Kind, WaitingBytesMax, runtime => new QueueCoordinator(runtime, cluster, settings));
        new QueueGauges(Node, Workers).Observe(metrics.Meter);
    }

    public QueueNode Node { get; }

    public QueueWorkers Workers { get; }

    public CoordinatorHost<QueueCoordinator> Coordinators { get; }

    /// <summary>The controller creates the state topic with the first queue, so no other node ever requests it.</summary>
    public CoordinatorTopicPlan StateTopic => new(QueueCoordinator.Kind, Node.Settings.Partitions, Node.Settings.SegmentBytes, null);

    /// <inheritdoc/>
    public void Attach(PartitionReplica replica)
    {
        Coordinators.Attach(replica);
        if (!replica.Topic.IsInternal)
        {
            replica.Hooks.Add(new ReplicaQueues(Node, replica));
        }
    }

    /// <inheritdoc/>
    public void OnTopicsKnown()
    {
        if (_announced != Node.Cluster.Queues)
        {
            _announced = Node.Cluster.Queues;
            WakePartitions();
            foreach (QueueCoordinator coordinator in Coordinators.All)
            {
                coordinator.RequestSweep();
            }
        }
    }

    /// <summary>Makes the leaders that have or need queues look at the metadata and the clock.</summary>
    public void WakePartitions()
    {
        foreach (PartitionReplica replica in Node.Cluster.Hosted.Replicas.Where(static replica => replica.View.Serves))
        {
            if (ReplicaQueues.Of(replica) is { } hook && (hook.Partitions.Length > 0 || Node.Cluster.Queues.Reading(replica.Topic.Id).Any()))
            {
                replica.Post(() => Array.ForEach(hook.Partitions, static partition => partition.Wake()));
            }
        }
    }

    /// <inheritdoc/>
    public void OnMessage(NodeId from, PluginMessage message)
    {
        if (message is QueueMessage queue)
        {
            Node.Calls.Receive(from, queue.Frame);
        }
    }

    /// <inheritdoc/>
    public void Tick()
    {
        Coordinators.Tick();
        Node.Calls.Expire(stops: false);
    }

    public void Dispose() => Node.Calls.Expire(stops: true);
}
