namespace LogBroker.Chaos;

/// <summary>The group checker's inputs, and the minimum activity below which a run is vacuous.</summary>
internal sealed record GroupCheckOptions
{
    /// <summary>The session timeout, in nanoseconds.</summary>
    public required long SessionNs { get; init; }

    /// <summary>The maximum time from a member's last heartbeat to its pause or kill, in nanoseconds.</summary>
    public required long HeartbeatNs { get; init; }

    /// <summary>The records of each partition, from offset 0; null when the log was not read.</summary>
    public IReadOnlyList<IReadOnlyList<RecordValue>>? Log { get; init; }

    public int KillsMin { get; init; }

    public int PausesMin { get; init; }

    public int AssignmentsMin { get; init; }

    public int CommitsMin { get; init; }

    /// <summary>The minimum number of partitions taken over from paused or killed members that had not released them.</summary>
    public int TakeoversMin { get; init; }
}

/// <summary>Event counts of a group's history.</summary>
internal sealed record GroupCounts
{
    public int Processed { get; set; }

    public int Duplicates { get; set; }

    public int AfterTakeover { get; set; }

    /// <summary>The longest time that a member kept processing a partition after it was resumed or the partition was taken over.</summary>
    public long AfterTakeoverNsMax { get; set; }

    public int Assignments { get; set; }

    public int Takeovers { get; set; }

    public int Commits { get; set; }

    public int RefusedCommits { get; set; }

    public int Kills { get; set; }

    public int Pauses { get; set; }

    public int Leaves { get; set; }

    public int Queried { get; set; }
}

/// <summary>The result of checking a group's history.</summary>
/// <param name="Findings">The violations, one sentence each; empty for a clean run.</param>
/// <param name="Counts">The event counts.</param>
/// <param name="Scenario">The events that led to the first violation, one per line.</param>
internal sealed record GroupReport(IReadOnlyList<string> Findings, GroupCounts Counts, IReadOnlyList<string> Scenario);
