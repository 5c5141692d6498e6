using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>The compression.type of topics.</summary>
public sealed class RecompressionTests
{
    private static readonly TopicPartition Topic = new("a", 0);

    [Theory]
    [InlineData("uncompressed", CompressionCodec.None)]
    [InlineData("gzip", CompressionCodec.Gzip)]
    [InlineData("snappy", CompressionCodec.Snappy)]
    [InlineData("lz4", CompressionCodec.Lz4)]
    [InlineData("zstd", CompressionCodec.Zstd)]
    public async Task EveryCodecIsConverted(string type, CompressionCodec expected)
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a", 1, ("compression.type", type));
        await broker.Restart();
        foreach (CompressionCodec sent in Enum.GetValues<CompressionCodec>())
        {
            Assert.Equal(expected, new RecordBatch(await Store(broker, Batch(sent))).Codec);
        }

        Assert.Equal(Enumerable.Repeat(Enumerable.Repeat((byte)'v', 900).ToArray(), 5), (await broker.ReadAll("a")).Select(r => r.Value));
    }

    [Fact]
    public async Task TheLevelIsUsed()
    {
        byte[] batch = TestBatches.Keyed([("k", string.Join(',', Enumerable.Range(0, 3_000)))]);
        await using TestBroker fast = await TestBroker.Open(), small = await TestBroker.Open();
        await fast.Create("a", 1, ("compression.type", "zstd"), ("compression.zstd.level", "-1000"));
        await small.Create("a", 1, ("compression.type", "zstd"), ("compression.zstd.level", "9"));
        Assert.True((await Store(small, batch)).Length < (await Store(fast, batch)).Length);
    }

    [Theory]
    [InlineData("uncompressed", "500", CompressionCodec.Zstd, 900)]
    [InlineData("gzip", "8MiB", CompressionCodec.None, InflationBounds.BytesAlways)]
    [InlineData("zstd", "8MiB", CompressionCodec.None, InflationBounds.BytesAlways)]
    public async Task ABatchThatWouldExceedALimitIsStoredAsSent(string type, string bytesMax, CompressionCodec sent, int valueBytes)
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a", 1, ("compression.type", type), ("max.message.bytes", bytesMax), ("segment.bytes", "16MiB"));
        Assert.Equal(sent, new RecordBatch(await Store(broker, Batch(sent, valueBytes))).Codec);
    }

    [Fact]
    public void ARetryIsRecognisedAfterAFailoverAndAChangeOfTheSetting()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("a", 1, ("compression.type", "zstd"));
        byte[] batch = Idempotent(CompressionCodec.None, 'v');
        Assert.Null(cluster.Produce(Topic, batch).Error);
        cluster.Kill(cluster.WaitForLeader(Topic));
        Assert.True(cluster.Produce(Topic, batch).IsDuplicate);
        Assert.Null(cluster.Alter("a", "compression.type", "producer"));
        cluster.Until(() => cluster.ReplicaOf(cluster.WaitForLeader(Topic), Topic).Topic.Config.Compression is null);
        ProduceOutcome retry = cluster.Produce(Topic, batch);
        Assert.Equal((true, Offset.Zero), (retry.IsDuplicate, retry.BaseOffset));
    }

    [Fact]
    public async Task ALeaderThatDoesNotKnowOfTheSettingYetComparesTheRecords()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a");
        await broker.ProduceOk("a", 0, Idempotent(CompressionCodec.Zstd, 'v'));
        await broker.ProduceOk("a", 0, TestBatches.Of(1));
        Assert.True((await broker.Produce("a", 0, Idempotent(CompressionCodec.None, 'v'))).IsDuplicate);
        Assert.NotNull((await broker.Produce("a", 0, Idempotent(CompressionCodec.None, 'w'))).Error);
    }

    private static byte[] Batch(CompressionCodec codec, int valueBytes = 900) =>
        TestBatches.Keyed([("k", new string('v', valueBytes))], codec: codec);

    private static byte[] Idempotent(CompressionCodec codec, char fill) =>
        TestBatches.Keyed([("k", new string(fill, 900))], codec: codec, producer: 7, sequence: 0);

    private static async Task<byte[]> Store(TestBroker broker, byte[] batch)
    {
        using FetchedSlices response = await broker.FetchOk("a", 0, await broker.ProduceOk("a", 0, batch));
        var bytes = new byte[response.Items[0].Slice.Length];
        response.Items[0].Slice.CopyTo(0, bytes);
        return bytes;
    }
}
