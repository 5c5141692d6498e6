namespace LogBroker.Client;

/// <summary>The part of a dead-letter topic that one replay covers. Immutable.</summary>
/// <param name="Topic">The topic of the original records.</param>
/// <param name="Group">The group that failed on them.</param>
/// <param name="DeadLetterTopicId">The id of the dead-letter topic.</param>
/// <param name="From">By partition, the first offset that is not replayed yet.</param>
/// <param name="Until">By partition, the end when the replay started.</param>
internal sealed record ReplayRange(string Topic, string Group, string DeadLetterTopicId, long[] From, long[] Until)
{
    /// <summary>The records that were deleted between the progress of earlier replays and this range.</summary>
    public IReadOnlyList<RecordsDeletedException> Missed { get; init; } = [];

    /// <summary>The partitions that have records in the range.</summary>
    public IEnumerable<int> Partitions => Enumerable.Range(0, Until.Length).Where(p => From[p] < Until[p]);

    /// <summary>True for a record that was written after the replay started.</summary>
    public bool EndsBefore(in ConsumedRecord record) => record.Partition >= Until.Length || record.Offset >= Until[record.Partition];

    /// <summary>As <see cref="DeadLetterIn"/>, but null for the dead letter of a gap, which has no record.</summary>
    public DeadLetter? DeadLetterToReplay(in ConsumedRecord record) =>
        DeadLetterIn(record) is { DeletedUntil: null } letter ? letter : null;

    /// <summary>The dead letter in a record; null if it was replayed, or belongs to a queue, or another group or topic.</summary>
    public DeadLetter? DeadLetterIn(in ConsumedRecord record) =>
        record.Offset >= From[record.Partition] && DeadLetter.From(record.Headers) is { } letter
        && letter.Group == Group && letter.Topic == Topic && letter.Queue is null
            ? letter
            : null;
}
