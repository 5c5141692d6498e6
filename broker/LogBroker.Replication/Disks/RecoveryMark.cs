using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>Identifies one recovery from a lost majority; the default value for none. A later recovery has a greater epoch (R49).</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
/// <param name="Epoch">The epoch with which all partitions continued.</param>
/// <param name="Id">Distinguishes recoveries that different survivors made without knowing of each other.</param>
public readonly record struct RecoveryMark(Epoch Epoch, Guid Id)
{
    private const int ValueBytes = sizeof(int) + 16;

    /// <summary>State store key of a copy of the node's mark, so that a damaged <c>nodes.json</c> does not get the node fenced.</summary>
    public static byte[] NodeKey { get; } = StateKey.OfNode("recovery"u8);

    /// <summary>State store key of the mark of a replica that a recovery made a voter (R47).</summary>
    public static byte[] KeyOf(PartitionId partition) => StateKey.Of(partition, StateKind.Recovery);

    public static RecoveryMark Load(IStateStore state, byte[] key) => state.Get(key) is { Length: ValueBytes } value
        ? new RecoveryMark(new Epoch(BinaryPrimitives.ReadInt32BigEndian(value)), new Guid(value.AsSpan(sizeof(int)), bigEndian: true))
        : default;

    public byte[] ToValue()
    {
        byte[] value = [0, 0, 0, 0, .. Id.ToByteArray(bigEndian: true)];
        BinaryPrimitives.WriteInt32BigEndian(value, Epoch.Value);
        return value;
    }
}
