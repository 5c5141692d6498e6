namespace LogBroker.Protocol.Tests;

/// <summary>Compaction numbers the records of a stored batch with wrong offset deltas by position, as readers do.</summary>
public sealed class RenumberedCompactionTests
{
    /// <summary>Enough for offset deltas of two bytes, so that renumbering changes the size of records.</summary>
    private const int Count = 100;

    private const long HorizonMs = 1_900_000_000_000;

    public static TheoryData<CompressionCodec> Codecs => [.. Enum.GetValues<CompressionCodec>().Skip(1)];

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Deleted_keys_are_removed_and_the_others_keep_their_offsets(CompressionCodec codec)
    {
        byte[] stored = Stored(codec);
        var rewriter = new BatchRewriter();
        Assert.Equal(RewriteOutcome.Emptied, rewriter.Rewrite(stored, new Keep(_ => false), HorizonMs));

        // A single record is stored uncompressed.
        foreach (Func<long, bool> keeps in (Func<long, bool>[])[offset => offset % 3 == 0, offset => offset != 0, offset => offset == 70])
        {
            Assert.Equal(RewriteOutcome.Changed, rewriter.Rewrite(stored, new Keep(keeps), HorizonMs));
            byte[] result = rewriter.Result.ToArray();
            Assert.Equal(Records(stored).Where(record => keeps(record.Offset)), Records(result));
            Assert.Equal(RewriteOutcome.Unchanged, rewriter.Rewrite(result, new Keep(keeps), HorizonMs));
        }
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void A_tombstone_gets_its_delete_horizon(CompressionCodec codec)
    {
        byte[] stored = Stored(codec, tombstone: 80);
        var rewriter = new BatchRewriter();
        Assert.Equal(RewriteOutcome.Changed, rewriter.Rewrite(stored, new Keep(offset => offset != 5), HorizonMs));
        Assert.Equal(HorizonMs, new RecordBatch(rewriter.Result).DeleteHorizonMs);
        Assert.Equal(Records(stored).Where(record => record.Offset != 5), Records(rewriter.Result.ToArray()));
    }

    /// <summary>All records have offset delta 0. The key of each is its position.</summary>
    private static byte[] Stored(CompressionCodec codec, int tombstone = -1)
    {
        byte[] RecordAt(int i) => i == tombstone ? [14, 0, 0, 0, 2, (byte)i, 1, 0] : [16, 0, (byte)(2 * (i % 50)), 0, 2, (byte)i, 2, 7, 0];
        using var compressed = new RecordMemory();
        byte[] records = [.. Enumerable.Range(0, Count).SelectMany(RecordAt)];
        RecordCodecs.Find(codec)!.Compress(records, level: null, compressed);
        return Batches.Around(compressed.Written.Span, Count, (int)codec);
    }

    private static List<(long Offset, long TimestampMs, byte Key, byte? Value)> Records(byte[] batch)
    {
        List<LogRecord> records = [];
        Assert.Null(Batches.ReadAll(batch, records));
        return [.. records.Select(r => (r.Offset.Value, r.TimestampMs, r.Key!.Value.Span[0], r.Value?.Span[0]))];
    }

    private sealed class Keep(Func<long, bool> keeps) : IRecordFilter
    {
        public bool Keeps(Offset offset, ReadOnlySpan<byte> key, bool isTombstone)
        {
            Assert.Equal(key[0], offset.Value);
            return keeps(offset.Value);
        }
    }
}
