using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>How a producer batches, waits and retries. The defaults are safe: idempotent, acknowledged by a quorum, durable.</summary>
public sealed record ProducerOptions
{
    /// <summary>When a record counts as acknowledged. Default <see cref="Acks.Quorum"/>.</summary>
    public Acks Acks { get; init; } = Acks.Quorum;

    /// <summary>
    /// Gives every batch a producer id and a sequence number, so that a retry neither duplicates nor reorders. Default true. Without it at
    /// most one batch per partition is in flight, and a batch whose outcome is unknown is not sent again.
    /// </summary>
    public bool EnableIdempotence { get; init; } = true;

    /// <summary>
    /// The longest time that a batch waits for more records while an earlier batch of its partition is in flight. With none in flight it is
    /// sent at once: single records have no added latency, and many at a time form large batches. Default 5 ms, at most 10 s; zero never
    /// waits.
    /// </summary>
    public TimeSpan Linger { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// A batch of this size is sent. A record larger than this is a batch of its own, up to the topic's max.message.bytes.
    /// Default 256 KiB; 1 KiB to 32 MiB.
    /// </summary>
    public int BatchBytes { get; init; } = 256 * 1024;

    /// <summary>
    /// Memory for records that are not yet acknowledged; when it is full, <c>EnqueueAsync</c> and <c>ProduceAsync</c> wait.
    /// At least one batch is always let in. Default 64 MiB; 64 KiB to 16 GiB.
    /// </summary>
    public long BufferBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>How many batches of a partition may be in flight, 1 to 5 (the broker remembers five). Default 5.</summary>
    public int BatchesInFlightMax { get; init; } = Limits.ProducerWindowBatches;

    /// <summary>
    /// The time in which each record is acknowledged or fails, with all waiting, sending and retrying. After it, a record that was sent and
    /// not answered fails with <see cref="OutcomeUnknownException"/>; any other was not written. Default 2 minutes, at most 1 day.
    /// It starts again whenever the broker reports that a quota holds the record back.
    /// </summary>
    public TimeSpan DeliveryTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>
    /// How long the broker may wait for the replicas of one batch before it answers that the outcome is unknown. Default 30 s; 1 ms to 5
    /// min.
    /// </summary>
    public TimeSpan AckTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The codec of batches. Default none. Brokers and consumers of the first release read gzip only: while a node of the cluster is one of
    /// them, other batches fail with <see cref="ErrorCode.UnsupportedCompression"/>.
    /// </summary>
    public Compression Compression { get; init; }

    /// <summary>
    /// How hard the codec tries, as in Kafka's settings: 1 to 9 for gzip, 1 to 17 for LZ4, -131,072 to 22 for Zstandard; snappy has no
    /// levels. Default null: the codec's usual one.
    /// </summary>
    public int? CompressionLevel { get; init; }

    /// <summary>
    /// The topic's max.message.bytes counts compressed bytes. True tries gzip, Zstandard and LZ4 on a record that does not fit with
    /// <see cref="Compression"/>, before it fails. Default false.
    /// </summary>
    public bool CompressOversizedRecords { get; init; }

    /// <summary>
    /// Chooses the partition of records that have a key and name no partition. Default: murmur2 of the key, as Java's client does. Records
    /// without a key go to one partition until a batch is full, then to another.
    /// </summary>
    public IPartitioner Partitioner { get; init; } = KeyPartitioner.Instance;

    /// <summary>
    /// True, the default: while somebody listens to the client's spans, a record that is produced within a span gets the headers
    /// <c>traceparent</c> and <c>tracestate</c>, unless it has them. A handler continues that trace.
    /// </summary>
    public bool PropagateTraceContext { get; init; } = true;

    /// <summary>Checks all ranges.</summary>
    /// <exception cref="ArgumentException">An option is out of its range; the message names it, the value and the range.</exception>
    public void Validate()
    {
        Check.Range((int)Acks, (int)Acks.Quorum, (int)Acks.None, nameof(Acks));
        Check.Range((int)Compression, (int)Compression.None, (int)Compression.Zstd, nameof(Compression));
        CheckLevel();
        Check.Range(Linger, TimeSpan.Zero, TimeSpan.FromSeconds(10), nameof(Linger));
        Check.Range(BatchBytes, 1024, Limits.BatchBytesMax, nameof(BatchBytes));
        Check.Range(BufferBytes, 64 * 1024, 16L * 1024 * 1024 * 1024, nameof(BufferBytes));
        Check.Range(BatchesInFlightMax, 1, Limits.ProducerWindowBatches, nameof(BatchesInFlightMax));
        Check.Range(DeliveryTimeout, TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(1), nameof(DeliveryTimeout));
        Check.Range(AckTimeout, TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(Limits.ProduceTimeoutMsMax), nameof(AckTimeout));
        ArgumentNullException.ThrowIfNull(Partitioner);
    }

    private void CheckLevel()
    {
        if (CompressionLevel is not { } level)
        {
            return;
        }

        if (CompressionLevels.Of((CompressionCodec)Compression) is not var (min, max))
        {
            throw new ArgumentException(
                $"{nameof(CompressionLevel)} is {level}, but {nameof(Compression)} {Compression} has no levels", nameof(CompressionLevel));
        }

        Check.Range(level, min, max, nameof(CompressionLevel));
    }
}

/// <summary>When a batch is acknowledged. The numbers are those on the wire.</summary>
public enum Acks
{
    /// <summary>A majority of the replicas has it, as durably as the topic's <c>durability</c> says.</summary>
    Quorum = 1,

    /// <summary>The leader has appended it, as durably as the topic's <c>durability</c> says.</summary>
    Leader = 2,

    /// <summary>The leader has received it. Nothing is promised, and receipts have no offset.</summary>
    None = 3,
}

/// <summary>The codec of record batches; numbers as in the batch header.</summary>
public enum Compression
{
    /// <summary>As they are.</summary>
    None = 0,

    /// <summary>gzip.</summary>
    Gzip = 1,

    /// <summary>snappy: quick, and shrinks little.</summary>
    Snappy = 2,

    /// <summary>LZ4: quicker to read than all others.</summary>
    Lz4 = 3,

    /// <summary>Zstandard: shrinks most for its time.</summary>
    Zstd = 4,
}
