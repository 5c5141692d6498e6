using LogBroker.Protocol;

namespace LogBroker.Hosting;

/// <summary>Reads the replicas that an operator has asked for. It waits for each repair that can continue, and then reads on.</summary>
/// <param name="parts">The node.</param>
/// <param name="waits">The repairs that cannot continue.</param>
/// <param name="pass">The request.</param>
/// <param name="onRead">Called at the end; returns the damage that is left.</param>
internal sealed class RequestedPass(ScrubParts parts, RepairWaits waits, ScrubPass pass, Func<DamagedReplica[]> onRead) : IScrubJob
{
    private readonly ScrubQueue _queue = new(parts.ReplicasOf(pass.Topic).Select(id => new ReplicaScrub(parts, id, Offset.Zero)));

    /// <summary>Any thread.</summary>
    public ScrubPass Progress { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = pass;

    public bool IsDone => Progress.IsDone;

    public Task<ReplicaScrub?> Next()
    {
        ReplicaScrub? next = _queue.Next();
        if (next is null && _queue.Waiting.All(scrub => StaysClosed(scrub.Id)))
        {
            Progress = Progress with { IsDone = true, Damage = onRead() };
        }

        return Task.FromResult(next);
    }

    public void OnStep(ReplicaScrub scrub, long bytes)
    {
        bool isRepaired = scrub is { IsDone: true, WasQuarantined: true } && !parts.Damage.Positions.Any(at => at.Partition == scrub.Id);
        Progress = Progress with
        {
            CheckedBytes = Progress.CheckedBytes + bytes,
            CheckedReplicas = Progress.CheckedReplicas + (scrub.IsDone ? 1 : 0),
            RepairedReplicas = Progress.RepairedReplicas + (isRepaired ? 1 : 0),
        };
    }

    private bool StaysClosed(PartitionId id) => parts.Self.IsStandalone
        || parts.Cluster.HostedOrQuarantined.Find(id) is not { } hosted
        || hosted is HostedPartition.Postponed
        || waits.ReasonOf(hosted) is not null;
}
