using System.Buffers.Binary;
using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>The model of one log entry.</summary>
/// <param name="Position">The position after it.</param>
/// <param name="Chain">A hash over this entry and all before it: the same at every replica that has the position.</param>
/// <param name="BaseOffset">Its first offset, or an epoch marker's start offset.</param>
/// <param name="IsEpochMarker">True for an epoch marker.</param>
/// <param name="Body">A hash of the producer's bytes, without the fields that the broker sets.</param>
/// <param name="Producer">Its producer, if it is idempotent.</param>
/// <param name="ProducerEpoch">The epoch of the producer.</param>
/// <param name="Sequence">Its first sequence number.</param>
/// <param name="FileBase">The base offset of its segment file.</param>
/// <param name="FileEnd">Its end position in that file.</param>
internal readonly record struct SimLogEntry(
    LogPosition Position,
    ulong Chain,
    Offset BaseOffset,
    bool IsEpochMarker,
    ulong Body,
    ProducerId Producer,
    short ProducerEpoch,
    int Sequence,
    Offset FileBase,
    int FileEnd)
{
    /// <summary>For a transaction marker, true if it commits; otherwise null.</summary>
    public bool? Commits { get; init; }
}

/// <summary>
/// The model of one replica's log. Entries are read directly from its files as they are appended, dropped on truncation, and reread at each
/// start. It reads them without their flipped bits, so a damaged replica has to keep every promise. Not thread-safe.
/// </summary>
internal sealed class SimLogModel(SimDisk disk, string directory, SimPartition partition)
{
    private readonly List<SimLogEntry> _entries = [];
    private byte[] _buffer = new byte[4096];
    private LogPosition _start;
    private ulong _startChain;
    private Offset _firstFile = Offset.None;
    private Offset _fileBase = Offset.None;
    private int _fileEnd;
    private int _firstItemAt; // in the first file: after its restated epoch marker

    public IReadOnlyList<SimLogEntry> Items => _entries;

    /// <summary>The position after the last entry.</summary>
    public LogPosition Position => _entries.Count == 0 ? _start : _entries[^1].Position;

    /// <summary>Where its files begin.</summary>
    public LogPosition Start => _start;

    public ulong Chain => _entries.Count == 0 ? _startChain : _entries[^1].Chain;

    /// <summary>The log start when it was opened. A repair leaves empty batches in place of earlier records.</summary>
    public Offset DeletedUpto { get; init; }

    /// <summary>Rereads the whole log after a start or a reset.</summary>
    public void Rebuild(LogPosition start, LogPosition upto)
    {
        _entries.Clear();
        string? first = disk.PeekNames(directory).FirstOrDefault(n => n.EndsWith(".log", StringComparison.Ordinal));
        _fileBase = first is null ? Offset.None : new Offset(long.Parse(first.AsSpan(0, 20), CultureInfo.InvariantCulture));
        _firstFile = _fileBase;
        _fileEnd = 0;
        _start = start;
        if (_fileBase > Offset.Zero)
        {
            _start = TakeRestatedMarker();
        }
        else if (_fileBase == Offset.Zero)
        {
            _start = LogPosition.Zero;
        }

        _firstItemAt = _fileEnd;
        _startChain = partition.ChainAt(_start, directory);
        ReadUpto(upto);
    }

    /// <summary>Reads what was appended.</summary>
    public void ReadUpto(LogPosition upto)
    {
        while (Position < upto)
        {
            if (_fileBase == Offset.None || (Position.Offset > _fileBase && Exists(Position.Offset)))
            {
                Require(Exists(Position.Offset), $"no file holds what stands behind {Position}, the log ends at {upto}");
                bool isFirst = _fileBase == Offset.None;
                _fileBase = Position.Offset;
                _fileEnd = 0;
                if (_fileBase > Offset.Zero)
                {
                    LogPosition restated = TakeRestatedMarker();
                    Require(restated.Epoch == LastRecordEpoch(), $"file {_fileBase} restates {restated.Epoch}, not {LastRecordEpoch()}");
                }

                (_firstFile, _firstItemAt) = isFirst ? (_fileBase, _fileEnd) : (_firstFile, _firstItemAt);
            }

            Take(upto);
        }

        Require(Position == upto, $"the log holds items up to {Position} and says {upto}");
    }

