using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Selects which records of a partition are handled in order.</summary>
public enum HandlingOrder
{
    /// <summary>Records with the same key. In a group, records without a key count as one key; a queue does not order them.</summary>
    Key = 0,

    /// <summary>All records. Only different partitions are handled in parallel.</summary>
    Partition = 1,

    /// <summary>No order is guaranteed.</summary>
    None = 2,
}

/// <summary>Selects what happens to a record that has used up its attempts or cannot be deserialized.</summary>
public enum FailurePolicy
{
    /// <summary>It is written to the dead-letter topic. Then the next record of its key is handled.</summary>
    DeadLetter = 0,

    /// <summary>
    /// It is retried until it succeeds. Later records of its key wait, and the committed offset does not pass it. Records that were deleted
    /// unread end the handler with <see cref="RecordsDeletedException"/>.
    /// </summary>
    KeepTrying = 1,
}

/// <summary>
/// The concurrency, retry and dead-letter settings of a handler, in a group or on a queue. An existing queue keeps its own order, attempts,
/// backoff and dead-letter topic.
/// </summary>
public sealed record HandlerOptions
{
    private readonly int? _pendingRecordsMax;

    /// <summary>How many calls of the handler may run at once. Default 8; 1 to 10,000.</summary>
    public int Concurrency { get; init; } = 8;

    /// <summary>
    /// The ordering guarantee. Default <see cref="HandlingOrder.Key"/>. A batch handler always uses <see cref="HandlingOrder.Partition"/>.
    /// </summary>
    public HandlingOrder Order { get; init; }

    /// <summary>
    /// A query such as <c>header.type = refund</c>; null for none. In a group it is the <see cref="ConsumerOptions.Filter"/>. A missing
    /// queue is created with it, and a worker does not start on a queue that has another one. Replays of dead letters ignore it.
    /// </summary>
    public string? Filter { get; init; }

    /// <summary>True counts a record without a value as done, without calling the handler. Default false: the handler gets null.</summary>
    public bool SkipTombstones { get; init; }

    /// <summary>
    /// True commits the records that the handler writes, and its dead letters, in one transaction with the offsets, so committed readers
    /// see them once. That covers all producers and tables of the same client. Their calls return before the record is written, with offset
    /// -1. The handler may still be called again for a record, so it should have no other effects. Not available on a queue. Default false.
    /// </summary>
    public bool ExactlyOnce { get; init; }

    /// <summary>
    /// How often the handler is called for a record, the first time included. Default 5; at least 1, and on a queue at most 32,767.
    /// </summary>
    public int Attempts { get; init; } = 5;

    /// <summary>
    /// The backoff after the first failure. It doubles after each further failure, and jitter shortens it by up to half. Default 1 s; 1 ms
    /// to <see cref="RetryBackoffMax"/>.
    /// </summary>
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest wait between two attempts. Default 30 s; at most 1 day.</summary>
    public TimeSpan RetryBackoffMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Returns false for an exception that a retry cannot fix. Default null: every exception is retried.</summary>
    public Func<Exception, bool>? IsRetriable { get; init; }

    /// <summary>The policy for a record that fails permanently. Default <see cref="FailurePolicy.DeadLetter"/>.</summary>
    public FailurePolicy OnFailure { get; init; }

    /// <summary>
    /// The dead-letter topic. Default null: the record's topic plus <c>.dead</c>. If it does not exist, it is created with one partition
    /// and no retention time limit.
    /// </summary>
    public string? DeadLetterTopic { get; init; }

    /// <summary>Cancels a call's token after this time; the attempt fails if the call then throws. Default 5 min; 1 ms to 1 day.</summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// How long in-flight work may continue after a stop or a revocation before its token is cancelled. Default 10 s; at most 30 min. In a
    /// rebalance it is also limited to three quarters of <see cref="ConsumerOptions.RebalanceTimeout"/>.
    /// </summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// While this many records are pending, each partition is read only until it has one pending record, or one batch. Default 1,000; 1 to
    /// 1,000,000. Unless it is set, a queue's worker whose calls are short holds up to 4,000, or twice <see cref="Concurrency"/> if that is
    /// more. A worker holds at most 25,000. A worker of several queues has this limit, and that of the bytes, for each.
    /// </summary>
    public int PendingRecordsMax
    {
        get => _pendingRecordsMax ?? 1_000;
        init => _pendingRecordsMax = value;
    }

