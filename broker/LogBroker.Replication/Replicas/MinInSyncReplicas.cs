using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>
/// Enforces a min.insync.replicas above a majority (R19); up to a majority, the high watermark enforces it. The number is capped at the
/// size of the voter set, and a joint configuration must reach it in both sets. Runs on the partition's loop, and allocates nothing.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
internal static class MinInSyncReplicas
{
    /// <summary>True when enough voters have all records before an offset.</summary>
    public static bool HaveReached(ReplicaContext replica, Offset next) =>
        AreEnough(replica, replica.VoterConfig.Voters, next) && AreEnough(replica, replica.VoterConfig.Next, next);

    /// <summary>True when enough voters are reachable, and are not being rebuilt after the loss of their disk.</summary>
    public static bool AreAvailable(ReplicaContext replica) =>
        AreEnough(replica, replica.VoterConfig.Voters, null) && AreEnough(replica, replica.VoterConfig.Next, null);

    private static bool AreEnough(ReplicaContext replica, IReadOnlyList<NodeId> voters, Offset? next)
    {
        int required = Math.Min(replica.Topic.Config.InSyncReplicasMin, voters.Count);
        if (required <= 1 || required <= Quorum.Majority(voters.Count))
        {
            return true;
        }

        int count = 0;
        for (int i = 0; i < voters.Count; i++)
        {
            if ((next is { } offset ? HasReached(replica, voters[i], offset) : IsAvailable(replica, voters[i])))
            {
                count++;
            }
        }

        return count >= required;
    }

    private static bool HasReached(ReplicaContext replica, NodeId voter, Offset next) => voter == replica.Self.Id
        ? replica.Core.CommitsBeforeFsync || replica.Core.Durable.Offset >= next
        : replica.Core.FindPeer(voter)?.MatchOffset >= next;

    private static bool IsAvailable(ReplicaContext replica, NodeId voter) => voter == replica.Self.Id
        || (replica.Env.Peers.IsReachable(voter) && replica.Core.FindPeer(voter) is not { HasFetched: true, HasVotingRights: false });
}
