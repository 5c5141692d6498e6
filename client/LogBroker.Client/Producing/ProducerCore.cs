using System.Collections.Concurrent;
using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client;

/// <summary>
/// Owns a producer's components and accepts its records. Most records go straight into a batch of their partition; those that have to wait
/// go through <see cref="WaitingAppends"/>. Thread-safe.
/// </summary>
internal sealed class ProducerCore
{
    /// <summary>
    /// Added to the ack timeout before an unresponsive stream is aborted, because the server may take that whole timeout.
    /// </summary>
    private static readonly TimeSpan StreamTimeoutGrace = TimeSpan.FromSeconds(10);

    /// <summary>After this time without a response, the producer checks with other nodes whether the leader has changed.</summary>
    private static readonly TimeSpan LeaderCheckTimeout = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, TopicQueue> _topics = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, AppendQueue> _serializing = new(StringComparer.Ordinal);
    private readonly WaitingAppends _waiting;
    private readonly PeriodicRefresh _metadataRefresh;
    private TopicQueue? _lastTopic;
    private volatile LogBrokerException? _fencedError;
    private volatile bool _isDisposed;

    public ProducerCore(LogBrokerClient client, ProducerOptions options)
    {
        Options = options;
        Calls = client.Calls;
        Metadata = client.Metadata;
        Clock = client.Options.TimeProvider;
        ClientId = client.Options.ClientId;
        Memory = new BufferMemoryLimiter(
            options.BufferBytes,
            change => SdkTelemetry.Report(client.Calls.Log, change, static bytes => SdkTelemetry.BufferedBytes.Add(bytes)));
        LingerTicks = Ticks(options.Linger);
        DeliveryTicks = Ticks(options.DeliveryTimeout);
        StreamTimeoutTicks = Ticks(options.AckTimeout + StreamTimeoutGrace);
        LeaderCheckTicks = Ticks(LeaderCheckTimeout);
        OpenTimeout = client.Options.RequestTimeout < TimeSpan.FromSeconds(10) ? client.Options.RequestTimeout : TimeSpan.FromSeconds(10);
        _waiting = new WaitingAppends(this);
        Batches = new BatchPool(options);
        Reports = new BatchReports(this);
        Identities = new ProducerIdentities(this);
        Sweeper = new ProducerSweeper(this);
        Routes = new LeaderRoutes(this);
        _metadataRefresh = new PeriodicRefresh(Clock, client.Options.MetadataMaxAge, Routes.RefreshAllAsync);
    }

    public ProducerOptions Options { get; }

    /// <summary>Null unless the records belong to transactions.</summary>
    public string? TransactionalId { get; init; }

    /// <summary>
    /// With <see cref="TransactionalId"/>, the identity of the current transaction. Changed only while nothing is buffered.
    /// </summary>
    public ProducerIdentity TransactionIdentity { get; set; }

    public BrokerCalls Calls { get; }

    public MetadataCache Metadata { get; }

    public TimeProvider Clock { get; }

    public string ClientId { get; }

    public BufferMemoryLimiter Memory { get; }

    public long LingerTicks { get; }

    public long DeliveryTicks { get; }

    public long StreamTimeoutTicks { get; }

    public long LeaderCheckTicks { get; }

    public TimeSpan OpenTimeout { get; }

    public BatchPool Batches { get; }

    public BatchReports Reports { get; }

    public FlushFailures FlushFailures { get; } = new();

    public ProducerIdentities Identities { get; }

    public ProducerSweeper Sweeper { get; }

    public LeaderRoutes Routes { get; }

    /// <summary>The topics to which anything was ever written.</summary>
    public ICollection<TopicQueue> Topics => _topics.Values;

    public bool IsIdempotent => Options.EnableIdempotence;

    public int BatchesInFlightMax => IsIdempotent ? Options.BatchesInFlightMax : 1;

    public RetryPolicy Retry => Calls.Retry;

    public ILogger Log => Calls.Log;

    public ChannelPool Channels => Calls.Channels;

    public long BufferedBytes => Memory.Held;

    public long Now() => Clock.GetTimestamp();

    public long Ticks(TimeSpan time) => (long)(time.TotalSeconds * Clock.TimestampFrequency);

