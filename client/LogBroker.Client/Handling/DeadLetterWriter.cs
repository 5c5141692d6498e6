using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Writes dead letters, and creates their topic when the first one needs it. Thread-safe.</summary>
internal sealed class DeadLetterWriter(LogBrokerClient client) : IAsyncDisposable
{
    /// <summary>The delivery timeout is short, because stopping a handler waits for it. The caller retries a failed write.</summary>
    public static readonly ProducerOptions Options = new() { DeliveryTimeout = TimeSpan.FromSeconds(10) };

    private readonly Lazy<Producer> _producer = new(() => client.CreateProducer(Options));
    private readonly ConcurrentDictionary<string, Lazy<Task>> _topics = new(StringComparer.Ordinal);

    /// <summary>Writes a dead letter, and completes when the broker has acknowledged it.</summary>
    /// <exception cref="LogBrokerException">The write failed, or its outcome is unknown.</exception>
    public Task WriteAsync(string topic, ConsumedRecord record, DeadLetter letter, CancellationToken cancellation) =>
        WriteAsync(topic, new ProducerRecord(record.Key, record.Value) { Headers = letter.AddTo(record.Headers) }, cancellation);

    /// <summary>Writes the dead letter of a gap, with its reason as the value.</summary>
    /// <exception cref="LogBrokerException">The write failed, or its outcome is unknown.</exception>
    public Task WriteGapAsync(string topic, DeadLetter letter, CancellationToken cancellation) =>
        WriteAsync(topic, new ProducerRecord(Encoding.UTF8.GetBytes(letter.Reason)) { Headers = letter.AddTo([]) }, cancellation);

    public ValueTask DisposeAsync() => _producer.IsValueCreated ? _producer.Value.DisposeAsync() : ValueTask.CompletedTask;

    private async Task WriteAsync(string topic, ProducerRecord dead, CancellationToken cancellation)
    {
        Lazy<Task> ensured = _topics.GetOrAdd(topic, name => new Lazy<Task>(() => EnsureAsync(name)));
        try
        {
            await ensured.Value.WaitAsync(cancellation).ConfigureAwait(false);
            await _producer.Value.ProduceAsync(topic, dead, cancellation).ConfigureAwait(false);
        }
        catch (LogBrokerException)
        {
            // The topic may have been deleted since.
            _topics.TryRemove(KeyValuePair.Create(topic, ensured));
            throw;
        }
    }

    /// <summary>Creates the topic with the largest size limit that the broker allows: a dead letter exceeds its record.</summary>
    private async Task EnsureAsync(string topic)
    {
        for (int bytesMax = Limits.BatchBytesMax; ; bytesMax /= 2)
        {
            try
            {
                await client.Topics.EnsureAsync(topic, spec => Configure(spec, bytesMax)).ConfigureAwait(false);
                return;
            }
            catch (LogBrokerException e) when (e.Reason == ErrorCode.InvalidConfig && bytesMax > Limits.SegmentBytesMin / 2)
            {
                // The broker's segment or request size is below this limit. Try half of it.
            }
            catch (LogBrokerException e) when (e.Reason == ErrorCode.NotAuthorized)
            {
                // The client may have only write permission, which is enough if the topic exists.
                return;
            }
        }
    }

    private static void Configure(TopicSpec spec, int bytesMax)
    {
        spec.Partitions = 1;
        spec.Config["cleanup.policy"] = "delete";
        spec.Config["durability"] = "fsync";
        spec.Config["retention.ms"] = "-1";
        spec.Config["max.message.bytes"] = bytesMax.ToString(CultureInfo.InvariantCulture);
    }
}
