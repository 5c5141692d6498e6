using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>Counts of node and replica changes. A run in which nothing moved proves nothing.</summary>
/// <param name="Reassignments">Partitions for which a target assignment was accepted.</param>
/// <param name="Cancels">Moves for which a cancellation was accepted.</param>
/// <param name="Finished">Voter set changes that ended with the new voter set.</param>
/// <param name="RolledBack">Changes rolled back from the joint configuration to the old voter set.</param>
/// <param name="Deleted">Replicas that were deleted.</param>
/// <param name="Added">Nodes that were admitted.</param>
/// <param name="Removed">Nodes that were removed.</param>
/// <param name="Dead">Removed nodes that were dead.</param>
internal readonly record struct MoveCounts(
    long Reassignments, long Cancels, long Finished, long RolledBack, long Deleted, long Added, long Removed, long Dead)
{
    public MoveCounts Plus(MoveCounts other) => new(
        Reassignments + other.Reassignments,
        Cancels + other.Cancels,
        Finished + other.Finished,
        RolledBack + other.RolledBack,
        Deleted + other.Deleted,
        Added + other.Added,
        Removed + other.Removed,
        Dead + other.Dead);

    public override string ToString() =>
        $"moves: {Reassignments} asked, {Cancels} cancelled, {Finished} changes of voters, {RolledBack} taken back, "
        + $"{Deleted} replicas deleted; "
        + $"nodes: {Added} added, {Removed} removed, {Dead} of them dead";
}

/// <summary>Runs the node operator and the reassignment operator of a seed, and checks their results. Not thread-safe.</summary>
internal sealed class MembershipChanges(Clients clients, MembershipMix mix, Faults faults, SimRandom random)
{
    private readonly MoveOperator _moves = new(clients, mix, random.Fork());
    private readonly NodeOperator _nodes = new(clients, mix, faults, random.Fork());

    public MoveCounts Counts => new(
        _moves.Reassignments,
        _moves.Cancels,
        clients.Cluster.Checks.Partitions.Sum(p => p.Voters.Finished),
        clients.Cluster.Checks.Partitions.Sum(p => p.Voters.RolledBack),
        clients.Cluster.Checks.ReplicasDeleted,
        _nodes.Added,
        _nodes.Removed,
        _nodes.RemovedDead);

    public void Begin()
    {
        _moves.Begin();
        _nodes.Begin();
    }

    public void End()
    {
        _moves.End();
        _nodes.End();
    }

    /// <summary>Describes a change that is still pending; null when all are complete.</summary>
    public string? WhyNotEnded() => _moves.StillListed ?? _nodes.Condition ?? SimAssignmentChecks.WhyNotReached(clients.Cluster);
}