    public double Milliseconds(long ticks) => ticks * 1000.0 / Clock.TimestampFrequency;

    public TimeSpan Elapsed(long since) => Clock.GetElapsedTime(since);

    public long TimestampMs(in ProducerRecord record) =>
        record.TimestampMs ?? (record.Timestamp ?? Clock.GetUtcNow()).ToUnixTimeMilliseconds();

    /// <summary>How long the server may wait for the acks of a batch: no longer than its remaining delivery timeout.</summary>
    public int AckTimeoutMs(OutgoingBatch batch)
    {
        double leftMs = Milliseconds(DeliveryTicks - (Now() - batch.Owner.TimeoutStart(batch)));
        return (int)Math.Clamp(leftMs, 1, Options.AckTimeout.TotalMilliseconds);
    }

    /// <summary>Called when a server reports that a quota throttles this producer until a monotonic time.</summary>
    public void OnThrottled(long until) => _waiting.OnThrottled(until);

    /// <summary>A topic to which something was written, or null.</summary>
    public TopicQueue? FindTopic(string name) => _topics.GetValueOrDefault(name);

    /// <summary>Orders a topic's records that wait for their serializers.</summary>
    public AppendQueue SerializationQueueOf(string topic) => _serializing.GetOrAdd(topic, static _ => new AppendQueue());

    public ValueTask<ProduceReceipt> ProduceAsync(string topic, in ProducerRecord record, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<ProduceReceipt>(cancellation);
        }

        RecordChecks.Check(record);
        ReceiptSource source = ReceiptSource.Rent();
        var delivery = new Delivery(source, null);
        if (TryAppendNow(topic, record, delivery, out LogBrokerException? failure))
        {
            if (failure is not null)
            {
                source.Abandon();
                return ValueTask.FromException<ProduceReceipt>(failure);
            }

            ValueTask<ProduceReceipt> task = source.Task;
            source.ObserveCancellation(cancellation);
            return task;
        }

