namespace LogBroker.Storage;

/// <summary>
/// A disk on which the segments of a stopped broker read as they will after its next start has replayed the journal. It is for tools that
/// work on a data directory: it changes neither segments nor the journal. Not thread-safe.
/// </summary>
public sealed class ReplayedDisk : IDisk, IDisposable
{
    private readonly IDisk _disk;
    private readonly JournalContents? _journal;

    /// <summary>Reads the journal of a data directory, if it has one. While its broker runs, the segments themselves show all.</summary>
    /// <param name="disk">The file system.</param>
    /// <param name="dataDirectory">The data directory; null for segments outside one.</param>
    public ReplayedDisk(IDisk disk, string? dataDirectory)
    {
        _disk = disk;
        if (dataDirectory is not null && MetaFile.TryRead(disk, dataDirectory) is { IsOk: true, Value.Journal: { } journal }
            && !DataDirectory.IsInUse(disk, dataDirectory))
        {
            _journal = new JournalContents(disk, new JournalDirectory(disk, dataDirectory), journal);
        }
    }

    /// <summary>What is wrong with the journal, or with how it fits the segments that were opened so far; else null.</summary>
    public string? JournalDamage => _journal?.Damage;

    /// <summary>Opens a file. A segment that is opened for reading includes the bytes that only the journal has.</summary>
    public IDiskFile Open(string path, DiskAccess access)
    {
        IDiskFile file = _disk.Open(path, access);
        if (_journal is null || access != DiskAccess.ReadOnly)
        {
            return file;
        }

        string name = JournalCommit.NameOf(Path.GetFullPath(path).Replace('\\', '/')).ToString();
        SegmentPiece[] pieces = [.. _journal.PiecesOf(name, file)];
        return pieces.Length == 0 ? file : new ReplayedFile(file, pieces);
    }

    public bool FileExists(string path) => _disk.FileExists(path);

    public bool DirectoryExists(string path) => _disk.DirectoryExists(path);

    public IReadOnlyList<DiskEntry> List(string directory) => _disk.List(directory);

    public void CreateDirectory(string path) => _disk.CreateDirectory(path);

    public void DeleteDirectory(string path) => _disk.DeleteDirectory(path);

    public void DeleteFile(string path) => _disk.DeleteFile(path);

    public void Rename(string from, string to) => _disk.Rename(from, to);

    public void SyncDirectory(string path) => _disk.SyncDirectory(path);

    public DiskSpace Space(string path) => _disk.Space(path);

    public IDisposable? TryLock(string path) => _disk.TryLock(path);

    /// <summary>Closes the journal's files.</summary>
    public void Dispose() => _journal?.Dispose();

    private sealed class ReplayedFile(IDiskFile file, SegmentPiece[] pieces) : IDiskFile
    {
        public string Path => file.Path;

        public long Length { get; } = Math.Max(file.Length, pieces.Max(piece => piece.Position + piece.Bytes.Length));

        public int Read(long at, Span<byte> destination)
        {
            destination = destination[..(int)Math.Clamp(Length - at, 0, destination.Length)];
            destination[file.Read(at, destination)..].Clear();
            foreach (SegmentPiece piece in pieces)
            {
                long from = Math.Max(at, piece.Position);
                long to = Math.Min(at + destination.Length, piece.Position + piece.Bytes.Length);
                if (from < to)
                {
                    piece.Bytes.AsSpan((int)(from - piece.Position), (int)(to - from)).CopyTo(destination[(int)(from - at)..]);
                }
            }

            return destination.Length;
        }

        public long FindData(long from)
        {
            long found = file.FindData(from);
            foreach (SegmentPiece piece in pieces)
            {
                if (from < piece.Position + piece.Bytes.Length && (found < 0 || piece.Position < found))
                {
                    found = Math.Max(from, piece.Position);
                }
            }

            return found;
        }

        public void Write(long at, ReadOnlySpan<byte> bytes) => throw ReadOnly();

        public void Write(long at, ReadOnlySpan<ReadOnlyMemory<byte>> parts) => throw ReadOnly();

        public void SetLength(long length) => throw ReadOnly();

        public void SyncData() => throw ReadOnly();

        public void Sync() => throw ReadOnly();

        public void Dispose() => file.Dispose();

        private NotSupportedException ReadOnly() => new($"{Path} is open for reading");
    }
}
