using System.Runtime.CompilerServices;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Deserializes the records of a reader or a consumer in order. Its errors name the record.</summary>
internal sealed class TypedReading<TKey, TValue>(DeserializerPair<TKey, TValue> pair, BrokerCalls calls, TimeSpan unreachableTimeout)
{
    private readonly SerializerRetry _retry = new(calls, unreachableTimeout, nameof(ReadOptions.UnreachableTimeout));

    /// <summary>Fires when the consumer is disposed of, which ends the retries.</summary>
    public CancellationToken Disposed { get; init; }

    public async IAsyncEnumerable<Record<TKey, TValue>> DeserializeAllAsync(
        IAsyncEnumerable<ConsumedRecord> records, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (ConsumedRecord record in records.WithCancellation(cancellation).ConfigureAwait(false))
        {
            yield return TryDeserializeNow(record, out var typed) ? typed : await RetryAsync(record, cancellation).ConfigureAwait(false);
        }
    }

    public ValueTask<Record<TKey, TValue>> DeserializeAsync(ConsumedRecord record, bool mayRetry, CancellationToken cancellation)
    {
        if (TryDeserializeNow(record, out var typed))
        {
            return new(typed);
        }

        return mayRetry ? RetryAsync(record, cancellation) : TryOnceAsync(record, cancellation);
    }

    private static LogBrokerException Unreadable(in ConsumedRecord record, Exception cause) => new(
        ErrorCode.InvalidArgument,
        $"the record at offset {record.Offset} of {record.Topic}/{record.Partition} cannot be deserialized: {cause.Message}",
        cause)
    {
        Topic = record.Topic,
        Partition = record.Partition,
        Offset = record.Offset,
    };

    private bool TryDeserializeNow(in ConsumedRecord record, out Record<TKey, TValue> typed)
    {
        try
        {
            typed = pair.IsSynchronous ? pair.Deserialize(record) : default;
            return pair.IsSynchronous;
        }
        catch (SerializerUnavailableException)
        {
            typed = default;
            return false;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw Unreadable(record, e);
        }
    }

    private ValueTask<Record<TKey, TValue>> RetryAsync(ConsumedRecord record, CancellationToken cancellation) => _retry.RunAsync(
        record.Topic, (Reading: this, Record: record), static (s, token) => s.Reading.TryOnceAsync(s.Record, token), cancellation);

    private async ValueTask<Record<TKey, TValue>> TryOnceAsync(ConsumedRecord record, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(Disposed.IsCancellationRequested, typeof(Consumer));
        try
        {
            return await pair.DeserializeAsync(record, record.Topic, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not (OperationCanceledException or SerializerUnavailableException))
        {
            throw Unreadable(record, e);
        }
    }
}
