namespace LogBroker.Hosting;

/// <summary>What a quarantined replica knows of a damaged batch that no replica can send.</summary>
internal readonly record struct RepairEvidence
{
    /// <summary>A voter has stored a log start after the batch, and this log is known to be committed past the batch.</summary>
    public bool IsDeletedAndCommitted { get; init; }

    /// <summary>A voter has stored a log start after the batch, in a later epoch than this log's last marker.</summary>
    public bool IsWholeLogDeleted { get; init; }

    /// <summary>The batch is below this replica's stored high watermark.</summary>
    public bool IsBelowHighWatermark { get; init; }

    /// <summary>The topic has <c>durability=memory</c>, so that a replica may lack a committed batch.</summary>
    public bool CommitsBeforeFsync { get; init; }

    /// <summary>A confirmed leader lacks the batch.</summary>
    public bool LeaderLacksIt { get; init; }

    /// <summary>A confirmed leader starts after the batch.</summary>
    public bool LeaderStartsAfterIt { get; init; }

    /// <summary>A replica has committed another batch in its place.</summary>
    public bool IsReplaced { get; init; }

    /// <summary>The voter sets have not changed since the batch, and every other voter has twice responded that it lacks it.</summary>
    public bool AllOtherVotersLackIt { get; init; }
}

/// <summary>What a quarantined replica does about such a batch. All but <see cref="Wait"/> delete it.</summary>
internal enum RepairAction
{
    /// <summary>Keeps everything, and tries again.</summary>
    Wait,

    /// <summary>Adopts the voter's log start as far as the log is committed, and keeps its vote.</summary>
    AdoptStart,

    /// <summary>Begins again at the voter's first batch, and keeps its vote.</summary>
    Reset,

    /// <summary>Ends the log before the batch, which was never committed, and keeps its vote.</summary>
    Truncate,

    /// <summary>Gives up its vote, and fetches everything from the damage on again (R21).</summary>
    Refetch,
}

/// <summary>R66 in docs/internals/replication.md: without a copy, a replica deletes only on evidence. Pure.</summary>
internal static class RepairRule
{
    /// <summary>The first row that applies decides.</summary>
    public static RepairAction Decide(RepairEvidence evidence) => evidence switch
    {
        { IsDeletedAndCommitted: true } => RepairAction.AdoptStart,
        { IsWholeLogDeleted: true, CommitsBeforeFsync: false } => RepairAction.Reset,
        { IsBelowHighWatermark: false, CommitsBeforeFsync: false }
            and ({ LeaderLacksIt: true } or { IsReplaced: true } or { AllOtherVotersLackIt: true }) => RepairAction.Truncate,
        { LeaderLacksIt: true } or { LeaderStartsAfterIt: true } => RepairAction.Refetch,
        _ => RepairAction.Wait,
    };
}
