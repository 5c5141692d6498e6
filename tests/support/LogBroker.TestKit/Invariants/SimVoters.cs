using System.Numerics;
using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>
/// Tracks a partition's voters in each epoch from the epoch markers in its replicas' files, and checks the transitions between markers
/// (R31, R33, R34). It has its own quorum arithmetic, so a bug in the broker's is not repeated here. Not thread-safe.
/// </summary>
internal sealed class SimVoters(TopicPartition name, IReadOnlyList<NodeId> forming)
{
    private readonly VoterSets _initial = VoterSets.Of(forming);
    private readonly Dictionary<Epoch, (VoterSets Sets, Epoch Before)> _markers = [];
    private readonly HashSet<Epoch> _committed = [];
    private readonly Dictionary<(Epoch Epoch, NodeId Candidate), uint> _votes = [];

    /// <summary>True once an epoch marker with voter sets was written.</summary>
    public bool HasVoterSets => _markers.Count > 0;

    /// <summary>The newest epoch whose marker a leader has committed.</summary>
    public Epoch CommittedEpoch { get; private set; }

    /// <summary>The voter sets of that marker.</summary>
    public VoterSets InForce => At(CommittedEpoch);

    /// <summary>Epoch markers that were committed with only the new voter set.</summary>
    public int Finished { get; private set; }

    /// <summary>Epoch markers that rolled a joint configuration back to the old voter set.</summary>
    public int RolledBack { get; private set; }

    /// <summary>One bit for each node.</summary>
    public static uint MaskOf(IReadOnlyList<NodeId> nodes)
    {
        uint mask = 0;
        for (int i = 0; i < nodes.Count; i++)
        {
            mask |= 1u << nodes[i].Value;
        }

        return mask;
    }

    /// <summary>True when the nodes are a majority of a voter set.</summary>
    public static bool IsMajority(uint nodes, IReadOnlyList<NodeId> list) => 2 * BitOperations.PopCount(nodes & MaskOf(list)) > list.Count;

    /// <summary>True when the nodes are a majority of each voter set (R32).</summary>
    public static bool IsMajority(uint nodes, VoterSets voterSets) =>
        IsMajority(nodes, voterSets.Voters) && (!voterSets.IsJoint || IsMajority(nodes, voterSets.Next));

    /// <summary>The voter sets in an epoch's marker.</summary>
    public VoterSets At(Epoch epoch) => _markers.TryGetValue(epoch, out (VoterSets Sets, Epoch) marker) ? marker.Sets : _initial;

    /// <summary>True when an epoch's marker has explicit voter sets.</summary>
    public bool IsListed(Epoch epoch) => _markers.ContainsKey(epoch);

    /// <summary>True when an epoch's marker names other nodes than the previous marker.</summary>
    public bool IsChange(Epoch epoch) =>
        _markers.TryGetValue(epoch, out (VoterSets Sets, Epoch Before) marker) && !HaveSameNodes(marker.Sets, At(marker.Before));

    /// <summary>R34: true for a joint configuration's marker whose epochs lead back to the start of the change without a gap.</summary>
    /// <param name="epoch">The epoch of the marker.</param>
    /// <param name="orCommitted">Also accept a committed marker. A candidate may not know of it, so nothing may depend on it.</param>
    public bool MayBeRolledBack(Epoch epoch, bool orCommitted = false) => At(epoch).IsJoint
        && (IsChange(epoch)
            || (orCommitted && epoch <= CommittedEpoch)
            || (_markers[epoch].Before is var before && before.Next == epoch && MayBeRolledBack(before, orCommitted)));

    /// <summary>The uncommitted markers with voter sets, in a log that ends with the given epoch's marker.</summary>
    public IEnumerable<Epoch> Uncommitted(Epoch last)
    {
        while (last > CommittedEpoch && _markers.TryGetValue(last, out (VoterSets, Epoch Before) marker))
        {
            yield return last;
            last = marker.Before;
        }
    }

    /// <summary>True when a node is in the voter sets in force, or in those of a newer marker.</summary>
    public bool MayNeed(NodeId node) => InForce.Contains(node) || _markers.Any(r => r.Key > CommittedEpoch && r.Value.Sets.Contains(node));

