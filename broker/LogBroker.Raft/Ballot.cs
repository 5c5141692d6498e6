using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// Tallies the votes of one election or pre-vote, and decides the voter sets of the winner's epoch marker (Raft's no-op entry). A ballot
/// and its <see cref="Plan"/> apply to one epoch only (R33, S34). Owned by one <see cref="RaftCore"/>.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
/// <param name="self">The candidate.</param>
/// <param name="voterSets">The voter sets of the candidate's last epoch marker.</param>
/// <param name="mayRollBack">True when the old voter set alone can elect it (R34).</param>
internal sealed class Ballot(NodeId self, VoterSets voterSets, bool mayRollBack)
{
    private readonly List<NodeId> _grants = [];
    private readonly List<NodeId> _grantsWithoutDoubt = [];

    /// <summary>True when the candidate is the current leader, which keeps its leadership during the election (R33).</summary>
    public bool IsRenewal { get; init; }

    /// <summary>The voter sets that a leader wants for its next epoch; null to keep those of the last marker.</summary>
    public VoterSets? Plan { get; init; }

    /// <summary>R32: the candidate and a majority of each voter set agree. A plan for the old set needs only that set (R34).</summary>
    public bool IsWon => HasBothMajorities || (IsWonByOldSet && IsPlanTheOldSet);

    /// <summary>R34: the candidate may lead with the old voter set alone.</summary>
    public bool IsWonByOldSet => mayRollBack && HasMajorityOf(voterSets.Voters);

    private bool HasBothMajorities => HasMajorityOf(voterSets.Voters) && (!voterSets.IsJoint || HasMajorityOf(voterSets.Next));

    private bool IsPlanTheOldSet => Plan is { } plan && VoterSetRules.AreSame(plan.Voters, voterSets.Voters);

    /// <summary>
    /// Records a vote. One from a non-voter does not count. One that the voter has marked as in doubt, because this candidate has no later
    /// epoch than its loss, counts only if every voter grants (R68).
    /// </summary>
    public void Grant(NodeId voter, bool isInDoubt)
    {
        if (_grants.Contains(voter))
        {
            return;
        }

        _grants.Add(voter);
        if (!isInDoubt)
        {
            _grantsWithoutDoubt.Add(voter);
        }
    }

    /// <summary>The voter sets of the winner's epoch marker, given those of the previous marker (R33, R34).</summary>
    public VoterSets? MarkerVoters(VoterSets? last) => IsWon ? Plan ?? last : voterSets with { Next = [] };

    private bool HasMajorityOf(IReadOnlyList<NodeId> voters) =>
        _grants.Contains(self) && (VoterSetRules.HasMajority(voters, _grantsWithoutDoubt.Contains) || voterSets.All.All(_grants.Contains));
}
