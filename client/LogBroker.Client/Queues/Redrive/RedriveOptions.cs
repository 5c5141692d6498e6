namespace LogBroker.Client;

/// <summary>A dead letter of a queue.</summary>
/// <param name="Record">The record in the dead-letter topic. It owns its memory.</param>
/// <param name="Letter">The position of the original record, and why it failed.</param>
public sealed record QueueDeadLetter(ConsumedRecord Record, DeadLetter Letter)
{
    /// <summary>True if a queue of the same name wrote it, which has been deleted since.</summary>
    public bool IsOfEarlierQueue { get; init; }
}

/// <summary>The options of <see cref="QueuesAdmin.RedriveAsync"/>.</summary>
public sealed record RedriveOptions
{
    /// <summary>Chooses dead letters, and is called once for each. The others stay for a later redrive. Default null: all.</summary>
    public Func<QueueDeadLetter, bool>? Filter { get; init; }

    /// <summary>
    /// True writes a dead letter back to its topic as a new record if the original is no longer in the log. Every reader of the topic sees
    /// that copy, and it never expires. Nothing is copied to a compacted topic, where it could replace a newer value or a deletion.
    /// Default false: the dead letter is counted in <see cref="RedriveResult.Gone"/>.
    /// </summary>
    public bool Copy { get; init; }

    /// <summary>
    /// True also redrives the dead letters of a deleted queue that had the same name. Default false: they are counted in
    /// <see cref="RedriveResult.OfEarlierQueues"/>.
    /// </summary>
    public bool IncludeEarlierQueues { get; init; }
}

/// <summary>The result of a redrive. The dead letters of the last two counts stay for a later one.</summary>
/// <param name="Redriven">Records that are ready again.</param>
/// <param name="Copied">Dead letters that were written back to their topic.</param>
/// <param name="NotFinished">Records that the queue is working on anyway, for example after a reset.</param>
/// <param name="Gone">Records that are no longer in the queue's topics, and were not copied.</param>
public sealed record RedriveResult(long Redriven, long Copied, long NotFinished, long Gone)
{
    /// <summary>The part of <see cref="Gone"/> that <see cref="RedriveOptions.Copy"/> skips, because its topic is compacted.</summary>
    public long GoneFromCompactedTopics { get; init; }

    /// <summary>Dead letters that were skipped for want of <see cref="RedriveOptions.IncludeEarlierQueues"/>.</summary>
    public long OfEarlierQueues { get; init; }
}

/// <summary>The result of redriving one record. The numeric values are those of the gRPC API.</summary>
public enum RedriveStatus
{
    /// <summary>A value that this version of the client does not know.</summary>
    Unspecified = 0,

    /// <summary>It is ready again, with no failed attempts.</summary>
    Redriven = 1,

    /// <summary>The queue has not finished it, so nothing changed.</summary>
    NotFinished = 2,

    /// <summary>Retention or compaction has removed it.</summary>
    Gone = 3,
}
