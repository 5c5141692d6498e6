using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Which records of a partition wait for each other.</summary>
public enum HandlingOrder
{
    /// <summary>Those with the same key. Records without a key count as one key.</summary>
    Key = 0,

    /// <summary>All of them. Only different partitions are handled in parallel.</summary>
    Partition = 1,

    /// <summary>None.</summary>
    None = 2,
}

/// <summary>What becomes of a record that has used up its attempts, or cannot be deserialized.</summary>
public enum FailurePolicy
{
    /// <summary>It is written to the dead-letter topic. Then the next record of its key is handled.</summary>
    DeadLetter = 0,

    /// <summary>It is tried until it succeeds. Later records of its key wait, and the offset of its partition stays before it.</summary>
    KeepTrying = 1,
}

/// <summary>How <see cref="LogBrokerClient.HandleAsync"/> runs a handler.</summary>
public sealed record HandlerOptions
{
    /// <summary>How many calls of the handler may run at once. Default 8; 1 to 10,000.</summary>
    public int Concurrency { get; init; } = 8;

    /// <summary>Which records wait for each other. Default <see cref="HandlingOrder.Key"/>.</summary>
    public HandlingOrder Order { get; init; }

    /// <summary>True counts a record without a value as done, without calling the handler. Default false: the handler gets null.</summary>
    public bool SkipTombstones { get; init; }

    /// <summary>How often the handler is called for a record, the first time included. Default 5; at least 1.</summary>
    public int Attempts { get; init; } = 5;

    /// <summary>
    /// The wait after the first failure. It doubles with each further one, and is shortened at random by up to half. Default 1 s; 1 ms to
    /// <see cref="RetryBackoffMax"/>.
    /// </summary>
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest wait between two attempts. Default 30 s; at most 1 day.</summary>
    public TimeSpan RetryBackoffMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Says false for an exception that another attempt cannot mend. Default null: every exception is retried.</summary>
    public Func<Exception, bool>? IsRetriable { get; init; }

    /// <summary>What becomes of a record that fails for good. Default <see cref="FailurePolicy.DeadLetter"/>.</summary>
    public FailurePolicy OnFailure { get; init; }

    /// <summary>
    /// Where dead letters go. Default null: the record's topic with <c>.dead</c> at its end. A topic that is missing is created, with one
    /// partition and no limit of age.
    /// </summary>
    public string? DeadLetterTopic { get; init; }

    /// <summary>After this time the token of a call is cancelled; if it throws then, it has failed. Default 5 min; 1 ms to 1 day.</summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// How long begun work may go on at a stop, or when its partition is taken away. Then its token is cancelled. Default 10 s; at most 30
    /// min. At a rebalance three quarters of <see cref="ConsumerOptions.RebalanceTimeout"/> are a limit too.
    /// </summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Reading waits while so many records are read and not done. Default 1,000; 1 to 1,000,000.</summary>
    public int PendingRecordsMax { get; init; } = 1_000;

    /// <summary>Reading waits while those records have so many bytes. Default 32 MiB; at least 1.</summary>
    public long PendingBytesMax { get; init; } = 32 * 1024 * 1024;

    /// <summary>Checks all ranges.</summary>
    /// <exception cref="ArgumentException">An option is out of its range; the message names it, the value and the range.</exception>
    /// <exception cref="LogBrokerException">The name of the dead-letter topic is not well-formed.</exception>
    public void Validate()
    {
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
        if (DeadLetterTopic is not null)
        {
            Check.Topic(DeadLetterTopic);
        }
    }

    /// <summary>Checks these options, those of the consumer, and that they fit together.</summary>
    /// <exception cref="ArgumentException">They do not; the message says why.</exception>
    /// <exception cref="LogBrokerException">A topic name is not well-formed.</exception>
    public void Validate(ConsumerOptions consumer)
    {
        ArgumentNullException.ThrowIfNull(consumer);
        Validate();
        consumer.Validate();
        if (consumer.CommitMode != CommitMode.Auto)
        {
            throw new ArgumentException($"CommitMode is {consumer.CommitMode}; a handler's records are committed for it: leave it at Auto");
        }

        if (OnFailure == FailurePolicy.DeadLetter)
        {
            CheckDeadLetterTopics(consumer);
        }
    }

    internal string DeadLetterTopicOf(string topic) => DeadLetterTopic ?? topic + ".dead";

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
