using System.Buffers;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The result of scanning one position of a segment file.</summary>
internal enum ScanStep
{
    /// <summary>A batch or epoch marker with a valid header and checksum.</summary>
    Batch,

    /// <summary>Zeros where a header would be, or the end of the file.</summary>
    Blank,

    /// <summary>Bytes that are not a valid batch.</summary>
    Bad,
}

/// <summary>
/// Walks through the batches of a segment file in order, with one buffer, and checks the header and CRC of each. The caller checks their
/// order and epochs. For recovery, compaction, rebuilding of indexes and the verifier. Not thread-safe.
/// </summary>
internal sealed class BatchScanner(IDiskFile file, long from) : IDisposable
{
    /// <summary>Larger than any batch that the broker accepts, with slack for a raised limit.</summary>
    public const int BatchBytesMax = Limits.BatchBytesMax + 1024;

    private const int ReadBytes = 256 * 1024;

    /// <summary>Reads grow from here: an active segment is mostly a hole, and the system fills a page for each one that is read.</summary>
    private const int FirstReadBytes = 4 * 1024;

    private readonly long _fileBytes = file.Length;
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(ReadBytes);
    private long _bufferStart = from;
    private int _bufferBytes;
    private int _readBytes = FirstReadBytes;
    private int _batchBytes;
    private MappedRange _mapped;
    private ReadOnlyMemory<byte> _current;

    /// <summary>Walks through a closed segment that the caller holds, in its mapping where possible.</summary>
    public BatchScanner(Segment segment)
        : this(segment.File, 0)
    {
        _fileBytes = Math.Min(_fileBytes, segment.Bytes);
        _mapped = new MappedRange(segment);
    }

    /// <summary>The file position of the current batch, or of the blank or bad bytes.</summary>
    public long Position { get; private set; } = from;

    /// <summary>The file position after the current batch.</summary>
    public long NextPosition => Position + _batchBytes;

    /// <summary>The reason for <see cref="ScanStep.Bad"/>.</summary>
    public string Fault { get; private set; } = "";

    /// <summary>The current batch, valid until the next step.</summary>
    public RecordBatch Current => new(CurrentMemory.Span);

    /// <summary>The bytes of the current batch, valid until the next step.</summary>
    public ReadOnlyMemory<byte> CurrentMemory => _current[.._batchBytes];

    /// <summary>Goes to the next batch.</summary>
    /// <exception cref="DiskReadException">The disk could not be read.</exception>
    public ScanStep MoveNext()
    {
        Position += _batchBytes;
        _batchBytes = 0;
        _mapped.Expire();
        ReadOnlySpan<byte> header = PeekBytes(BatchHeader.Bytes);
        if (header.IndexOfAnyExcept((byte)0) < 0)
        {
            return ScanStep.Blank;
        }

        if (header.Length < BatchHeader.Bytes)
        {
            return Bad("the file ends inside a batch header");
        }

        long totalBytes = BatchHeader.ReadTotalBytes(header);
        if (totalBytes is < BatchHeader.Bytes or > BatchBytesMax)
        {
            return Bad($"batch length {totalBytes} is out of range");
        }

        var batch = new RecordBatch(header);
        if (batch.CheckHeader() is not BatchFault.None and BatchFault fault)
        {
            return Bad(Describe(fault));
        }

        ReadOnlySpan<byte> whole = PeekBytes((int)totalBytes);
        if (whole.Length < totalBytes)
        {
            return Bad("the file ends inside a batch");
        }

        batch = new RecordBatch(whole);
        uint crc = batch.ComputeCrc();
        if (crc != batch.Crc)
        {
            return Bad($"crc expected {batch.Crc:x8}, got {crc:x8}");
        }

        if (batch.IsEpochMarker && batch.Check() != BatchFault.None)
        {
            return Bad("the voter sets of an epoch marker cannot be read");
        }

        _batchBytes = (int)totalBytes;
        return ScanStep.Batch;
    }

    /// <summary>True if these bytes begin with a whole batch or epoch marker whose header and checksum are valid.</summary>
    public static bool TryParseIntact(ReadOnlySpan<byte> bytes, out RecordBatch batch) =>
        RecordBatch.TryParse(bytes, BatchBytesMax, out batch) == BatchFault.None && batch.Check() == BatchFault.None;

    /// <summary>Describes a batch fault.</summary>
    public static string Describe(BatchFault fault) => fault switch
    {
        BatchFault.BadMagic => "the format version is not 2",
        BatchFault.BadHeader => "header fields contradict each other",
        BatchFault.BadCrc => "the checksum is wrong",
        BatchFault.BadLength => "the batch length is out of range",
        BatchFault.Incomplete => "the batch is not complete",
        _ => "unknown",
    };

    public void Dispose()
    {
        _mapped.Release();
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }

    private ScanStep Bad(string fault)
    {
        Fault = fault;
        return ScanStep.Bad;
    }

    /// <summary>Up to <paramref name="count"/> bytes at the position; fewer at the end of the file.</summary>
    private ReadOnlySpan<byte> PeekBytes(int count)
    {
        if (Position + count <= _fileBytes && _mapped.TryPopulate(Position, count, aheadBytes: ReadBytes))
        {
            _current = _mapped.From(Position)[..count];
            return _current.Span;
        }

        int from = (int)(Position - _bufferStart);
        if (from + count > _bufferBytes)
        {
            count = Fill(count);
            from = (int)(Position - _bufferStart);
        }

        _current = _buffer.AsMemory(from, count);
        return _current.Span;
    }

    private int Fill(int count)
    {
        int kept = Math.Max(0, _bufferBytes - (int)(Position - _bufferStart));
        byte[] target = count <= _buffer.Length ? _buffer : ArrayPool<byte>.Shared.Rent(count);
        _buffer.AsSpan(_bufferBytes - kept, kept).CopyTo(target);
        if (target != _buffer)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = target;
        }

        _bufferStart = Position;
        int wanted = (int)Math.Clamp(_fileBytes - Position - kept, 0, Math.Clamp(_readBytes, count, target.Length) - kept);
        _readBytes = Math.Min(4 * _readBytes, target.Length);
        _bufferBytes = kept + file.Read(Position + kept, target.AsSpan(kept, wanted));
        return Math.Min(count, _bufferBytes);
    }
}
