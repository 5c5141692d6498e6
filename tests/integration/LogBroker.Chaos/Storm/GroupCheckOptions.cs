namespace LogBroker.Chaos;

/// <summary>What the checker of a group is told, and what makes a run vacuous.</summary>
internal sealed record GroupCheckOptions
{
    /// <summary>After this silence a member is dead to its group, in nanoseconds.</summary>
    public required long SessionNs { get; init; }

    /// <summary>How much earlier than a pause or kill a member may have been heard last, in nanoseconds.</summary>
    public required long HeartbeatNs { get; init; }

    /// <summary>The records of each partition, from offset 0; null when the log was not read.</summary>
    public IReadOnlyList<IReadOnlyList<RecordValue>>? Log { get; init; }

    public int KillsMin { get; init; }

    public int PausesMin { get; init; }

    public int AssignmentsMin { get; init; }

    public int CommitsMin { get; init; }

    /// <summary>Partitions taken from members that were paused or killed without having let go.</summary>
    public int TakeoversMin { get; init; }
}

/// <summary>What a group's history had in it.</summary>
internal sealed record GroupCounts
{
    public int Processed { get; set; }

    public int Duplicates { get; set; }

    public int AfterTakeover { get; set; }

    /// <summary>The longest time after a member was resumed, or its partition taken, until it handled no more of it.</summary>
    public long AfterTakeoverNsMax { get; set; }

    public int Assignments { get; set; }

    public int Takeovers { get; set; }

    public int Commits { get; set; }

    public int RefusedCommits { get; set; }

    public int Kills { get; set; }

    public int Pauses { get; set; }

    public int Leaves { get; set; }

    public int Asked { get; set; }
}

/// <summary>The verdict on a group's history.</summary>
/// <param name="Findings">What is wrong, a sentence each; empty for a clean run.</param>
/// <param name="Counts">What was in it.</param>
/// <param name="Story">What led to the first finding, an event a line.</param>
internal sealed record GroupReport(IReadOnlyList<string> Findings, GroupCounts Counts, IReadOnlyList<string> Story);
