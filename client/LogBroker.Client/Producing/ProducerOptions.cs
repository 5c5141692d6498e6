using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The batching and retry settings of a producer. The defaults are safe: idempotent, acknowledged by a quorum, durable.</summary>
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
    /// The maximum time that a batch waits for more records while an earlier batch of its partition is in flight. With none in flight it is
    /// sent immediately, so single records get no added latency and heavy traffic forms large batches. Default 5 ms, at most 10 s; zero
    /// never waits.
    /// </summary>
    public TimeSpan Linger { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// A batch is sent when it reaches this size. A larger record gets its own batch, up to the topic's max.message.bytes.
    /// Default 256 KiB; 1 KiB to 32 MiB.
    /// </summary>
    public int BatchBytes { get; init; } = 256 * 1024;

    /// <summary>
    /// Memory for records that are not yet acknowledged; when it is full, <c>EnqueueAsync</c> and <c>ProduceAsync</c> wait.
    /// At least one batch is always admitted. Default 64 MiB; 64 KiB to 16 GiB.
    /// </summary>
    public long BufferBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>The most batches whose memory is kept for reuse.</summary>
    internal int PooledBatchesMax { get; init; } = 256;

    /// <summary>How many batches of a partition may be in flight, 1 to 5 (the broker remembers five). Default 5.</summary>
    public int BatchesInFlightMax { get; init; } = Limits.ProducerWindowBatches;

    /// <summary>
    /// The total time in which a record is acknowledged or fails, including queueing and retries. After it, a record that was sent but not
    /// acknowledged fails with <see cref="OutcomeUnknownException"/>; any other was not written. Default 2 minutes, at most 1 day. The
    /// timeout restarts whenever the broker reports that a quota throttles the record.
    /// </summary>
    public TimeSpan DeliveryTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>
    /// How long the broker waits for a batch's replicas before it reports an unknown outcome. Default 30 s; 1 ms to 5 min.
    /// </summary>
    public TimeSpan AckTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The compression codec. A batch is sent uncompressed if it does not shrink, or if it is above 4 MiB and shrinks more than 500-fold,
    /// which readers refuse. Default none.
    /// </summary>
    public Compression Compression { get; init; }

    /// <summary>
    /// The compression level, as in Kafka: 1 to 9 for gzip, 1 to 17 for LZ4, -131,072 to 22 for Zstandard; snappy has no levels. Default
    /// null: the codec's default level.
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
    /// If true (the default) and the client's spans have a listener, a record produced within a span gets the headers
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
    /// <summary>No compression.</summary>
    None = 0,

    /// <summary>gzip.</summary>
    Gzip = 1,

    /// <summary>snappy: fast, with a low compression ratio.</summary>
    Snappy = 2,

    /// <summary>LZ4: the fastest to decompress.</summary>
    Lz4 = 3,

    /// <summary>Zstandard: the best compression ratio for its CPU time.</summary>
    Zstd = 4,
}
