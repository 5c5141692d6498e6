using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>One timer tick, with the reachability of the nodes at that moment (R28). Rules: docs/internals/replication.md.</summary>
/// <param name="IsLeaderReachable">The known leader's node is reachable in both directions. Meaningless without a leader.</param>
/// <param name="VotersReachable">The number of reachable voters, including this one; of the old set in a joint configuration.</param>
/// <param name="NextReachable">The same for the new set of a joint configuration.</param>
public readonly record struct RaftTick(bool IsLeaderReachable, int VotersReachable, int NextReachable = 0)
{
    internal bool ReachesOldMajority(VoterSets voterSets) => VotersReachable >= Quorum.Majority(voterSets.Voters.Count);

    internal bool ReachesNewMajority(VoterSets voterSets) => !voterSets.IsJoint || NextReachable >= Quorum.Majority(voterSets.Next.Count);
}