    /// <summary>
    /// While pending records and uncommitted results hold this many bytes, only partitions that have none are read. Default 32 MiB; at
    /// least 1.
    /// </summary>
    public long PendingBytesMax { get; init; } = 32 * 1024 * 1024;

    /// <summary>
    /// For a batch handler: the most records in one call. Default 500; 1 to 100,000. Unless <see cref="PendingRecordsMax"/> is set, it
    /// grows to two batches for each concurrent call.
    /// </summary>
    public int BatchSize { get; init; } = 500;

    /// <summary>For a batch handler: how long a batch that is not full waits for more records. Default 20 ms; at most 1 h.</summary>
    public TimeSpan BatchWait { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>Pauses and resumes the handler. Default null; a hosted handler then gets one from its host.</summary>
    public HandlerControl? Control { get; init; }

    internal bool IsPaused => Control is { IsPaused: true };

    /// <summary>The most records that a queue's worker holds. The upper bound keeps its requests within the broker's limits.</summary>
    internal int HeldRecordsMax => Math.Min(_pendingRecordsMax ?? Math.Max(4_000, 2 * Concurrency), 25_000);

    /// <summary>Checks all ranges.</summary>
    /// <exception cref="ArgumentException">An option is out of its range; the message names it, the value and the range.</exception>
    /// <exception cref="LogBrokerException">The name of the dead-letter topic is not well-formed.</exception>
    public void Validate()
    {
        Check.Filter(Filter);
        Check.Range(Concurrency, 1, 10_000, nameof(Concurrency));
        Check.Range((int)Order, 0, 2, nameof(Order));
        Check.Range(Attempts, 1, int.MaxValue, nameof(Attempts));
        Check.Range(RetryBackoffMax, TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(1), nameof(RetryBackoffMax));
        Check.Range(RetryBackoff, TimeSpan.FromMilliseconds(1), RetryBackoffMax, nameof(RetryBackoff));
        Check.Range((int)OnFailure, 0, 1, nameof(OnFailure));
        Check.Range(AttemptTimeout, TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(1), nameof(AttemptTimeout));
        Check.Range(DrainTimeout, TimeSpan.Zero, TimeSpan.FromMinutes(30), nameof(DrainTimeout));
        Check.Range(PendingRecordsMax, 1, 1_000_000, nameof(PendingRecordsMax));
        Check.Range(PendingBytesMax, 1, long.MaxValue, nameof(PendingBytesMax));
        Check.Range(BatchSize, 1, 100_000, nameof(BatchSize));
        Check.Range(BatchWait, TimeSpan.Zero, TimeSpan.FromHours(1), nameof(BatchWait));
        if (DeadLetterTopic is not null)
        {
            Check.Topic(DeadLetterTopic);
        }
    }

    /// <summary>Checks these options, those of the consumer, and that they are compatible.</summary>
    /// <exception cref="ArgumentException">An option is invalid or conflicts with another; the message says why.</exception>
    /// <exception cref="LogBrokerException">A topic name is not well-formed.</exception>
    public void Validate(ConsumerOptions consumer)
    {
        ArgumentNullException.ThrowIfNull(consumer);
        Validate();
        consumer.Validate();
        _ = FilterWith(consumer);
        if (consumer.CommitMode != CommitMode.Auto)
        {
            throw new ArgumentException($"CommitMode is {consumer.CommitMode}; handlers commit automatically, so leave it at Auto");
        }

        if (ExactlyOnce && consumer.Read.Isolation != ReadIsolation.Committed)
        {
            throw new ArgumentException(
                $"Read.Isolation is {consumer.Read.Isolation}, but ExactlyOnce needs Committed; change one of them");
        }

        if (OnFailure == FailurePolicy.DeadLetter)
        {
            CheckDeadLetterTopics(consumer);
        }
    }

    /// <summary>Checks these options for a handler on a queue.</summary>
    /// <param name="topic">The handler's topic; null for all topics of a queue that exists.</param>
    /// <param name="queue">The queue.</param>
    /// <exception cref="ArgumentException">An option is invalid, or a queue does not support it; the message says why.</exception>
    /// <exception cref="LogBrokerException">A topic name is not well-formed.</exception>
    public void ValidateForQueue(string? topic, string queue)
    {
        Check.Queue(queue);
        Validate();
        Check.Range(Attempts, 1, OnFailure == FailurePolicy.KeepTrying ? int.MaxValue : short.MaxValue, nameof(Attempts));
        if (ExactlyOnce)
        {
            throw new ArgumentException("ExactlyOnce is true, but a queue delivers at least once; unset it, or run the handler in a group");
        }

        if (topic is not null)
        {
            Check.Topic(topic);
            CheckDeadLetterTopics(new ConsumerOptions { GroupId = queue, Topics = [topic] });
        }
    }

    /// <summary>Checks these options for a worker of several queues, and the list of those.</summary>
    /// <exception cref="ArgumentException">The list is empty or names a queue twice, or an option is invalid.</exception>
    /// <exception cref="LogBrokerException">A topic name is not well-formed.</exception>
    public void ValidateForQueues(IReadOnlyList<WorkerQueue> queues)
    {
        ArgumentNullException.ThrowIfNull(queues);
        if (queues.Count == 0)
        {
            throw new ArgumentException("the list of queues is empty; name at least one", nameof(queues));
        }

        HashSet<string> names = [];
        foreach (WorkerQueue queue in queues)
        {
            ArgumentNullException.ThrowIfNull(queue, nameof(queues));
            queue.OptionsFrom(this).ValidateForQueue(queue.Topic, queue.Name);
            if (!names.Add(queue.Name))
            {
                throw new ArgumentException($"queue {ShownValue.Of(queue.Name)} is in the list twice; name it once", nameof(queues));
            }
        }
    }

    /// <summary>A partition's batches are handled one after the other, which keeps every order.</summary>
    internal HandlerOptions ForBatches() => this with
    {
        Order = HandlingOrder.Partition,
        PendingRecordsMax = _pendingRecordsMax ?? (int)Math.Clamp(2L * BatchSize * Concurrency, PendingRecordsMax, 1_000_000),
    };

    internal string FilterWith(ConsumerOptions consumer) =>
        Check.OneFilter(Filter, consumer.GroupFilter, "the Filter of the handler and that of its consumer");

    internal string DeadLetterTopicOf(string topic) => DeadLetterTopic ?? topic + TopicName.DeadLettersSuffix;

    private void CheckDeadLetterTopics(ConsumerOptions consumer)
    {
        if (!string.IsNullOrEmpty(consumer.TopicRegex)
            && (DeadLetterTopic is null || Regex.IsMatch(DeadLetterTopic, $"^(?:{consumer.TopicRegex})$", RegexOptions.NonBacktracking)))
        {
            throw new ArgumentException(
                $"TopicRegex is {ShownValue.Of(consumer.TopicRegex)}, so the handler may read its own dead letters; "
                + "set a DeadLetterTopic that it does not match");
        }

        foreach (string topic in consumer.Topics)
        {
            string dead = DeadLetterTopicOf(topic);
            string? fault = consumer.Topics.Contains(dead) ? "the handler reads that topic too" : TopicName.Check(dead)?.Message;
            if (fault is not null)
            {
                throw new ArgumentException($"dead letters cannot go to {ShownValue.Of(dead)}: {fault}; set another DeadLetterTopic");
            }
        }
    }
}
