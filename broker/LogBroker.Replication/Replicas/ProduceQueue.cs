namespace LogBroker.Replication;

/// <summary>Broker-wide limit on the bytes of queued batches. Thread-safe.</summary>
public sealed class ProduceBudget(long bytesMax)
{
    private long _bytes;

    public long Bytes => Interlocked.Read(ref _bytes);

    public bool TryReserve(int bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) <= bytesMax)
        {
            return true;
        }

        Interlocked.Add(ref _bytes, -bytes);
        return false;
    }

    public void Return(long bytes) => Interlocked.Add(ref _bytes, -bytes);
}

/// <summary>
/// Batches waiting for a partition's loop, in arrival order, bounded by bytes and count. Rejections are queued too, so a caller gets
/// results in send order. Any thread enqueues; the loop dequeues. No allocation per batch once the queue has grown.
/// </summary>
internal sealed class ProduceQueue(long bytesMax, int batchesMax, ProduceBudget budget)
{
    private readonly Lock _lock = new();
    private readonly Queue<ProduceEntry> _entries = new();
    private long _bytes;
    private int _batches;
    private TaskCompletionSource? _capacity;

    /// <summary>Bytes of batches that wait.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>
    /// Reserves capacity. Follow with <see cref="Put"/> of the batch, or <see cref="CancelReservation"/> and a rejection.
    /// </summary>
    public bool TryReserve(int bytes)
    {
        if (!budget.TryReserve(bytes))
        {
            return false;
        }

        lock (_lock)
        {
            if (_batches < batchesMax && _bytes + bytes <= bytesMax)
            {
                _batches++;
                _bytes += bytes;
                return true;
            }
        }

        budget.Return(bytes);
        return false;
    }

    /// <summary>Releases the capacity reserved for a batch that was then rejected.</summary>
    public void CancelReservation(int bytes)
    {
        lock (_lock)
        {
            Release(bytes);
        }
    }

    /// <summary>Enqueues a batch whose capacity is reserved, or a rejection.</summary>
    public void Put(in ProduceEntry entry)
    {
        lock (_lock)
        {
            _entries.Enqueue(entry);
        }
    }

    /// <summary>Appends entries to <paramref name="into"/>, up to <paramref name="groupBytesMax"/> but at least one, if any.</summary>
    public void DequeueGroup(List<ProduceEntry> into, int groupBytesMax)
    {
        TaskCompletionSource? capacity = null;
        lock (_lock)
        {
            long bytes = 0;
            while (_entries.TryPeek(out ProduceEntry entry) && (bytes == 0 || bytes + entry.Buffer.Length <= groupBytesMax))
            {
                _entries.Dequeue();
                into.Add(entry);
                bytes += entry.Buffer.Length;
                if (entry.Error is null)
                {
                    Release(entry.Buffer.Length);
                }
            }

            if (_capacity is not null && HasCapacity)
            {
                capacity = _capacity;
                _capacity = null;
            }
        }

        capacity?.SetResult();
    }

    /// <summary>Completes when the queue is at most half full, so a caller that waits for this does not get Busy.</summary>
    public ValueTask WhenCapacity()
    {
        lock (_lock)
        {
            if (HasCapacity)
            {
                return ValueTask.CompletedTask;
            }

            _capacity ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return new ValueTask(_capacity.Task);
        }
    }

    private bool HasCapacity => _bytes <= bytesMax / 2 && _batches <= batchesMax / 2;

    private void Release(int bytes)
    {
        _batches--;
        _bytes -= bytes;
        budget.Return(bytes);
    }
}
