using System.Buffers;
using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Batches as Kafka's clients write them: compressed by any codec, and with fields that Kafka corrects.</summary>
public sealed class ForeignBatchTests
{
    private static readonly TopicPartition Topic = new("a", 0);

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task AWrongMaxTimestampIsCorrectedAndARetryIsStillADuplicate(CompressionCodec codec)
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a");
        byte[] right = TestBatches.Keyed([("a", new string('v', 900)), ("b", "2")], codec: codec, producer: 7, sequence: 0);
        byte[] batch = [.. right];
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(BatchHeader.MaxTimestampAt), -1);
        BatchHeader.StampCrc(batch);
        Assert.Equal(ErrorCode.InvalidTimestamp, (await Produce(broker, batch, isFromKafka: false)).Error?.Code);
        Assert.Null((await Produce(broker, batch, isFromKafka: true)).Error);
        Assert.True((await Produce(broker, batch, isFromKafka: true)).IsDuplicate);
        using FetchedSlices response = await broker.FetchOk("a", 0, Offset.Zero);
        var bytes = new byte[response.Items[0].Slice.Length];
        response.Items[0].Slice.CopyTo(0, bytes);
        Assert.Equal(right.AsSpan(BatchHeader.MagicAt), bytes.AsSpan(BatchHeader.MagicAt));
    }

    [Fact]
    public async Task TheCodecOfTheTopicIsAppliedAndARetryIsRecognised()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a", 1, ("compression.type", "lz4"));
        byte[] batch = TestBatches.Keyed([("a", new string('v', 900))], codec: CompressionCodec.Gzip, producer: 7, sequence: 0);
        Assert.Null((await Produce(broker, batch, isFromKafka: true)).Error);
        Assert.True((await Produce(broker, batch, isFromKafka: true)).IsDuplicate);
        using FetchedSlices response = await broker.FetchOk("a", 0, Offset.Zero);
        var header = new byte[BatchHeader.Bytes];
        response.Items[0].Slice.CopyTo(0, header);
        Assert.Equal(CompressionCodec.Lz4, new RecordBatch(header).Codec);
    }

    /// <summary>kafkajs rebuilds a batch for each attempt, so its timestamps, checksum and compressed size differ.</summary>
    [Theory]
    [InlineData("nothing")]
    [InlineData("restart")]
    [InlineData("wiped state")]
    public async Task ARebuiltBatchIsRecognisedAsADuplicateByItsSequences(string between)
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a");
        Assert.Null((await Produce(broker, Attempt(timestampMs: 1_000), isFromKafka: true)).Error);
        if (between == "wiped state")
        {
            broker.State.Wipe();
        }

        if (between != "nothing")
        {
            await broker.Restart();
        }

        ProduceOutcome again = await Produce(broker, Attempt(timestampMs: 77_777), isFromKafka: true);
        Assert.Null(again.Error);
        Assert.True(again.IsDuplicate);
        Assert.Equal(3, (await broker.ReadAll("a")).Count);

        static byte[] Attempt(long timestampMs) => TestBatches.Keyed(
            [("a", "1"), ("b", "2"), ("c", "3")], timestampMs, CompressionCodec.Gzip, producer: 7, sequence: 0);
    }

    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task ATimeIsFoundInsideACompressedBatch(CompressionCodec codec)
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a");
        (string, string?)[] records = [.. Enumerable.Range(0, 50).Select(i => ($"k{i}", (string?)new string('v', 100)))];
        await broker.ProduceOk("a", 0, TestBatches.Keyed(records, timestampMs: 1_000, codec));
        var query = new LogQuery(LogQueryKind.Timestamp, 1_007);
        FoundOffset response = (await broker.Broker.FindOffset(Topic, query, CancellationToken.None)).Value;
        Assert.Equal((new Offset(7), 1_007), (response.Offset, response.TimestampMs));
    }

    private static async Task<ProduceOutcome> Produce(TestBroker broker, byte[] batch, bool isFromKafka)
    {
        var stream = new Outcomes();
        Outcome outcome = stream.Next();
        var command = new ProduceCommand(Topic, outcome.Id, RequiredAcks.Quorum, 30_000, Epoch.None) { IsFromKafka = isFromKafka };
        await broker.Broker.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(batch)), stream);
        broker.Pump();
        return await outcome.Value.WaitAsync(TimeSpan.FromSeconds(30));
    }
}