        return AppendAndWaitAsync(GetTopic(topic), record, source, cancellation);
    }

    public ValueTask EnqueueAsync(string topic, in ProducerRecord record, in Delivery delivery, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return ValueTask.FromCanceled(cancellation);
        }

        RecordChecks.Check(record);
        if (TryAppendNow(topic, record, delivery, out LogBrokerException? failure))
        {
            return failure is null ? ValueTask.CompletedTask : ValueTask.FromException(failure);
        }

        return new ValueTask(_waiting.AppendAsync(GetTopic(topic), record, delivery, cancellation));
    }

    /// <summary>The partition that a record would be written to. Fails as a write would if the topic would reject the record.</summary>
    public ValueTask<int> ChoosePartitionAsync(string topic, in ProducerRecord record, CancellationToken cancellation) =>
        _waiting.ChoosePartitionAsync(GetTopic(topic), record, cancellation);

    public Task FlushAsync(FlushScope? scope, CancellationToken cancellation) => TransactionalId is null
        ? FlushFailures.FlushAsync(scope, WaitForRecordsAsync, cancellation)
        : FlushAsOnlyCallerAsync(cancellation);

    private async Task FlushAsOnlyCallerAsync(CancellationToken cancellation)
    {
        await WaitForRecordsAsync(cancellation).ConfigureAwait(false);
        FlushFailures.ThrowUnreported();
    }

    private async Task WaitForSerializersAsync(CancellationToken cancellation)
    {
        foreach ((_, AppendQueue queue) in _serializing)
        {
            await queue.DrainAsync(cancellation).ConfigureAwait(false);
        }
    }

    private async Task WaitForRecordsAsync(CancellationToken cancellation)
    {
        await WaitForSerializersAsync(cancellation).ConfigureAwait(false);
        foreach (TopicQueue topic in Topics)
        {
            await topic.AppendQueue.DrainAsync(cancellation).ConfigureAwait(false);
        }

        var ends = new List<Task>();
        foreach (TopicQueue topic in Topics)
        {
            foreach (PartitionQueue partition in topic.Partitions)
            {
                if (partition.Flush() is { } ended)
                {
                    ends.Add(ended);
                }
            }
        }

        await Task.WhenAll(ends).WaitAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Stops the producer and fails all its records, because a newer epoch of it exists.</summary>
    public void Fence(LogBrokerException why)
    {
        if (_fencedError is null)
        {
            _fencedError = why;
            _ = Task.Run(() => CloseTopics(why));
        }
    }

    /// <exception cref="ObjectDisposedException">The producer was disposed of.</exception>
    /// <exception cref="LogBrokerException">It was fenced.</exception>
    public void ThrowIfUnusable()
    {
        if (_isDisposed || _fencedError is not null)
        {
            ThrowUnusable();
        }
    }

    /// <summary>Flushes until it is cancelled, fails the records that are left, and closes the streams.</summary>
    public async Task FlushAndCloseAsync(CancellationToken cancellation)
    {
        if (!_isDisposed)
        {
            await WaitForSerializersAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (_isDisposed)
        {
            return;
        }

        _isDisposed = true;
        try
        {
            await WaitForRecordsAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            CloseTopics(new LogBrokerException(ErrorCode.ShuttingDown, "the producer was closed before the broker acknowledged them"));
        }
        finally
        {
            await CloseAsync().ConfigureAwait(false);
        }

        FlushFailures.ThrowUnreported();
    }

    /// <summary>Fails all records instead of flushing them, and closes the streams.</summary>
    public async Task AbandonAsync(LogBrokerException why)
    {
        _isDisposed = true;
        CloseTopics(why);
        await CloseAsync().ConfigureAwait(false);
    }

    private async Task CloseAsync()
    {
        _metadataRefresh.Dispose();
        await Routes.CloseAsync().ConfigureAwait(false);

        // Fail the records that arrived during disposal, because nothing else would complete them.
        CloseTopics(new LogBrokerException(ErrorCode.ShuttingDown, "the producer is disposed of"));
        await Sweeper.DisposeAsync().ConfigureAwait(false);
        Batches.Dispose();
    }

    /// <summary>True when the record was accepted or rejected immediately; false when it must wait in the append queue.</summary>
    private bool TryAppendNow(string name, in ProducerRecord record, in Delivery delivery, out LogBrokerException? failure)
    {
        failure = null;
        TopicQueue topic = GetTopic(name);
        if (topic.AppendQueue.IsBusy || topic.ChoosePartition(record) is not { } partition)
        {
            return false;
        }

        BatchAppendOutcome outcome = partition.Append(record, TimestampMs(record), delivery, long.MaxValue, 0, out long bytes);
        if (outcome == BatchAppendOutcome.TooLarge)
        {
            failure = RecordChecks.TooLarge(Options, partition, record, bytes, topic.MessageBytesMax);
            return _waiting.IsLimitFresh(topic);
        }

        return outcome is not (BatchAppendOutcome.NoMemory or BatchAppendOutcome.Closed);
    }

    private async ValueTask<ProduceReceipt> AppendAndWaitAsync(
        TopicQueue topic, ProducerRecord record, ReceiptSource source, CancellationToken cancellation)
    {
        ValueTask<ProduceReceipt> task = source.Task;
        await _waiting.AppendAsync(topic, record, new Delivery(source, null), cancellation).ConfigureAwait(false);
        source.ObserveCancellation(cancellation);
        return await task.ConfigureAwait(false);
    }

    private TopicQueue GetTopic(string name)
    {
        ThrowIfUnusable();
        TopicQueue? last = _lastTopic;
        if (last is not null && (ReferenceEquals(last.Name, name) || last.Name == name))
        {
            return last;
        }

        if (!_topics.TryGetValue(name, out TopicQueue? topic))
        {
            Check.Topic(name);
            topic = _topics.GetOrAdd(name, static (n, core) => new TopicQueue(core, n), this);
        }

        _lastTopic = topic;
        return topic;
    }

    private void ThrowUnusable()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, typeof(Producer));
        throw new LogBrokerException(ErrorCode.ProducerFenced, $"this producer was fenced: {_fencedError!.Message}", _fencedError);
    }

    private void CloseTopics(LogBrokerException why)
    {
        foreach (TopicQueue topic in Topics)
        {
            topic.Close(why);
        }
    }
}
