using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>Which disk a replica speaks for, and whether it has a vote there (R22 to R25).</summary>
/// <param name="Directory">The disk.</param>
/// <param name="IsReadmitted">True when it has a vote.</param>
/// <param name="MadeFor">The change number of the wish that it was made for, or that kept it (R37, R39).</param>
internal readonly record struct ReplicaIdentity(DirectoryId Directory, bool IsReadmitted, long MadeFor = VoterLists.NoChange);

/// <summary>
/// The identity of a replica in the state store, where it differs from what the forming of its partition says: after a readmission,
/// after damage, when the replica alone counts as a new disk (R21), and where it was made for a wish or deleted (R37, R39).
/// <code>
///   d  u8 version = 1 | 16 bytes directory id | u8 1 when readmitted
///   d  u8 version = 2 | the same | i64 change number that it was made for; only where there is one, and in a directory of format 2
/// </code>
/// No value means the vote of the forming. So the value of a deleted replica stays for as long as its topic lives.
/// Failure policy: a value of another version or length is taken for lost; the replica then has no vote.
/// </summary>
internal static class ReplicaIdentityStore
{
    private const int FirstBytes = 1 + 16 + 1;
    private const int SecondBytes = FirstBytes + 8;

    /// <summary>The identity of a replica whose partition was formed with these voters.</summary>
    public static ReplicaIdentity Load(
        IStateStore store, PartitionId partition, NodeId node, DirectoryId directory, IReadOnlyList<FormedVoter> formedWith)
    {
        byte[]? value = store.Get(StateKey.Of(partition, StateKind.ReplicaIdentity));

        // R27: who was there at forming has his vote from the start, on the disk he had then.
        return Read(value) ?? new ReplicaIdentity(directory, value is null && formedWith.Contains(new FormedVoter(node, directory)));
    }

    /// <summary>What is stored of a replica, or null.</summary>
    public static ReplicaIdentity? Find(IStateStore store, PartitionId partition) =>
        Read(store.Get(StateKey.Of(partition, StateKind.ReplicaIdentity)));

    /// <summary>Adds to a batch that has to be written synced.</summary>
    public static void Put(StateBatch batch, PartitionId partition, ReplicaIdentity identity) =>
        batch.Put(StateKey.Of(partition, StateKind.ReplicaIdentity), ValueOf(identity));

    /// <summary>The value, in the oldest version that holds it.</summary>
    private static byte[] ValueOf(ReplicaIdentity identity)
    {
        bool isForWish = identity.MadeFor != VoterLists.NoChange;
        var value = new byte[isForWish ? SecondBytes : FirstBytes];
        value[0] = isForWish ? (byte)2 : (byte)1;
        identity.Directory.Value.TryWriteBytes(value.AsSpan(1), bigEndian: true, out _);
        value[17] = identity.IsReadmitted ? (byte)1 : (byte)0;
        if (isForWish)
        {
            BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(FirstBytes), identity.MadeFor);
        }

        return value;
    }

    private static ReplicaIdentity? Read(byte[]? value)
    {
        if (value is not ([1, ..] and { Length: FirstBytes }) and not ([2, ..] and { Length: SecondBytes }))
        {
            return null;
        }

        long madeFor = value![0] == 1 ? VoterLists.NoChange : BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(FirstBytes));
        return new ReplicaIdentity(new DirectoryId(new Guid(value.AsSpan(1, 16), bigEndian: true)), value[17] != 0, madeFor);
    }
}
