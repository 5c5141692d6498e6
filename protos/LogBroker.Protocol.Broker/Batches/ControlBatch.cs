using System.Buffers.Binary;

namespace LogBroker.Protocol;

/// <summary>
/// A batch with one record that Kafka's clients process but never return to the application. Epoch markers are
/// control batches too, without a record. Pure and thread-safe.
/// <code>
///   key    int16 version 0, int16 type: 1 for a commit
///   value  int16 version 0, int32 epoch of the coordinator
/// </code>
/// </summary>
public static class ControlBatch
{
    private const int RecordBytesMax = 32;

    private static ReadOnlySpan<byte> CommitKey => [0, 0, 0, 1];

    private static ReadOnlySpan<byte> CommitValue => [0, 0, 0, 0, 0, 0];

    /// <summary>
    /// Builds a commit marker without a producer, so it ends no transaction. It spans the offsets from <paramref name="from"/> up to
    /// <paramref name="next"/>, and its record has the last of them. At most <see cref="EmptyBatch.SpanMax"/> offsets.
    /// </summary>
    public static byte[] CommitOfNothing(Epoch epoch, Offset from, Offset next)
    {
        Span<byte> record = stackalloc byte[RecordBytesMax];
        int length = WriteCommit(record, (int)(next - from - 1));
        var batch = new byte[BatchHeader.Bytes + Varint.SizeOf(length) + length];
        EmptyBatch.Write(batch, epoch, from, next);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(BatchHeader.BatchLengthAt), batch.Length - BatchHeader.LengthPrefixBytes);
        BinaryPrimitives.WriteUInt16BigEndian(batch.AsSpan(BatchHeader.AttributesAt), BatchHeader.ControlBit);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(BatchHeader.RecordsCountAt), 1);
        int recordAt = BatchHeader.Bytes + Varint.Write(batch.AsSpan(BatchHeader.Bytes), length);
        record[..length].CopyTo(batch.AsSpan(recordAt));
        BatchHeader.StampCrc(batch);
        return batch;
    }

    private static int WriteCommit(Span<byte> record, int offsetDelta)
    {
        record[0] = 0; // attributes
        int at = 1;
        at += Varint.Write(record[at..], 0); // timestamp delta
        at += Varint.Write(record[at..], offsetDelta);
        at += Varint.Write(record[at..], CommitKey.Length);
        CommitKey.CopyTo(record[at..]);
        at += CommitKey.Length;
        at += Varint.Write(record[at..], CommitValue.Length);
        CommitValue.CopyTo(record[at..]);
        at += CommitValue.Length;
        return at + Varint.Write(record[at..], 0); // headers
    }
}
