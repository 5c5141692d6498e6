using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// A data directory and its generation. The generation increases at each start and in each second with writes, and is durable before it is
/// announced. So a peer that has seen a later generation from another run has proof that this directory is a stale copy. A start adds less
/// than a second does, so a stale copy never catches up with the original by restarting repeatedly.
/// </summary>
/// <param name="Directory">The directory id that its replicas use.</param>
/// <param name="Generation">Its generation; 0 if not reported.</param>
public readonly record struct DiskGeneration(DirectoryId Directory, long Generation)
{
    private const byte Version = 1;
    private const int ValueBytes = 1 + 16 + 8 + 8;
    private const int StartBits = 16;

    /// <summary>The generation at the next start.</summary>
    internal DiskGeneration AfterStart => this with { Generation = Generation + 1 };

    /// <summary>The generation one second later, which is above that after any number of restarts.</summary>
    internal DiskGeneration AfterSecond => this with { Generation = ((Generation >> StartBits) + 1) << StartBits };

    /// <summary>
    /// The state store key of this node's own generation, numbers big-endian:
    /// <code>ndisk-age  u8 version = 1 | 16 bytes directory id | i64 generation | i64 creation time of the files, 0 if unknown</code>
    /// </summary>
    internal static byte[] Key { get; } = StateKey.OfNode("disk-age"u8);

    /// <summary>Loads the stored generation; the default if there is none, as in directories of earlier versions.</summary>
    internal static DiskGeneration Load(IStateStore state, out long creationTime)
    {
        if (state.Get(Key) is not { Length: ValueBytes } value || value[0] != Version)
        {
            creationTime = 0;
            return default;
        }

        creationTime = BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(25));
        return new DiskGeneration(
            new DirectoryId(new Guid(value.AsSpan(1, 16), bigEndian: true)), BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(17)));
    }

    internal byte[] ToValue(long creationTime)
    {
        var value = new byte[ValueBytes];
        value[0] = Version;
        Directory.Value.TryWriteBytes(value.AsSpan(1), bigEndian: true, out _);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(17), Generation);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(25), creationTime);
        return value;
    }
}

/// <summary>A node's response to a peer about that peer's data directory.</summary>
/// <param name="Disk">The directory, and the generation stored for it; 0 while none is stored.</param>
/// <param name="IsStale">The directory is stale: a later generation was seen, or another directory has replaced it.</param>
public readonly record struct StoredGeneration(DiskGeneration Disk, bool IsStale);
