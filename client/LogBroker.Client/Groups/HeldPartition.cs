using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Identifies a partition by topic id too, because a re-created topic with the same name has different partitions.</summary>
/// <param name="Id">Name and number.</param>
/// <param name="TopicId">The topic's id, 32 lower-case hex digits; empty when the coordinator did not send it.</param>
internal readonly record struct PartitionKey(TopicPartition Id, string TopicId);

/// <summary>A partition that a member owns, from assignment to release. Guarded by the lock of <see cref="OwnedPartitions"/>.</summary>
internal sealed class HeldPartition(PartitionKey key)
{
    public PartitionKey Key => key;

    public TopicPartition Id => key.Id;

    /// <summary>The active cursor; null before the start position is known and while paused, stalled or revoked.</summary>
    public PartitionCursor? Cursor { get; set; }

    /// <summary>True once the committed offset and the start position are known.</summary>
    public bool IsResolved { get; set; }

    /// <summary>True once a start position is set, by a lookup or a seek.</summary>
    public bool IsStarted { get; set; }

    /// <summary>
    /// True from a start that the reader has looked up until its first record. Records that are deleted meanwhile are not missed, because a
    /// later lookup would have passed them too.
    /// </summary>
    public bool IsAtLookedUpStart { get; set; }

    /// <summary>The next offset to return; -1 until it is known.</summary>
    public long Position { get; set; } = -1;

    /// <summary>Everything before this offset was processed; -1 until it is known.</summary>
    public long Processed { get; set; } = -1;

    /// <summary>The leader epoch of the last processed record; -1 when it is not known.</summary>
    public int ProcessedEpoch { get; set; } = -1;

    /// <summary>The records that were read but not yet handled; null without a handler.</summary>
    public PartitionWork? Work { get; set; }

    /// <summary>Null unless the consumer has <see cref="CommitMode.WhenDone"/>.</summary>
    public UnfinishedOffsets? Unfinished { get; init; }

    /// <summary>The offset that may be committed: the processed one, but not past a record that is not done.</summary>
    public PendingCommit Committable => CommitAt(
        Unfinished is null ? Math.Min(Processed, Work?.FirstPending ?? long.MaxValue) : Unfinished.First ?? Position);

    /// <summary>What earlier owners have finished after the committed offset. Null if no such list is kept.</summary>
    public FinishedOffsets? FinishedBefore { get; set; }

    /// <summary>The list of finished offsets in the last commit, or "".</summary>
    public string CommittedMetadata { get; set; } = "";

    /// <summary>True from a commit of a chosen offset until the application seeks, or commits outside of a callback.</summary>
    public bool HasChosenOffset { get; set; }

    /// <summary>The group's committed offset; -1 for none.</summary>
    public long Committed { get; set; } = -1;

    /// <summary>Where reading resumes after an aborted transaction: the last commit or seek, or else the start position.</summary>
    public long RewindTo { get; set; } = -1;

    /// <summary>The cursor's last fetched leader epoch, carried over to the next cursor; 0 after a seek.</summary>
    public int LastFetchedEpoch { get; set; }

    /// <summary>The high watermark in the latest fetch response; -1 before the first.</summary>
    public long HighWatermark { get; set; } = -1;

    public bool IsPaused { get; set; }

    /// <summary>True once the group revokes it: no more records are returned.</summary>
    public bool IsRevoked { get; set; }

    /// <summary>True once it was passed to the revocation callback.</summary>
    public bool IsRevocationNotified { get; set; }

    /// <summary>True when another member may already own it, so that nothing can be committed for it.</summary>
    public bool IsLost { get; set; }

    /// <summary>True when reading it failed. The next poll resumes at the same position.</summary>
    public bool IsStalled { get; set; }

    /// <summary>True when it may be read, once its position is known.</summary>
    public bool IsReadable => !IsPaused && !IsRevoked && !IsLost;

    /// <summary>A commit of an offset, with its leader epoch if that is known.</summary>
    public PendingCommit CommitAt(long offset) => new(this, offset, offset == Processed ? ProcessedEpoch : -1);

    /// <summary>As <see cref="Committable"/>, with the list of the later records that are finished.</summary>
    public PendingCommit CommittableWithFinished(string source)
    {
        PendingCommit commit = Committable;
        return Finished() is { } finished ? commit with { Metadata = finished.ToMetadata(source, commit.Offset) } : commit;
    }

    /// <summary>The records that are finished although an earlier one is not. Null if no such list is kept.</summary>
    public FinishedOffsets? Finished()
    {
        if (FinishedBefore is not { } before)
        {
            return null;
        }

        return Work?.Finished() ?? Unfinished?.Finished(Position, before) ?? before;
    }
}

/// <summary>An offset that is being committed.</summary>
/// <param name="Held">The partition.</param>
/// <param name="Offset">The next offset to read.</param>
/// <param name="LeaderEpoch">The leader epoch of the previous record; -1 when it is not known.</param>
/// <param name="Metadata">See <see cref="FinishedOffsets"/>.</param>
internal readonly record struct PendingCommit(HeldPartition Held, long Offset, int LeaderEpoch, string Metadata = "");
