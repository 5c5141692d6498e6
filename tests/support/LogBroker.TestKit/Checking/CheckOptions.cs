namespace LogBroker.TestKit;

/// <summary>The checker's inputs besides the history.</summary>
public sealed record CheckOptions
{
    /// <summary>Non-idempotent writers. Their duplicates are only reported, and their unresolved sends may be appended late.</summary>
    public IReadOnlySet<int> PlainWriters { get; init; } = new HashSet<int>();

    /// <summary>Final full reads of every replica. If empty, unseen values are not checked.</summary>
    public IReadOnlyList<ReplicaRead> Replicas { get; init; } = [];

    /// <summary>How many full reads there must be; fewer make the run vacuous.</summary>
    public int ReplicaReadsMin { get; init; }

    /// <summary>The longest lag of a reader after <see cref="OpAction.Quiet"/>, in nanoseconds; null for no bound.</summary>
    public long? RealtimeLagMaxNs { get; init; }

    /// <summary>Fewer acknowledged records make the run vacuous.</summary>
    public long AcksMin { get; init; }

    /// <summary>Fewer records read by clients make the run vacuous.</summary>
    public long ReadsMin { get; init; }

    /// <summary>Fewer faults make the run vacuous.</summary>
    public long FaultsMin { get; init; }

    /// <summary>Fewer changes of leaders make the run vacuous.</summary>
    public long LeaderChangesMin { get; init; }
}
