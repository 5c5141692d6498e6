using System.Threading.Channels;

namespace LogBroker.Client;

/// <summary>The bounded prefetch buffer of a reader: batches, events and failures, in order per partition. Thread-safe.</summary>
internal sealed class PrefetchedItems(long prefetchBytes)
{
    private readonly PrefetchBudget _budget = new(prefetchBytes);
    private readonly Channel<PrefetchedItem> _items = Channel.CreateUnbounded<PrefetchedItem>(new() { SingleReader = true });

    /// <summary>The bytes of the parts and decompressed batches that were added and not released.</summary>
    public long Bytes => _budget.Held;

    /// <summary>True while nothing more is fetched.</summary>
    public bool IsFull => _budget.Held >= prefetchBytes;

    /// <summary>Takes the next item, if there is one.</summary>
    public bool TryRead(out PrefetchedItem item) => _items.Reader.TryRead(out item);

    /// <summary>Waits for an item; false after <see cref="Close"/>. The caller never continues inside the code that added it.</summary>
    public ValueTask<bool> WaitToReadAsync(CancellationToken cancellation) => _items.Reader.WaitToReadAsync(cancellation);

    /// <summary>Completes when more may be fetched.</summary>
    public ValueTask WaitForSpaceAsync(CancellationToken cancellation) => _budget.WaitAsync(cancellation);

    /// <summary>Queues the batches of a part. From then on the reader may consume and release them at any time.</summary>
    public void Add(PartitionCursor cursor, FetchedPart part)
    {
        cursor.IsCaughtUp = false;
        _budget.Add(part.Length);
        _items.Writer.TryWrite(new PrefetchedItem(cursor, part, ReadEventKind.Record, 0, null));
    }

    /// <summary>Queues the event that a partition continues at a later offset, because its log starts there.</summary>
    public void AddSkip(PartitionCursor cursor, ReadEventKind kind) =>
        _items.Writer.TryWrite(new PrefetchedItem(cursor, null, kind, cursor.FetchOffset, null));

    /// <summary>Queues an End or CaughtUp event if the cursor has reached its range's end or the high watermark.</summary>
    public void AddEndEvents(PartitionCursor cursor, long highWatermark)
    {
        if (cursor.FetchOffset >= cursor.Until)
        {
            cursor.IsDone = true;
            _items.Writer.TryWrite(new PrefetchedItem(cursor, null, ReadEventKind.End, cursor.Until, null));
        }
        else if (cursor.FetchOffset >= highWatermark && !cursor.IsCaughtUp)
        {
            cursor.IsCaughtUp = true;
            _items.Writer.TryWrite(new PrefetchedItem(cursor, null, ReadEventKind.CaughtUp, cursor.FetchOffset, null));
        }
    }

    /// <summary>Ends a partition with a failure.</summary>
    public void Fail(PartitionCursor cursor, LogBrokerException why)
    {
        cursor.IsDone = true;
        _items.Writer.TryWrite(new PrefetchedItem(cursor, null, default, 0, why));
    }

    /// <summary>Wakes the waiting reader with an empty item.</summary>
    public void WakeReader() => _items.Writer.TryWrite(default);

    /// <summary>Releases a part after the reader has returned all its records.</summary>
    public void Release(FetchedPart part)
    {
        _budget.Remove(part.Length);
        part.Dispose();
    }

    /// <summary>Counts a decompressed batch that is kept while other parts are read.</summary>
    public void ReserveDecompressed(int bytes) => _budget.Add(bytes);

    public void ReleaseDecompressed(int bytes) => _budget.Remove(bytes);

    /// <summary>Ends the reader's wait, and releases the buffers of unread items.</summary>
    public void Close()
    {
        _items.Writer.TryComplete();
        while (_items.Reader.TryRead(out PrefetchedItem item))
        {
            item.Part?.Dispose();
        }
    }
}
