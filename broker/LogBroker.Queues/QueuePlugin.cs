namespace LogBroker.Queues;

/// <summary>Attaches queues to the replicas of topics, and coordinators to those of the state topic. Thread-safe.</summary>
public sealed class QueuePlugin : IReplicaPlugin, IDisposable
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
        Gauges = new QueueGauges(Node, Workers);
        Gauges.Observe(metrics.Meter);
    }

    public QueueNode Node { get; }

    internal QueueWorkers Workers { get; }

    public QueueGauges Gauges { get; }

    internal CoordinatorHost<QueueCoordinator> Coordinators { get; }

    /// <summary>The controller creates the state topic with the first queue, so no other node ever requests it.</summary>
    public CoordinatorTopicPlan StateTopic => new(QueueCoordinator.Kind, Node.Settings.Partitions, Node.Settings.SegmentBytes, null);

    public void Attach(PartitionReplica replica)
    {
        Coordinators.Attach(replica);
        if (!replica.Topic.IsInternal)
        {
            replica.Hooks.Add(new ReplicaQueues(Node, replica));
        }
    }

    public void OnTopicsKnown()
    {
        if (_announced != Node.Cluster.Queues)
        {
            _announced = Node.Cluster.Queues;
            ForEachLeader(static _ => { }); // each poll compares its queues with the metadata
            foreach (QueueCoordinator coordinator in Coordinators.All)
            {
                coordinator.RequestSweep();
            }
        }
    }

    /// <summary>Runs an action on the loop of each leader that has or needs queues.</summary>
    internal void ForEachLeader(Action<ReplicaQueues> action)
    {
        QueueCatalog queues = Node.Cluster.Queues;
        foreach (PartitionReplica replica in Node.Cluster.Hosted.Replicas.Where(static replica => replica.View.Serves))
        {
            if (ReplicaQueues.Of(replica) is { } hook && (hook.Partitions.Length > 0 || queues.Reading(replica.Topic.Id).Any()))
            {
                replica.Post(() => action(hook));
            }
        }
    }

    public void Tick()
    {
        Coordinators.Tick();
        Node.Calls.Tick();
    }

    public void Dispose() => Node.Calls.Stop();
}
