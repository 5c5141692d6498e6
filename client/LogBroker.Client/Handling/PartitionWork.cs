namespace LogBroker.Client;

/// <summary>
/// The pending records of one owned partition: their ordering, and the first one, past which nothing is committed. Thread-safe.
/// <para>
/// On revocation, a cutoff is set after the last started record. Records up to the cutoff are finished, so that the next owner repeats
/// none. A record that fails meanwhile moves the cutoff before itself.
/// </para>
/// </summary>
internal sealed class PartitionWork(HeldPartition held, PendingBudget room)
{
    /// <summary>How long cancelled handlers are waited for.</summary>
    public static readonly TimeSpan EndingMax = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly LinkedList<PendingRecord> _pending = [];
    private readonly Dictionary<LaneKey, PendingRecord> _lastOfLane = [];

    // Neither is disposed of, because a handler may outlive the partition.
    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationTokenSource _abort = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _firstPending = long.MaxValue;

    /// <summary>The first offset that was read and dropped without being done.</summary>
    private long _firstDropped = long.MaxValue;
    private long _lastBegun = -1;

    /// <summary>The cutoff: the last offset that may still be started; null until the partition closes.</summary>
    private long? _cut;
    private int _running;

    public HeldPartition Held => held;

    /// <summary>The offset of the first record that is not done; <see cref="long.MaxValue"/> when all are.</summary>
    public long FirstPending => Volatile.Read(ref _firstPending);

    /// <summary>Fires when the partition starts closing. Records then stop waiting for retries.</summary>
    public CancellationToken Closing => _closing.Token;

    /// <summary>Fires when running attempts are aborted; their results no longer count.</summary>
    public CancellationToken Aborted => _abort.Token;

    /// <summary>Takes the next record. True when it waits for no other, so that the caller must start its lane.</summary>
    public bool Add(PendingRecord record)
    {
        lock (_lock)
        {
            if (_cut is not null || held.IsRevoked || held.IsLost)
            {
                Drop(record.Offset);
                return false;
            }

            room.Take(record.Bytes);
            _pending.AddLast(record.Node);
            Changed();
            if (record.Lane is not { } lane)
            {
                return true;
            }

            _lastOfLane.TryGetValue(lane, out PendingRecord? before);
            _lastOfLane[lane] = record;
            before?.Next = record;
            return before is null;
        }
    }

    /// <summary>Leaves a record unhandled, so that no offset after it is committed.</summary>
    public void Drop(long offset)
    {
        lock (_lock)
        {
            _firstDropped = Math.Min(_firstDropped, offset);
            Changed();
        }
    }

    /// <summary>Begins an attempt, which <see cref="End"/> must follow. False when the record is left to the next owner.</summary>
    public bool TryBegin(PendingRecord record)
    {
        lock (_lock)
        {
            if (record.Offset > _cut)
            {
                return false;
            }

            _lastBegun = Math.Max(_lastBegun, record.Offset);
            _running++;
            return true;
        }
    }

    /// <summary>Ends an attempt. A record that is done leaves; its <see cref="PendingRecord.Next"/> changes no more after that.</summary>
    public void End(PendingRecord record, bool isDone)
    {
        lock (_lock)
        {
            _running--;

            // A dropped record is not done, even if its handler swallowed the cancellation.
            if (isDone && record.Node.List is not null)
            {
                _pending.Remove(record.Node);
                room.Free(record.Bytes);
                if (record is { Next: null, Lane: { } lane })
                {
                    _lastOfLane.Remove(lane);
                }
            }

            Changed();
        }
    }

    /// <summary>Leaves a record, and all after it, to the next owner.</summary>
    public void CutBefore(PendingRecord record)
    {
        lock (_lock)
        {
            _cut = Math.Min(_cut ?? _lastBegun, record.Offset - 1);
            Changed();
        }
    }

    /// <summary>Finishes the records before the cutoff, and drops the others. Returns how many attempts it has left running.</summary>
    /// <param name="patience">How long that may take before running attempts are cancelled.</param>
    /// <param name="clock">Measures it.</param>
    /// <param name="hurry">Ends that wait early.</param>
    public async Task<int> CloseAsync(TimeSpan patience, TimeProvider clock, CancellationToken hurry)
    {
        lock (_lock)
        {
            _cut ??= _lastBegun;
            Changed();
        }

        _ = _closing.CancelAsync();
        await _drained.Task.WaitAsync(patience, clock, hurry).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        DropAll();

        // Not awaited: the token's callbacks are application code.
        _ = _abort.CancelAsync();
        await _drained.Task.WaitAsync(EndingMax, clock, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Volatile.Read(ref _running);
    }

    private void DropAll()
    {
        lock (_lock)
        {
            _cut = -1;
            _firstDropped = _firstPending;
            foreach (PendingRecord record in _pending)
            {
                room.Free(record.Bytes);
            }

            _pending.Clear();
            _lastOfLane.Clear();
            Changed();
        }
    }

    /// <summary>Called under the lock.</summary>
    private void Changed()
    {
        long first = _pending.First?.Value.Offset ?? long.MaxValue;
        Volatile.Write(ref _firstPending, Math.Min(first, _firstDropped));
        if (_running == 0 && first > _cut)
        {
            _drained.TrySetResult();
        }
    }
}
