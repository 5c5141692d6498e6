namespace LogBroker.Client;

/// <summary>The state of a node's scrub cycle, which reads all its segments to find damage early.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ScrubState
{
    /// <summary>The time that a cycle should take; zero if the cycle is turned off.</summary>
    public TimeSpan Period { get; init; }

    /// <summary>The time since the last complete cycle; before the first, since the node began to scrub.</summary>
    public TimeSpan CycleAge { get; init; }

    /// <summary>The number of the node's replicas that are damaged now, whether they serve or are quarantined.</summary>
    public int DamagedReplicas { get; init; }

    /// <summary>At most 10 of those replicas, without the topics that this client may not describe.</summary>
    public IReadOnlyList<ScrubDamage> Damage { get; init; } = [];
}

/// <summary>The progress of a requested scrub pass on one node.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="PassId">Identifies the pass on that node, until the node restarts.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ScrubProgress(int NodeId, string PassId)
{
    /// <summary>True once the node has read everything, and each repair has ended or cannot continue.</summary>
    public bool IsDone { get; init; }

    /// <summary>The replicas' size when the pass was requested. Retention and appends make <see cref="CheckedBytes"/> differ.</summary>
    public long TotalBytes { get; init; }

    /// <summary>The bytes that were read so far.</summary>
    public long CheckedBytes { get; init; }

    /// <summary>The number of replicas that were read so far.</summary>
    public int CheckedReplicas { get; init; }

    /// <summary>The number of replicas that were damaged, and are intact now.</summary>
    public int RepairedReplicas { get; init; }

    /// <summary>The number of replicas that the pass has left damaged.</summary>
    public int DamagedReplicas { get; init; }

    /// <summary>At most 100 of those replicas, without the topics that this client may not describe.</summary>
    public IReadOnlyList<ScrubDamage> Damage { get; init; } = [];
}

/// <summary>A replica with damage that is not repaired.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Detail">The file, the byte, the fault, and why it is not repaired.</param>
/// <param name="IsQuarantined">False while the replica keeps serving.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ScrubDamage(string Topic, int Partition, string Detail, bool IsQuarantined);
