using System.Buffers.Binary;

namespace LogBroker.Protocol.Tests;

/// <summary>Client batches are normalized as in Kafka, always to the same bytes. Other faults are still refused.</summary>
public sealed class BatchMenderTests
{
    private static readonly BatchRules Rules = Batches.Rules with { IsFromKafka = true, TimestampMsMin = long.MinValue };

    public static TheoryData<CompressionCodec> Codecs => [.. Enum.GetValues<CompressionCodec>()];

    [Theory]
    [MemberData(nameof(Codecs))]
    public void A_missing_max_timestamp_is_computed(CompressionCodec codec)
    {
        byte[] right = Of(codec, Batches.Now, Batches.Now + 70, Batches.Now + 5);
        foreach (long stated in (long[])[-1, 0, Batches.Now - 1])
        {
            byte[] batch = Batches.Patched(right, b => BinaryPrimitives.WriteInt64BigEndian(b.AsSpan(BatchHeader.MaxTimestampAt), stated));
            Assert.Equal(ErrorCode.InvalidTimestamp, Batches.Validate(batch)?.Code);
            Assert.Null(BatchMender.Check(batch, Rules, out BatchFacts facts));
            Assert.Equal(right, batch);
            Assert.Equal((Batches.Now + 70, new RecordBatch(right).Crc), (facts.MaxTimestampMs, facts.Crc));
        }
    }

    [Fact]
    public void A_wrong_max_timestamp_in_an_uncompressed_batch_is_corrected()
    {
        byte[] right = Of(CompressionCodec.None, Batches.Now, Batches.Now + 70);
        byte[] batch = Batches.Patched(
            right, b => BinaryPrimitives.WriteInt64BigEndian(b.AsSpan(BatchHeader.MaxTimestampAt), Batches.Now + 3));
        Assert.Null(BatchMender.Check(batch, Rules, out _));
        Assert.Equal(right, batch);
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Attribute_bits_that_clients_must_not_set_are_cleared(CompressionCodec codec)
    {
        byte[] right = Of(codec, Batches.Now, Batches.Now + 70);
        foreach (int bits in (int[])[BatchHeader.LogAppendTimeBit, BatchHeader.DeleteHorizonBit, 0x80, 0x8000, 0xFFC8])
        {
            byte[] batch = Batches.Patched(
                right, b => BinaryPrimitives.WriteUInt16BigEndian(b.AsSpan(BatchHeader.AttributesAt), (ushort)(bits | (int)codec)));
            Assert.NotNull(Batches.Validate(batch));
            Assert.Null(BatchMender.Check(batch, Rules, out _));
            Assert.Equal(right, batch);
        }
    }

    [Fact]
    public void Attributes_of_records_are_cleared()
    {
        byte[] right = Of(CompressionCodec.None, Batches.Now, Batches.Now);
        byte[] batch = Batches.Patched(right, b => b[BatchHeader.Bytes + 2] = 5); // after a two-byte length
        Assert.Equal(ErrorCode.CorruptBatch, Batches.Validate(batch)?.Code);
        Assert.Null(Batches.ReadAll(batch, []));
        Assert.Null(BatchMender.Check(batch, Rules, out _));
        Assert.Equal(right, batch);
    }

    [Fact]
    public void Old_timestamps_and_many_headers_are_accepted_unchanged()
    {
        byte[] old = Of(CompressionCodec.None, -5, -1);
        Assert.Equal(ErrorCode.InvalidTimestamp, Batches.Validate(old)?.Code);
        Assert.Null(BatchMender.Check([.. old], Rules, out BatchFacts facts));
        Assert.Equal(-1, facts.MaxTimestampMs);

        byte[] headers = [.. Enumerable.Repeat<byte[]>([0, 1], Limits.HeadersPerRecordMax + 1).SelectMany(b => b)];
        byte[] body = [0, 0, 0, 1, 1, .. Batches.Varint(Limits.HeadersPerRecordMax + 1), .. headers];
        byte[] many = Batches.Around([.. Batches.Varint(body.Length), .. body], 1);
        Assert.Equal(ErrorCode.InvalidArgument, Batches.Validate(many)?.Code);
        Assert.Null(BatchMender.Check(many, Rules, out _));
    }

    [Fact]
    public void Damaged_or_invalid_batches_are_still_refused()
    {
        byte[] batch = Of(CompressionCodec.None, Batches.Now, Batches.Now + 70);
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(BatchHeader.MaxTimestampAt), -1);
        BrokerError error = Assert.IsType<BrokerError>(BatchMender.Check(batch, Rules, out _));
        Assert.True(RefusedBatch.HasWrongChecksum(error));

        byte[] late = Of(CompressionCodec.None, Batches.Now, Batches.Now + Limits.TimestampAheadMsMax + 1);
        BinaryPrimitives.WriteInt64BigEndian(late.AsSpan(BatchHeader.MaxTimestampAt), -1);
        BatchHeader.StampCrc(late);
        error = Assert.IsType<BrokerError>(BatchMender.Check(late, Rules, out _));
        Assert.Equal((ErrorCode.InvalidTimestamp, "1"), (error.Code, error.Metadata[RefusedRecords.MetadataKey]));

        byte[] control = Batches.Patched(batch, b => b[BatchHeader.AttributesAt + 1] = BatchHeader.ControlBit);
        error = Assert.IsType<BrokerError>(BatchMender.Check(control, Rules, out _));
        Assert.True(RefusedBatch.IsMeantBy(error) && !RefusedBatch.HasWrongChecksum(error));
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Refused_records_are_named_whatever_the_codec(CompressionCodec codec)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax, codec);
        for (int i = 0; i < 20; i++)
        {
            Assert.True(builder.TryAppend(Batches.Now, i is 3 or 4 or 9 ? OptionalBytes.Null : "key"u8, new byte[30]));
        }

        BrokerError? error = BatchMender.Check(builder.Finish().ToArray(), Rules with { RequiresKeys = true }, out _);
        Assert.Equal((ErrorCode.RecordWithoutKey, "3-4,9"), (error!.Code, error.Metadata[RefusedRecords.MetadataKey]));
    }

    /// <summary>Regression: the default producers of kafkajs, aiokafka and sarama could not write a single record.</summary>
    [Theory]
    [InlineData(0, 0)]
    [InlineData(-1, 0)]
    public void Epoch_and_sequence_are_ignored_without_a_producer_id(short epoch, int sequence)
    {
        using var builder = new BatchBuilder(1024);
        builder.TryAppend(0, "key"u8, "value"u8);
        byte[] clean = builder.Finish(ProducerId.None, -1, -1).ToArray();
        byte[] sent = [.. clean];
        BinaryPrimitives.WriteInt16BigEndian(sent.AsSpan(BatchHeader.ProducerEpochAt), epoch);
        BinaryPrimitives.WriteInt32BigEndian(sent.AsSpan(BatchHeader.BaseSequenceAt), sequence);
        var rules = new BatchRules(1024, TimestampType.CreateTime, 0, 0);
        Assert.Equal(ErrorCode.CorruptBatch, BatchMender.Check(sent, rules, out _)?.Code);

        BatchHeader.StampCrc(sent);
        Assert.Null(BatchMender.Check(sent, rules, out _));
        Assert.Equal(clean, sent);
    }

    private static byte[] Of(CompressionCodec codec, params long[] timestamps)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax, codec);
        foreach (long timestampMs in timestamps)
        {
            Assert.True(builder.TryAppend(timestampMs, "key"u8, new byte[300]));
        }

        return builder.Finish().ToArray();
    }
}
