using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Consecutive bytes that belong at a position of a segment.</summary>
internal readonly record struct SegmentPiece(long Position, byte[] Bytes);

/// <summary>
/// The entries that a crash left in a journal, without those that are freed or obsolete. It needs only the journal's files and id, and
/// keeps the places of the bytes in memory, not the bytes. Not thread-safe. J-numbers refer to docs/internals/storage.md.
/// </summary>
internal sealed class JournalContents : IDisposable
{
    private const int PieceBytesMax = 1 << 20;
    private const int BlockBytes = 4096;
    private const int FileBytesMax = 64 << 20;

    private readonly IDisk _disk;
    private readonly JournalDirectory _directory;
    private readonly bool _hasSectorChecksums;
    private readonly Dictionary<int, IDiskFile> _files = [];
    private readonly SortedDictionary<string, List<StoredEntry>> _entries = new(StringComparer.Ordinal);

    /// <summary>Reads a journal, and changes nothing.</summary>
    public JournalContents(IDisk disk, JournalDirectory directory, StoredJournal journal)
    {
        _hasSectorChecksums = journal.HasSectorChecksums;
        _disk = disk;
        _directory = directory;
        try
        {
            Collect(FindCommits(journal.Id));
        }
        catch (DiskReadException e)
        {
            _entries.Clear();
            OnReadError(e);
        }
    }

    /// <summary>Why acknowledged records may be missing (J6), or null. <see cref="PiecesOf"/> may find a reason too.</summary>
    public string? Damage { get; private set; }

    /// <summary>The journal's first failed read, or null. It counts as <see cref="Damage"/> too, but may succeed later.</summary>
    public DiskReadException? ReadError { get; private set; }

    /// <summary>The paths below <c>topics/</c> of the segments that have entries.</summary>
    public IReadOnlyCollection<string> Segments => _entries.Keys;

    /// <summary>
    /// Writes the entries into their segments and syncs those (J5). It writes even what the page cache shows already, because that may be
    /// left from a failed sync. It creates no file. Returns the number of bytes.
    /// </summary>
    public long Replay(string topicsDirectory)
    {
        long bytes = 0;
        foreach (string name in Segments)
        {
            using IDiskFile? segment = OpenUnlessRemoved(topicsDirectory + "/" + name);
            if (segment is null)
            {
                continue;
            }

            foreach (SegmentPiece piece in PiecesOf(name, segment))
            {
                Write(segment, piece);
                bytes += piece.Bytes.Length;
            }

            segment.SyncData();
        }

        return bytes;
    }

    /// <summary>The bytes for a segment, in order. They end where the file is not the one that they were copied from.</summary>
    public IEnumerable<SegmentPiece> PiecesOf(string name, IDiskFile segment)
    {
        List<StoredEntry> entries = _entries.GetValueOrDefault(name) ?? [];
        for (int first = 0, end; first < entries.Count; first = end)
        {
            int bytes = entries[first].Length;
            for (end = first + 1; end < entries.Count && entries[end].Follows(entries[end - 1]) && bytes < PieceBytesMax; end++)
            {
                bytes += entries[end].Length;
            }

            // Unless an entry holds the bytes before this one, they were synced in the segment.
            bool continuesEntry = first > 0 && entries[first].Follows(entries[first - 1]);
            if ((!continuesEntry && !HasPrecedingBytes(segment, entries[first])) || TryRead(entries[first..end], bytes) is not { } piece)
            {
                yield break;
            }

            yield return new SegmentPiece(entries[first].Position, piece);
        }
    }

    public void Dispose()
    {
        foreach (IDiskFile file in _files.Values)
        {
            file.Dispose();
        }
    }

    private void OnReadError(DiskReadException error)
    {
        ReadError ??= error;
        Damage ??= error.Message;
    }

    private static bool CanRead(IDiskFile segment, long position, int bytes)
    {
        try
        {
            _ = segment.Read(position, new byte[bytes]);
            return true;
        }
        catch (DiskReadException)
        {
            return false;
        }
    }

    /// <summary>A write of part of a block reads that block first. So it fails at an unreadable one, which is then left out.</summary>
    private void Write(IDiskFile segment, SegmentPiece piece)
    {
        try
        {
            segment.Write(piece.Position, piece.Bytes);
        }
        catch (DiskFailedException e) when (!CanRead(segment, piece.Position, piece.Bytes.Length))
        {
            long middle = (piece.Position + (piece.Bytes.Length / 2)) / BlockBytes * BlockBytes;
            int first = (int)((middle > piece.Position ? middle : middle + BlockBytes) - piece.Position);
            if (first >= piece.Bytes.Length)
            {
                Damage ??= e.Message;
                return;
            }

            Write(segment, new SegmentPiece(piece.Position, piece.Bytes[..first]));
            Write(segment, new SegmentPiece(piece.Position + first, piece.Bytes[first..]));
        }
    }

    /// <summary>Null if an operator has removed the segment. Any other failure is thrown, so that the journal stays.</summary>
    private IDiskFile? OpenUnlessRemoved(string path)
    {
        try
        {
            return _disk.Open(path, DiskAccess.ReadWrite);
        }
        catch (DiskException e) when (e.Errno == LinuxErrno.Enoent)
        {
            return null;
        }
    }

