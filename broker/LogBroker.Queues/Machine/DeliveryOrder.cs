using System.Runtime.InteropServices;
using static LogBroker.Queues.QueueEntryState;
using ParkedKey = LogBroker.Protocol.Peer.V1.QueueHead.Types.ParkedKey;

namespace LogBroker.Queues;

/// <summary>
/// Decides which entries are ready (Q12, Q14, Q15). Each key has at most one active entry: the one that is held or has failed, or else the
/// lowest that is due. The key's other due entries are blocked. All of this follows from the entries and the time, so none of it is stored.
/// </summary>
internal sealed class DeliveryOrder(EntryTable entries, Dictionary<ulong, ParkedKey> parked)
{
    private const long NoOffset = -1;
    private const int WakeStepMax = 20_000;
    private const int SpareHeapsMax = 1_024;

    private readonly Dictionary<ulong, (long Active, MinHeap<long>? Blocked)> _keys = [];
    private readonly Stack<MinHeap<long>> _spareHeaps = new();
    private readonly MinHeap<(long DueMs, long Offset)> _timers = new();
    private readonly MinHeap<long> _suspects = new();
    private readonly ReadyOffsets _ready = new(); // may also have offsets that a lower one of their key has displaced since
    private readonly HashSet<long> _postponed = []; // ready, but neither in _ready nor in _suspects
    private int _cancelled; // since the last rebuild; the heaps may still have their offsets

    /// <summary>Ready entries that any worker can take.</summary>
    public int ReadyCount => entries.CountOf(Ready) - _suspects.Count - _postponed.Count;

    public bool HasPostponed => _postponed.Count > 0;

    public long NextDueMs => _timers.Count > 0 ? _timers.Min.DueMs : long.MaxValue;

    public long MemoryBytes => (16L * _timers.Count) + (8L * Math.Max(0, entries.Count - _timers.Count)) + (40L * _keys.Count);

    public int BlockedCountOf(ulong key) => _keys.GetValueOrDefault(key).Blocked?.Count ?? 0;

    public bool IsActive(ulong key) => _keys.GetValueOrDefault(key, (NoOffset, null)).Active != NoOffset;

    /// <summary>The lowest ready offset, or null.</summary>
    public long? Peek(bool includesSuspects)
    {
        while (_ready.Count > 0 && !(entries.Contains(_ready.Min) && entries[_ready.Min] is { State: Ready, IsSuspect: false }
            && !_postponed.Contains(_ready.Min)))
        {
            _ready.Pop();
        }

        if (includesSuspects && _suspects.Count > 0 && (_ready.Count == 0 || _suspects.Min < _ready.Min))
        {
            return _suspects.Min;
        }

        return _ready.Count > 0 ? _ready.Min : null;
    }

    /// <summary>Marks the entry that <see cref="Peek"/> has just returned as held.</summary>
    public void Take(ref QueueEntry entry)
    {
        PopFirst(entry);
        entries.SetState(ref entry, Held);
    }

    /// <summary>Lets later entries pass the one that <see cref="Peek"/> has just returned. Its key still waits for it.</summary>
    public void Postpone(long offset)
    {
        PopFirst(entries[offset]);
        _postponed.Add(offset);
    }

    /// <summary>Puts the postponed entries back in line.</summary>
    public void Resume()
    {
        foreach (long offset in _postponed)
        {
            MakeReady(offset);
        }

        _postponed.Clear();
    }

    /// <summary>Starts the timer of an entry that is scheduled or backing off.</summary>
    public void Delay(long offset, long dueMs) => _timers.Push((dueMs, offset));

    /// <summary>Offers a bounded number of the entries whose time has come.</summary>
    public void Wake(long nowMs)
    {
        for (int i = 0; i < WakeStepMax && NextDueMs <= nowMs; i++)
        {
            long offset = _timers.Pop().Offset;
            if (_cancelled == 0 || entries.Contains(offset))
            {
                Offer(offset);
            }
        }
    }

    /// <summary>Makes a due entry ready, or blocks it if another entry of its key comes first.</summary>
    public void Offer(long offset)
    {
        ref QueueEntry entry = ref entries[offset];
        if (entry.Key == 0 || entry.Failures > 0)
        {
            MakeReady(offset);
            return;
        }

        ref (long Active, MinHeap<long>? Blocked) key = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, entry.Key, out bool isKnown);
        if (!isKnown || key.Active == offset)
        {
            key.Active = NoOffset;
        }
        else if (key.Active > offset && entries[key.Active] is { State: Ready, Failures: 0 })
        {
            Block(key.Active, ref key.Blocked);
            key.Active = NoOffset;
        }

