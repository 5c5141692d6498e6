using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <summary>The recovery checkpoint that a replica has after a power cut, at worst.</summary>
internal readonly record struct SimCheckpoint(Epoch Epoch, Offset FileBase, long FileBytes)
{
    /// <summary>Without a stored checkpoint, returns one that covers nothing.</summary>
    public static SimCheckpoint Of(SimNode node, PartitionId partition) =>
        node.Store.PeekDurable(StateKey.Of(partition, StateKind.Checkpoint)) is { } mark
            ? new SimCheckpoint(
                new Epoch(BinaryPrimitives.ReadInt32BigEndian(mark.AsSpan(1))),
                new Offset(BinaryPrimitives.ReadInt64BigEndian(mark.AsSpan(13))),
                BinaryPrimitives.ReadInt64BigEndian(mark.AsSpan(21)))
            : default;

    public bool Covers(Offset fileBase, int at) => fileBase < FileBase || (fileBase == FileBase && at < FileBytes);
}
