using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Views;

/// <summary>
/// Validates appends that expect a key version (the offset of the key's newest record). The leader checks them after the producer's
/// sequence, so a retry of a batch that succeeded is recognized as a duplicate. A key's newest record is in the tail (keys appended since
/// the first condition), or else in the materialized table (the view). Used only from the partition's loop.
/// </summary>
internal sealed class AppendConditions(PartitionReplica replica, ReplicaTable table, TableHost host) : IAppendCheck
{
    private TailKeys? _tail; // the keys that this leader has appended since the first key condition
    private bool _checksKeys;

    public BrokerError? Validate(in ProduceEntry entry, Offset next) =>
        entry.ExpectedKeyVersion is { } version ? CheckKeyVersion(entry, version, next) : null;

    /// <summary>Tracks an accepted batch, so that later conditions in the same append group see it.</summary>
    public void OnAccepted(in ProduceEntry entry, in PendingAck ack)
    {
        if (_tail is not { } tail || entry.Import is not null)
        {
            _tail = null; // imported keys are not tracked: the next condition starts a new tail
            return;
        }

        if (table.ViewIfUsed is { } view)
        {
            tail.Forget(view.Applied);
        }

        tail.Add(entry.Buffer.Memory, ack.BaseOffset, ack.AppendTimeMs, isUndecided: entry.Transactional is not null);
        _tail = tail.IsFull ? null : tail; // the next condition starts a new tail
    }

    /// <summary>Called when a leader starts serving. Tracks keys right away if key conditions were used before.</summary>
    public void Begin() => _tail = _checksKeys ? new TailKeys(replica.Core.End) : null;

    /// <summary>Drops the tail, because its records may not be in the log.</summary>
    public void Forget() => _tail = null;

    /// <summary>
    /// Checks a key version. A key's newest record is unknown until the view reaches the start of the tail, which takes until the current
    /// flush ends or, the first time, until the view is built. A key that a transaction has written is unknown until the view has passed
    /// it.
    /// </summary>
    private BrokerError? CheckKeyVersion(in ProduceEntry entry, long expected, Offset next)
    {
        if (TableErrors.CheckIsTable(replica.Name, replica.LatestTopic.Config) is { } notATable)
        {
            return notATable;
        }

        using var memory = new RecordMemory();
        ReadOnlyMemory<byte> batch = entry.Buffer.Memory;
        if (entry.RecordsCount != 1
            || RecordReader.TryOpen(batch, InflationBounds.BytesMax, memory, out RecordReader reader) is not null
            || !reader.MoveNext()
            || reader.Current.Key is not { } key)
        {
            return TableErrors.NotOneKey(replica.Name, entry.RecordsCount);
        }

        TableView view = table.View;
        _checksKeys = true;
        _tail ??= new TailKeys(next);
        _tail.Forget(view.Applied);
        if (!view.IsReady || view.Applied < _tail.From || (_tail.TryFind(key, out TailKey newest) && newest.IsUndecided))
        {
            view.Advance();
            return TableErrors.TableLagging(replica.Name, view);
        }

        try
        {
            long actual = VersionOf(view, _tail, key);
            return actual == expected ? null : TableErrors.KeyVersionMismatch(replica.Name, expected, actual);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            return TableErrors.TableLagging(replica.Name, view);
        }
    }

    /// <summary>
    /// A forward clock jump expires no key at once: a write that such an expiry allowed could not be undone.
    /// </summary>
    private long VersionOf(TableView view, TailKeys tail, ReadOnlyMemory<byte> key)
    {
        long nowMs = replica.Self.KeyExpiryClockMs;
        if (tail.TryFind(key, out TailKey newest))
        {
            return !newest.IsTombstone && view.IsVisible(newest.Offset, newest.TimestampMs, nowMs) ? newest.Offset : -1;
        }

        ITableStore store = host.Store ?? throw new ObjectDisposedException(nameof(TableHost));
        return view.Find(store, key, nowMs).Offset;
    }
}