    /// <summary>The valid commits of all files, in order. Any block may begin one: files are reused, and a commit may be torn.</summary>
    private List<StoredCommit> FindCommits(Guid id)
    {
        var commits = new List<StoredCommit>();
        byte[] buffer = [];
        foreach (int number in _directory.ListFiles())
        {
            IDiskFile file = _files[number] = _disk.Open(_directory.PathOf(number), DiskAccess.ReadOnly);
            Array.Resize(ref buffer, (int)Math.Min(file.Length, FileBytesMax));
            Span<byte> bytes = buffer.AsSpan(0, file.Read(0, buffer));
            if (_hasSectorChecksums)
            {
                int damagedAt = JournalSectors.FindDamage(bytes);
                if (damagedAt >= 0)
                {
                    Damage ??= $"the sector at byte {damagedAt} of {file.Path} is damaged";
                }

                bytes = JournalSectors.Decode(bytes);
            }

            int blockBytes = _hasSectorChecksums ? JournalCommit.BlockPayloadBytes : JournalCommit.BlockBytes;
            for (int at = 0; at < bytes.Length; at += blockBytes)
            {
                if (JournalCommit.TryRead(bytes[at..], id, out JournalHeader header, out int length))
                {
                    commits.Add(new StoredCommit(header, file, at, length));
                    at += (length - 1) / blockBytes * blockBytes;
                }
            }
        }

        return [.. commits.OrderBy(commit => commit.Header.Sequence)];
    }

    private void Collect(List<StoredCommit> commits)
    {
        if (commits.Count == 0)
        {
            Damage = $"{_directory.Path} is missing, or holds no commit of the journal that meta.json names";
            return;
        }

        JournalHeader last = commits[^1].Header;
        for (int number = 0; number < last.Files; number++)
        {
            if (_files.GetValueOrDefault(number)?.Length != last.FileBytes)
            {
                // It may have held the newest commits, which may have made any entry obsolete.
                Damage = $"{_directory.PathOf(number)} is missing, or does not have {last.FileBytes} bytes";
                return;
            }
        }

        long expected = last.FirstNeeded;
        foreach (StoredCommit commit in commits.Where(c => c.Header.Sequence >= last.FirstNeeded))
        {
            if (commit.Header.Sequence > expected)
            {
                Damage ??= $"commit {expected} is damaged; commit {commit.Header.Sequence} is in {commit.File.Path}";
                if (commit.Header.LastObsoleting >= expected)
                {
                    _entries.Clear(); // the lost commits made some of them obsolete
                }
            }

            AddEntries(commit);
            expected = commit.Header.Sequence + 1;
        }
    }

    private void AddEntries(StoredCommit commit)
    {
        var bytes = new byte[commit.Length];
        Read(commit.File, commit.At, bytes);
        foreach (JournalEntry entry in JournalCommit.ReadEntries(bytes))
        {
            if (entry.MakesObsolete)
            {
                _entries.Remove(entry.Segment);
                continue;
            }

            if (!_entries.TryGetValue(entry.Segment, out List<StoredEntry>? entries))
            {
                entries = [];
                _entries.Add(entry.Segment, entries);
            }

            entries.Add(new StoredEntry(commit.File, commit.At + entry.At, entry.Position, entry.Length, entry.PrecedingCrc));
        }
    }

    private bool HasPrecedingBytes(IDiskFile segment, StoredEntry entry)
    {
        var preceding = new byte[Math.Min(JournalCommit.PrecedingBytes, entry.Position)];
        try
        {
            if (segment.Read(entry.Position - preceding.Length, preceding) == preceding.Length
                && Crc32C.Compute(preceding) == entry.PrecedingCrc)
            {
                return true;
            }

            Damage ??= $"{segment.Path} is damaged or was replaced: it does not fit the journal before byte {entry.Position}";
        }
        catch (DiskReadException)
        {
            return true; // the error may pass, and the journal may have the only copy; otherwise it quarantines the partition
        }

        return false;
    }

    private byte[]? TryRead(List<StoredEntry> entries, int bytes)
    {
        var piece = new byte[bytes];
        try
        {
            foreach (StoredEntry entry in entries)
            {
                Read(entry.File, entry.At, piece.AsSpan(entry.Position - entries[0].Position, entry.Length));
            }

            return piece;
        }
        catch (DiskReadException e)
        {
            OnReadError(e);
            return null;
        }
    }

    /// <summary>Positions in a journal file do not count the checksums of its sectors.</summary>
    private void Read(IDiskFile file, int at, Span<byte> destination)
    {
        if (_hasSectorChecksums)
        {
            JournalSectors.Read(file, at, destination);
        }
        else
        {
            _ = file.Read(at, destination);
        }
    }

    private readonly record struct StoredCommit(JournalHeader Header, IDiskFile File, int At, int Length);

    /// <summary>An entry whose bytes are at <paramref name="At"/> of a journal file, and belong at a position of its segment.</summary>
    private readonly record struct StoredEntry(IDiskFile File, int At, int Position, int Length, uint PrecedingCrc)
    {
        public bool Follows(StoredEntry before) => Position == before.Position + before.Length;
    }
}
