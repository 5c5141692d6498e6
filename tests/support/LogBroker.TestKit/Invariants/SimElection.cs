using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>
/// The invariant NotStuck. Any set of live voting replicas that is a majority of each voter set, in the last committed epoch marker and in
/// each newer marker that they hold, can elect one of its members. In a joint configuration the old voter set is enough while none of them
/// is past that marker's epoch and the change may be rolled back (R34).
/// </summary>
internal static class SimElection
{
    /// <summary>Tries every set of the replicas.</summary>
    public static void RequireNotStuck(SimPartition partition, IEnumerable<SimReplica> replicas)
    {
        SimVoters voters = partition.Voters;
        Elector[] all =
        [
            .. replicas.Where(r => r.CanVote)
                .Select(r => new Elector(r.Node, r.Position, r.Epoch, [.. voters.Uncommitted(r.Position.Epoch)])),
        ];
        uint living = SimVoters.MaskOf([.. all.Select(e => e.Node)]);
        for (uint set = living; set > 0; set = (set - 1) & living)
        {
            if (AreEnough(voters, all, set) && !CanElect(voters, all, set))
            {
                IEnumerable<string> states = all.Where(e => e.IsIn(set))
                    .Select(e => $"node {e.Node} in epoch {e.Epoch} at {e.Position} with {voters.At(e.Position.Epoch)}");
                throw new SimViolation(
                    "NotStuck", $"{partition.Name}: {voters.InForce} are in force, and these elect nobody: {string.Join("; ", states)}");
            }
        }
    }

    private static bool AreEnough(SimVoters voters, Elector[] all, uint set)
    {
        if (!AreEnoughFor(voters.CommittedEpoch))
        {
            return false;
        }

        foreach (Elector elector in all)
        {
            foreach (Epoch marker in elector.IsIn(set) ? elector.Uncommitted : [])
            {
                if (!AreEnoughFor(marker))
                {
                    return false;
                }
            }
        }

        return true;

        bool AreEnoughFor(Epoch marker) => SimVoters.IsMajority(set, voters.At(marker))
            || (voters.MayBeRolledBack(marker) && SimVoters.IsMajority(set, voters.At(marker).Voters) && (set & Beyond(all, marker)) == 0);
    }

    private static bool CanElect(SimVoters voters, Elector[] all, uint set)
    {
        foreach (Elector candidate in all)
        {
            VoterSets voterSets = voters.At(candidate.Position.Epoch);
            if (!candidate.IsIn(set) || !voterSets.Contains(candidate.Node))
            {
                continue;
            }

            uint votes = 0;
            foreach (Elector voter in all)
            {
                votes |= voter.IsIn(set) && voter.Position <= candidate.Position ? voter.Bit : 0;
            }

            Epoch marker = candidate.Position.Epoch;
            uint takingBack = voters.MayBeRolledBack(marker) ? votes & ~Beyond(all, marker) & SimVoters.MaskOf(voterSets.Voters) : 0;
            if (SimVoters.IsMajority(votes, voterSets)
                || (candidate.IsIn(takingBack) && SimVoters.IsMajority(takingBack, voterSets.Voters)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The replicas that know a later epoch.</summary>
    private static uint Beyond(Elector[] all, Epoch epoch)
    {
        uint beyond = 0;
        foreach (Elector elector in all)
        {
            beyond |= elector.Epoch > epoch ? elector.Bit : 0;
        }

        return beyond;
    }

    private readonly record struct Elector(NodeId Node, LogPosition Position, Epoch Epoch, Epoch[] Uncommitted)
    {
        public uint Bit => 1u << Node.Value;

        public bool IsIn(uint set) => (set & Bit) != 0;
    }
}
