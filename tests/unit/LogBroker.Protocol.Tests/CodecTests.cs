using System.Buffers.Binary;
using System.Text;

namespace LogBroker.Protocol.Tests;

/// <summary>The output of other encoders is read in all its forms, and damaged input is handled safely.</summary>
public sealed class CodecTests
{
    private const int RecordsOfEach = 40;

    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "golden", "kafka", "codecs");

    public static TheoryData<string> Segments =>
        [.. Directory.EnumerateFiles(Folder, "*.log").Select(f => Path.GetFileNameWithoutExtension(f)!).Order()];

    [Theory]
    [MemberData(nameof(Segments))]
    public void Batches_compressed_by_other_clients_are_read(string segment)
    {
        byte[] bytes = File.ReadAllBytes(Path.Combine(Folder, segment + ".log"));
        var records = new List<LogRecord>();
        Assert.Null(Batches.ReadAll(bytes, records));
        Assert.Equal(RecordsOfEach, records.Count);
        Assert.Contains(Enum.Parse<CompressionCodec>(segment.Split('-')[1], ignoreCase: true), Codecs(bytes));
        for (int i = 0; i < records.Count; i++)
        {
            byte[] value = records[i].Value!.Value.ToArray();
            if (segment.StartsWith("franz", StringComparison.Ordinal))
            {
                Assert.Equal(100, value.Length);
                continue;
            }

            string text = $$"""{"level":"info","logger":"orders","message":"order {{i}} of customer {{i * 13 % 17}} was accepted"}""";
            Assert.Equal(($"key-{i % 7}", text), (Encoding.UTF8.GetString(records[i].Key!.Value.Span), Encoding.UTF8.GetString(value)));
        }
    }

    [Theory]
    [MemberData(nameof(Segments))]
    public void Damaged_compressed_bytes_are_handled_safely(string segment)
    {
        byte[] bytes = File.ReadAllBytes(Path.Combine(Folder, segment + ".log"));
        var batch = new RecordBatch(bytes);
        while (batch.Codec == CompressionCodec.None && batch.TotalBytes < bytes.Length)
        {
            bytes = bytes[batch.TotalBytes..];
            batch = new RecordBatch(bytes);
        }

        byte[] compressed = batch.Records.ToArray();
        int count = batch.RecordsCount;
        int attributes = (int)batch.Codec;
        var random = new Random(31);
        for (int i = 0; i < TestEffort.Seeds(1_000); i++)
        {
            byte[] damaged = Mutations.Of(compressed, random);
            BrokerError? error = Batches.ReadAll(Batches.Around(damaged, count, attributes), []);
            Assert.True(error is null or { Code: ErrorCode.CorruptBatch or ErrorCode.RecordTooLarge }, error?.ToString());
        }
    }

    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public void Concatenated_members_and_frames_are_read(CompressionCodec codec)
    {
        byte[] text = Encoding.UTF8.GetBytes(string.Join(' ', Enumerable.Range(0, 30_000)));
        byte[][] parts = [text[..10], text[10..100_000], text[100_000..]];
        Assert.Equal(text, Decompress(codec, [.. parts.SelectMany(p => Compress(codec, p))]));
        byte[] truncated = [.. parts.SelectMany(p => Compress(codec, p)).SkipLast(30)];
        Assert.Equal(ErrorCode.CorruptBatch, ErrorOf(codec, truncated));
    }

    [Fact]
    public void Snappy_is_read_in_xerial_framing()
    {
        byte[] text = Encoding.UTF8.GetBytes(string.Join(' ', Enumerable.Range(0, 30_000)));
        byte[] header = [0x82, .. "SNAPPY"u8, 0, 0, 0, 0, 1, 0, 0, 0, 1];
        byte[] Block(byte[] bytes)
        {
            byte[] block = Compress(CompressionCodec.Snappy, bytes);
            var length = new byte[4];
            BinaryPrimitives.WriteInt32BigEndian(length, block.Length);
            return [.. length, .. block];
        }

        byte[] stream = [.. header, .. Block(text[..32_768]), .. Block(text[32_768..])];
        Assert.Equal(text, Decompress(CompressionCodec.Snappy, stream));
        Assert.Equal([.. text, .. text], Decompress(CompressionCodec.Snappy, [.. stream, .. stream]));
        foreach (int length in (int[])[stream.Length - 1, header.Length + 3, header.Length - 1])
        {
            Assert.Equal(ErrorCode.CorruptBatch, ErrorOf(CompressionCodec.Snappy, stream[..length]));
        }
    }

    /// <summary>Linked blocks, checksums, a content size and a skippable frame. No client writes them today.</summary>
    [Fact]
    public void Lz4_is_read_with_all_optional_frame_features()
    {
        byte[] skipped = [0x53, 0x2A, 0x4D, 0x18, 3, 0, 0, 0, 9, 9, 9];
        byte[] header = [0x04, 0x22, 0x4D, 0x18, 0x5C, 0x40, 21, 0, 0, 0, 0, 0, 0, 0, 0];
        byte[] stored = [8, 0, 0, 0x80, .. "abcdefgh"u8, 1, 1, 1, 1];
        byte[] linked = [9, 0, 0, 0, 0x04, 8, 0, 0x50, .. "12345"u8, 2, 2, 2, 2];
        byte[] end = [0, 0, 0, 0, 3, 3, 3, 3];
        byte[] frame = [.. skipped, .. header, .. stored, .. linked, .. end];
        Assert.Equal("abcdefghabcdefgh12345", Encoding.ASCII.GetString(Decompress(CompressionCodec.Lz4, frame)));
        for (int length = skipped.Length + 1; length < frame.Length; length++)
        {
            Assert.Equal(ErrorCode.CorruptBatch, ErrorOf(CompressionCodec.Lz4, frame[..length]));
        }
    }

    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public void A_higher_compression_level_gives_smaller_output(CompressionCodec codec)
    {
        byte[] text = Encoding.UTF8.GetBytes(string.Join(' ', Enumerable.Range(0, 30_000).Select(i => i * 7919 % 10_007)));
        (int min, int max) = CompressionLevels.Of(codec)!.Value;
        int[] sizes = [.. new[] { Math.Max(min, 1), Math.Min(max, 12) }.Select(level => Compress(codec, text, level).Length)];
        Assert.True(sizes[1] < sizes[0], $"{sizes[0]} and {sizes[1]}");
        Assert.Throws<ArgumentOutOfRangeException>(() => new BatchBuilder(Limits.BatchBytesDefault, codec, max + 1));
        Assert.Throws<ArgumentOutOfRangeException>(() => new BatchBuilder(Limits.BatchBytesDefault, CompressionCodec.Snappy, 1));
    }

    private static byte[] Compress(CompressionCodec codec, byte[] bytes, int? level = null)
    {
        using var memory = new RecordMemory();
        RecordCodecs.Find(codec)!.Compress(bytes, level, memory);
        return memory.Written.ToArray();
    }

    private static byte[] Decompress(CompressionCodec codec, byte[] bytes)
    {
        using var memory = new RecordMemory();
        Assert.Null(RecordCodecs.Find(codec)!.Decompress(bytes, 1_000_000, memory));
        return memory.Written.ToArray();
    }

    private static ErrorCode? ErrorOf(CompressionCodec codec, byte[] bytes)
    {
        using var memory = new RecordMemory();
        return RecordCodecs.Find(codec)!.Decompress(bytes, 1_000_000, memory)?.Code;
    }

    private static List<CompressionCodec> Codecs(ReadOnlySpan<byte> rest)
    {
        var codecs = new List<CompressionCodec>();
        while (!rest.IsEmpty)
        {
            var batch = new RecordBatch(rest);
            codecs.Add(batch.Codec);
            rest = rest[batch.TotalBytes..];
        }

        return codecs;
    }
}
