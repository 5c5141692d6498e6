using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Cluster.Tests.MirrorTester;
using static LogBroker.TestKit.SourceBatches;

namespace LogBroker.Cluster.Tests;

/// <summary>The imports that a mirror topic stores, and those that it refuses.</summary>
public sealed class MirrorImportTests
{
    [Theory]
    [InlineData(CompressionCodec.None, false)]
    [InlineData(CompressionCodec.Lz4, true)]
    [InlineData(CompressionCodec.Zstd, false)]
    public async Task OnlyTheProducerAndTheEpochOfABatchChangeWhateverTheTopicSets(CompressionCodec codec, bool hasAppendTime)
    {
        await using TestBroker node = await Open(
            ("compression.type", "gzip"), ("message.timestamp.type", "LogAppendTime"), ("max.message.bytes", "100"));
        byte[] batch = At(0, 6_000, codec, timestampMs: long.MaxValue / 2); // without compression it is larger than a segment
        if (hasAppendTime)
        {
            BatchHeader.StampAppendTime(batch, 77);
        }

        Assert.Null(node.Import(0, 6_000, batch));
        BatchHeader.StampLeaderEpoch(batch, node.Partition("m").LeaderEpoch);
        BatchHeader.StampProducer(batch, ProducerId.None, -1, -1);
        BatchHeader.StampTransactional(batch, isTransactional: false);
        await node.Crash(LossMode.LoseUnsynced);
        using FetchedSlices fetched = await node.FetchOk("m", 0, Offset.Zero);
        var stored = new byte[fetched.Items[0].Slice.Length];
        fetched.Items[0].Slice.CopyTo(0, stored);
        Assert.Equal(batch, stored);
    }

    [Fact]
    public async Task PipelinedImportsKeepTheirOffsetsAroundGapsAndMarkers()
    {
        await using TestBroker node = await Open();
        var emptied = new byte[EmptyBatch.Bytes];
        EmptyBatch.Write(emptied, new Epoch(57), new Offset(35), new Offset(50)); // the source has merged it with copied offsets
        Outcome[] sent =
        [
            node.SendImport(0, 30, [.. At(3, 2), .. Marker(5), .. Compacted(10, 19, 12, 17), .. Marker(20)]),
            node.SendImport(30, 40, []),
            node.SendImport(40, 51, [.. emptied, .. At(50, 1)]),
        ];
        node.Pump();
        Assert.All(sent, outcome => Assert.Equal(ReachedDurability.QuorumFsync, outcome.Response.Durability));
        Assert.Equal([3, 4, 12, 17, 50], await node.Offsets());
        Assert.Equal([50], await node.Offsets(from: 18));
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("compact")]
    public async Task ASourceMayStartAtFiveBillionInsideABatch(string policy)
    {
        await using TestBroker node = await Open(("cleanup.policy", policy));
        Assert.Null(node.Import(0, Far + 2, At(Far - 5, 7)));
        Assert.Null((await node.DeleteRecords("m", Far)).Error);
        await node.Crash(LossMode.LoseUnsynced);
        Assert.Equal([Far, Far + 1], await node.Offsets());
        Assert.Single(node.Disk.AllFiles, f => f.Contains("/m~", StringComparison.Ordinal) && f.EndsWith(".log", StringComparison.Ordinal));
    }

    /// <summary>A segment is not rolled after an epoch marker, so the next batch overflowed the 32-bit offsets of the indexes.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(Far)]
    public async Task ABatchAfterARestartMayEndBeyondTheRangeOfItsSegmentsIndex(long gap)
    {
        const long Last = int.MaxValue - 1;
        await using TestBroker node = await Open(("index.interval.bytes", "64"));
        Assert.Null(node.Import(0, Last, [.. At(0, 1), .. At(1, 1), .. At(Last - 1, 1)]));
        await node.Restart();
        long next = Last + gap;
        Assert.Null(node.Import(Last, next + 5, [.. At(next, 4, timestampMs: 2_000), .. At(next + 4, 1, timestampMs: 3_000)]));
        await node.Restart();
        Assert.Empty(node.Findings());
        Assert.Equal([0, 1, Last - 1, next, next + 1, next + 2, next + 3, next + 4], await node.Offsets());
        Assert.Equal([next + 3, next + 4], await node.Offsets(from: next + 3));
        foreach ((long timeMs, long offset) in new[] { (1_000, 0), (1_001, next), (2_003, next + 3), (2_004, next + 4) })
        {
            var query = new LogQuery(LogQueryKind.Timestamp, timeMs);
            Assert.Equal(offset, (await node.Broker.FindOffset(Mirrored, query, CancellationToken.None)).Value.Offset.Value);
        }
    }

