using Google.Protobuf;
using LogBroker.Protocol.Peer.V1;
using ParkedKey = LogBroker.Protocol.Peer.V1.QueueHead.Types.ParkedKey;

namespace LogBroker.Queues;

/// <summary>
/// The state of one partition in one queue, and its stored form. Before the cursor, a record without an entry is finished, unless its key
/// is parked. <see cref="QueueMachine"/> and <see cref="QueueCursor"/> change it. Rule numbers refer to docs/internals/queues.md.
/// </summary>
internal sealed class QueueState
{
    private const int ExpiryMemoryBytes = 40;

    private readonly Dictionary<long, long> _expiries = [];
    private readonly SortedDictionary<long, StoredFailure> _deadLettering = [];
    private readonly HashSet<long> _changedFailures = [];
    private readonly int _keyBytes;
    private long _changedFailureBytes;
    private bool _isWriteRequested;

    /// <param name="settings">The node's limits.</param>
    /// <param name="head">The stored head, or one with only the first cursor.</param>
    /// <param name="keyBytes">The size of an item's key in the state topic.</param>
    public QueueState(QueueSettings settings, QueueHead head, int keyBytes)
    {
        Settings = settings;
        Head = head.Clone();
        _keyBytes = keyBytes;
        Parked = Head.ParkedKeys.ToDictionary(parked => parked.Key);
        Head.ParkedKeys.Clear();
        Entries = new EntryTable(settings.PageBits, keyBytes);
        Order = new DeliveryOrder(Entries, Parked);
        Cancelled = new CancelledOffsets(settings.PageBits, keyBytes);
    }

    public QueueSettings Settings { get; }

    /// <summary>The cursor, the totals and the planned dead letters. A change of only these needs <see cref="RequestWrite"/>.</summary>
    public QueueHead Head { get; }

    public EntryTable Entries { get; }

    public RecordLocks Locks { get; } = new();

    public DeliveryOrder Order { get; }

    /// <summary>The cancelled records that the log still has, before and after the cursor (Q28). None of them has an entry.</summary>
    public CancelledOffsets Cancelled { get; }

    /// <summary>Keys whose further records have no entries yet, although the cursor has passed them (Q16).</summary>
    public Dictionary<ulong, ParkedKey> Parked { get; }

    /// <summary>The records whose dead letters are not written yet, in order of offset.</summary>
    public IReadOnlyDictionary<long, StoredFailure> DeadLettering => _deadLettering;

    /// <summary>True when no more records should be delivered or dead-lettered until some dead letters are written (Q18).</summary>
    public bool IsDeadLetteringFull => _deadLettering.Count >= Settings.DeadLetteringMax;

    public bool HasExpiries => _expiries.Count > 0;

    /// <summary>The lowest unfinished offset.</summary>
    public long Start => Parked.Values.Aggregate(Entries.OffsetsFrom(0).FirstOrDefault(Head.Cursor), (min, key) => Math.Min(min, key.From));

    public long MemoryBytes => Entries.MemoryBytes + Order.MemoryBytes + ((long)_expiries.Count * ExpiryMemoryBytes);

    public bool NeedsWrite => _isWriteRequested || ChangedBytes > 0;

    /// <summary>True when further changes should wait for the next write (Q2).</summary>
    public bool IsWriteFull => ChangedBytes >= Settings.WriteBytesTarget;

    /// <summary>True when scans should wait, so that they leave space for acquisitions.</summary>
    public bool IsWriteHalfFull => ChangedBytes >= Settings.WriteBytesTarget / 2;

    private long ChangedBytes => Entries.ChangedBytes + _changedFailureBytes + Cancelled.ChangedBytes;

    public void RequestWrite() => _isWriteRequested = true;

    /// <summary>When an entry expires, in Unix milliseconds; 0 for never.</summary>
    public long ExpiresMsOf(long offset) => _expiries.TryGetValue(offset, out long expiresMs) ? expiresMs : 0;

