using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Schedules records with a typed producer.</summary>
public static class ProducerScheduling
{
    /// <summary>Writes a record now that queues deliver at a later time; see <see cref="ProducerRecord.DeliverAt"/>.</summary>
    public static ValueTask<ProduceReceipt> ScheduleAsync<TKey, TValue>(
        this IProducer<TKey, TValue> producer, TKey key, TValue value, DateTimeOffset deliverAt,
        IReadOnlyList<RecordHeader>? headers = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(producer);
        return producer.ProduceAsync(key, value, headers: new ScheduledHeaders(headers, deliverAt), cancellationToken: cancellationToken);
    }
}
