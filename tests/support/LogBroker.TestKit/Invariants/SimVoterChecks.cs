using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <summary>
/// Checks one node's membership in a partition's voter set: the configuration it uses, how it gains its vote, and when its replica is
/// deleted (R31, R37, R39). Not thread-safe.
/// </summary>
internal sealed class SimVoterChecks(SimNode node, SimPartition partition)
{
    private string _path = "";
    private Guid _directory;
    private HardState _hardState;
    private bool _hasVote;

    /// <summary>True from the replica's deletion until it is opened again.</summary>
    public bool WasDeleted { get; private set; }

    /// <summary>
    /// True when the replica that was opened last is deleted, or its deletion has begun: its directory is gone, or the state store has
    /// another identity without a vote.
    /// </summary>
    /// <remarks>A replica without a vote may store its first identity later, which replaces nothing.</remarks>
    public bool IsVacated => !node.Disk.PeekHasDirectory(_path)
        || (StoredIdentity() is { HasVote: false } stored && stored.Directory != _directory && (_hasVote || _directory != Guid.Empty));

    /// <summary>A process opened the replica.</summary>
    /// <param name="replica">The replica.</param>
    /// <param name="isExempt">
    /// True when its disk may be a stale copy, from before a deletion, or when its topic is deleted, which removes the stored identity too.
    /// </param>
    public void Started(PartitionReplica replica, bool isExempt)
    {
        _path = replica.Log.Directory;
        _directory = StoredIdentity()?.Directory ?? Guid.Empty;
        _hasVote = replica.Core.HasVotingRights;
        if (WasDeleted && _hasVote && !isExempt)
        {
            throw new SimViolation("RemadeHasNoVote", $"{partition.Name}: node {node.Id} made its deleted replica anew, with a vote");
        }

        WasDeleted = false;
    }

    /// <summary>The replica was deleted.</summary>
    public void Vacate()
    {
        WasDeleted = true;
        if (partition.Voters.MayNeed(node.Id))
        {
            throw new SimViolation(
                "VotersAreKept", $"{partition.Name}: node {node.Id} deleted its replica, and {partition.Voters.InForce} are in force");
        }
    }

    /// <summary>Records whether the replica has a vote after a step; true when it got it in this one.</summary>
    /// <param name="core">The replica's Raft state machine.</param>
    /// <param name="epochBefore">Its epoch before the step.</param>
    public bool TakeVote(RaftCore core, Epoch epochBefore)
    {
        bool isNew = core.HasVotingRights && !_hasVote;
        _hasVote = core.HasVotingRights;
        if (isNew && core.Durable.Epoch < epochBefore)
        {
            throw new SimViolation(
                "VoteNeedsMarker", $"{partition.Name}: node {node.Id} got a vote in epoch {epochBefore}, with {core.Durable} on its disk");
        }

        return isNew;
    }

    /// <summary>Records which candidate the replica has voted for.</summary>
    public void TakeBallot(HardState state)
    {
        if (state != _hardState && state.VotedFor != NodeId.None)
        {
            partition.Voters.OnVote(state.Epoch, state.VotedFor, node.Id);
        }

        _hardState = state;
    }

    /// <summary>True when the replica has a vote and had none, or the other way round.</summary>
    public bool HasVoteChanged(RaftCore core) => core.HasVotingRights != _hasVote;

    /// <summary>Checks the replica's voter sets against the last epoch marker in its files.</summary>
    public void RequireVoterSetsOf(Epoch lastMarker, PartitionReplica replica)
    {
        VoterSets voterSets = partition.Voters.At(lastMarker);
        if (!voterSets.Equals(replica.VoterConfig))
        {
            throw new SimViolation(
                "ListsFollowLog",
                $"{partition.Name}: node {node.Id} goes by {replica.VoterConfig}, and its last marker {lastMarker} has {voterSets}");
        }

        if (replica.Core.Role == RaftRole.Leader && replica.Core.Epoch == lastMarker && !voterSets.Contains(node.Id))
        {
            throw new SimViolation("LeaderIsVoter", $"{partition.Name}: node {node.Id} leads {lastMarker} with {voterSets}");
        }
    }

    /// <summary>Reads the prefix common to all versions of the entry: a byte, the directory id, and whether it has a vote.</summary>
    private (Guid Directory, bool HasVote)? StoredIdentity() =>
        node.Store.Peek(StateKey.Of(partition.Id, StateKind.ReplicaIdentity)) is { Length: > 17 } value
            ? (new Guid(value.AsSpan(1, 16)), value[17] != 0)
            : null;
}
