namespace LogBroker.Protocol;

/// <summary>
/// Converts batches that were fetched from another cluster into those of a mirror topic. Records keep their bytes and offsets. Producer
/// fields and the transactional bit are removed, and empty batches cover the offsets between batches with records. Compressed records are
/// not decompressed: the source has validated them, and every reader treats a compressed batch as possibly unreadable. Pure.
/// </summary>
public readonly record struct BatchImport
{
    private Offset From { get; init; }

    private Offset End { get; init; }

    /// <summary>The size of the converted batches.</summary>
    public int Bytes { get; private init; }

    /// <summary>The number of records.</summary>
    public long Records { get; private init; }

    /// <summary>True if the batches may be converted in their own buffer, because no byte moves towards its end.</summary>
    public bool FitsInPlace { get; private init; }

    /// <summary>Validates the batches for the offsets from <paramref name="from"/> up to <paramref name="end"/>.</summary>
    /// <returns>The conversion, or an error. If a batch is invalid, the error's metadata has its <c>offset</c>.</returns>
    public static Result<BatchImport> Check(ReadOnlySpan<byte> batches, Offset from, Offset end)
    {
        if ((batches.Length > Limits.BatchBytesMax ? BatchErrors.TooLarge(batches.Length, Limits.BatchBytesMax) : CheckRange(from, end))
            is { } invalid)
        {
            return invalid;
        }

        Offset next = from;
        int bytes = 0;
        long records = 0;
        bool fits = true;
        for (int at = 0; at < batches.Length;)
        {
            if (RecordReader.TryCheck(batches[at..], out RecordBatch batch) is { } damage)
            {
                return At(batches.Length - at < BatchHeader.Bytes ? next : new RecordBatch(batches[at..]).BaseOffset, damage);
            }

            at += batch.TotalBytes;
            if (!IsKept(batch))
            {
                continue;
            }

            if ((CheckOffsets(batch, next, end) ?? CheckRecords(batch)) is { } error)
            {
                return At(batch.BaseOffset, error);
            }

            bytes += GapBytes(next, batch.BaseOffset) + batch.TotalBytes;
            next = batch.NextOffset;
            records += batch.RecordsCount;
            fits = fits && bytes <= at;
        }

        bytes += GapBytes(next, end);
        return new BatchImport { From = from, End = end, Bytes = bytes, Records = records, FitsInPlace = fits && bytes == batches.Length };
    }

    /// <summary>Converts the batches that were checked.</summary>
    /// <param name="batches">The same bytes as for <see cref="Check"/>.</param>
    /// <param name="destination">Exactly <see cref="Bytes"/> bytes; with <see cref="FitsInPlace"/> it may be the batches.</param>
    public void Write(ReadOnlySpan<byte> batches, Span<byte> destination)
    {
        Offset next = From;
        while (!batches.IsEmpty)
        {
            var batch = new RecordBatch(batches);
            batches = batches[batch.TotalBytes..];
            if (IsKept(batch))
            {
                destination = WriteGap(destination, next, batch.BaseOffset);
                next = batch.NextOffset;
                Span<byte> copy = destination[..batch.TotalBytes];
                batch.Bytes.CopyTo(copy);
                RemoveProducer(copy);
                destination = destination[copy.Length..];
            }
        }

        destination = WriteGap(destination, next, End);
        Invariant.Require(destination.IsEmpty);
    }

    private static bool IsKept(RecordBatch batch) => batch.RecordsCount > 0 && !batch.IsControl;

    private static int GapBytes(Offset from, Offset next) =>
        (int)((next - from + EmptyBatch.SpanMax - 1) / EmptyBatch.SpanMax) * EmptyBatch.Bytes;

    private static Span<byte> WriteGap(Span<byte> destination, Offset from, Offset end)
    {
        while (from < end)
        {
            Offset next = from + Math.Min(end - from, EmptyBatch.SpanMax);
            EmptyBatch.Write(destination, Epoch.None, from, next);
            destination = destination[EmptyBatch.Bytes..];
            from = next;
        }

        return destination;
    }

    private static void RemoveProducer(Span<byte> batch)
    {
        if (new RecordBatch(batch) is not { ProducerId.Value: -1, ProducerEpoch: -1, BaseSequence: -1, IsTransactional: false })
        {
            BatchHeader.StampProducer(batch, ProducerId.None, producerEpoch: -1, baseSequence: -1);
            BatchHeader.StampTransactional(batch, isTransactional: false);
        }
    }

    private static BrokerError? CheckRange(Offset from, Offset end) => from >= Offset.Zero && end > from
        && end - from <= Limits.ImportOffsetsMax
        ? null
        : new BrokerError(
            ErrorCode.InvalidArgument,
            $"end_offset {end} must be 1 to {BatchErrors.Number(Limits.ImportOffsetsMax)} above expected_offset {from}, which must be at "
            + "least 0; import a larger gap in several requests");

    private static BrokerError? CheckOffsets(RecordBatch batch, Offset next, Offset end)
    {
        if (batch.BaseOffset < next)
        {
            return BatchErrors.Argument(ErrorCode.InvalidArgument, "baseOffset", $"is before the next free offset {next}");
        }

        if (batch.NextOffset > end)
        {
            return BatchErrors.Argument(
                ErrorCode.InvalidArgument, "lastOffsetDelta", $"the last offset {batch.LastOffset} is not before end_offset {end}");
        }

        return null;
    }

    private static BrokerError? CheckRecords(RecordBatch batch)
    {
        if (!RecordCodecs.IsSupported(batch.Codec))
        {
            return BatchErrors.Codec((int)batch.Codec);
        }

        if (batch.RecordsCount > Limits.RecordsPerBatchMax)
        {
            return BatchErrors.TooManyRecords(batch.RecordsCount);
        }

        return batch.Codec == CompressionCodec.None ? WalkRecords(batch) : null;
    }

    /// <summary>Checks the lengths of uncompressed records, and that their offsets rise within the batch's range.</summary>
    private static BrokerError? WalkRecords(RecordBatch batch)
    {
        ReadOnlySpan<byte> records = batch.Records;
        int count = batch.RecordsCount;
        int deltaMax = batch.LastOffsetDelta;
        int at = 0;
        int delta = -1;
        for (int i = 0; i < count; i++)
        {
            RecordFault fault = RecordLayout.TryRead(records, at, int.MaxValue, out RecordLayout record, out int faultAt);
            if (fault != RecordFault.None)
            {
                return BatchErrors.Record(fault, i, BatchHeader.Bytes + faultAt);
            }

            if (record.OffsetDelta <= delta || record.OffsetDelta > deltaMax)
            {
                return BatchErrors.Corrupt(
                    BatchHeader.Bytes + at, $"record {BatchErrors.Number(i)} has offset delta {BatchErrors.Number(record.OffsetDelta)}");
            }

            at = record.End;
            delta = record.OffsetDelta;
        }

        return at == records.Length ? null : BatchErrors.Corrupt(BatchHeader.Bytes + at, "bytes are left over after the last record");
    }

    private static BrokerError At(Offset offset, BrokerError error) => new(error.Code, $"offset {offset}: {error.Message}")
    {
        Metadata = new Dictionary<string, string>(error.Metadata) { ["offset"] = offset.ToString() },
    };
}
