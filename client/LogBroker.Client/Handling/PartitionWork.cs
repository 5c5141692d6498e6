namespace LogBroker.Client;

/// <summary>
/// Tracks the records of one owned partition that are read but not yet handled. Nothing is committed past the first one. Thread-safe.
/// <para>
/// On revocation, a cutoff is set after the last started record. Records up to the cutoff are finished, so that the commit passes
/// all. A record that fails meanwhile moves the cutoff before itself.
/// </para>
/// </summary>
internal sealed class PartitionWork(HeldPartition held, PendingBudget budget)
{
    /// <summary>How long cancelled handlers are waited for.</summary>
    public static readonly TimeSpan CancelGracePeriod = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly LinkedList<PendingRecord> _pending = [];
    private readonly Dictionary<OrderingKey, PendingRecord> _lastByKey = [];

    // Neither is disposed of, because a handler may outlive the partition.
    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationTokenSource _abort = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _firstPending = long.MaxValue;

    /// <summary>The first offset that was read and dropped without being done.</summary>
    private long _firstDropped = long.MaxValue;
    private long _lastBegun = -1;

    /// <summary>The cutoff: the last offset that may still be started; null until the partition closes.</summary>
    private long? _cutoff;
    private int _running;
    private int _awaitedCount;
    private TaskCompletionSource? _countReached;

    /// <summary>The offset after the last record that became pending, and the leader epoch of the last one that was read.</summary>
    private long _addedEnd;
    private int _leaderEpoch;
    private FinishedOffsets _finishedBefore = held.FinishedBefore ?? FinishedOffsets.None;
    private FinishedOffsets? _finishedAtClose;

    public HeldPartition Held => held;

    /// <summary>The number of records that are not done. Read without the lock.</summary>
    public int PendingCount => _pending.Count;

    /// <summary>The records that an exactly-once handler has produced for the finished input records.</summary>
    public UncommittedResults Results { get; } = new(budget);

    /// <summary>The offset of the first record that is not done; <see cref="long.MaxValue"/> when all are.</summary>
    public long FirstPending => Volatile.Read(ref _firstPending);

    /// <summary>Fires when the partition starts closing. Records then stop waiting for retries.</summary>
    public CancellationToken Closing => _closing.Token;

    /// <summary>Fires when running attempts are aborted; their results no longer count.</summary>
    public CancellationToken Aborted => _abort.Token;

    /// <summary>Notes a record that was read. False if an earlier owner has finished it.</summary>
    public bool OnRead(long offset, int leaderEpoch)
    {
        lock (_lock)
        {
            _leaderEpoch = leaderEpoch;
            if (leaderEpoch > _finishedBefore.LeaderEpoch || held.FinishedBefore is null)
            {
                _finishedBefore = FinishedOffsets.None;
            }

            return !_finishedBefore.Contains(offset);
        }
    }

    /// <summary>The gaps between the pending records, and what earlier owners have finished after those.</summary>
    public FinishedOffsets Finished()
    {
        lock (_lock)
        {
            if (_finishedAtClose is not null)
            {
                return _finishedAtClose;
            }

            IEnumerable<(long First, long End)> gaps =
                _pending.Select(record => (record.Offset + 1, record.Node.Next?.Value.Offset ?? _addedEnd));
            return new FinishedOffsets(
                Math.Max(_leaderEpoch, _finishedBefore.LeaderEpoch),
                [.. gaps.Where(static gap => gap.First < gap.End), .. _finishedBefore.From(_addedEnd)]);
        }
    }

    /// <summary>
    /// Adds the next record. True if it waits for no other call, so the caller must start its <see cref="PendingRecord.EarlyCall"/> or,
    /// without one, a task for its ordering key.
    /// </summary>
    public bool Add(PendingRecord record)
    {
        lock (_lock)
        {
            if (_cutoff is not null || held.IsRevoked || held.IsLost)
            {
                Drop(record.Offset);
                return false;
            }

            budget.Reserve(record.Bytes);
            _pending.AddLast(record.Node);
            _addedEnd = record.Offset + 1;
            UpdateProgress();
            if (_pending.Count == _awaitedCount)
            {
                _countReached!.TrySetResult();
            }

            if (record.OrderingKey is not { } key)
            {
                return true;
            }

            _lastByKey.TryGetValue(key, out PendingRecord? before);
            _lastByKey[key] = record;
            before?.Next = record;
            record.EarlyCall = before?.Stage == CallStage.Returned ? new EarlyCall() : null;
            return before is null || record.EarlyCall is not null;
        }
    }

    /// <summary>Notes that a record's call has returned. Returns its key's next record if the caller must make its early call.</summary>
    public PendingRecord? OnReturned(PendingRecord record)
    {
        lock (_lock)
        {
            if (record.Stage != CallStage.First)
            {
                return null;
            }

            record.Stage = CallStage.Returned;
            record.Next?.EarlyCall = new EarlyCall();
            return record.Next;
        }
    }

    /// <summary>Lets no more early calls follow a record whose attempt has failed, and returns the records that have one.</summary>
    public List<PendingRecord> DiscardEarlyCallsAfter(PendingRecord failed)
    {
        lock (_lock)
        {
            failed.Stage = CallStage.Repeating;
            List<PendingRecord> discarded = [];
            for (PendingRecord? record = failed.Next; record is { EarlyCall: { } early }; record = record.Next)
            {
                record.Stage = CallStage.Repeating;
                early.Discard();
                discarded.Add(record);
            }

            return discarded;
        }
    }

