using System.Collections.Concurrent;

namespace LogBroker.Client;

/// <summary>Pools batches and their buffers. Thread-safe.</summary>
internal sealed class BatchPool(ProducerOptions options) : IDisposable
{
    private readonly ConcurrentQueue<OutgoingBatch> _free = new();
    private readonly int _freeMax = (int)Math.Clamp(options.BufferBytes / options.BatchBytes, 4, options.PooledBatchesMax);
    private volatile bool _isDisposed;

    public OutgoingBatch Rent(int bytesMax)
    {
        if (_free.TryDequeue(out OutgoingBatch? free))
        {
            if (free.BytesMax == bytesMax)
            {
                return free;
            }

            // It was sized for a topic with another limit.
            free.Builder.Dispose();
        }

        return new OutgoingBatch(bytesMax, options);
    }

    /// <summary>Returns a batch that was never used.</summary>
    public void Return(OutgoingBatch batch)
    {
        if (batch.BytesMax <= options.BatchBytes && (Compression)batch.Builder.Codec == options.Compression
            && _free.Count < _freeMax && !_isDisposed)
        {
            batch.Builder.Reset();
            _free.Enqueue(batch);
        }
        else
        {
            batch.Builder.Dispose();
        }
    }

    /// <summary>Drops one reference to a batch; the last one returns it to the pool.</summary>
    public void Release(OutgoingBatch batch)
    {
        if (batch.DropReference())
        {
            Return(batch);
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        while (_free.TryDequeue(out OutgoingBatch? batch))
        {
            batch.Builder.Dispose();
        }
    }
}
