using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Views;

/// <summary>
/// Makes the files of one replica's index follow its log: loads, builds, merges and deletes them. Nothing is synced, and a failure only
/// delays it (I8). Used by the indexing thread. Rules: docs/internals/search.md.
/// </summary>
internal sealed class IndexUpdater(ReplicaIndex index, LogEnvironment logs)
{
    /// <summary>Files from an earlier run that are not compared with the log yet; null until the directory was read.</summary>
    private Queue<IndexHeader>? _unverified;
    private long _idleRound = -1;
    private long _failedRound = -1;
    private IndexJob _shortTail;
    private bool _isFailing;

    public ReplicaIndex Index => index;

    /// <summary>True when nothing is left to do until the topic is configured again.</summary>
    public bool IsFinished { get; private set; }

    private PartitionLog Log => index.Log;

    /// <summary>Builds at most one file. Returns true if more work may be waiting.</summary>
    /// <param name="words">Finds the words.</param>
    /// <param name="builder">The thread's builder.</param>
    /// <param name="round">Rises once per interval. In each round at most one small file is built, and a failure is retried once.</param>
    /// <param name="stop">Abandons the file.</param>
    public bool Step(IRecordWords words, Lazy<IndexBuilder> builder, long round, CancellationToken stop)
    {
        IsFinished = Log.IsClosed;
        if (IsFinished || Log.CloseReason is not null || round == _failedRound)
        {
            return false;
        }

        try
        {
            if (!index.IsEnabled)
            {
                DeleteAll();
                return false;
            }

            if (!Load(words))
            {
                return false;
            }

            DeleteObsolete();
            if (NextJob(round) is not { } job)
            {
                return false;
            }

            bool isBuilt = Build(job, words, builder.Value, round, stop);
            _isFailing = false;
            return isBuilt;
        }
        catch (Exception e)
        {
            // Not only disk errors: a record that broke the indexer would otherwise end all its replicas, again at every start.
            if (!_isFailing && !Log.IsClosed)
            {
                SearchIndexLog.SearchIndexFailed(index.Replica.Self.Log, index.Replica.Name.ToString(), e.Message);
            }

            index.MarkUnlisted();
            _isFailing = true;
            _failedRound = round;
            return false;
        }
    }

    private void DeleteAll()
    {
        index.Remove(static _ => true);
        _unverified = [];
        if (logs.Disk.DirectoryExists(index.Directory))
        {
            DeleteUnlisted();
            if (logs.Disk.List(index.Directory).Count == 0)
            {
                logs.Disk.DeleteDirectory(index.Directory);
            }
        }

        IsFinished = true;
    }

    /// <summary>Lists the files of an earlier run that fit the log. False while one waits for its records to count as committed.</summary>
    private bool Load(IRecordWords words)
    {
        if (_unverified is null)
        {
            // The longest first: after a crash during a merge, the small files are still there.
            IEnumerable<IndexHeader> found = FileNames().Select(name => ReadHeader(name, words)).OfType<IndexHeader>();
            _unverified = new(found.OrderBy(static file => file.From).ThenByDescending(static file => file.Until));
            index.MarkUnlisted();
        }

        for (; _unverified.TryPeek(out IndexHeader? file); _unverified.Dequeue())
        {
            int truncations = index.Truncations;
            if (file.Until <= Log.Bounds.LogStart || (index.Files is [.., var last] && last.Until > file.From))
            {
                continue;
            }

            bool fits = file.Until <= index.EndAtOpen && index.Fits(file);
            if (fits && file.Until > Log.Bounds.HighWatermark)
            {
                index.AwaitCommit();
                if (file.Until > Log.Bounds.HighWatermark)
                {
                    return false;
                }
            }

            // Compaction rewrites batches, but adds no word.
            if (fits && (file.Until <= Log.CleanedUpto || CrcOfBatchBefore(file.Until) == file.LastBatchCrc))
            {
                index.Add(file, truncations);
            }
            else
            {
                SearchIndexLog.SearchIndexRebuilding(index.Replica.Self.Log, PathOf(file.FileName), "the log has other records now");
            }
        }

        return true;
    }

    private IndexHeader? ReadHeader(string name, IRecordWords words)
    {
        try
        {
            using IDiskFile opened = logs.Disk.Open(PathOf(name), DiskAccess.ReadOnly);
            IndexHeader header = new IndexFile(opened).Header;
            if (header.Partition != Log.Id || header.FileName != name)
            {
                throw new InvalidDataException("it was built from another log");
            }

            return header.WordsVersion == words.Version ? header : throw new InvalidDataException("another version has built it");
        }
        catch (Exception e) when (e is InvalidDataException or DiskReadException)
        {
            SearchIndexLog.SearchIndexRebuilding(index.Replica.Self.Log, PathOf(name), e.Message);
            return null;
        }
    }

    /// <summary>Deletes the files of deleted records, and those of a compacted log that has shrunk to half of what was indexed.</summary>
    private void DeleteObsolete()
    {
        long indexedBytes = index.Files.Sum(static file => file.LogBytes);
        bool hasShrunk = indexedBytes > (2 * Log.SizeBytes) + IndexSizes.Of(Log.Config).FileBytes;
        index.Remove(file => !index.Fits(file) || (hasShrunk && file.From < Log.CleanedUpto));
        if (index.TakeUnlisted())
        {
            DeleteUnlisted();
        }
    }

