using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// The ordered batches of a partition whose listeners (delivery callbacks and tasks) have not been notified yet. Guarded by the lock of
/// <see cref="PartitionQueue"/>, which <see cref="NotifyCompleted"/> takes itself.
/// </summary>
internal sealed class BatchNotifier(ProducerCore core, Lock gate)
{
    private readonly Queue<OutgoingBatch> _order = new();
    private bool _isNotifying;

    public bool IsEmpty => _order.Count == 0;

    /// <summary>The newest batch, or null.</summary>
    public OutgoingBatch? Last => _order.LastOrDefault();

    public Queue<OutgoingBatch>.Enumerator GetEnumerator() => _order.GetEnumerator();

    public void Add(OutgoingBatch batch) => _order.Enqueue(batch);

    /// <summary>Removes the newest batch. This takes O(n), but happens only if its first record cannot be appended.</summary>
    public void RemoveNewest(OutgoingBatch newest)
    {
        Invariant.Require(_order.Count > 0 && _order.Last() == newest);
        for (int i = _order.Count - 1; i > 0; i--)
        {
            _order.Enqueue(_order.Dequeue());
        }

        _order.Dequeue();
    }

    /// <summary>Replaces each split batch with its parts.</summary>
    public void Replace(Dictionary<OutgoingBatch, BatchSplit> splits)
    {
        for (int i = _order.Count; i > 0; i--)
        {
            OutgoingBatch batch = _order.Dequeue();
            foreach (OutgoingBatch part in splits.TryGetValue(batch, out BatchSplit? split) ? split.Parts : [batch])
            {
                _order.Enqueue(part);
            }
        }
    }

    /// <summary>
    /// Notifies the listeners of completed batches, in order and once per batch. Only one thread does this at a time, because a listener
    /// may produce more records and re-enter. Called without the lock.
    /// </summary>
    public void NotifyCompleted()
    {
        lock (gate)
        {
            if (_isNotifying)
            {
                return;
            }

            _isNotifying = true;
        }

        while (true)
        {
            OutgoingBatch? batch;
            lock (gate)
            {
                if (!_order.TryPeek(out batch) || !batch.IsCompleted)
                {
                    _isNotifying = false;
                    return;
                }
            }

            core.Reports.OnCompleted(batch);
            batch.NotifyListeners(core);
            core.Memory.Release(batch.HeldBytes); // first, because a flush waits only for batches that are still in the queue
            lock (gate)
            {
                _order.Dequeue();
            }

            batch.NotifyFlushWaiters();
            core.Batches.Release(batch);
        }
    }
}
