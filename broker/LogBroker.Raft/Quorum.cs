using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>The arithmetic of majorities. Pure and thread-safe. Rules: docs/internals/replication.md.</summary>
public static class Quorum
{
    /// <summary>The size of a majority of <paramref name="voters"/>: n/2 + 1. Any two majorities have a voter in common.</summary>
    public static int Majority(int voters)
    {
        Invariant.Require(voters > 0);
        return (voters / 2) + 1;
    }

    /// <summary>
    /// The offset that a majority of voters has reached, which is the n-th largest match offset for a majority of n (R12). Null while fewer
    /// than n voters have a match offset. Quadratic, for the few voters of a partition; allocates nothing.
    /// </summary>
    public static Offset? MajorityOffset(IReadOnlyList<Progress> voters)
    {
        int majority = Majority(voters.Count);
        Offset? reached = null;
        for (int i = 0; i < voters.Count; i++)
        {
            if (voters[i].MatchOffset is not { } candidate || candidate < (reached ?? candidate))
            {
                continue;
            }

            int votes = 0;
            for (int j = 0; j < voters.Count; j++)
            {
                if (voters[j].MatchOffset is { } match && match >= candidate)
                {
                    votes++;
                }
            }

            if (votes >= majority)
            {
                reached = candidate;
            }
        }

        return reached;
    }

    /// <summary>
    /// The latest leadership check that a majority has echoed (R22). The leader, at index <paramref name="self"/> or -1, counts as having
    /// echoed <paramref name="round"/>. A wiped voter's echo proves nothing, because the votes on its lost disk are unknown (R24).
    /// </summary>
    public static long MajorityCheck(IReadOnlyList<Progress> voters, int self, long round)
    {
        int majority = Majority(voters.Count);
        long confirmed = 0;
        for (int i = 0; i < voters.Count; i++)
        {
            long candidate = EchoOf(i);
            int votes = 0;
            for (int j = 0; j < voters.Count; j++)
            {
                if (EchoOf(j) >= candidate)
                {
                    votes++;
                }
            }

            if (votes >= majority)
            {
                confirmed = Math.Max(confirmed, candidate);
            }
        }

        return confirmed;

        long EchoOf(int i)
        {
            if (i == self)
            {
                return round;
            }

            return voters[i].HasVotingRights ? voters[i].EchoedCheck : 0;
        }
    }
}
