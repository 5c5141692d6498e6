namespace LogBroker.Client;

/// <summary>Calls a handler for a batch, hiding the handler's key and value types.</summary>
internal interface IBatchCall
{
    /// <summary>
    /// Begins an attempt at the records before the first one that cannot be deserialized. Returns their number, and the call through which
    /// the caller ends the attempt. Without any records, the handler is not called. Never throws.
    /// </summary>
    Task<(int Count, EndedCall Call)> TryAsync(PendingRecord[] batch, CancellationToken abort);
}

internal sealed class BatchCall<TKey, TValue>(
    BrokerCalls calls,
    string group,
    HandlerOptions options,
    DeserializerPair<TKey, TValue> deserializers,
    Func<IReadOnlyList<Record<TKey, TValue>>, CancellationToken, Task> handler) : IBatchCall
{
    private readonly HandlerInvoker<IReadOnlyList<Record<TKey, TValue>>> _invoker = new(calls, group, options, handler);

    public async Task<(int Count, EndedCall Call)> TryAsync(PendingRecord[] batch, CancellationToken abort)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(abort);
        using ITimer timer = _invoker.StartTimeout(batch[0], either);
        List<Record<TKey, TValue>> records = await DeserializeAsync(batch, either.Token).ConfigureAwait(false);
        int count = records.Count;
        if (count == 0)
        {
            return default;
        }

        var span = ProcessSpan.StartBatch(calls, group, new ArraySegment<PendingRecord>(batch, 0, count));
        EndedCall ended = await _invoker.CallAsync(records, early: null, either.Token, abort).ConfigureAwait(false);
        return (count, ended with { Span = span });
    }

    private async Task<List<Record<TKey, TValue>>> DeserializeAsync(PendingRecord[] batch, CancellationToken cancellation)
    {
        var records = new List<Record<TKey, TValue>>(batch.Length);
        try
        {
            foreach (PendingRecord pending in batch)
            {
                var record = await deserializers.DeserializeAsync(pending.Record, pending.Record.Topic, cancellation).ConfigureAwait(false);
                records.Add(record with { Attempt = 1 });
            }
        }
        catch (Exception)
        {
            // That record is tried alone next, which reports its error.
        }

        return records;
    }
}