    private void DeleteUnlisted()
    {
        foreach (string name in FileNames().Except(index.Files.Select(static file => file.FileName)))
        {
            logs.Disk.DeleteFile(PathOf(name));
        }
    }

    private IndexJob? NextJob(long round)
    {
        LogBounds bounds = Log.Bounds;
        IndexSizes sizes = IndexSizes.Of(Log.Config);
        if (IndexPlanner.FindGap(index.Files, bounds.LogStart) is { } gap)
        {
            return gap;
        }

        var tail = new IndexJob(index.Files is [.., var last] ? last.Until : bounds.LogStart, bounds.HighWatermark);
        if (round != _idleRound && tail != _shortTail)
        {
            if (HasBytes(tail, sizes.TailBytesMin))
            {
                return tail;
            }

            _shortTail = tail; // not read again until it grows
        }

        return IndexPlanner.FindMerge(index.Files, sizes);
    }

    private bool HasBytes(IndexJob range, int bytes)
    {
        for (Offset at = range.From; bytes > 0 && at < range.Until;)
        {
            using LogSlice? slice = Read(at, range.Until, bytes);
            at = slice?.NextOffset ?? range.Until;
            bytes -= (slice?.Length ?? 0);
        }

        return bytes <= 0;
    }

    private bool Build(IndexJob job, IRecordWords words, IndexBuilder builder, long round, CancellationToken stop)
    {
        IndexSizes sizes = IndexSizes.Of(Log.Config);
        RequireSpace();
        int truncations = index.Truncations;
        Offset from = Offset.Max(job.From, Log.Bounds.LogStart);
        Offset until = from;
        long bytes = 0;
        builder.Clear();
        while (until < job.Until && bytes < sizes.FileBytes && !builder.IsFull)
        {
            using LogSlice? slice = Read(until, job.Until, sizes.BlockBytes);
            if (slice is null || stop.IsCancellationRequested || !index.IsEnabled)
            {
                return false;
            }

            using SliceMemory batches = slice.Open();
            words.Add(batches.Bytes.Span, builder);
            until = Offset.Min(slice.NextOffset, job.Until);
            bytes += slice.Length;
            builder.EndBlock(until, slice.Length);
        }

        if (until == from || CrcOfBatchBefore(until) is not { } crc)
        {
            return false;
        }

        bool isFinal = job.IsMerge || bytes >= sizes.FileBytes || builder.IsFull;
        var header = new IndexHeader(Log.Id, from, until, Log.Epochs.At(until - 1), crc, words.Version, bytes, isFinal);
        Write(header, IndexFile.Encode(header, builder));
        index.Add(header, truncations);
        if (!isFinal)
        {
            _idleRound = round;
        }

        return true;
    }

    private void Write(IndexHeader header, ReadOnlyMemory<byte>[] parts)
    {
        if (Log.IsClosed)
        {
            throw new IOException("the log is closed"); // its directory may be gone, or belong to a new replica
        }

        if (!logs.Disk.DirectoryExists(index.Directory))
        {
            logs.Disk.CreateDirectory(index.Directory);
        }

        logs.Disk.DeleteFile(PathOf(header.FileName));
        using IDiskFile file = logs.Disk.Open(PathOf(header.FileName), DiskAccess.CreateNew);
        file.Write(0, parts[0].Span);
        file.Write(parts[0].Length, parts[1].Span);
    }

    /// <summary>Indexing stops at twice the headroom, well before producers are refused (I11).</summary>
    private void RequireSpace()
    {
        DiskSpace space = logs.Space.Space;
        if (space.FreeBytes < 2 * logs.Space.HeadroomBytes(space.TotalBytes))
        {
            throw new IOException($"only {space.FreeBytes} bytes of the disk are free");
        }
    }

    private uint? CrcOfBatchBefore(Offset until)
    {
        using LogSlice? slice = Read(until - 1, Log.Bounds.HighWatermark, bytesMax: 1);
        if (slice is null)
        {
            return null;
        }

        Span<byte> header = stackalloc byte[BatchHeader.Bytes];
        slice.CopyTo(0, header);
        return new RecordBatch(header).Crc;
    }

    /// <summary>Returns null if the records were deleted, or the log is closed or damaged.</summary>
    private LogSlice? Read(Offset from, Offset until, int bytesMax) => Log.Read(from, until, bytesMax) switch
    {
        { IsOk: true } read => read.Value.Length > 0 ? read.Value : null,
        { Error: { Code: ErrorCode.Busy } busy } => throw new IOException(busy.Message),
        _ => null,
    };

    private IEnumerable<string> FileNames() => (logs.Disk.DirectoryExists(index.Directory) ? logs.Disk.List(index.Directory) : [])
        .Where(static entry => !entry.IsDirectory && OwnFiles.IsOfSearchIndex(entry.Name))
        .Select(static entry => entry.Name);

    private string PathOf(string name) => index.Directory + "/" + name;
}
