using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Checks the invariants of docs/internals/transactions.md against the producers' requests and responses. <see cref="SimPartition"/> checks
/// those about readers. Not thread-safe.
/// </summary>
internal sealed class TransactionChecks
{
    private static readonly long ProbeTicks = SimScheduler.Ms(25);
    private static readonly long StopTicksMax = SimScheduler.Ms(60_000);
    private static readonly long HangTicksMax = SimScheduler.Ms(TransactionMix.TimeoutMsMax + 10_000);

    private readonly SimCluster _cluster;
    private readonly Dictionary<string, long> _finalOffsets = [];
    private readonly Dictionary<PartitionId, (Epoch Epoch, Offset Offset)> _listed = [];

    public TransactionChecks(SimCluster cluster)
    {
        _cluster = cluster;
        Probe();
    }

    public List<SimTransaction> All { get; } = [];

    private IEnumerable<(SimPartition Partition, SimReplica Replica)> Replicas =>
        from partition in _cluster.Checks.Partitions
        where !partition.IsDeleted && !partition.Name.Topic.StartsWith("__", StringComparison.Ordinal)
        from node in _cluster.InService
        let replica = _cluster.Checks.Find(node.Id, partition.Id)
        where replica is { Live: not null, IsExempt: false }
        select (partition, replica);

    public SimTransaction Begin(string id, ProducerIdentity producer, long firstInput)
    {
        All.Add(new SimTransaction(id, producer, firstInput));
        return All[^1];
    }

    public void OnAcknowledged(SimTransaction transaction, SimTransactionalBatch batch)
    {
        batch.IsAcknowledged = true;
        PartitionId written = _cluster.Checks.Find(batch.Partition)!.Id;
        SimPartition log = _cluster.Checks.Find(
            new TopicPartition(TransactionsTopic.Name, TransactionsTopic.PartitionOf(transaction.Producer.Id)))!;
        bool isEnlisted = log.Fold.History(TransactionRecord.Key(transaction.Id)).Reverse()
            .Any(record => TransactionRecord.Read(record.Value!) is { } state && state.Identity == transaction.Producer
                && state.OpenPartitions.Contains(written));
        Require(isEnlisted, "AckedIsEnlisted", $"no committed record has {batch.Partition} in {transaction}");
    }

    /// <summary>A refused commit proves an abort, unless a later transaction has replaced the coordinator's memory of this one.</summary>
    public void OnEnded(SimTransaction transaction, bool isOk)
    {
        bool IsLater(SimTransaction other) => other.Id == transaction.Id && other.Producer.Epoch > transaction.Producer.Epoch;
        transaction.IsCommitted = isOk ? transaction.RequestedCommit : All.Exists(IsLater) ? null : false;
    }

    /// <summary>Returns the check for when InitProducerId has succeeded.</summary>
    public Action BeforeInit(string id)
    {
        SimTransactionalBatch[] open =
            [.. All.Where(t => t.Id == id).SelectMany(t => t.Batches).Where(b => b.IsAcknowledged && Commits(b) is null)];
        return () => Array.ForEach(open, b => Require(Commits(b) is not null, "InitSettles", $"{id} began again, and {b} has no marker"));
    }

    public void OnFinalOffset(string id, long offset) => _finalOffsets[id] = offset;

    /// <summary>Once the producers have stopped, every transaction must end on every replica.</summary>
    public void RequireNothingHangs(Func<bool> haveStopped)
    {
        if (!TryRunUntil(haveStopped, StopTicksMax))
        {
            return; // the caller reports the producer's last error
        }

        (SimPartition Partition, SimReplica Replica) FirstOpen() => Replicas.FirstOrDefault(r => r.Partition.FirstOpen is not null
            || (r.Replica.Serves && r.Replica.Live!.Context.LastStableOffset < r.Replica.HighWatermark
                && PartitionTransactions.Of(r.Replica.Live)!.Open.Count > 0));
        TryRunUntil(() => FirstOpen().Partition is null, HangTicksMax);
        (SimPartition? partition, SimReplica? replica) = FirstOpen();
        Require(partition is null, "NothingHangs", $"{partition?.Name} is open at {partition?.FirstOpen} on node {replica?.Node}");
    }

    /// <summary>The final checks, when all transactions have ended.</summary>
    public void RequireOutcomes()
    {
        foreach (SimTransaction transaction in All)
        {
            bool hasCommitted = transaction.Batches.Exists(b => Commits(b) == true);
            Require(transaction.RequestedCommit || !hasCommitted, "OnlyAskedCommits", $"{transaction} is committed");
            Require(
                transaction.Batches.TrueForAll(b => !b.IsAcknowledged || Commits(b) == hasCommitted), "AllOrNothing",
                $"{transaction} is torn");
            Require((transaction.IsCommitted ?? hasCommitted) == hasCommitted, "CommitIsKept", $"{transaction} has the other outcome");
        }

        foreach ((string id, long offset) in _finalOffsets)
        {
            long[] copied =
                [.. All.Where(t => t.Id == id).SelectMany(t => t.Batches).Where(b => Commits(b) == true).Select(b => b.Input).Order()];
            bool isExact = copied.Length == offset && copied.Index().All(input => input.Item == input.Index);
            Require(isExact, "CopiedOnce", $"{id} is at offset {offset}, and has copied {string.Join(' ', copied)}");
        }
    }

    private static void Require(bool holds, string invariant, string what)
    {
        if (!holds)
        {
            throw new SimViolation(invariant, what);
        }
    }

    private bool? Commits(SimTransactionalBatch batch) =>
        _cluster.Checks.Find(batch.Partition) is { } partition ? partition.Commits(batch.Body) : false;

    private bool TryRunUntil(Func<bool> holds, long ticks)
    {
        for (long end = _cluster.Scheduler.NowTicks + ticks; !holds() && _cluster.Scheduler.NowTicks < end;)
        {
            _cluster.RunUntil(_cluster.Scheduler.NowTicks + ProbeTicks);
        }

        return holds();
    }

    /// <summary>No replica's last stable offset passes an open transaction, and that of the leaders never falls.</summary>
    private void Probe()
    {
        _cluster.Scheduler.After(ProbeTicks, Probe);
        foreach ((SimPartition partition, SimReplica replica) in Replicas)
        {
            (LogBounds bounds, StableLog stable) = (replica.Live!.Log.Bounds, replica.Live.Context.Stable);
            (Offset last, Offset readable) = (stable.LastStableOffset(bounds), stable.ReadableEnd(bounds));
            Offset? firstOpen = partition.FirstOpenIn(replica.Log, bounds.HighWatermark);
            if (last > readable || readable > bounds.HighWatermark || last > firstOpen)
            {
                throw new SimViolation(
                    "StableIsOrdered",
                    $"{partition.Name}: node {replica.Node} is stable to {last}, readable to {readable}, open at {firstOpen}");
            }

            (Epoch epoch, Offset listed) = _listed.GetValueOrDefault(partition.Id);
            if (partition.IsDurable
                && replica.Live.Reads.Offsets.Find(new LogQuery(LogQueryKind.BeforeEnd, 0)).AsTask().Result
                    is { IsOk: true, Value: var found }
                && found.LeaderEpoch >= epoch)
            {
                _listed[partition.Id] = found.Offset >= listed
                    ? (found.LeaderEpoch, found.Offset)
                    : throw new SimViolation(
                        "StableIsOrdered", $"{partition.Name}: node {replica.Node} lists {found.Offset} after {listed}");
            }
        }
    }
}
