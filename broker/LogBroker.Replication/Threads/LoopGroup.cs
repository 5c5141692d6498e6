using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// The loops for a share of the partitions. Large appends and maintenance each have their own, so that small writes wait neither while
/// megabytes are copied nor while retention syncs. A <see cref="ReplicaScheduler"/> lets only one thread poll at a time. A loop gets its
/// thread with its first replica, large append or maintenance. Thread-safe.
/// </summary>
internal sealed class LoopGroup(int number, IFatalFailure fatal, InlinePolls inlinePolls) : IPartitionScheduler, IDisposable
{
    private readonly PartitionLoop _small = new($"partitions-{number}", fatal, inlinePolls);
    private readonly PartitionLoop _bulk = new($"bulk-appends-{number}", fatal, inlinePolls: null);
    private readonly MaintenanceLoop _maintenance = new($"maintenance-{number}", fatal);

    public IEnumerable<IWorker> Loops => [_small, _bulk, _maintenance];

    public void Schedule(ReplicaScheduler replica) => (replica.IsBulk ? _bulk : _small).Schedule(replica);

    public void PostMaintenance(ReplicaScheduler replica, Action action) => _maintenance.Post(replica, action);

    public void StartSmallLoop() => _small.Start();

    public void StartBulkLoop() => _bulk.Start();

    public void Dispose()
    {
        _maintenance.Dispose();
        _small.Dispose();
        _bulk.Dispose();
    }
}
