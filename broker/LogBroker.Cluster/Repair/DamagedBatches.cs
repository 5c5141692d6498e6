using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// What an only copy loses to its damage (R70 in docs/internals/replication.md): the offsets up to each next intact batch, and the earlier
/// batches of the transactions that are open there, because their abort marker may be among those offsets. Not thread-safe.
/// </summary>
internal sealed class DamagedBatches
{
    private readonly OnlyCopy _log;
    private readonly List<DamagedOffsets> _damaged = [];
    private readonly List<(OpenTransaction Transaction, Offset Until)> _open = [];

    /// <summary>Reads the whole log.</summary>
    public DamagedBatches(OnlyCopy log)
    {
        _log = log;
        var transactions = new TransactionIndex(Offset.Zero);
        log.Read(batch => transactions.Apply(batch.Bytes, batch.NextOffset), damage =>
        {
            _damaged.Add(damage);
            if (damage.Offsets.Until > damage.Offsets.From)
            {
                _open.AddRange(transactions.Open.Select(open => (open, new Offset(damage.Offsets.From))));
                transactions = new TransactionIndex(new Offset(damage.Offsets.Until));
            }
        });
    }

    /// <summary>Null if the log is intact.</summary>
    public LogDamage? First => _damaged.FirstOrDefault()?.Damage;

    public PartitionRecoveryPlan PlanOn(NodeId node, string damage)
    {
        OffsetGap[] lost =
            [.. _damaged.Select(each => each.Offsets with { From = Math.Max(each.Offsets.From, _log.Start.Value) }).Where(HasOffsets)];
        var replica = new SurvivingReplica(node, _log.Start, _log.End, CanVote: false, damage);
        return new PartitionRecoveryPlan(node, _log.Start, _log.End, _log.End, IsComplete: lost.Length == 0, [replica])
        {
            Emptied = lost,
            EmptiedTransactions = [.. _open.Where(open => open.Until > _log.Start).Select(open => open.Transaction)],
        };
    }

    /// <summary>A transaction's batches go before the damage after them does, so the next plan has what a crash has left.</summary>
    /// <param name="changes">Changes of the state store, which are made in one step with each segment.</param>
    public void Empty(Func<StateBatch> changes)
    {
        OffsetGap[] damaged = [.. _damaged.Select(each => each.Offsets)];
        ILookup<ProducerId, OffsetGap> open =
            _open.ToLookup(each => each.Transaction.Producer, each => new OffsetGap(each.Transaction.First.Value, each.Until.Value));
        bool IsOpenAt(ProducerId producer, long offset) => open[producer].Any(range => range.From <= offset && offset < range.Until);

        _log.Rewrite(
            damaged.Concat(open.SelectMany(ranges => ranges)),
            damaged,
            batch => batch.IsTransactional && IsOpenAt(batch.ProducerId, batch.BaseOffset.Value),
            changes);
    }

    private static bool HasOffsets(OffsetGap range) => range.From < range.Until;
}
