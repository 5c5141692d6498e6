using System.Collections;
using System.Collections.Immutable;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Views;

/// <summary>
/// The list of one replica's usable index files, and lookups in them. <see cref="IndexUpdater"/> adds files, and deletes those that are not
/// listed. Thread-safe. Rules: docs/internals/search.md.
/// </summary>
/// <param name="replica">The replica.</param>
/// <param name="wake">Requests work for this index on the indexing thread; must not block.</param>
internal sealed class ReplicaIndex(PartitionReplica replica, Action<ReplicaIndex> wake) : IReplicaHook
{
    private readonly Lock _lock = new();
    private volatile ImmutableList<IndexHeader> _files = [];
    private volatile int _truncations;
    private volatile bool _awaitsCommit;
    private int _hasUnlisted;

    public PartitionReplica Replica => replica;

    public PartitionLog Log => replica.Log;

    /// <summary>The log end when the replica was opened. A file on disk that reaches further was built from another log.</summary>
    public Offset EndAtOpen { get; } = replica.Log.Bounds.End;

    public bool IsEnabled => replica.Topic.Config.HasSearchIndex;

    public string Directory => Log.Directory + "/search";

    /// <summary>In offset order, without overlaps.</summary>
    public ImmutableList<IndexHeader> Files => _files;

    /// <summary>Changes whenever committed records are removed, which invalidates a file that is being built.</summary>
    public int Truncations => _truncations;

    private IDisk Disk => replica.Context.Env.Logs.Disk;

    public void OnConfigured()
    {
        if (IsEnabled || !_files.IsEmpty)
        {
            wake(this);
        }
    }

    public void OnCommitted()
    {
        if (_awaitsCommit)
        {
            _awaitsCommit = false;
            wake(this);
        }
    }

    public void BeforeTruncate(Offset end) => OnTruncating(end);

    public void AfterTruncate(Offset end) => OnTruncating(end);

    /// <summary>Requests work at the next rise of the high watermark.</summary>
    public void AwaitCommit() => _awaitsCommit = true;

    /// <summary>True while the log has the last offset of a file, in the same epoch, and therefore all records before it (I10).</summary>
    public bool Fits(IndexHeader file)
    {
        LogBounds bounds = Log.Bounds;
        return file.Until > bounds.LogStart && file.Until <= bounds.End && Log.Epochs.At(file.Until - 1) == file.LastEpoch;
    }

    /// <summary>Lists a file instead of those that it overlaps, unless the log was truncated since the caller read it.</summary>
    public void Add(IndexHeader file, int truncations)
    {
        lock (_lock)
        {
            if (truncations != _truncations)
            {
                MarkUnlisted();
                return;
            }

            Remove(other => other.From < file.Until && other.Until > file.From);
            _files = _files.Insert(CountBefore(_files, file.From), file);
        }
    }

    /// <summary>Stops using files. Returns true if there were any.</summary>
    public bool Remove(Predicate<IndexHeader> which)
    {
        lock (_lock)
        {
            if (!_files.Exists(which))
            {
                return false;
            }

            _files = _files.RemoveAll(which);
            MarkUnlisted();
            return true;
        }
    }

    /// <summary>Records that the directory may hold files that are not listed.</summary>
    public void MarkUnlisted() => Volatile.Write(ref _hasUnlisted, 1);

    /// <summary>Returns and clears the mark of <see cref="MarkUnlisted"/>.</summary>
    public bool TakeUnlisted() => Interlocked.Exchange(ref _hasUnlisted, 0) == 1;

    /// <summary>See <see cref="ISearchIndexes.Find"/>.</summary>
    public IReadOnlyList<IndexRun> Find(Offset offset, WordFilter filter, IRecordWords words, bool decodes)
    {
        ImmutableList<IndexHeader> files = _files;
        Offset logStart = Log.Bounds.LogStart;
        if (offset < logStart)
        {
            return [IndexRun.Everything with { Until = logStart }]; // the search must notice that these were deleted
        }

        int at = CountBefore(files, offset);
        if (at == files.Count || files[at].From > offset)
        {
            Offset until = at == files.Count ? IndexRun.Everything.Until : files[at].From;
            return [new IndexRun(at == 0 ? logStart : Offset.Max(logStart, files[at - 1].Until), until, IndexRunKind.NotIndexed)];
        }

        IndexHeader header = files[at];
        string path = Directory + "/" + header.FileName;
        try
        {
            if (Fits(header))
            {
                using IDiskFile opened = Disk.Open(path, DiskAccess.ReadOnly);
                var file = new IndexFile(opened);
                RequireCurrent(file, header, decodes ? words : null);
                return RunsOf(file, filter.Apply(file), logStart, decodes);
            }
        }
        catch (DiskBusyException)
        {
            // The process is out of descriptors; the file is intact.
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            if (Remove(listed => ReferenceEquals(listed, header)) && !Log.IsClosed)
            {
                SearchIndexLog.SearchIndexRebuilding(replica.Self.Log, path, e.Message);
                wake(this);
            }
        }

        return [new IndexRun(header.From, header.Until, IndexRunKind.NotIndexed)];
    }

    public static void RequireCurrent(IndexFile file, IndexHeader listed, IRecordWords? decoding)
    {
        if (file.Header != listed)
        {
            throw new InvalidDataException("it was replaced by another file");
        }

        foreach ((SchemaId id, Guid fingerprint) in file.Schemas)
        {
            if (decoding is not null && decoding.FingerprintOf(id) != fingerprint)
            {
                throw new InvalidDataException($"schema {id} was registered or deleted after the file was built");
            }
        }
    }

    /// <summary>Returns the number of files that end at or before an offset.</summary>
    private static int CountBefore(ImmutableList<IndexHeader> files, Offset offset)
    {
        int low = 0;
        for (int high = files.Count; low < high;)
        {
            int middle = (low + high) / 2;
            (low, high) = files[middle].Until <= offset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    public static List<IndexRun> RunsOf(IndexFile file, BitArray candidates, Offset logStart, bool decodes)
    {
        var runs = new List<IndexRun>();
        Offset from = Offset.Max(file.Header.From, logStart);
        for (int i = 0; i < file.Blocks.Length; i++)
        {
            (Offset until, int bytes, BlockFlags flags) = file.Blocks[i];
            if (until <= from)
            {
                continue;
            }

            IndexRunKind kind = flags switch
            {
                _ when flags.HasFlag(BlockFlags.Incomplete) => IndexRunKind.Incomplete,
                _ when flags.HasFlag(BlockFlags.Decoded) && !decodes => IndexRunKind.Decoded,
                _ => candidates[i] ? IndexRunKind.Candidate : IndexRunKind.RuledOut,
            };
            if (runs is [.., var last] && last.Kind == kind)
            {
                runs[^1] = last with { Until = until, Bytes = last.Bytes + bytes };
            }
            else
            {
                runs.Add(new IndexRun(from, until, kind, bytes));
            }

            from = until;
        }

        return runs;
    }

    private void OnTruncating(Offset end)
    {
        lock (_lock)
        {
            _truncations++;
            Remove(file => file.Until > end);
        }
    }
}
