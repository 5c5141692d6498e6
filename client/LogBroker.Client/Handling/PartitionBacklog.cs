namespace LogBroker.Client;

/// <summary>The prefetched items of one partition of a handler, in order. Used only by the <see cref="RecordPump"/>.</summary>
internal sealed class PartitionBacklog(PartitionCursor cursor)
{
    public PartitionCursor Cursor => cursor;

    public LinkedListNode<PartitionBacklog>? Node { get; set; }

    /// <summary>A part of which some records were read. It comes before <see cref="Items"/>.</summary>
    public CompletedFetch? Suspended { get; set; }

    public LinkedList<PrefetchedItem> Items { get; } = [];

    public int Count => Items.Count + (Suspended is null ? 0 : 1);

    /// <summary>True if a batch must be decompressed for its next record.</summary>
    public bool MustDecompress =>
        Suspended?.MustDecompress ?? (Items.First?.Value.Part is { } part && CompletedFetch.BeginsCompressed(part.Batches.Span));

    /// <summary>True once its fetching was stopped to free the prefetch buffer. It starts again when the backlog is used up.</summary>
    public bool IsFetchStopped { get; set; }

    /// <summary>Null before its first record, and for a cursor that was replaced, so that its items are dropped soon.</summary>
    public PartitionWork? Work => cursor.Held!.Cursor == cursor ? cursor.Held.Work : null;
}
