using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>What was done to nodes and replicas: a run in which nothing moved proves nothing.</summary>
/// <param name="Wishes">Partitions for which a wish was taken.</param>
/// <param name="Cancels">Moves for which a cancel was taken.</param>
/// <param name="Finished">Changes of voters that ended with the new list.</param>
/// <param name="TakenBack">Changes that went back from two lists to the old one.</param>
/// <param name="Deleted">Replicas that were deleted.</param>
/// <param name="Added">Nodes that were admitted.</param>
/// <param name="Removed">Nodes that were removed.</param>
/// <param name="Dead">Those of them that were dead.</param>
internal readonly record struct MoveCounts(
    long Wishes, long Cancels, long Finished, long TakenBack, long Deleted, long Added, long Removed, long Dead)
{
    public MoveCounts Plus(MoveCounts other) => new(
        Wishes + other.Wishes,
        Cancels + other.Cancels,
        Finished + other.Finished,
        TakenBack + other.TakenBack,
        Deleted + other.Deleted,
        Added + other.Added,
        Removed + other.Removed,
        Dead + other.Dead);

    public override string ToString() =>
        $"moves: {Wishes} wishes, {Cancels} cancelled, {Finished} changes of voters, {TakenBack} taken back, {Deleted} replicas deleted; "
        + $"nodes: {Added} added, {Removed} removed, {Dead} of them dead";
}

/// <summary>The two operators of a seed whose nodes and replicas change, and what must come of their work. One thread.</summary>
internal sealed class MembershipChanges(Clients clients, MembershipMix mix, Faults faults, SimRandom random)
{
    private readonly MoveOperator _moves = new(clients, mix, random.Fork());
    private readonly NodeOperator _nodes = new(clients, mix, faults, random.Fork());

    public MoveCounts Counts => new(
        _moves.Wishes,
        _moves.Cancels,
        clients.Cluster.Checks.Partitions.Sum(p => p.Voters.Finished),
        clients.Cluster.Checks.Partitions.Sum(p => p.Voters.TakenBack),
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

    /// <summary>What has not ended yet, in one sentence; null when all has.</summary>
    public string? WhyNotEnded() => _moves.StillListed ?? _nodes.Condition ?? SimOutcomes.WhyNotReached(clients.Cluster);
}
