using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>A replica's directory id, and whether it may vote with it (R22 to R25).</summary>
/// <param name="Directory">The directory id.</param>
/// <param name="HasVotingRights">True when it has voting rights.</param>
/// <param name="ReassignmentId">The id of the reassignment that created the replica, or of a later one that includes it (R37, R39).</param>
public readonly record struct ReplicaIdentity(
    DirectoryId Directory, bool HasVotingRights, long ReassignmentId = VoterSets.NoReassignment);

/// <summary>
/// A replica's identity in the state store, written only if it differs from the partition's initial voters: after a readmission (the leader
/// granted voting rights), after damage gave this replica a new directory id (R21), and when it was created for a reassignment or deleted
/// (R37, R39).
/// <code>
///   d  u8 version = 1 | 16 bytes directory id | u8 1 when readmitted
///   d  u8 version = 2 | the same | i64 id of the reassignment that created it; only if there is one, and in a directory of format 2
/// </code>
/// No value means that the initial voting rights apply, so a deleted replica's value is kept as long as its topic exists.
/// Failure policy: a value of another version or length is treated as lost; the replica then has no voting rights.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
public static class ReplicaIdentityStore
{
    private const int Version1Bytes = 1 + 16 + 1;
    private const int Version2Bytes = Version1Bytes + 8;

    /// <summary>Loads the identity of a replica whose partition was created with these voters.</summary>
    public static ReplicaIdentity Load(
        IStateStore store, PartitionId partition, NodeId node, DirectoryId directory, IReadOnlyList<BootstrapVoter> bootstrapVoters)
    {
        byte[]? value = store.Get(StateKey.Of(partition, StateKind.ReplicaIdentity));

        // R27: an initial voter may vote from the start, with the data directory that it had then.
        return Read(value)
            ?? new ReplicaIdentity(directory, value is null && bootstrapVoters.Contains(new BootstrapVoter(node, directory)));
    }

    /// <summary>The stored identity, or null.</summary>
    public static ReplicaIdentity? Find(IStateStore store, PartitionId partition) =>
        Read(store.Get(StateKey.Of(partition, StateKind.ReplicaIdentity)));

    /// <summary>Adds to a batch that has to be written synced.</summary>
    public static void Put(StateBatch batch, PartitionId partition, ReplicaIdentity identity) =>
        batch.Put(StateKey.Of(partition, StateKind.ReplicaIdentity), ValueOf(identity));

    /// <summary>Serializes in the oldest version that can represent the identity.</summary>
    private static byte[] ValueOf(ReplicaIdentity identity)
    {
        bool hasReassignmentId = identity.ReassignmentId != VoterSets.NoReassignment;
        var value = new byte[hasReassignmentId ? Version2Bytes : Version1Bytes];
        value[0] = hasReassignmentId ? (byte)2 : (byte)1;
        identity.Directory.Value.TryWriteBytes(value.AsSpan(1), bigEndian: true, out _);
        value[17] = identity.HasVotingRights ? (byte)1 : (byte)0;
        if (hasReassignmentId)
        {
            BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(Version1Bytes), identity.ReassignmentId);
        }

        return value;
    }

    private static ReplicaIdentity? Read(byte[]? value)
    {
        if (value is not ([1, ..] and { Length: Version1Bytes }) and not ([2, ..] and { Length: Version2Bytes }))
        {
            return null;
        }

        long reassignmentId = value![0] == 1 ? VoterSets.NoReassignment : BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(Version1Bytes));
        return new ReplicaIdentity(new DirectoryId(new Guid(value.AsSpan(1, 16), bigEndian: true)), value[17] != 0, reassignmentId);
    }
}