    /// <summary>Leaves a record unhandled, so that no offset after it is committed.</summary>
    public void Drop(long offset)
    {
        lock (_lock)
        {
            _firstDropped = Math.Min(_firstDropped, offset);
            UpdateProgress();
        }
    }

    /// <summary>Begins an attempt, which <see cref="EndAttempt"/> must follow. False when the record is left to the next owner.</summary>
    public bool TryBeginAttempt(PendingRecord record)
    {
        lock (_lock)
        {
            if (record.Offset > _cutoff)
            {
                return false;
            }

            _lastBegun = Math.Max(_lastBegun, record.Offset);
            _running++;
            return true;
        }
    }

    /// <summary>Completes when this many records are pending. One caller at a time.</summary>
    public Task WhenPending(int count)
    {
        lock (_lock)
        {
            if (_pending.Count >= count)
            {
                return Task.CompletedTask;
            }

            _countReached?.TrySetResult(); // an earlier wait has ended for another reason
            _awaitedCount = count;
            _countReached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _countReached.Task;
        }
    }

    /// <summary>Begins one attempt at the first pending records before an offset. Null if there are fewer than two of them.</summary>
    public PendingRecord[]? TryBeginBatch(int countMax, long before)
    {
        lock (_lock)
        {
            long last = Math.Min(before - 1, _cutoff ?? long.MaxValue);
            PendingRecord[] batch = [.. _pending.Take(countMax).TakeWhile(record => record.Offset <= last)];
            return batch.Length > 1 && TryBeginAttempt(batch[^1]) ? batch : null;
        }
    }

    /// <summary>
    /// Ends an attempt. Finished records are removed together, and their <see cref="PendingRecord.Next"/> no longer changes. Their results
    /// are stored before <see cref="FirstPending"/> passes them.
    /// </summary>
    public void EndAttempt(ReadOnlySpan<PendingRecord> records, bool isDone, HandlerResult[]? results)
    {
        lock (_lock)
        {
            _running--;

            // A dropped record is not done, even if its handler swallowed the cancellation.
            if (isDone && records[0].Node.List is not null)
            {
                if (results is { Length: > 0 })
                {
                    Results.Add(records[0].Offset, results);
                }

                foreach (PendingRecord record in records)
                {
                    Remove(record);
                }
            }

            UpdateProgress();
        }
    }

    /// <summary>Leaves a record, and all after it, to the next owner.</summary>
    public void SetCutoffBefore(PendingRecord record)
    {
        lock (_lock)
        {
            _cutoff = Math.Min(_cutoff ?? _lastBegun, record.Offset - 1);
            UpdateProgress();
        }
    }

    /// <summary>Finishes the records before the cutoff, and drops the others. Returns how many attempts it has left running.</summary>
    /// <param name="drainTimeout">How long that may take before running attempts are cancelled.</param>
    /// <param name="clock">The clock for the timeouts.</param>
    /// <param name="cancelDrain">Cancels the running attempts before the drain timeout.</param>
    public async Task<int> CloseAsync(TimeSpan drainTimeout, TimeProvider clock, CancellationToken cancelDrain)
    {
        lock (_lock)
        {
            _cutoff ??= _lastBegun;
            UpdateProgress();
        }

        // A frequent key may have more records than fit the time. Its last call should end by itself, and the commit lists the others.
        using ITimer? halfTime = held.FinishedBefore is null
            ? null
            : clock.CreateTimer(_ => StartNoMore(), null, drainTimeout / 2, Timeout.InfiniteTimeSpan);
        _ = _closing.CancelAsync();
        await _drained.Task.WaitAsync(drainTimeout, clock, cancelDrain).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        DropAll();

        // Not awaited: the token's callbacks are application code.
        _ = _abort.CancelAsync();
        await _drained.Task.WaitAsync(CancelGracePeriod, clock, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Volatile.Read(ref _running);
    }

    private void Remove(PendingRecord record)
    {
        _pending.Remove(record.Node);
        budget.Release(record.Bytes);
        if (record is { Next: null, OrderingKey: { } key })
        {
            _lastByKey.Remove(key);
        }
    }

    private void StartNoMore()
    {
        lock (_lock)
        {
            _cutoff = -1;
            UpdateProgress();
        }
    }

    private void DropAll()
    {
        lock (_lock)
        {
            _finishedAtClose = Finished();
            _cutoff = -1;
            _firstDropped = _firstPending;
            foreach (PendingRecord record in _pending)
            {
                budget.Release(record.Bytes);
            }

            _pending.Clear();
            _lastByKey.Clear();
            Results.Close();
            UpdateProgress();
        }
    }

    /// <summary>Called under the lock.</summary>
    private void UpdateProgress()
    {
        long first = _pending.First?.Value.Offset ?? long.MaxValue;
        Volatile.Write(ref _firstPending, Math.Min(first, _firstDropped));
        if (_running == 0 && first > _cutoff)
        {
            _drained.TrySetResult();
        }
    }
}