        Block(offset, ref key.Blocked);
        Advance(entry.Key, ref key);
    }

    /// <summary>Lets a key's next entry follow, because its active one is finished or is being dead-lettered.</summary>
    public void OnActiveEnded(ulong hash)
    {
        if (hash != 0)
        {
            ref (long Active, MinHeap<long>? Blocked) key = ref CollectionsMarshal.GetValueRefOrNullRef(_keys, hash);
            key.Active = NoOffset;
            Advance(hash, ref key);
        }
    }

    /// <summary>Forgets an entry that was cancelled and removed. Its offset must never get an entry again.</summary>
    public void OnCancelled(long offset, in QueueEntry entry)
    {
        if (++_cancelled > entries.Count)
        {
            Rebuild(); // frees what the heaps keep of cancelled entries, at a constant cost for each
            return;
        }

        if (!_postponed.Remove(offset) && entry is { State: Ready, IsSuspect: true })
        {
            _suspects.Remove(offset);
        }

        if (_keys.TryGetValue(entry.Key, out (long Active, MinHeap<long>? Blocked) key) && key.Active == offset)
        {
            OnActiveEnded(entry.Key);
        }
    }

    /// <summary>Checks a key again, because fewer of its records are parked now.</summary>
    public void OnRescanned(ulong hash)
    {
        if (_keys.ContainsKey(hash))
        {
            Advance(hash, ref CollectionsMarshal.GetValueRefOrNullRef(_keys, hash));
        }
    }

    /// <summary>Works everything out from the entries, after they were loaded, or some were removed with their records.</summary>
    public void Rebuild()
    {
        _keys.Clear();
        _timers.Clear();
        _suspects.Clear();
        _ready.Clear();
        _postponed.Clear();
        _cancelled = 0;
        foreach (long offset in entries.OffsetsFrom(0))
        {
            if (entries[offset] is { Key: not 0, State: not DeadLettering } entry && (entry.State == Held || entry.Failures > 0))
            {
                _keys.Add(entry.Key, (offset, null));
            }
        }

        foreach (long offset in entries.OffsetsFrom(0))
        {
            QueueEntry entry = entries[offset];
            if (entry.State is Scheduled or BackingOff)
            {
                Delay(offset, entry.DueMs);
            }
            else if (entry.State is Ready or BlockedByKey)
            {
                Offer(offset);
            }
        }
    }

    private void Block(long offset, ref MinHeap<long>? blocked)
    {
        entries.SetState(ref entries[offset], BlockedByKey);
        _postponed.Remove(offset);
        blocked ??= _spareHeaps.TryPop(out MinHeap<long>? spare) ? spare : new MinHeap<long>();
        blocked.Push(offset);
    }

    /// <summary>Gives a key without an active entry its next one, unless parked records come before that.</summary>
    private void Advance(ulong hash, ref (long Active, MinHeap<long>? Blocked) key)
    {
        if (key.Active != NoOffset)
        {
            return;
        }

        while (_cancelled > 0 && key.Blocked is { Count: > 0 } && !entries.Contains(key.Blocked.Min))
        {
            key.Blocked.Pop();
        }

        if (key.Blocked is not { Count: > 0 } blocked)
        {
            _keys.Remove(hash);
        }
        else if (!parked.TryGetValue(hash, out ParkedKey? rest) || blocked.Min < rest.From)
        {
            MakeReady(key.Active = blocked.Pop());
            key.Blocked = blocked.Count > 0 ? blocked : null;
            if (blocked.Count == 0 && _spareHeaps.Count < SpareHeapsMax)
            {
                _spareHeaps.Push(blocked);
            }
        }
    }

    private void MakeReady(long offset)
    {
        ref QueueEntry entry = ref entries[offset];
        entries.SetState(ref entry, Ready);
        if (entry.IsSuspect)
        {
            _suspects.Push(offset);
        }
        else
        {
            _ready.Push(offset);
        }
    }

    private void PopFirst(in QueueEntry entry)
    {
        if (entry.IsSuspect)
        {
            _suspects.Pop();
        }
        else
        {
            _ready.Pop();
        }
    }
}
