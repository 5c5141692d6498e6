using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>
/// What a queue keeps of the batches from which workers take a few records at a time, so that it neither verifies nor decompresses a whole
/// batch for each delivery: the checksums of large uncompressed batches, and the last batch that was decompressed. Thread-safe.
/// </summary>
/// <param name="keepsDecompressed">False lets the garbage collector free that batch.</param>
internal sealed class RecentBatches(bool keepsDecompressed)
{
    /// <summary>Covers a GB of batches of 1 MB, and then takes 3 MB. Beyond it, the batch with the lowest offset is forgotten.</summary>
    private const int ChecksumsMax = 1_024;

    private readonly Lock _gate = new();
    private readonly List<BatchChecksums> _checksums = []; // by offset
    private readonly WeakReference<byte[]?> _decompressed = new(null);
    private byte[]? _kept;

    public bool HasChecksums
    {
        get
        {
            lock (_gate)
            {
                return _checksums.Count > 0;
            }
        }
    }

    /// <summary>The checksums of the batch that holds an offset, or null.</summary>
    public BatchChecksums? FindChecksums(long offset)
    {
        lock (_gate)
        {
            int at = CountBefore(offset);
            return at < _checksums.Count && _checksums[at].Header.BaseOffset.Value <= offset ? _checksums[at] : null;
        }
    }

    /// <summary>The last decompressed batch if it holds an offset, or null.</summary>
    public byte[]? FindDecompressed(long offset)
    {
        byte[]? bytes = _kept;
        if (bytes is null && !_decompressed.TryGetTarget(out bytes))
        {
            return null;
        }

        var batch = new RecordBatch(bytes);
        return batch.BaseOffset.Value <= offset && offset < batch.NextOffset.Value ? bytes : null;
    }

    /// <summary>
    /// Remembers a verified batch, and returns it without compression. Empty if its records are unreadable or misnumbered, which versions
    /// before 0.2.0 did not check in compressed batches; such a batch is sent whole.
    /// </summary>
    public ReadOnlySpan<byte> Add(RecordBatch verified)
    {
        if (verified.Codec == CompressionCodec.None)
        {
            AddChecksums(verified);
            return verified.Bytes;
        }

        if (FindDecompressed(verified.BaseOffset.Value) is { } known && HasSameRecords(new RecordBatch(known), verified))
        {
            return known;
        }

        byte[]? decompressed = Decompress(verified);
        _decompressed.SetTarget(decompressed);
        _kept = keepsDecompressed ? decompressed : null;
        return decompressed;
    }

    /// <summary>Forgets the checksums of the batches that end before an offset.</summary>
    public void ForgetBefore(long offset)
    {
        lock (_gate)
        {
            _checksums.RemoveRange(0, CountBefore(offset));
        }
    }

    /// <summary>Compares two headers. A committed batch changes only through compaction, which removes records.</summary>
    public static bool HasSameRecords(RecordBatch one, RecordBatch other) =>
        one.BaseOffset == other.BaseOffset && one.RecordsCount == other.RecordsCount;

    private static byte[]? Decompress(RecordBatch batch)
    {
        using var memory = new RecordMemory();
        if (!BatchRecompressor.TryConvert(batch, CompressionCodec.None, null, memory, out ReadOnlyMemory<byte> converted))
        {
            return null;
        }

        bool hasGaps = batch.RecordsCount <= batch.LastOffsetDelta;
        var cursor = new RecordCursor(new RecordBatch(converted.Span));
        int valid = 0;
        while (cursor.MoveNext() && (hasGaps || cursor.Offset == batch.BaseOffset + valid))
        {
            valid++;
        }

        return valid == batch.RecordsCount ? converted.ToArray() : null;
    }

    private void AddChecksums(RecordBatch verified)
    {
        if (verified.TotalBytes <= 2 * BatchChecksums.PartBytes || IsKnown(verified) || BatchChecksums.Of(verified) is not { } checksums)
        {
            return;
        }

        lock (_gate)
        {
            int at = CountBefore(verified.BaseOffset.Value);
            _checksums.RemoveRange(at, CountBefore(verified.NextOffset.Value) - at); // those from before a compaction
            _checksums.Insert(at, checksums);
            if (_checksums.Count > ChecksumsMax)
            {
                _checksums.RemoveAt(at == 0 ? 1 : 0);
            }
        }
    }

    private bool IsKnown(RecordBatch batch) => FindChecksums(batch.BaseOffset.Value) is { } known && known.Header.Crc == batch.Crc;

    /// <summary>The number of batches whose records are all before an offset. Call while holding _gate.</summary>
    private int CountBefore(long offset)
    {
        int low = 0;
        int high = _checksums.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (_checksums[middle].Header.NextOffset.Value <= offset)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }
}
