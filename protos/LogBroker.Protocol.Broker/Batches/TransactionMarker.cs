using System.Buffers.Binary;

namespace LogBroker.Protocol;

/// <summary>
/// The control batch that ends a transaction in one partition, in Kafka's layout (see <see cref="ControlBatch"/>). It takes one offset.
/// Pure and thread-safe.
/// </summary>
public static class TransactionMarker
{
    /// <summary>Size in bytes.</summary>
    public const int Bytes = 78;

    private const int TypeAt = BatchHeader.Bytes + 8;
    private const int NumberAt = BatchHeader.Bytes + 12;

    /// <summary>The encoded record of an abort marker: length, attributes, two deltas, key, value, and the count of headers.</summary>
    private static ReadOnlySpan<byte> Record => [0x20, 0, 0, 0, 0x08, 0, 0, 0, 0, 0x0c, 0, 0, 0, 0, 0, 0, 0];

    /// <summary>True for a marker; needs only the header.</summary>
    public static bool Is(RecordBatch batch) => batch is { IsControl: true, IsTransactional: true, TotalBytes: Bytes };

    /// <summary>True if a marker commits its transaction, false if it aborts it.</summary>
    public static bool Commits(RecordBatch marker) => marker.Bytes[TypeAt] == 1;

    /// <summary>Writes a marker with base offset 0.</summary>
    /// <param name="marker">Exactly <see cref="Bytes"/> bytes.</param>
    /// <param name="producer">The producer.</param>
    /// <param name="epoch">The producer's epoch after the transaction.</param>
    /// <param name="number">The number of the producer's next transaction in that epoch. Kafka stores the coordinator epoch here.</param>
    /// <param name="commits">False for an abort.</param>
    /// <param name="nowMs">The broker's clock.</param>
    public static void Write(Span<byte> marker, ProducerId producer, short epoch, int number, bool commits, long nowMs)
    {
        EmptyBatch.Write(marker, Epoch.None, Offset.Zero, Offset.Zero + 1);
        BinaryPrimitives.WriteInt32BigEndian(marker[BatchHeader.BatchLengthAt..], Bytes - BatchHeader.LengthPrefixBytes);
        BinaryPrimitives.WriteUInt16BigEndian(marker[BatchHeader.AttributesAt..], BatchHeader.ControlBit | BatchHeader.TransactionalBit);
        BinaryPrimitives.WriteInt64BigEndian(marker[BatchHeader.BaseTimestampAt..], nowMs);
        BinaryPrimitives.WriteInt64BigEndian(marker[BatchHeader.MaxTimestampAt..], nowMs);
        BatchHeader.StampProducer(marker, producer, epoch, baseSequence: -1);
        BinaryPrimitives.WriteInt32BigEndian(marker[BatchHeader.RecordsCountAt..], 1);
        Record.CopyTo(marker[BatchHeader.Bytes..]);
        marker[TypeAt] = commits ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt32BigEndian(marker[NumberAt..], number);
        BatchHeader.StampCrc(marker);
    }
}
