using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Views;

/// <summary>
/// Sweeps the store: removes entries that have expired or are before the log start. A pass starts when the log start has moved or a TTL is
/// set, scans one page between log steps, and then pauses for twenty times its duration. A longer TTL revives records that are still in
/// the log, so the checkpoint stores the timestamp swept up to, and the view is rebuilt if the TTL reaches back before it.
/// </summary>
public sealed partial class TableView
{
    private const long SweepPauseMsMin = 60_000;
    private const long SweepPauseFactor = 20;

    /// <summary>No record with this timestamp or a later one was swept by TTL.</summary>
    private long _clearedBelowMs = long.MinValue;

    /// <summary>The <c>table.ttl.ms</c> that the view was last checked against.</summary>
    private long _ttlMs = -1;

    private Offset _sweptFrom = Offset.Zero;
    private long _sweepDueMs;
    private long _sweepBeganMs;
    private byte[]? _sweepAfter; // null while no pass is under way

    /// <summary>Starts a sweep if there may be entries to remove. Any thread.</summary>
    internal void SweepIfDue()
    {
        if (IsSweepDue)
        {
            Advance();
        }
    }

    private bool IsSweepDue => Entries > 0 && replica.Self.MonotonicMs >= Volatile.Read(ref _sweepDueMs)
        && (replica.Topic.Config.TableTtlMs >= 0 || replica.Log.Bounds.LogStart > _sweptFrom);

    /// <summary>Sweeps the next page. Returns true if there are more pages.</summary>
    private bool Sweep(ITableStore store)
    {
        if (_sweepAfter is null && !TryBeginSweep())
        {
            return false;
        }

        IReadOnlyList<KeyValuePair<byte[], byte[]>> page =
            store.Scan(TableKeys.Entry(replica.Id, []), _sweepAfter, ScanEntriesMax, ScanBytesMax);
        if (page.Count == 0)
        {
            EndSweep();
            return false;
        }

        // The deletion clock keeps entries that a clock jump hides only temporarily.
        long nowMs = replica.Self.DeletionClockMs;
        var changes = new StateBatch();
        long ttlMs = _ttlMs; // the TTL that the view was checked against; the config may change at any moment
        long clearedBelowMs = _clearedBelowMs;
        foreach ((byte[] entryKey, byte[] value) in page)
        {
            TableRecord record = TableKeys.RecordOf(default, value);
            bool isExpired = IsExpired(record.TimestampMs, nowMs, ttlMs);
            if (isExpired || IsBeforeStart(record.Offset))
            {
                changes.Delete(entryKey);
                if (isExpired)
                {
                    clearedBelowMs = Math.Max(clearedBelowMs, record.TimestampMs + 1);
                }
            }
        }

        if (changes.Count > 0)
        {
            long entries = _entries - changes.Count;
            PutCheckpoint(changes, new LogPosition(_epoch, Applied), entries, clearedBelowMs);
            store.Write(changes);
            _clearedBelowMs = clearedBelowMs;
            Volatile.Write(ref _entries, entries);
        }

        _sweepAfter = page[^1].Key;
        return true;
    }

    private bool TryBeginSweep()
    {
        if (!_isReady || !IsSweepDue)
        {
            return false;
        }

        _sweptFrom = replica.Log.Bounds.LogStart;
        _sweepBeganMs = replica.Self.MonotonicMs;
        _sweepAfter = [];
        return true;
    }

    private void EndSweep()
    {
        _sweepAfter = null;
        long tookMs = replica.Self.MonotonicMs - _sweepBeganMs;
        Volatile.Write(ref _sweepDueMs, replica.Self.MonotonicMs + Math.Max(SweepPauseMsMin, tookMs * SweepPauseFactor));
    }

    /// <summary>True if this TTL makes swept records visible again, so that the view must be rebuilt from the log.</summary>
    private bool RevivesSweptRecords(long ttlMs, long clearedBelowMs) =>
        clearedBelowMs > long.MinValue && (ttlMs < 0 || replica.Self.WallClockMs - ttlMs < clearedBelowMs);

    private static bool IsExpired(long timestampMs, long nowMs, long ttlMs) => ttlMs >= 0 && nowMs - timestampMs > ttlMs;

    private bool IsBeforeStart(long offset) => offset < replica.Log.Bounds.LogStart.Value;
}
