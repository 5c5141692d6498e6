using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// One candidacy, or the pre-vote for it: who has agreed, and what the winner's row says. It is dropped with its epoch, and so is its plan
/// (R33, S34). Owned by one <see cref="RaftCore"/>.
/// </summary>
/// <param name="self">The candidate.</param>
/// <param name="lists">The lists of its last row.</param>
/// <param name="mayTakeBack">True when the old list alone can elect it (R34).</param>
internal sealed class Ballot(NodeId self, VoterLists lists, bool mayTakeBack)
{
    private readonly List<NodeId> _grants = [];

    /// <summary>True when the candidate led until now, and stays in office while it asks (R33).</summary>
    public bool IsRenewal { get; init; }

    /// <summary>The lists that a leader wants for its next epoch; null to repeat those of the last row.</summary>
    public VoterLists? Plan { get; init; }

    /// <summary>R32: the candidate and a majority of each list have agreed. A plan for the old list needs only that one (R34).</summary>
    public bool IsWon => HasBothLists || (IsWonByOldList && IsPlanTheOldList);

    /// <summary>R34: it may lead, with the old list alone.</summary>
    public bool IsWonByOldList => mayTakeBack && HasMajorityOf(lists.Voters);

    private bool HasBothLists => HasMajorityOf(lists.Voters) && (!lists.IsJoint || HasMajorityOf(lists.Next));

    private bool IsPlanTheOldList => Plan is { } plan && VoterSets.AreSame(plan.Voters, lists.Voters);

    /// <summary>A node agrees. One that is in no list counts for nothing.</summary>
    public void Grant(NodeId voter)
    {
        if (!_grants.Contains(voter))
        {
            _grants.Add(voter);
        }
    }

    /// <summary>The lists of the winner's row, given those of the row before it (R33, R34).</summary>
    public VoterLists? RowLists(VoterLists? last) => IsWon ? Plan ?? last : lists with { Next = [] };

    private bool HasMajorityOf(IReadOnlyList<NodeId> list) => _grants.Contains(self) && VoterSets.HasMajority(list, _grants.Contains);
}