    [Theory]
    [InlineData(BatchHeader.CrcAt, 0x55, ErrorCode.CorruptBatch)]
    [InlineData(BatchHeader.BatchLengthAt + 2, 1, ErrorCode.CorruptBatch)]
    [InlineData(BatchHeader.MagicAt, 3, ErrorCode.UnsupportedVersion)]
    [InlineData(BatchHeader.AttributesAt + 1, 7, ErrorCode.UnsupportedCompression)]
    [InlineData(BatchHeader.RecordsCountAt + 3, 3, ErrorCode.CorruptBatch)]
    [InlineData(BatchHeader.Bytes, 0x40, ErrorCode.CorruptBatch)]
    [InlineData(BatchHeader.Bytes + 3, 2, ErrorCode.CorruptBatch)]
    public async Task ADamagedBatchIsNamedAndNothingOfItsRequestIsWritten(int at, byte flipped, ErrorCode code)
    {
        await using TestBroker node = await Open();
        byte[] damaged = At(7, 2);
        damaged[at] ^= flipped;
        if (at != BatchHeader.CrcAt)
        {
            BatchHeader.StampCrc(damaged);
        }

        BrokerError? error = node.Import(0, 9, [.. At(0, 1), .. damaged]);
        Assert.Equal((code, "7"), (error?.Code, error?.Metadata["offset"]));
        Assert.Equal(Offset.Zero, node.Partition("m").HighWatermark);
    }

    [Theory]
    [InlineData(0, 12, ErrorCode.OffsetMismatch)]
    [InlineData(6, 12, ErrorCode.OffsetMismatch)]
    [InlineData(5, 11, ErrorCode.InvalidArgument)]
    [InlineData(11, 12, ErrorCode.InvalidArgument)]
    [InlineData(5, 5, ErrorCode.InvalidArgument)]
    [InlineData(-1, 12, ErrorCode.InvalidArgument)]
    [InlineData(5, long.MaxValue, ErrorCode.InvalidArgument)]
    public async Task AnImportMustStartAtTheEndAndCoverItsBatches(long from, long end, ErrorCode code)
    {
        await using TestBroker node = await Open();
        Assert.Null(node.Import(0, 5, []));
        Assert.Equal(code, node.Import(from, end, At(10, 2))?.Code);
        Assert.Equal(5, node.Partition("m").HighWatermark.Value);
    }

    [Fact]
    public async Task ATopicTakesEitherImportsOfItsSourceOrProducers()
    {
        await using TestBroker node = await Open();
        Assert.Equal(ErrorCode.NotAMirror, node.Import(0, 1, At(0, 1), "another")?.Code);
        Assert.Equal(ErrorCode.MirrorTopic, (await node.Produce("m", 0, TestBatches.Of(1))).Error?.Code);
        Assert.Null(node.Import(0, 1, At(0, 1)));

        await node.SetSource("");
        Assert.Equal(ErrorCode.NotAMirror, node.Import(1, 2, At(1, 1))?.Code);
        Assert.Equal(ErrorCode.NotAMirror, node.Import(1, 2, At(1, 1), "")?.Code);
        Assert.Equal(1, (await node.ProduceOk("m", 0, ProducerBatches.Of(1, 0, 0))).Value);

        await node.SetSource("back");
        Assert.True((await node.Produce("m", 0, ProducerBatches.Of(1, 0, 0))).IsDuplicate);
        Assert.Equal(ErrorCode.MirrorTopic, (await node.Produce("m", 0, ProducerBatches.Of(1, 0, 1))).Error?.Code);
        Assert.Null(node.Import(2, 3, At(2, 1), "back"));
    }

    [Fact]
    public async Task RetentionStartsWithThePromotion()
    {
        await using TestBroker node = await Open(("retention.bytes", "1"));
        Assert.Null(node.Import(0, Far + 1, [.. At(0, 1), .. At(Far, 1)]));
        Assert.Equal([0, Far], await AfterRetention());
        await node.SetSource("");
        Assert.Equal([Far], await AfterRetention());

        Task<List<long>> AfterRetention()
        {
            node.Broker.Hosted.Find("m")!.Partitions[0].Replica!.Maintain();
            node.Pump();
            return node.Offsets();
        }
    }

    [Theory]
    [InlineData(" ", 1)]
    [InlineData("\u001b", 1)]
    [InlineData("a", 256)]
    public async Task ASourceIsShortAndPrintable(string text, int times)
    {
        await using TestBroker node = await TestBroker.Open();
        string source = string.Concat(Enumerable.Repeat(text, times));
        Assert.Equal(ErrorCode.InvalidConfig, (await node.TryCreate("m", 1, (TopicConfigKeys.MirrorSource, source))).Error?.Code);
        Assert.Empty(node.Broker.Features.InUse);
    }
}