    /// <summary>Gives an entry that was just added its expiry time; 0 for never.</summary>
    public void SetExpiry(long offset, long expiresMs)
    {
        if (expiresMs != 0)
        {
            _expiries.Add(offset, expiresMs);
        }
    }

    /// <summary>Stores why an entry is being dead-lettered.</summary>
    public void AddFailure(long offset, FailureReason reason)
    {
        var failure = new StoredFailure
        {
            ErrorType = Truncate(reason.ErrorType, 200),
            Reason = reason.Reason.Length > 0 ? Truncate(reason.Reason, 1_000) : "the worker gave no reason",
            Details = Truncate(reason.Details, IsDeadLetteringFull ? 0 : 8_000),
        };
        _deadLettering.Add(offset, failure);
        _changedFailures.Add(offset);
        _changedFailureBytes += _keyBytes + failure.CalculateSize();
    }

    /// <summary>Removes an entry with its lock, expiry time and failure. The caller updates <see cref="Order"/>.</summary>
    public void Remove(long offset)
    {
        Entries.Remove(offset);
        Locks.Remove(offset);
        if (_expiries.Remove(offset) && _expiries.Count == 0 && _expiries.Capacity > Settings.ScanRecordsMax * 4)
        {
            _expiries.TrimExcess();
        }

        if (_deadLettering.Remove(offset))
        {
            _changedFailures.Add(offset);
            _changedFailureBytes += _keyBytes;
        }
    }

    /// <summary>Returns a copy of the head, and the items that have changed since the last call.</summary>
    public (QueueHead Head, List<QueueStateItem> Items) TakeWrite()
    {
        List<QueueStateItem> items =
            [.. Cancelled.TakeChanged(), .. Entries.TakeChanged().Select(ItemOf), .. _changedFailures.Select(ItemOfFailure)];
        _changedFailures.Clear();
        _changedFailureBytes = 0;
        _isWriteRequested = false;
        QueueHead head = Head.Clone();
        head.ParkedKeys.Add(Parked.Values.Select(parked => parked.Clone()));
        return (head, items);
    }

    /// <summary>Loads the stored items. Each lock starts again (Q10).</summary>
    /// <exception cref="IOException">An item cannot be read.</exception>
    public void Load(IEnumerable<QueueStateItem> items, long lockEndMs)
    {
        foreach (QueueStateItem item in items)
        {
            if (item.Id < 0)
            {
                _deadLettering.Add(~item.Id, StoredFailure.Parser.ParseFrom(item.Value));
                continue;
            }

            if (item.Id >= CancelledOffsets.FirstItemId)
            {
                Cancelled.Load(item);
                continue;
            }

            foreach ((QueueEntry entry, Holder holder, long expiresMs) in PageCodec.Read(item.Value))
            {
                long offset = Entries.BaseOf(item.Id) + entry.Slot;
                SetExpiry(offset, expiresMs);

                // Kafka's clients cannot settle at a new leader. Their locks stay only to keep the order of a key.
                bool isFreed = holder.IsKafka && entry.Key == 0;
                Entries.Add(offset, isFreed ? entry with { State = QueueEntryState.Ready } : entry);
                if (entry.State == QueueEntryState.Held && !isFreed)
                {
                    Locks.Add(offset, new RecordLock(holder, entry.IsSuspect, lockEndMs, IsOrphaned: holder.IsKafka));
                }
            }
        }

        Entries.TakeChanged();
        Order.Rebuild();
    }

    private static string Truncate(string text, int charsMax) => text.Length > charsMax ? text[..charsMax] : text;

    private QueueStateItem ItemOf(EntryPage page) =>
        new() { Id = page.Number, Value = PageCodec.Write(page, Entries.BaseOf(page.Number), Locks, _expiries) };

    /// <summary>Failures have negative ids, which tells them from pages.</summary>
    private QueueStateItem ItemOfFailure(long offset) =>
        new() { Id = ~offset, Value = _deadLettering.GetValueOrDefault(offset)?.ToByteString() ?? ByteString.Empty };
}
