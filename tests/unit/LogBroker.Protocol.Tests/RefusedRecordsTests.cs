namespace LogBroker.Protocol.Tests;

/// <summary>A refusal names exactly the records that have its fault, so that a client can send the others again.</summary>
[Guarantee("An error means not written")]
public sealed class RefusedRecordsTests
{
    private const long Late = Batches.Now + Limits.TimestampAheadMsMax + 1;

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Gzip)]
    public void Records_with_a_refused_time_are_named(CompressionCodec codec)
    {
        byte[] batch = Of(codec, 40, i => (i is 0 or 5 or 6 or 7 or 39 ? Late : Batches.Now, true));
        Assert.Equal("0,5-7,39", NamesOf(ErrorCode.InvalidTimestamp, batch, Batches.Rules));
        Assert.Null(BatchValidator.Check(batch, Batches.Rules with { TimestampType = TimestampType.LogAppendTime }, out _));
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Gzip)]
    public void Records_without_a_key_are_named_where_keys_are_required(CompressionCodec codec)
    {
        byte[] batch = Of(codec, 40, i => (Batches.Now, i is not (1 or 2 or 38)));
        Assert.Equal("1-2,38", NamesOf(ErrorCode.RecordWithoutKey, batch, Batches.Rules with { RequiresKeys = true }));
        Assert.Null(Batches.Validate(batch));
    }

    [Fact]
    public void Records_with_too_many_headers_are_named()
    {
        byte[] headers = [.. Batches.Varint(1001), .. Enumerable.Repeat<byte[]>([2, (byte)'h', 1], 1001).SelectMany(h => h)];
        byte[] bad = [0, 0, .. Batches.Varint(1), 1, 1, .. headers];
        byte[] batch = Batches.Around([12, 0, 0, 0, 1, 1, 0, .. Batches.Varint(bad.Length), .. bad], 2);
        Assert.Equal("1", NamesOf(ErrorCode.InvalidArgument, batch, Batches.Rules));
    }

    [Fact]
    public void A_record_with_two_faults_is_named_for_one_at_a_time()
    {
        byte[] batch = Of(CompressionCodec.None, 4, i => (i >= 2 ? Late : Batches.Now, i % 2 == 0));
        Assert.Equal("2-3", NamesOf(ErrorCode.InvalidTimestamp, batch, Batches.Rules with { RequiresKeys = true }));
    }

    [Fact]
    public void A_long_list_is_truncated_and_a_batch_level_error_lists_no_records()
    {
        byte[] batch = Of(CompressionCodec.None, 20_000, i => (i % 2 == 0 ? Late : Batches.Now, true));
        string[] names = NamesOf(ErrorCode.InvalidTimestamp, batch, Batches.Rules)!.Split(',');
        Assert.Equal(Enumerable.Range(0, RefusedRecords.RangesMax).Select(i => $"{2 * i}"), names);
        byte[] appendTime = Batches.Patched(Batches.OfValues("v"), b => b[BatchHeader.AttributesAt + 1] |= BatchHeader.LogAppendTimeBit);
        Assert.Null(NamesOf(ErrorCode.InvalidTimestamp, appendTime, Batches.Rules));
    }

    [Theory]
    [InlineData("")]
    [InlineData("x")]
    [InlineData("-1")]
    [InlineData("3-")]
    [InlineData("3-2")]
    [InlineData("1,1")]
    [InlineData("2,1")]
    [InlineData("1,,2")]
    [InlineData("10")]
    [InlineData("5-99999999999")]
    public void Record_indexes_that_are_invalid_for_the_batch_are_ignored(string names) =>
        Assert.False(RefusedRecords.TryRead(new Dictionary<string, string> { [RefusedRecords.MetadataKey] = names }, 10, out _));

    [Fact]
    public void Record_indexes_and_ranges_are_parsed()
    {
        var metadata = new Dictionary<string, string> { [RefusedRecords.MetadataKey] = "0,5-7,9" };
        Assert.True(RefusedRecords.TryRead(metadata, 10, out IReadOnlyList<(int, int)>? ranges));
        Assert.Equal([(0, 0), (5, 7), (9, 9)], ranges);
    }

    [Fact]
    public void Records_copied_from_one_builder_to_another_are_the_same()
    {
        using var from = new BatchBuilder(Limits.BatchBytesDefault, CompressionCodec.Gzip);
        RecordHeader[] headers = [new("a", null), new("b", "x"u8.ToArray())];
        Assert.True(from.TryAppend(Late, OptionalBytes.Null, "gone"u8));
        Assert.True(from.TryAppend(Batches.Now, "k"u8, OptionalBytes.Null, headers));
        Assert.True(from.TryAppend(0, OptionalBytes.Null, new byte[300]));
        _ = from.Finish();
        using var to = new BatchBuilder(Limits.BatchBytesDefault);
        BuiltRecordCursor record = from.Records();
        Assert.True(record.MoveNext());
        while (record.MoveNext())
        {
            Assert.True(to.TryAppend(record));
        }

        using var direct = new BatchBuilder(Limits.BatchBytesDefault);
        Assert.True(direct.TryAppend(Batches.Now, "k"u8, OptionalBytes.Null, headers));
        Assert.Equal(direct.Bytes, SizeOfSecond(from));
        Assert.True(direct.TryAppend(0, OptionalBytes.Null, new byte[300]));
        Assert.Equal(direct.Finish().ToArray(), to.Finish().ToArray());
    }

    private static int SizeOfSecond(BatchBuilder builder)
    {
        BuiltRecordCursor record = builder.Records();
        Assert.True(record.MoveNext() && record.MoveNext());
        return record.BytesAlone;
    }

    private static string? NamesOf(ErrorCode code, byte[] batch, in BatchRules rules)
    {
        BrokerError error = Assert.IsType<BrokerError>(BatchValidator.Check(batch, rules, out _));
        Assert.Equal(code, error.Code);
        return error.Metadata.GetValueOrDefault(RefusedRecords.MetadataKey);
    }

    private static byte[] Of(CompressionCodec codec, int records, Func<int, (long TimestampMs, bool HasKey)> record)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax, codec);
        for (int i = 0; i < records; i++)
        {
            (long timestampMs, bool hasKey) = record(i);
            Assert.True(builder.TryAppend(timestampMs, hasKey ? "key"u8 : OptionalBytes.Null, new byte[30]));
        }

        return builder.Finish().ToArray();
    }
}
