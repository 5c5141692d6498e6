using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Applies retention to the quarantined replicas that have no leader to follow, where nothing could hold it back (R66 in
/// docs/internals/replication.md). At most one run is in progress.
/// </summary>
/// <param name="parts">The node.</param>
/// <param name="hosting">Closes and opens replicas.</param>
/// <param name="catchUp">Calls back once the node has all metadata that was committed at the call, or with an error.</param>
public sealed class QuarantinedRetention(RepairParts parts, TopicHosting hosting, Action<Action<BrokerError?>> catchUp)
{
    private const string Why = "the replica is damaged";

    private volatile bool _isRunning;

    private LocalNode Self => parts.Env.Self;

    /// <summary>Call it on the tick thread, at each check of retention.</summary>
    public void Check()
    {
        if (!_isRunning && FindDue().Any())
        {
            _isRunning = true;
            catchUp(error => parts.Env.Threads.Start(() => Run(isMetadataCurrent: error is null)));
        }
    }

    private IEnumerable<(PartitionInfo Partition, HostedPartition Hosted)> FindDue() =>
        from topic in parts.Cluster.Hosted.Topics
        from hosted in topic.Partitions
        where hosted.CloseReason is LogDamage
        where Self.IsStandalone || (hosted is HostedPartition.Quarantined && hosted.Leader == NodeId.None)
        where topic.Info is { IsInternal: false, Config: { HasDeletePolicy: true, IsArchived: false } }
        where !parts.Cluster.Queues.Reading(topic.Info.Id).Any()
        select (new PartitionInfo(topic.Info, hosted.Index), hosted);

    private async Task Run(bool isMetadataCurrent)
    {
        try
        {
            foreach ((PartitionInfo partition, HostedPartition hosted) in isMetadataCurrent ? FindDue().ToArray() : [])
            {
                _ = await parts.Files.TryRunAlone(partition.Id, () => Apply(partition, hosted));
            }
        }
        finally
        {
            _isRunning = false;
        }
    }

    private async Task Apply(PartitionInfo partition, HostedPartition hosted)
    {
        var damage = (LogDamage)hosted.CloseReason!;
        try
        {
            // A single node has not closed the replica yet. That stores its checkpoint.
            HostedPartition? closed = hosted is HostedPartition.Open ? await hosting.TryReopen(partition.Id, hosted, Why, damage) : hosted;
            if (closed is HostedPartition.Quarantined
                && await parts.Files.Run(new QuarantinedReplica(partition.Id, closed, Self.MonotonicMs), () => Delete(partition, damage))
                && Self.IsStandalone)
            {
                _ = await hosting.TryReopen(partition.Id, closed, Why, damage: null); // in a cluster, the next repair does that
            }
        }
        catch (Exception e) when (e is OperationCanceledException or DiskException and not DiskFailedException)
        {
            // The next check tries again.
        }
    }

    /// <summary>Frees space, and needs none. True if the damaged segment is gone.</summary>
    private bool Delete(PartitionInfo partition, LogDamage damage)
    {
        ClosedLog log = parts.Logs.Of(partition);
        Offset start = log.RetentionStart(Self.DeletionClockMs, LimitOf(partition));
        if (start <= log.LoadStart() || damage is MissingSegments || parts.Logs.IsRecoveryDue(partition))
        {
            return false;
        }

        log.AdoptStart(start, new StateBatch());
        log.DeleteSegmentsBeforeStart();
        return log.HasDeleted(damage);
    }

    /// <summary>Records go only if they are committed, a producer snapshot covers them, and no transaction is open there.</summary>
    private Offset LimitOf(PartitionInfo partition)
    {
        IStateStore state = parts.Env.Logs.State;
        Offset limit = state.Get(StateKey.Of(partition.Id, StateKind.ProducerSnapshot)) is { } snapshot
            ? Offset.Min(ProducerSnapshot.UpToOf(snapshot), HardStateStore.LoadHighWatermark(state, partition.Id))
            : Offset.Zero;
        if (!TransactionUse.HasBegunIn(state))
        {
            return limit;
        }

        return new StoredTransactionIndex(state, partition.Id).Load() is { } index
            ? Offset.Min(limit, index.Open.Select(open => open.First).FirstOrDefault(index.Covered))
            : Offset.Zero;
    }
}
