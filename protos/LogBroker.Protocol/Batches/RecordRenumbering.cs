namespace LogBroker.Protocol;

/// <summary>Gives records the offset deltas of their positions in the batch. Some clients write 0 into all of them. Pure.</summary>
internal static class RecordRenumbering
{
    /// <summary>
    /// True if readers number the records of a stored batch by position: versions before 0.2.0 stored compressed batches without looking
    /// at their offset deltas. A batch from which compaction removed records has more offsets than records, and its deltas are correct.
    /// </summary>
    public static bool AppliesTo(RecordBatch stored) =>
        stored.Codec != CompressionCodec.None && stored.RecordsCount - 1 == stored.LastOffsetDelta;

    /// <summary>Copies all records of a batch; false unless the bytes hold exactly <paramref name="count"/> records.</summary>
    public static bool TryWriteAll(ReadOnlySpan<byte> records, int count, RecordMemory output)
    {
        int at = 0;
        for (int index = 0; index < count; index++)
        {
            if (RecordLayout.TryRead(records, at, int.MaxValue, out RecordLayout layout, out _) != RecordFault.None)
            {
                return false;
            }

            Write(records[at..layout.End], index, output);
            at = layout.End;
        }

        return at == records.Length;
    }

    /// <summary>Copies one well-formed record, with this offset delta and without attributes.</summary>
    public static void Write(ReadOnlySpan<byte> record, int offsetDelta, RecordMemory output)
    {
        int bodyAt = RecordLayout.AttributesAt(record, 0) + 1;
        _ = Varint.TryRead(record, ref bodyAt, out long timestampDeltaMs);
        _ = Varint.TryRead(record, ref bodyAt, out int _);
        ReadOnlySpan<byte> body = record[bodyAt..];

        Span<byte> head = output.Reserve((2 * Varint.Int32BytesMax) + 1 + Varint.Int64BytesMax);
        int at = Varint.Write(head, 1 + Varint.SizeOf(timestampDeltaMs) + Varint.SizeOf(offsetDelta) + body.Length);
        head[at++] = 0;
        at += Varint.Write(head[at..], timestampDeltaMs);
        at += Varint.Write(head[at..], offsetDelta);
        output.Advance(at);
        output.Write(body);
    }
}
