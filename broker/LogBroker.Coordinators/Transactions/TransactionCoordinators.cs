using System.Diagnostics.Metrics;

namespace LogBroker.Coordinators;

/// <summary>The transaction coordinators of this node, and their gauges. Thread-safe.</summary>
public sealed class TransactionCoordinators : IReplicaPlugin
{
    private const long WaitingBytesMax = 64L * 1024 * 1024;

    private readonly ClusterView _cluster;
    private readonly TransactionParticipants _participants;

    public TransactionCoordinators(
        LocalNode self, TransactionSettings settings, Meter meter, IBrokerThreads threads, ClusterView cluster,
        TransactionParticipants participants)
    {
        _cluster = cluster;
        _participants = participants;
        var metrics = new TransactionMetrics(meter);
        Host = new CoordinatorHost<TransactionCoordinator>(
            self, threads, cluster, TransactionsTopic.Kind, WaitingBytesMax,
            runtime => new TransactionCoordinator(self, settings, runtime, cluster, participants.Router, metrics));
        meter.CreateObservableGauge(
            "logbroker_transactions_open", () => (long)Host.All.Sum(static c => c.OpenStartTimesMs.Length), null,
            "Open transactions that this node coordinates.");
        meter.CreateObservableGauge(
            "logbroker_transaction_oldest_seconds",
            () => Host.All.SelectMany(static c => c.OpenStartTimesMs).Select(startMs => (self.WallClockMs - startMs) / 1000)
                .Append(0).Max(),
            "s",
            "Age of the oldest open transaction that this node coordinates; 0 without one.");
    }

    public CoordinatorHost<TransactionCoordinator> Host { get; }

    public void Attach(PartitionReplica replica) => Host.Attach(replica);

    /// <summary>
    /// Raises the data directory's format version once the cluster has transactions. If the disk is full, that is left to the first
    /// transactional batch.
    /// </summary>
    public void OnTopicsKnown()
    {
        if (_cluster.Hosted.Find(TransactionsTopic.Name) is not null)
        {
            _participants.TryRaiseFormat();
        }
    }

    public void Tick() => Host.Tick();
}
