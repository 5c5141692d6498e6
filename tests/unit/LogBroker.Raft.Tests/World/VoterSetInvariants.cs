using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>The invariants of docs/internals/replication.md about voter sets. A set of nodes is a mask with a bit for each id.</summary>
internal sealed class VoterSetInvariants(World world)
{
    private readonly HashSet<(VoterSets Before, VoterSets Next)> _met = [];
    private int _checkedState;

    /// <summary>Checks the invariants for the last committed epoch marker, unless no marker, position or vote has changed.</summary>
    public void Check(EpochMarker committed)
    {
        var state = new HashCode();
        state.Add(committed.Epoch);
        foreach (Replica replica in world.Replicas)
        {
            state.Add((replica.Log.Position, replica.HasVotingRights, replica.IsUp && replica.Core.IsLeader));
        }

        if (state.ToHashCode() == _checkedState)
        {
            return;
        }

        _checkedState = state.ToHashCode();
        foreach (Replica replica in world.Replicas)
        {
            CheckMarkers(replica, committed);
            if (replica.IsUp && replica.Core.IsLeader && !world.VoterSetsOf(replica.Log.Markers[^1]).Contains(replica.Id))
            {
                throw new InvariantBrokenException("LeaderIsVoter", $"{replica.Name}: {replica.Log}");
            }
        }

        CheckNotStuck(committed);
    }

    /// <summary>True when a set of nodes is a majority of each voter set.</summary>
    public static bool IsMajority(int nodes, VoterSets voterSets) =>
        IsMajority(nodes, voterSets.Voters) && (!voterSets.IsJoint || IsMajority(nodes, voterSets.Next));

    public static int MaskOf(IEnumerable<NodeId> nodes) => nodes.Sum(n => 1 << n.Value);

    private static bool IsMajority(int nodes, IReadOnlyList<NodeId> list) => 2 * int.PopCount(nodes & MaskOf(list)) > list.Count;

    private static IEnumerable<int> SubsetsOf(int nodes) => Enumerable.Range(0, nodes + 1).Where(s => (s & ~nodes) == 0);

    private void CheckMarkers(Replica replica, EpochMarker committed)
    {
        IReadOnlyList<EpochMarker> markers = replica.Log.Markers;
        int changes = 0;
        for (int i = 1; i < markers.Count; i++)
        {
            (VoterSets before, VoterSets next) = (world.VoterSetsOf(markers[i - 1]), world.VoterSetsOf(markers[i]));
            int all = MaskOf(before.All.Union(next.All));
            if (_met.Add((before, next)) && SubsetsOf(all).Any(s => IsMajority(s, before) && IsMajority(all & ~s, next)))
            {
                throw new InvariantBrokenException("QuorumsMeet", $"{replica.Name}: {replica.Log}");
            }

            bool isTakenBack = before.IsJoint && !next.IsJoint && VoterSetRules.AreSame(before.Voters, next.Voters);
            changes += markers[i].Epoch > committed.Epoch && before != next && !isTakenBack ? 1 : 0;
        }

        if (changes > 1)
        {
            throw new InvariantBrokenException("OneChangeAtATime", $"{replica.Name}: {replica.Log} behind epoch {committed.Epoch}");
        }
    }

    /// <summary>
    /// Voting nodes that are a majority of the committed voter sets, and of newer ones in their logs, can elect a leader.
    /// </summary>
    private void CheckNotStuck(EpochMarker committed)
    {
        var voters = world.Replicas.Where(r => r.HasVotingRights).Select(r => (r.Id, r.Log.Position, r.Log.Markers)).ToList();
        foreach (int living in SubsetsOf(MaskOf(voters.Select(v => v.Id))).Where(s => IsMajority(s, world.VoterSetsOf(committed))))
        {
            var these = voters.FindAll(v => (living & (1 << v.Id.Value)) != 0);
            bool areEnough = these.SelectMany(v => v.Markers)
                .All(r => r.Epoch <= committed.Epoch || IsMajority(living, world.VoterSetsOf(r)));
            bool canElect = these.Exists(c => world.VoterSetsOf(c.Markers[^1]) is var voterSets
                && voterSets.Contains(c.Id)
                && IsMajority(MaskOf(these.Where(v => v.Position <= c.Position).Select(v => v.Id)), voterSets));
            if (areEnough && !canElect)
            {
                IEnumerable<string> logs = these.Select(v => $"{world[v.Id].Name} {world[v.Id].Log}");
                throw new InvariantBrokenException("NotStuck", string.Join(", ", logs));
            }
        }
    }
}
