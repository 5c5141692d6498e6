namespace LogBroker.Queues;

/// <summary>A deliverable record, as a scan of the log found it.</summary>
/// <param name="Offset">Its offset.</param>
/// <param name="Key">See <see cref="QueueEntry.Key"/>.</param>
/// <param name="DueMs">Its <c>deliver-at</c> time; 0 without one, or <see cref="InvalidSchedule"/>.</param>
/// <param name="ContinuesBatch">See <see cref="QueueEntry.ContinuesBatch"/>.</param>
internal readonly record struct ScannedRecord(long Offset, ulong Key, long DueMs, bool ContinuesBatch = false)
{
    public const long InvalidSchedule = -1;

    /// <summary>When it expires, in Unix milliseconds; 0 for never.</summary>
    public long ExpiresMs { get; init; }

    /// <summary>Why it becomes a dead letter without a delivery, or null.</summary>
    public FailureReason? Failure { get; init; }

    /// <summary>The number of earlier records in its scan that did not match the filter.</summary>
    public int FilteredBefore { get; init; }
}