    /// <summary>Records that a leader committed its epoch's marker.</summary>
    public void OnCommitted(Epoch epoch)
    {
        if (_committed.Add(epoch) && epoch > CommittedEpoch)
        {
            VoterSets now = At(epoch);
            Finished += InForce.IsJoint && !now.IsJoint && MaskOf(now.Voters) == MaskOf(InForce.Next) ? 1 : 0;
            CommittedEpoch = epoch;
        }
    }

    /// <summary>A replica has voted.</summary>
    public void OnVote(Epoch epoch, NodeId candidate, NodeId voter) =>
        _votes[(epoch, candidate)] = _votes.GetValueOrDefault((epoch, candidate)) | (1u << voter.Value);

    /// <summary>Checks and records an epoch marker that follows the marker of another epoch.</summary>
    public void OnEpochMarker(EpochMarker marker, Epoch before, string where)
    {
        if (marker.VoterSets is null && IsListed(before))
        {
            throw new SimViolation(
                "MarkersKeepVoterSets",
                $"{where}: marker {marker.Epoch} has no voter sets, and marker {before} before it has {At(before)}");
        }

        if (marker.VoterSets is not { } voterSets || !_markers.TryAdd(marker.Epoch, (voterSets, before)))
        {
            return;
        }

        VoterSets old = At(before);
        bool isRolledBack = old.IsJoint && !voterSets.IsJoint && MaskOf(voterSets.Voters) == MaskOf(old.Voters);
        string what = $"{name}: marker {marker.Epoch} with {voterSets} follows marker {before} with {old}";
        if (!HaveSameNodes(voterSets, old))
        {
            RequireChangeIsSound(marker.Epoch, isRolledBack, what);
        }

        VoterSets electing = isRolledBack && MayBeRolledBack(before, orCommitted: true) ? voterSets : old;
        if (!_votes.Any(v => v.Key.Epoch == marker.Epoch && IsMajority(v.Value, electing)))
        {
            throw new SimViolation("LeaderIsElected", $"{what}, and nobody had the votes of a majority of {electing}");
        }
    }

    /// <summary>Checks that the restated marker at the start of a file matches the original marker.</summary>
    public void OnRestatedMarker(EpochMarker marker, string where)
    {
        if (!Equals(marker.VoterSets, IsListed(marker.Epoch) ? At(marker.Epoch) : null))
        {
            throw new SimViolation(
                "MarkersKeepVoterSets",
                $"{where}: marker {marker.Epoch} is restated with '{marker.VoterSets}', and has {At(marker.Epoch)}");
        }
    }

    private void RequireChangeIsSound(Epoch epoch, bool isRolledBack, string what)
    {
        (VoterSets voterSets, Epoch before) = _markers[epoch];
        if (!DoQuorumsMeet(At(before), voterSets))
        {
            throw new SimViolation("QuorumsMeet", $"{what}, and a majority of one may have no node in a majority of the other");
        }

        RolledBack += isRolledBack ? 1 : 0;
        if (!isRolledBack && !_committed.Contains(before))
        {
            throw new SimViolation("OneChangeAtATime", $"{what}, which was never committed");
        }

        if (epoch != before.Next)
        {
            throw new SimViolation("ChangeIsNextEpoch", $"{what}: somebody else may have won an epoch between them");
        }
    }

    private static bool HaveSameNodes(VoterSets one, VoterSets other) =>
        MaskOf(one.Voters) == MaskOf(other.Voters) && MaskOf(one.Next) == MaskOf(other.Next);

    /// <summary>Tries every split of the nodes in two. The sides must not each be a quorum of one of the configurations.</summary>
    private static bool DoQuorumsMeet(VoterSets one, VoterSets other)
    {
        uint all = MaskOf([.. one.All, .. other.All]);
        for (uint side = all; side > 0; side = (side - 1) & all)
        {
            if (IsMajority(side, one) && IsMajority(all & ~side, other))
            {
                return false;
            }
        }

        return true;
    }
}
