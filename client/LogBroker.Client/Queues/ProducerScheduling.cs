using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Writes records that are scheduled or expire with a typed producer.</summary>
public static class ProducerScheduling
{
    /// <summary>Writes a record now that queues deliver at a later time; see <see cref="ProducerRecord.DeliverAt"/>.</summary>
    public static ValueTask<ProduceReceipt> ScheduleAsync<TKey, TValue>(
        this IProducer<TKey, TValue> producer, TKey key, TValue value, DateTimeOffset deliverAt,
        IReadOnlyList<RecordHeader>? headers = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(producer);
        var timed = JobTimeHeaders.Of(headers, deliverAt, expiresAt: null);
        return producer.ProduceAsync(key, value, headers: timed, cancellationToken: cancellationToken);
    }

    /// <summary>
    /// Writes a record that queues do not deliver from a time on; see <see cref="ProducerRecord.ExpiresAt"/>. With
    /// <paramref name="deliverAt"/> it is also scheduled.
    /// </summary>
    public static ValueTask<ProduceReceipt> ProduceExpiringAsync<TKey, TValue>(
        this IProducer<TKey, TValue> producer, TKey key, TValue value, DateTimeOffset expiresAt, DateTimeOffset? deliverAt = null,
        IReadOnlyList<RecordHeader>? headers = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(producer);
        var timed = JobTimeHeaders.Of(headers, deliverAt, expiresAt);
        return producer.ProduceAsync(key, value, headers: timed, cancellationToken: cancellationToken);
    }
}
