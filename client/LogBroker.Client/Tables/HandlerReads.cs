using Google.Protobuf;

namespace LogBroker.Client;

/// <summary>Makes a table's reads in a handler see what the earlier calls of the same key have written. Thread-safe.</summary>
internal sealed class HandlerReads(LogBrokerClient client, string topic)
{
    /// <summary>Waits until the read may begin, and returns its options. An exactly-once handler reads linearizably.</summary>
    public async ValueTask<TableReadOptions> BeginAsync(TableReadOptions options, CancellationToken cancellation)
    {
        options.Validate();
        if (HandlerScope.Current is { } call)
        {
            await call.WaitForEarlierOutputAsync(cancellation).ConfigureAwait(false);
        }

        return client.HandlerResults is null ? options : options with { Linearizable = true, AllowFollowers = false };
    }

    /// <summary>An exactly-once handler's uncommitted write of a key, or null. Ask before the table, or a commit could hide it.</summary>
    public TableLookup? FindUncommitted(byte[] key) => client.HandlerResults?.Read(new(topic, key)) is { } write ? ToLookup(write) : null;

    /// <summary>Merges an exactly-once handler's uncommitted writes into a scan that has not begun.</summary>
    public IAsyncEnumerable<TableLookup> WithUncommitted(IAsyncEnumerable<TableLookup> scan, ReadOnlyMemory<byte> prefix) =>
        client.HandlerResults?.Scan(new(topic, prefix.ToArray())) is [_, ..] writes ? MergeAsync(scan, writes) : scan;

    private static async IAsyncEnumerable<TableLookup> MergeAsync(IAsyncEnumerable<TableLookup> scan, HandlerResult[] writes)
    {
        HashSet<OrderingKey> replaced = [.. writes.Select(static write => write.Key!.Value.Key)];
        var added = new Queue<TableLookup>(
            writes.Select(ToLookup).Where(static write => write.Entry.Found).Order(Comparer<TableLookup>.Create(Compare)));
        await foreach (TableLookup stored in scan.ConfigureAwait(false))
        {
            while (added.Count > 0 && Compare(added.Peek(), stored) < 0)
            {
                yield return added.Dequeue();
            }

            if (!replaced.Contains(new OrderingKey(stored.Entry.Key.Memory)))
            {
                yield return stored;
            }
        }

        foreach (TableLookup write in added)
        {
            yield return write;
        }
    }

    private static int Compare(TableLookup a, TableLookup b) =>
        a.Partition != b.Partition ? a.Partition.CompareTo(b.Partition) : a.Entry.Key.Span.SequenceCompareTo(b.Entry.Key.Span);

    private static TableLookup ToLookup(HandlerResult write)
    {
        ProducerRecord record = write.Record;
        var entry = new Protocol.V1.TableEntry
        {
            Key = ByteString.CopyFrom(record.Key!.Value.Span),
            Found = record.Value is not null,
            Value = ByteString.CopyFrom(record.Value.GetValueOrDefault().Span),
            Offset = -1,
            TimestampMs = record.TimestampMs!.Value,
        };
        return new TableLookup(record.Partition ?? -1, entry, new Protocol.V1.TableFreshness());
    }
}
