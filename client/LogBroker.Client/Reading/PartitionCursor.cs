using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// The position of a reader in one partition. <see cref="Next"/> belongs to the enumerating caller, the rest to the fetch loop that has the
/// partition. The two communicate only through the queue of <see cref="PrefetchedItem"/>.
/// </summary>
internal sealed class PartitionCursor(TopicPartition partition, long from, long until)
{
    public TopicPartition Id => partition;

    public string Topic => partition.Topic;

    public int Partition => partition.Partition;

    /// <summary>Where reading ends; <see cref="long.MaxValue"/> for never.</summary>
    public long Until => until;

    /// <summary>The owned partition, if a group consumer reads it; else null.</summary>
    public HeldPartition? Held { get; init; }

    /// <summary>The id of the topic that its offsets belong to; empty if unknown.</summary>
    public string TopicId { get; init; } = "";

    /// <summary>The next offset to return.</summary>
    public long Next { get; set; } = from;

    /// <summary>As <see cref="HeldPartition.IsAtLookedUpStart"/>, without a group. Belongs to the enumerating caller.</summary>
    public bool IsAtLookedUpStart { get; set; }

    /// <summary>The next offset to fetch.</summary>
    public long FetchOffset { get; set; } = from;

    /// <summary>The newest leader epoch in which all records before <see cref="FetchOffset"/> were known to be committed, or 0.</summary>
    public int LastFetchedEpoch { get; set; }

    /// <summary>True once everything was fetched, until there is more.</summary>
    public bool IsCaughtUp { get; set; }

    /// <summary>True when it was fetched to its end.</summary>
    public bool IsDone { get; set; }

    /// <summary>True when its reader has stopped fetching it.</summary>
    public bool IsRemoved
    {
        get => Volatile.Read(ref _isRemoved);
        set => Volatile.Write(ref _isRemoved, value);
    }

    private bool _isRemoved;

    /// <summary>Failed attempts since the last successful response.</summary>
    public int Failures { get; set; }

    /// <summary>The monotonic time of the first of those failures.</summary>
    public long FailingSince { get; private set; }

    /// <summary>True from an out-of-range error until the next success. Only a second such error in a row is acted on.</summary>
    public bool HadOutOfRangeError { get; set; }

    /// <summary>The number of redirects without a backoff since the last successful response.</summary>
    public int Redirects { get; set; }

    /// <summary>Until this monotonic time, it is fetched only from the leader.</summary>
    public long LeaderOnlyUntil { get; set; }

    public void OnSuccess()
    {
        Failures = 0;
        Redirects = 0;
        HadOutOfRangeError = false;
    }

    public void OnFailure(long now)
    {
        if (Failures == 0)
        {
            FailingSince = now;
        }

        Failures++;
    }
}

/// <summary>An item from a fetch loop for the enumerating caller: batches, an event, or a failure.</summary>
/// <param name="Cursor">The partition; null for an empty item that only wakes the reader.</param>
/// <param name="Part">Batches, or null.</param>
/// <param name="Kind">The control event when there are no batches.</param>
/// <param name="Offset">The offset of the control event.</param>
/// <param name="Failure">Why reading cannot continue, or null.</param>
internal readonly record struct PrefetchedItem(
    PartitionCursor? Cursor, FetchedPart? Part, ReadEventKind Kind, long Offset, LogBrokerException? Failure);
