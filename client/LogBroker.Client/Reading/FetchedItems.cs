using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace LogBroker.Client;

/// <summary>
/// What was fetched and waits for the reader: batches, events and failures, in order per partition. It says when to fetch no more ahead.
/// Thread-safe.
/// </summary>
internal sealed class FetchedItems(long prefetchBytes)
{
    private readonly PrefetchBudget _budget = new(prefetchBytes);
    private readonly Channel<FetchedItem> _items =
        Channel.CreateUnbounded<FetchedItem>(new UnboundedChannelOptions { SingleReader = true, AllowSynchronousContinuations = true });

    /// <summary>Takes the next item, if there is one.</summary>
    public bool TryRead(out FetchedItem item) => _items.Reader.TryRead(out item);

    /// <summary>Waits for an item; false after <see cref="Close"/>. The caller never continues inside the code that added it.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> WaitToReadAsync(CancellationToken cancellation)
    {
        try
        {
            return await _items.Reader.WaitToReadAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            await DeferredContinuation.Yield();
        }
    }

    /// <summary>Completes when more may be fetched.</summary>
    public ValueTask WaitForRoomAsync(CancellationToken cancellation) => _budget.WaitAsync(cancellation);

    /// <summary>Hands over the batches of a part. They may be read and gone at any time from then on.</summary>
    public void Add(PartitionCursor cursor, FetchedPart part)
    {
        cursor.IsCaughtUp = false;
        _budget.Add(part.Length);
        _items.Writer.TryWrite(new FetchedItem(cursor, part, ReadEventKind.Record, 0, null));
    }

    /// <summary>Says that a partition goes on at a later offset, because the records before it were deleted.</summary>
    public void AddTruncated(PartitionCursor cursor) =>
        _items.Writer.TryWrite(new FetchedItem(cursor, null, ReadEventKind.Truncated, cursor.FetchOffset, null));

    /// <summary>Says that a partition was read to its end, or to the end of what there is now.</summary>
    public void AnnouncePlace(PartitionCursor cursor, long highWatermark)
    {
        if (cursor.FetchOffset >= cursor.Until)
        {
            cursor.IsDone = true;
            _items.Writer.TryWrite(new FetchedItem(cursor, null, ReadEventKind.End, cursor.Until, null));
        }
        else if (cursor.FetchOffset >= highWatermark && !cursor.IsCaughtUp)
        {
            cursor.IsCaughtUp = true;
            _items.Writer.TryWrite(new FetchedItem(cursor, null, ReadEventKind.CaughtUp, cursor.FetchOffset, null));
        }
    }

    /// <summary>Ends a partition with a failure.</summary>
    public void Fail(PartitionCursor cursor, LogBrokerException why)
    {
        cursor.IsDone = true;
        _items.Writer.TryWrite(new FetchedItem(cursor, null, default, 0, why));
    }

    /// <summary>Wakes whoever waits for items, with one that says nothing.</summary>
    public void Nudge() => _items.Writer.TryWrite(default);

    /// <summary>The reader has handed over all of a part.</summary>
    public void Finish(FetchedPart part)
    {
        _budget.Remove(part.Length);
        part.Dispose();
    }

    /// <summary>Ends the reader's wait, and gives back the memory of what it has not taken.</summary>
    public void Close()
    {
        _items.Writer.TryComplete();
        while (_items.Reader.TryRead(out FetchedItem item))
        {
            item.Part?.Dispose();
        }
    }
}