    /// <summary>Drops the truncated entries.</summary>
    public void Cut(LogPosition to)
    {
        int kept = _entries.Count;
        while (kept > 0 && _entries[kept - 1].Position > to)
        {
            kept--;
        }

        _entries.RemoveRange(kept, _entries.Count - kept);
        Require(Position == to, $"was cut to {to}, which is no end of an item");
        if (kept > 0)
        {
            _fileBase = _entries[^1].FileBase;
            _fileEnd = _entries[^1].FileEnd;
        }
        else
        {
            _fileBase = _firstFile;
            _fileEnd = _firstItemAt;
        }
    }

    /// <summary>The number of entries before a position, or -1 if the position is not in this log.</summary>
    public int CountUpto(LogPosition position)
    {
        if (position == _start)
        {
            return 0;
        }

        int low = 0;
        int high = _entries.Count - 1;
        while (low <= high)
        {
            int middle = (low + high) / 2;
            int order = _entries[middle].Position.CompareTo(position);
            if (order == 0)
            {
                return middle + 1;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return -1;
    }

    /// <summary>True if the log has exactly this prefix. Deleted entries count as part of the start position.</summary>
    public bool Has(LogPosition position, ulong chain)
    {
        if (position < _start)
        {
            return true;
        }

        int count = CountUpto(position);
        return count >= 0 && (count == 0 ? _startChain : _entries[count - 1].Chain) == chain;
    }

    /// <summary>The epoch of the last record, ignoring epoch markers after it.</summary>
    private Epoch LastRecordEpoch()
    {
        for (int i = _entries.Count - 1; i >= 0; i--)
        {
            if (!_entries[i].IsEpochMarker)
            {
                return _entries[i].Position.Epoch;
            }
        }

        return _start.Epoch;
    }

    private void Take(LogPosition upto)
    {
        RecordBatch batch = Read();
        LogPosition before = Position;
        Require(batch.BaseOffset == before.Offset, $"offset {batch.BaseOffset} where {before.Offset} is due, before {upto}");
        bool isEpochMarker = batch.IsEpochMarker;
        if (isEpochMarker && TakesMoved(batch))
        {
            return;
        }

        Require(
            isEpochMarker ? batch.LeaderEpoch > before.Epoch : batch.LeaderEpoch == before.Epoch,
            $"{(isEpochMarker ? "a marker" : "a record")} of epoch {batch.LeaderEpoch} behind {before}",
            "BatchEpochMatchesMarker");
        if (partition.Compaction is not null && batch.IsCompacted)
        {
            TakeInPlaceOf(batch, partition.Compacted(batch, directory));
            return;
        }

        if (!isEpochMarker && batch.IsEmpty && batch.NextOffset <= DeletedUpto)
        {
            TakeInPlaceOf(batch, partition.BatchesBetween(batch.BaseOffset, batch.NextOffset));
            return;
        }

        var position = new LogPosition(batch.LeaderEpoch, isEpochMarker ? before.Offset : batch.NextOffset);
        if (isEpochMarker)
        {
            partition.Voters.OnEpochMarker(MarkerOf(batch), before.Epoch, directory);
        }
        else
        {
            partition.Compaction?.Note(position, batch.Bytes);
        }

        ulong chain = HashOf(batch.Bytes, Chain);
        partition.KeepBytes(chain, batch.Bytes);
        _fileEnd += batch.TotalBytes;
        _entries.Add(new SimLogEntry(
            position,
            chain,
            batch.BaseOffset,
            isEpochMarker,
            isEpochMarker ? 0 : batch.IsEmpty ? chain : BodyOf(batch.Bytes), // gaps of a mirror topic differ only in their position
            batch.ProducerId,
            batch.ProducerEpoch,
            batch.BaseSequence,
            _fileBase,
            _fileEnd)
        {
            Commits = TransactionMarker.Is(batch) ? TransactionMarker.Commits(batch) : null,
        });
        partition.Note(position, chain, directory);
    }

    /// <summary>True for an epoch marker that is already known. Trailing markers move to the next file when an idle log rolls.</summary>
    private bool TakesMoved(RecordBatch marker)
    {
        int at = CountUpto(new LogPosition(marker.LeaderEpoch, marker.BaseOffset)) - 1;
        if (at < 0 || !_entries[at].IsEpochMarker || _entries[at].FileBase == _fileBase)
        {
            return false;
        }

        _fileEnd += marker.TotalBytes;
        _entries[at] = _entries[at] with { FileBase = _fileBase, FileEnd = _fileEnd };
        return true;
    }

    /// <summary>Adds the original batches in place of a compacted or empty one, so that all replicas stay comparable.</summary>
    private void TakeInPlaceOf(RecordBatch batch, IEnumerable<SimLogEntry> originals)
    {
        _fileEnd += batch.TotalBytes;
        foreach (SimLogEntry item in originals)
        {
            _entries.Add(item with { FileBase = _fileBase, FileEnd = _fileEnd });
        }

        Require(Position.Offset == batch.NextOffset, $"a compacted batch ends at {batch.NextOffset}, what was committed at {Position}");
    }

    private LogPosition TakeRestatedMarker()
    {
        RecordBatch marker = Read();
        Require(marker.IsEpochMarker && marker.BaseOffset == _fileBase, $"file {_fileBase} does not begin with a restated marker");
        partition.Voters.OnRestatedMarker(MarkerOf(marker), directory);
        _fileEnd += marker.TotalBytes;
        return new LogPosition(marker.LeaderEpoch, _fileBase);
    }

    private EpochMarker MarkerOf(RecordBatch batch)
    {
        BatchFault fault = EpochMarker.TryRead(batch.Bytes, out EpochMarker marker);
        Require(fault == BatchFault.None, $"{fault} in the marker at byte {_fileEnd} of file {_fileBase}");
        return marker;
    }

    private RecordBatch Read()
    {
        string path = PathOf(_fileBase);
        SimFile? file = disk.PeekFile(path);
        int header = file?.ReadOriginal(_fileEnd, _buffer.AsSpan(0, BatchHeader.Bytes)) ?? 0;
        int bytes = header < BatchHeader.Bytes ? 0 : (int)Math.Min(int.MaxValue, BatchHeader.ReadTotalBytes(_buffer));
        Require(bytes is >= BatchHeader.Bytes and <= Limits.BatchBytesMax, $"no item at byte {_fileEnd} of {path}, behind {Position}");
        if (bytes > _buffer.Length)
        {
            _buffer = new byte[2 * bytes];
        }

        file!.ReadOriginal(_fileEnd, _buffer.AsSpan(0, bytes));
        BatchFault fault = RecordBatch.TryParse(_buffer.AsSpan(0, bytes), Limits.BatchBytesMax, out RecordBatch batch);
        fault = fault == BatchFault.None ? batch.Check() : fault;
        Require(fault == BatchFault.None, $"{fault} at byte {_fileEnd} of {path}");
        return batch;
    }

    private bool Exists(Offset fileBase) => disk.Peek(PathOf(fileBase), 0, default) >= 0;

    private string PathOf(Offset fileBase) =>
        directory + "/" + fileBase.Value.ToString("D20", CultureInfo.InvariantCulture) + ".log";

    private void Require(bool condition, string what, string name = "LogIsWhole")
    {
        if (!condition)
        {
            throw new SimViolation(name, $"{directory}: {what}");
        }
    }

    /// <summary>Hashes the producer's bytes, without the fields that the broker sets.</summary>
    public static ulong BodyOf(ReadOnlySpan<byte> batch) => HashOf(batch[BatchHeader.CrcCoverageAt..], 1);

    private static ulong HashOf(ReadOnlySpan<byte> bytes, ulong seed)
    {
        ulong hash = seed ^ ((ulong)bytes.Length * 0x9E3779B97F4A7C15);
        while (bytes.Length >= 8)
        {
            hash = (hash ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes)) * 0x9FB21C651E98DF25;
            hash ^= hash >> 32;
            bytes = bytes[8..];
        }

        foreach (byte b in bytes)
        {
            hash = (hash ^ b) * 0x100000001B3;
        }

        hash ^= hash >> 29;
        return hash * 0xBF58476D1CE4E5B9;
    }
}
