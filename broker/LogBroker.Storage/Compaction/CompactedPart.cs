using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Tracks how far a log is compacted and what was removed. Only the log's writer changes it; any thread may read.</summary>
internal sealed class CompactedPart
{
    /// <summary>Stands for an unknown tombstone expiry time, which is treated as long past.</summary>
    private const long TombstonesEndUnknownMs = 1;

    private readonly PublishedLog _log;
    private long _cleanedUpto;
    private long _tombstonesDroppedUpTo;
    private long _supersededUpto;
    private long _tombstonesExpireMs; // when the last tombstone of the compacted part expires; 0 when it has none

    public CompactedPart(PublishedLog log)
    {
        _log = log;
        IStateStore state = log.Env.State;
        _tombstonesDroppedUpTo = RecoveryCheckpoint.LoadTombstonesDropped(state, log.Id).Value;
        _cleanedUpto = RecoveryCheckpoint.LoadCleanedUpto(state, log.Id).Value;
        if (RecoveryCheckpoint.LoadTombstonesExpiry(state, log.Id) is { } known && known.CleanedUpto == CleanedUpto)
        {
            _tombstonesExpireMs = known.EndMs;
        }
        else
        {
            _tombstonesExpireMs = CleanedUpto > Offset.Zero ? TombstonesEndUnknownMs : 0;
        }

        _supersededUpto = Math.Max(_cleanedUpto, RecoveryCheckpoint.LoadSupersededUpto(state, log.Id).Value);
    }

    /// <summary>As <see cref="PartitionLog.CleanedUpto"/>.</summary>
    public Offset CleanedUpto => new(Volatile.Read(ref _cleanedUpto));

    /// <summary>As <see cref="PartitionLog.TombstonesDroppedUpTo"/>.</summary>
    public Offset TombstonesDroppedUpTo => new(Volatile.Read(ref _tombstonesDroppedUpTo));

    /// <summary>As <see cref="PartitionLog.SupersededUpto"/>.</summary>
    public Offset SupersededUpto => new(Volatile.Read(ref _supersededUpto));

    /// <summary>True when all tombstones of the compacted part have expired. One compaction removes them all.</summary>
    public bool MayDropTombstones(long nowMs) => _tombstonesExpireMs > 0 && nowMs >= _tombstonesExpireMs;

    /// <summary>Records what a compaction removes. The batch must be synced before the new files replace the segments.</summary>
    public void OnRemoved(CompactionResult result, StateBatch batch)
    {
        if (result.TombstonesDroppedUpTo > TombstonesDroppedUpTo)
        {
            Volatile.Write(ref _tombstonesDroppedUpTo, result.TombstonesDroppedUpTo.Value);
            RecoveryCheckpoint.StoreTombstonesDropped(batch, _log.Id, result.TombstonesDroppedUpTo);
        }

        if (result.SupersededUpto > SupersededUpto)
        {
            Volatile.Write(ref _supersededUpto, result.SupersededUpto.Value);
            RecoveryCheckpoint.StoreSupersededUpto(batch, _log.Id, SupersededUpto);
        }
    }

    /// <summary>Records how far the log is compacted, when the files of a compaction are in place.</summary>
    public void Extend(Offset cleanedUpto, long tombstonesExpireMs, StateBatch batch)
    {
        Volatile.Write(ref _cleanedUpto, Math.Max(_cleanedUpto, cleanedUpto.Value));
        _tombstonesExpireMs = tombstonesExpireMs;
        RecoveryCheckpoint.StoreCleanedUpto(batch, _log.Id, CleanedUpto);
        RecoveryCheckpoint.StoreTombstonesExpiry(batch, _log.Id, CleanedUpto, tombstonesExpireMs);
    }

    /// <summary>Shortens the compacted part after a truncation: later appends are not compacted.</summary>
    public void TruncateTo(Offset end, StateBatch batch)
    {
        if (CleanedUpto > end)
        {
            Volatile.Write(ref _cleanedUpto, end.Value);
            RecoveryCheckpoint.StoreCleanedUpto(batch, _log.Id, end);
        }
    }

    /// <summary>Clears the state when the log is emptied. <see cref="TombstonesDroppedUpTo"/> is kept.</summary>
    public void Reset()
    {
        Volatile.Write(ref _cleanedUpto, 0);
        _tombstonesExpireMs = 0;
        Volatile.Write(ref _supersededUpto, 0);
    }
}
