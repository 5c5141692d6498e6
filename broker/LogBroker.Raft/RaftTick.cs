using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>One step of time, and what is known of the nodes at that moment (R28).</summary>
/// <param name="IsLeaderHeard">The known leader's node is reachable in both directions. Meaningless without a leader.</param>
/// <param name="VotersHeard">The number of reachable voters, including this one; of the old set in a joint configuration.</param>
/// <param name="NextHeard">The same for the new set of a joint configuration.</param>
public readonly record struct RaftTick(bool IsLeaderHeard, int VotersHeard, int NextHeard = 0)
{
    internal bool HearsOld(VoterLists lists) => VotersHeard >= Quorum.Majority(lists.Voters.Count);

    internal bool HearsNext(VoterLists lists) => !lists.IsJoint || NextHeard >= Quorum.Majority(lists.Next.Count);
}
