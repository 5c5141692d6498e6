using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Hosting;

/// <summary>The rules that both kinds of recovery share (R63 in docs/internals/replication.md). Pure.</summary>
public static class RecoveryRules
{
    /// <summary>True if every majority of each voter set of the best log includes one of these nodes, as one of two does.</summary>
    /// <param name="withVote">The nodes whose replicas are intact, have voting rights, and are not in doubt.</param>
    /// <param name="voters">That log's voter set; empty if it is unknown.</param>
    /// <param name="nextVoters">Its new set, in a joint configuration.</param>
    public static bool HaveAllCommitted(int[] withVote, IReadOnlyCollection<int> voters, IReadOnlyCollection<int> nextVoters) =>
        voters.Count > 0
        && 2 * voters.Count(withVote.Contains) >= voters.Count
        && 2 * nextVoters.Count(withVote.Contains) >= nextVoters.Count;

    /// <summary>
    /// The greatest start that a trim or retention has stored, also in a plan that no log has applied yet. What is older than the
    /// partition's last recovery does not count, because new records have its offsets.
    /// </summary>
    public static long DeletedBefore(IEnumerable<ReportedDeletion> replicas, int recoveryEpoch)
    {
        long greatest = 0;
        foreach ((int epoch, long deletedBefore, ChosenLog? unapplied) in replicas)
        {
            if (epoch >= recoveryEpoch)
            {
                greatest = Math.Max(greatest, deletedBefore);
            }

            if (unapplied?.Epoch >= recoveryEpoch)
            {
                greatest = Math.Max(greatest, unapplied.DeletedBefore);
            }
        }

        return greatest;
    }
}

/// <summary>What a replica knows of deleted records.</summary>
/// <param name="Epoch">The newest epoch that it has seen.</param>
/// <param name="DeletedBefore">The start that a trim or retention has stored.</param>
/// <param name="Unapplied">The plan of a recovery that has chosen it, and that its log has not applied; or null.</param>
public readonly record struct ReportedDeletion(int Epoch, long DeletedBefore, ChosenLog? Unapplied);
