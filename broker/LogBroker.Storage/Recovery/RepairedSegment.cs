using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Puts the file of a <see cref="SegmentRepair"/> in place. Its length is part of the checkpoint, so one synced write of the state store
/// decides the repair, and recovery completes the rename after a crash. Throws the disk's failures.
/// <code>R  u8 version = 1 | i64 base offset | u8 1 to keep the old file as a .cut file</code>
/// </summary>
internal static class RepairedSegment
{
    private const byte Version = 1;
    private const int ValueBytes = 1 + 8 + 1;

    /// <summary>Writes a batch that describes the synced temporary file, and renames that file.</summary>
    public static void Commit(RecoveringLog log, Offset baseOffset, bool keepsOldFile, StateBatch batch)
    {
        var value = new byte[ValueBytes];
        value[0] = Version;
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(1), baseOffset.Value);
        value[^1] = keepsOldFile ? (byte)1 : (byte)0;
        log.Env.Disk.SyncDirectory(log.Directory);
        StoreAndRename(log, value, batch);
    }

    /// <summary>Does nothing unless a repair is decided and not complete. Call it before temporary files are deleted.</summary>
    public static void Complete(RecoveringLog log)
    {
        if (log.Env.State.Get(KeyOf(log)) is [Version, ..] and { Length: ValueBytes } value)
        {
            // Written again, because the process may have been killed before its sync. A power cut could then undo only the state.
            StoreAndRename(log, value, new StateBatch());
        }
    }

    private static void StoreAndRename(RecoveringLog log, byte[] value, StateBatch batch)
    {
        log.Env.StoreState(batch.Put(KeyOf(log), value), "repair of a segment");
        IDisk disk = log.Env.Disk;
        var baseOffset = new Offset(BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(1)));
        string temporary = SegmentName.PathOf(log.Directory, baseOffset, SegmentName.Repaired);
        if (disk.FileExists(temporary))
        {
            if (value[^1] == 1 && disk.FileExists(log.PathOf(baseOffset)))
            {
                StorageLog.SegmentKept(log.Env.Log, log.Id, log.RenameToCut(baseOffset));
            }

            new SegmentIndex(log.Directory, baseOffset).DeleteFiles(disk);
            disk.SyncDirectory(log.Directory);
            disk.Rename(temporary, log.PathOf(baseOffset));
        }

        disk.SyncDirectory(log.Directory);
        log.Env.StoreState(new StateBatch().Delete(KeyOf(log)), "end of the repair of a segment");
    }

    private static byte[] KeyOf(RecoveringLog log) => StateKey.Of(log.Id, StateKind.RepairedSegment);
}
