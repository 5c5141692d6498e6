using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Validates the fields that a batch's checksum does not cover, base offset and leader epoch, across the batches and epoch markers of a
/// segment. Every segment but the first begins by repeating the previous epoch marker. With a wrong offset, compaction would remove the
/// newest record. Not thread-safe.
/// </summary>
internal sealed class BatchOrder(Segment segment)
{
    private Offset _next = segment.Base;
    private Epoch _epoch = Epoch.None;

    /// <summary>Validates the log entry at a position. Its header and checksum are already verified.</summary>
    /// <exception cref="LogDamageException">Its offset or epoch is out of sequence.</exception>
    public void Check(RecordBatch entry, long position)
    {
        bool isRepeatedMarker = position == 0 && segment.Base > Offset.Zero;
        bool isInOrder = entry.BaseOffset == _next && (entry.IsEpochMarker
            ? isRepeatedMarker || entry.LeaderEpoch > _epoch
            : !isRepeatedMarker && entry.LeaderEpoch == _epoch);
        if (!isInOrder)
        {
            string reason = $"offset {entry.BaseOffset} of epoch {entry.LeaderEpoch} after offset {_next} of epoch {_epoch}";
            throw new LogDamageException(new LogDamage(segment.Path, position, reason));
        }

        _epoch = entry.LeaderEpoch;
        _next = entry.NextOffset;
    }
}
