using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>What a replica's vote counts for, open or closed (R23, R40 and R68 in docs/internals/replication.md). Pure.</summary>
public static class Votes
{
    /// <summary>True if its vote, and its word that it lacks an entry, count without conditions. A sole voter is never in doubt.</summary>
    public static bool IsFull(bool hasVotingRights, bool isInDoubt, bool isSoleVoter) => hasVotingRights && (isSoleVoter || !isInDoubt);

    /// <summary>True if a log that ends in <paramref name="last"/> may lack what was lost in <paramref name="epochInDoubt"/>.</summary>
    public static bool IsInDoubt(Epoch epochInDoubt, Epoch last) => epochInDoubt != Epoch.None && last <= epochInDoubt;
}
