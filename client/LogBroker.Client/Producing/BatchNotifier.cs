using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// The ordered batches of a partition whose listeners have not been notified yet. Guarded by the lock of <see cref="PartitionQueue"/>,
/// which <see cref="Announce"/> takes itself.
/// </summary>
internal sealed class BatchNotifier(ProducerCore core, Lock gate)
{
    private readonly Queue<ProducerBatch> _order = new();
    private bool _isAnnouncing;

    public bool IsEmpty => _order.Count == 0;

    /// <summary>The newest batch, or null.</summary>
    public ProducerBatch? Last => _order.LastOrDefault();

    public Queue<ProducerBatch>.Enumerator GetEnumerator() => _order.GetEnumerator();

    public void Add(ProducerBatch batch) => _order.Enqueue(batch);

    /// <summary>Removes the newest batch. This is rare, and then the queue is short or the record large, so copying is fine.</summary>
    public void TakeBack(ProducerBatch newest)
    {
        Invariant.Require(_order.Count > 0 && _order.Last() == newest);
        for (int i = _order.Count - 1; i > 0; i--)
        {
            _order.Enqueue(_order.Dequeue());
        }

        _order.Dequeue();
    }

    /// <summary>Replaces each split batch with its parts.</summary>
    public void Replace(Dictionary<ProducerBatch, BatchSplit> divisions)
    {
        for (int i = _order.Count; i > 0; i--)
        {
            ProducerBatch batch = _order.Dequeue();
            foreach (ProducerBatch part in divisions.TryGetValue(batch, out BatchSplit? division) ? division.Parts : [batch])
            {
                _order.Enqueue(part);
            }
        }
    }

    /// <summary>
    /// Notifies the listeners of completed batches, in order and once per batch. Only one thread does this at a time, because a listener
    /// may produce more records and re-enter. Called without the lock.
    /// </summary>
    public void Announce()
    {
        lock (gate)
        {
            if (_isAnnouncing)
            {
                return;
            }

            _isAnnouncing = true;
        }

        while (true)
        {
            ProducerBatch? batch;
            lock (gate)
            {
                if (!_order.TryPeek(out batch) || !batch.IsEnded)
                {
                    _isAnnouncing = false;
                    return;
                }
            }

            core.Reports.OnEnded(batch);
            batch.Announce(core);
            lock (gate)
            {
                _order.Dequeue();
            }

            core.Memory.Give(batch.HeldBytes);
            batch.AnnounceEnd();
            core.Batches.Drop(batch);
        }
    }
}
