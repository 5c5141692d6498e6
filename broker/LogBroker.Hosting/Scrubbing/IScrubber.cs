using LogBroker.Protocol;

namespace LogBroker.Hosting;

/// <summary>Reads this node's segments to find damage before it matters. Thread-safe.</summary>
public interface IScrubber
{
    ScrubStatus Status { get; }

    /// <summary>
    /// Starts a pass over this node's replicas of one topic, or of all, at the pacer's speed. If such a pass has not finished yet, it is
    /// returned instead.
    /// </summary>
    /// <returns>The pass, or an error for an unknown topic or a node that is not ready.</returns>
    Result<ScrubPass> StartPass(string? topic);

    /// <summary>A pass that was started in this process. Null if it is unknown, or many have finished since.</summary>
    ScrubPass? FindPass(Guid id);
}

/// <summary>What scrubbing knows of a node. Immutable.</summary>
/// <param name="PeriodMs">The time that a cycle should take; 0 if the cycle is turned off.</param>
/// <param name="CycleAgeMs">The time since all segments were last read; until then, since the node first began to scrub.</param>
/// <param name="Damage">The replicas that are damaged now, whether they serve or are quarantined.</param>
public sealed record ScrubStatus(long PeriodMs, long CycleAgeMs, IReadOnlyList<DamagedReplica> Damage);

/// <summary>A replica with damage that is not repaired.</summary>
/// <param name="Partition">Its partition.</param>
/// <param name="Detail">The file, the byte, the fault, and why it is not repaired.</param>
/// <param name="IsQuarantined">False while it keeps serving.</param>
public sealed record DamagedReplica(TopicPartition Partition, string Detail, bool IsQuarantined);

/// <summary>The progress of a pass that an operator has requested. Immutable.</summary>
public sealed record ScrubPass(Guid Id, string? Topic)
{
    /// <summary>The size of its replicas when it was requested. Retention and appends make <see cref="CheckedBytes"/> differ.</summary>
    public long TotalBytes { get; init; }

    public long CheckedBytes { get; init; }

    public int CheckedReplicas { get; init; }

    /// <summary>The replicas that were damaged, and are intact now.</summary>
    public int RepairedReplicas { get; init; }

    /// <summary>The replicas that it has left damaged.</summary>
    public IReadOnlyList<DamagedReplica> Damage { get; init; } = [];

    /// <summary>True once it has read everything, and each repair has ended or cannot continue.</summary>
    public bool IsDone { get; init; }
}
