namespace LogBroker.Storage;

/// <summary>
/// Shortens a segment by replacing its file. A slice, or a socket in which sendfile has queued pages, keeps the old bytes, whereas a
/// truncation in place would zero or overwrite them. After a crash the name has the old file or the new one, and recovery deletes a
/// temporary file.
/// </summary>
internal static class SegmentPrefix
{
    /// <summary>Durably replaces a held segment's file by a copy of its first bytes, and returns the new file.</summary>
    /// <exception cref="DiskFullException">The disk is full; nothing was changed.</exception>
    public static SegmentFile Replace(Segment segment, string directory, long bytes)
    {
        LogEnvironment env = segment.Env;
        string temporary = segment.Path + SegmentName.Temporary;
        env.Disk.DeleteFile(temporary);
        SegmentFile file = env.Files.Open(temporary, DiskAccess.CreateNew);
        try
        {
            Copy(segment, file, bytes);
            file.Sync();
            env.Disk.Rename(temporary, segment.Path);
            file.OnRenamed(segment.Path);
            env.Disk.SyncDirectory(directory);
            return file;
        }
        catch (DiskException e) when (e is not DiskFailedException)
        {
            file.Dispose();
            env.Disk.DeleteFile(temporary); // on a full disk it holds the space that votes need
            throw;
        }
    }

    private static void Copy(Segment segment, SegmentFile file, long bytes)
    {
        var buffer = new byte[SegmentWindow.BytesMax];
        for (long at = 0; at < bytes;)
        {
            Span<byte> piece = buffer.AsSpan(0, (int)Math.Min(buffer.Length, bytes - at));
            segment.Copy(at, piece);
            file.Write(at, piece);
            at += piece.Length;
        }
    }
}
