using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>What a recovery changes in a damaged log (R70 in docs/internals/replication.md). Immutable.</summary>
/// <param name="Segments">The first offsets of the segments with damage, which may be in an epoch marker or in deleted records.</param>
/// <param name="Offsets">The offsets without an intact copy, in order. No two ranges touch.</param>
/// <param name="Transactions">The transactions that lose their earlier batches too.</param>
/// <param name="Markers">The markers that were among those offsets, and are written again.</param>
public sealed record LostBatches(Offset[] Segments, OffsetGap[] Offsets, LostTransaction[] Transactions, LostMarker[] Markers)
{
    private readonly ILookup<ProducerId, LostTransaction> _byProducer = Transactions.ToLookup(transaction => transaction.Producer);

    /// <summary>The segments that hold these offsets change. An empty range stands for its first offset.</summary>
    public IEnumerable<OffsetGap> Changed =>
    [
        .. Offsets,
        .. Segments.Select(baseOffset => new OffsetGap(baseOffset.Value, baseOffset.Value)),
        .. Transactions.Select(transaction => new OffsetGap(transaction.First.Value, transaction.Until.Value)),
    ];

    public bool Includes(Offset from, Offset until) => Array.Exists(Offsets, lost => lost.From <= from.Value && until.Value <= lost.Until);

    internal bool Includes(RecordBatch batch) =>
        batch.IsTransactional && _byProducer.Contains(batch.ProducerId) && IsLost(batch.ProducerId, batch.BaseOffset);

    private bool IsLost(ProducerId producer, Offset offset) =>
        _byProducer[producer].Any(transaction => transaction.First <= offset && offset < transaction.Until);
}

/// <summary>A producer's batches in a range of offsets.</summary>
public readonly record struct LostTransaction(ProducerId Producer, short Epoch, Offset First, Offset Until);

/// <summary>A transaction's marker whose outcome is stored elsewhere, and the lost offset that it gets.</summary>
public readonly record struct LostMarker(ProducerId Producer, short Epoch, Offset Offset, bool Commits)
{
    internal void WriteTo(Span<byte> marker, Epoch leaderEpoch)
    {
        TransactionMarker.Write(marker, Producer, Epoch, number: 0, Commits, nowMs: -1);
        BatchHeader.StampBaseOffset(marker, Offset);
        BatchHeader.StampLeaderEpoch(marker, leaderEpoch);
    }
}
