using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using Entry = LogBroker.Protocol.Peer.V1.QueueStatePart.Types.Entry;

namespace LogBroker.Queues;

/// <summary>
/// Collects and validates the parts of another cluster's state, and then puts them into an empty state (Q31 in docs/internals/queues.md).
/// The parts come from a client. Pure.
/// </summary>
internal sealed class StateImport(QueueStatePart first, QueueSettings settings)
{
    private const int HeadBytesMax = 1024 * 1024;

    private readonly QueueHead _head = first.Head ?? new QueueHead();
    private readonly Queue<Entry> _entries = new();
    private readonly Queue<long> _cancelled = new();
    private readonly HashSet<ulong> _retriedKeys = [];
    private long _next;
    private bool _hasStarted;

    /// <summary>Why <see cref="TryApply"/> has changed nothing, or null.</summary>
    public string? Problem { get; private set; }

    /// <summary>Takes the next part. Returns why it is invalid, or null.</summary>
    public string? Add(QueueStatePart part, long logEnd)
    {
        if (part.From != _next || part.Version != first.Version || (part.Next != 0 && part.Next <= part.From))
        {
            return $"its part from offset {part.From} does not follow the one before, which ended at {_next}";
        }

        if (_head.Cursor < 0 || Math.Max(_head.Cursor, _head.CancelledEnd) > logEnd)
        {
            return $"it reaches offset {Math.Max(_head.Cursor, _head.CancelledEnd)}, but the partition ends at {logEnd}";
        }

        if (_entries.Count + part.Entries.Count > settings.MemoryBytesMax / QueueEntry.Bytes)
        {
            return $"its unfinished records need more than Queues:MemoryMax ({HumanUnits.OfBytes(settings.MemoryBytesMax)})";
        }

        long until = part.Next == 0 ? logEnd : part.Next;
        long[] offsets = [.. part.Entries.Select(entry => entry.Offset)];
        if (!HasValidHead() || !Ascend(offsets, part.From, Math.Min(until, _head.Cursor)) || !part.Entries.All(IsValid)
            || !Ascend(part.Cancelled, part.From, Math.Min(until, _head.CancelledEnd)) || offsets.Intersect(part.Cancelled).Any())
        {
            return $"its part from offset {part.From} is malformed";
        }

        foreach (Entry entry in part.Entries)
        {
            _entries.Enqueue(entry);
        }

        foreach (long offset in part.Cancelled)
        {
            _cancelled.Enqueue(offset);
        }

        _next = part.Next;
        return null;
    }

    /// <summary>
    /// Returns false if it needs another write. Until then the write is full, so nothing is delivered, and the cursor stays at the end.
    /// </summary>
    public bool TryApply(QueueMachine machine, Func<long, Epoch> epochBefore)
    {
        QueueState state = machine.State;
        if (!_hasStarted && (state.Start < Math.Max(_head.Cursor, _head.CancelledEnd) || state.Entries.Count + state.Parked.Count > 0
            || state.Head.CancelledEnd > 0))
        {
            Problem = "the queue has a state of its own there; reset it to the end first";
            return true;
        }

        _hasStarted = true;
        while (!state.IsWriteFull && _entries.TryDequeue(out Entry? entry))
        {
            AddTo(state, entry);
        }

        while (!state.IsWriteFull && _cancelled.TryDequeue(out long offset))
        {
            state.Cancelled.Add(offset);
        }

        if (_entries.Count + _cancelled.Count > 0)
        {
            return false;
        }

        state.Head.Cursor = _head.Cursor;
        state.Head.CursorEpoch = epochBefore(_head.Cursor).Value;
        state.Head.CancelledEnd = _head.CancelledEnd;
        state.Head.CancelledEpoch = epochBefore(_head.CancelledEnd).Value;
        state.Head.DeletableBefore = 0;
        state.Head.AppliedFilters.Add(_head.AppliedFilters);
        foreach (QueueHead.Types.ParkedKey parked in _head.ParkedKeys)
        {
            state.Parked.Add(parked.Key, parked);
        }

        state.Order.Rebuild();
        machine.Cursor.TrimAgain();
        return true;
    }

    private static bool Ascend(IList<long> offsets, long from, long until) =>
        offsets.Prepend(from - 1).Zip(offsets).All(pair => pair.First < pair.Second && pair.Second < until);

    private static void AddTo(QueueState state, Entry entry)
    {
        QueueEntryState entryState = entry switch
        {
            { Failure: not null } => QueueEntryState.DeadLettering,
            { DueMs: 0 } => QueueEntryState.Ready,
            { Failures: 0 } => QueueEntryState.Scheduled,
            _ => QueueEntryState.BackingOff,
        };
        state.Entries.Add(entry.Offset, new QueueEntry
        {
            State = entryState,
            Key = entry.Key,
            DueMs = entry.DueMs,
            Failures = (short)entry.Failures,
            IsSuspect = entry.IsSuspect,
        });
        state.SetExpiry(entry.Offset, entry.ExpiresMs);
        if (entry.Failure is { } failure)
        {
            state.AddFailure(entry.Offset, new FailureReason(failure.ErrorType, failure.Reason, failure.Details));
        }
    }

    private bool HasValidHead() => _head.ParkedKeys.Count <= settings.ParkedKeysMax
        && _head.ParkedKeys.DistinctBy(parked => parked.Key).Count() == _head.ParkedKeys.Count
        && _head.ParkedKeys.All(parked => parked.Key != 0 && parked.From >= 0 && parked.From < _head.Cursor)
        && Ascend([.. _head.AppliedFilters.Select(applied => applied.From)], 0, _head.Cursor)
        && _head.AppliedFilters.All(applied => SubscriptionFilter.Parse(applied.Filter).IsOk)
        && _head.CalculateSize() <= HeadBytesMax;

    /// <summary>Only one record of a key can have failed, because it stays the active one (Q15).</summary>
    private bool IsValid(Entry entry) =>
        entry is { DueMs: >= 0, ExpiresMs: >= 0 and <= RecordTimes.TimeMsMax, Failures: >= 0 and <= short.MaxValue }
        && (entry.Failures > 0 || !entry.IsSuspect)
        && (entry is { Key: 0 } or { Failures: 0 } or { Failure: not null } || _retriedKeys.Add(entry.Key));
}
