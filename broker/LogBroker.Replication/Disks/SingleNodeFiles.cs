using System.Buffers.Binary;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Detects that the files of a single node were copied since its last start: a copy has another creation time. Such a node has no peer that
/// could tell whether the copy is stale.
/// <code>nfiles-created  i64 creation time of the files, big-endian</code>
/// </summary>
public static class SingleNodeFiles
{
    private static readonly byte[] Key = StateKey.OfNode("files-created"u8);

    /// <summary>False if either time is unknown.</summary>
    public static bool AreCopied(DataDirectory directory, IStateStore state)
    {
        long current = directory.CreationTime;
        return current != 0 && Load(state) is { } stored && current != stored;
    }

    /// <summary>
    /// Accepts the files as this node's own, and ends the detection once the node is part of a cluster. Call it for a copy only when the
    /// restore signal is durable.
    /// </summary>
    public static void Accept(DataDirectory directory, IStateStore state)
    {
        long? stored = Load(state);
        long current = directory.CreationTime;
        if (!directory.Meta.IsSingleNode)
        {
            if (stored is not null)
            {
                state.Write(new StateBatch().Delete(Key), sync: true);
            }
        }
        else if (current != 0 && current != stored)
        {
            var value = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64BigEndian(value, current);
            state.Write(new StateBatch().Put(Key, value), sync: true);
        }
    }

    private static long? Load(IStateStore state) =>
        state.Get(Key) is { Length: sizeof(long) } value ? BinaryPrimitives.ReadInt64BigEndian(value) : null;
}
