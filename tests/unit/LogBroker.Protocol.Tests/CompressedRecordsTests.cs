using System.Buffers.Binary;

namespace LogBroker.Protocol.Tests;

/// <summary>No compressed batch that the broker accepts stops its readers.</summary>
public sealed class CompressedRecordsTests
{
    /// <summary>Enough for offset deltas of two bytes, so that renumbering changes the size.</summary>
    private const int Count = 100;

    private static readonly BatchRules OfKafka = Batches.Rules with { IsFromKafka = true };
    private static readonly long[] Offsets = [.. Enumerable.Range(0, Count).Select(i => (long)i)];

    /// <summary>Records that all have offset delta 0, as sarama once wrote them (IBM/sarama#1013).</summary>
    private static readonly byte[] Unnumbered = [.. Enumerable.Range(0, Count).SelectMany(i => (byte[])[16, 0, 0, 0, 2, 7, 2, (byte)i, 0])];

    public static TheoryData<CompressionCodec> Codecs => [.. Enum.GetValues<CompressionCodec>().Skip(1)];

    [Theory]
    [MemberData(nameof(Codecs))]
    [InlineData(CompressionCodec.None)]
    public void Wrong_offset_deltas_are_refused_and_can_be_corrected(CompressionCodec codec)
    {
        byte[] sent = Of(codec, Unnumbered, Count);
        Assert.Equal(ErrorCode.CorruptBatch, Batches.Validate(sent)?.Code);

        byte[] rebuilt = BatchMender.Rebuild(sent)!;
        Assert.Null(Batches.Validate(rebuilt));
        Assert.Equal(codec, new RecordBatch(rebuilt).Codec);
        AssertNumbered(rebuilt);
        Assert.Equal(rebuilt, BatchMender.Rebuild(sent));
        Assert.Null(BatchMender.Rebuild(rebuilt));
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Records_that_do_not_parse_are_refused(CompressionCodec codec)
    {
        byte[] one = Unnumbered[..9];
        foreach (byte[] sent in (byte[][])[Of(codec, one, 2), Of(codec, one[..^1], 1), Batches.Around(one, 1, (int)codec)])
        {
            Assert.Equal(ErrorCode.CorruptBatch, Batches.Validate(sent)?.Code);
            Assert.Equal(ErrorCode.CorruptBatch, BatchMender.Check(sent, OfKafka, out _)?.Code);
            Assert.Null(BatchMender.Rebuild(sent));
        }
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void A_plausible_but_wrong_largest_timestamp_is_corrected(CompressionCodec codec)
    {
        byte[] right = BatchMender.Rebuild(Of(codec, Unnumbered, Count))!;
        byte[] sent = Batches.Patched(
            right, b => BinaryPrimitives.WriteInt64BigEndian(b.AsSpan(BatchHeader.MaxTimestampAt), Batches.Now + 3));
        Assert.Null(BatchMender.Check(sent, OfKafka, out _));
        Assert.Equal(right, sent);
    }

    [Fact]
    public void A_batch_that_decompresses_beyond_the_reader_limit_is_refused_and_never_built()
    {
        BatchRules large = Batches.Rules with { BatchBytesMax = Limits.BatchBytesMax };
        using var builder = new BatchBuilder(Limits.BatchBytesMax, CompressionCodec.Zstd);
        Assert.True(builder.TryAppend(Batches.Now, "key"u8, new byte[InflationBounds.BytesAlways]));
        byte[] built = builder.Finish().ToArray();
        Assert.Null(BatchValidator.Check(built, large, out _));

        byte[] dense = Of(CompressionCodec.Zstd, built[BatchHeader.Bytes..], 1);
        Assert.Equal(ErrorCode.RecordTooLarge, BatchValidator.Check(dense, large, out _)?.Code);
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void A_stored_batch_with_wrong_offset_deltas_is_read_and_searched_whole(CompressionCodec codec)
    {
        byte[] stored = Of(codec, Unnumbered, Count);
        AssertNumbered(stored);

        using var filter = new BatchFilter(new AnyRecord(), new(Offset.Zero, new Offset(Count), 0, long.MaxValue), static () => true);
        Assert.Null(filter.Look(stored));
        AssertNumbered(filter.Kept);

        Assert.Equal(RewriteOutcome.Unchanged, new BatchRewriter().Rewrite(stored, new AnyRecord(), 0));
    }

    private static void AssertNumbered(ReadOnlyMemory<byte> batch)
    {
        List<LogRecord> records = [];
        Assert.Null(Batches.ReadAll(batch, records));
        Assert.Equal(Offsets, records.Select(r => r.Offset.Value));
        Assert.Equal(Offsets, records.Select(r => (long)r.Value!.Value.Span[0]));
    }

    private static byte[] Of(CompressionCodec codec, byte[] records, int count)
    {
        using var compressed = new RecordMemory();
        RecordCodecs.Find(codec)?.Compress(records, level: null, compressed);
        return Batches.Around(codec == CompressionCodec.None ? records : compressed.Written.Span, count, (int)codec);
    }

    private sealed class AnyRecord : IRecordMatcher, IRecordFilter
    {
        public bool MayMatch(ReadOnlySpan<byte> records) => true;

        public bool Matches(in RecordParts record) => true;

        public bool Keeps(Offset offset, ReadOnlySpan<byte> key, bool isTombstone) => true;
    }
}
