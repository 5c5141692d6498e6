using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>One step of time, and what is known of the nodes at that moment (R28).</summary>
/// <param name="IsLeaderHeard">The node of the known leader is heard, and it hears this one. Without a leader it means nothing.</param>
/// <param name="VotersHeard">How many nodes of the list are heard, this one included; of the old list during a change.</param>
/// <param name="NextHeard">The same for the new list of a change.</param>
public readonly record struct RaftTick(bool IsLeaderHeard, int VotersHeard, int NextHeard = 0)
{
    internal bool HearsOld(VoterLists lists) => VotersHeard >= Quorum.Majority(lists.Voters.Count);

    internal bool HearsNext(VoterLists lists) => !lists.IsJoint || NextHeard >= Quorum.Majority(lists.Next.Count);
}
