using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Keys of the state store. A partition's keys are <c>'p'</c>, topic id (16 bytes), partition (int32 big-endian), one letter of
/// <see cref="StateKind"/>, and a suffix for some kinds. So the state of a partition is one key range, as is that of a topic.
/// </summary>
public static class StateKey
{
    private const int PartitionPrefixBytes = 1 + 16 + 4;

    /// <summary>The prefix of all keys of a topic.</summary>
    public static byte[] OfTopic(TopicId topic)
    {
        var key = new byte[1 + 16];
        key[0] = (byte)'p';
        topic.Value.TryWriteBytes(key.AsSpan(1), bigEndian: true, out _);
        return key;
    }

    /// <summary>The prefix of all keys of a partition.</summary>
    public static byte[] OfPartition(PartitionId partition) => Of(partition, 0, [], PartitionPrefixBytes);

    /// <summary>One key of a partition.</summary>
    public static byte[] Of(PartitionId partition, StateKind kind) => Of(partition, kind, []);

    /// <summary>One key of a partition, with a suffix of its kind.</summary>
    public static byte[] Of(PartitionId partition, StateKind kind, ReadOnlySpan<byte> suffix) =>
        Of(partition, kind, suffix, PartitionPrefixBytes + 1 + suffix.Length);

    /// <summary>The prefix of all keys of all partitions.</summary>
    public static byte[] OfPartitions() => [(byte)'p'];

    /// <summary>The kind of a partition's key; null for other keys.</summary>
    public static StateKind? KindOf(ReadOnlySpan<byte> key) =>
        key.Length > PartitionPrefixBytes && key[0] == (byte)'p' ? (StateKind)key[PartitionPrefixBytes] : null;

    /// <summary>The partition of a key for which <see cref="KindOf"/> is not null.</summary>
    public static PartitionId PartitionOf(ReadOnlySpan<byte> key) =>
        new(new TopicId(new Guid(key.Slice(1, 16), bigEndian: true)), BinaryPrimitives.ReadInt32BigEndian(key[17..]));

    /// <summary>A key of the whole node: <c>'n'</c> and a name.</summary>
    public static byte[] OfNode(ReadOnlySpan<byte> name) => [(byte)'n', .. name];

    private static byte[] Of(PartitionId partition, StateKind kind, ReadOnlySpan<byte> suffix, int length)
    {
        var key = new byte[length];
        key[0] = (byte)'p';
        partition.Topic.Value.TryWriteBytes(key.AsSpan(1), bigEndian: true, out _);
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(17), partition.Index);
        if (length > PartitionPrefixBytes)
        {
            key[PartitionPrefixBytes] = (byte)kind;
            suffix.CopyTo(key.AsSpan(PartitionPrefixBytes + 1));
        }

        return key;
    }
}

/// <summary>The kinds of state per partition. The letters are part of the on-disk format.</summary>
public enum StateKind : byte
{
    /// <summary>Recovery checkpoint: position, file and byte of a past flush. Written by the log.</summary>
    Checkpoint = (byte)'c',

    /// <summary>Epoch markers up to the checkpoint. Written by the log, in one batch with it.</summary>
    EpochMarkers = (byte)'e',

    /// <summary>Voter sets of the stored epoch markers, where they have any. Written by the log, in one batch with them.</summary>
    VoterSets = (byte)'v',

    /// <summary>Closed segments up to the checkpoint, with lengths and append times. Written by the log, in one batch with it.</summary>
    Segments = (byte)'s',

    /// <summary>Up to where the log is compacted, a hint. Written by the log.</summary>
    CleanedUpto = (byte)'k',

    /// <summary>The offset after the last removed tombstone. Synced by the log before the removal; never cleared.</summary>
    TombstonesDropped = (byte)'t',

    /// <summary>When the compacted part's last tombstone expires, a hint. Written by the log, with that part's end offset.</summary>
    TombstonesExpiry = (byte)'x',

    /// <summary>The offset after the newest record that superseded others. Written by the log, synced before they are removed.</summary>
    SupersededUpto = (byte)'u',

    /// <summary>When records were appended, a hint. Written by the log, at most once in ten seconds.</summary>
    AppendTimes = (byte)'a',

    /// <summary>Log start. Written by the log, synced before files are deleted.</summary>
    LogStart = (byte)'l',

    /// <summary>The log start was moved here because earlier segments were missing. Written by the log, in one batch with it.</summary>
    MissingBefore = (byte)'M',

    /// <summary>The start that a deletion had stored before <see cref="MissingBefore"/>. Written by the log, with that.</summary>
    DeletedBefore = (byte)'D',

    /// <summary>The log may have lost flushed entries. Synced before it is cut, and deleted when its replica is opened.</summary>
    TailLoss = (byte)'C',

    /// <summary>The epoch in which the replica may have lost entries that it acknowledged. Synced before the replica starts.</summary>
    EpochInDoubt = (byte)'E',

    /// <summary>Present while a repaired file replaces its segment. Written by the repair, in one batch with the checkpoint.</summary>
    RepairedSegment = (byte)'R',

    /// <summary>The epochs before which the log may have lost its end for good. Synced before the replica leads.</summary>
    LostEnd = (byte)'L',

    /// <summary>What the controller has planned for this replica's recovery. Synced before the controller commits that.</summary>
    ChosenLog = (byte)'O',

    /// <summary>The producers that a recovery has yet to fence. Synced before their transactions are aborted.</summary>
    PendingFences = (byte)'F',

    /// <summary>Present while the log is being emptied (reset). Written by the log, synced with the new log start.</summary>
    ResetBegun = (byte)'r',

    /// <summary>The log may come from a stale data directory, and has not caught up. Synced before its replica starts.</summary>
    StaleLog = (byte)'S',

    /// <summary>Raft hard state. Written by the replica.</summary>
    HardState = (byte)'h',

    /// <summary>The replica's directory id and voting rights, if changed since cluster bootstrap. Written by the replica.</summary>
    ReplicaIdentity = (byte)'d',

    /// <summary>High watermark, a hint. Written by the replica.</summary>
    HighWatermark = (byte)'w',

    /// <summary>Producer states as of an offset. Written by the replica.</summary>
    ProducerSnapshot = (byte)'i',

    /// <summary>Live records of consumer groups, by group and key. Written by the coordinator, in one batch with its offset.</summary>
    CoordinatorRecord = (byte)'g',

    /// <summary>The offset that the live records of groups cover, and when that was written.</summary>
    CoordinatorCheckpoint = (byte)'G',

    /// <summary>The recovery from a lost majority that made the replica a voter (R47 in docs/internals/replication.md).</summary>
    Recovery = (byte)'f',

    /// <summary>The open transactions as of an offset. Written by the transaction index.</summary>
    OpenTransactions = (byte)'T',

    /// <summary>An aborted transaction, by the offset of its marker. Written by the index, in one batch with the open ones.</summary>
    AbortedTransaction = (byte)'A',

    /// <summary>A block of packed aborted transactions; the key continues with the offset of its last marker.</summary>
    AbortedBlock = (byte)'B',

    /// <summary>A log start, and the largest timestamp of the archived records before it; a hint. Written by the archive.</summary>
    ArchivedTimestamp = (byte)'m',
}
