using System.Buffers.Binary;

namespace LogBroker.Protocol;

/// <summary>
/// The start of a leader epoch in the log: a control batch without records that takes no offset. It stands in front of record
/// <see cref="Start"/>. A restated row, with which every segment but the first begins, has the same bytes: it says the epoch of the
/// record in front of the segment. A row is a header of 61 bytes, followed by its <see cref="VoterLists"/> if it has any.
/// <code>
///   baseOffset            start s           lastOffsetDelta          -1, so that the last offset is s - 1
///   batchLength           49, and the lists both timestamps          -1
///   partitionLeaderEpoch  epoch e           producerId, baseSequence s and e once more
///   magic, attributes     2, control bit    producerEpoch, count     -1, 0
/// </code>
/// A batch's CRC covers neither base offset nor leader epoch, and these are all that a row says: hence the second copies, which the
/// CRC covers. A row whose copies differ is damage.
/// </summary>
/// <param name="Epoch">The epoch that starts, at least 1 (0 only in a restated row of a log without leaders).</param>
/// <param name="Start">The offset of the first record that may be of it.</param>
public readonly record struct EpochRow(Epoch Epoch, Offset Start)
{
    /// <summary>Size in bytes of a row without lists.</summary>
    public const int Bytes = BatchHeader.Bytes;

    /// <summary>Size in bytes of a row with the longest lists.</summary>
    public const int BytesMax = Bytes + VoterLists.BytesMax;

    /// <summary>Who votes from this row on; null while the voters are those of the forming (R31).</summary>
    public VoterLists? Lists { get; init; }

    /// <summary>Size of this row in bytes.</summary>
    public int Length => Bytes + (Lists?.Length ?? 0);

    /// <summary>The position behind the row.</summary>
    public LogPosition Position => new(Epoch, Start);

    /// <summary>The row in a whole batch that <see cref="RecordBatch.Check"/> has accepted as one.</summary>
    public static EpochRow Of(RecordBatch batch)
    {
        BatchFault fault = TryRead(batch.Bytes, out EpochRow row);
        Invariant.Require(fault == BatchFault.None);
        return row;
    }

    /// <summary>Writes the row, restated or not, into the first <see cref="Length"/> bytes of <paramref name="destination"/>.</summary>
    public void WriteTo(Span<byte> destination)
    {
        Invariant.Require(Start.Value >= 0 && Epoch.Value >= 0);
        Span<byte> row = destination[..Length];
        BinaryPrimitives.WriteInt64BigEndian(row[BatchHeader.BaseOffsetAt..], Start.Value);
        BinaryPrimitives.WriteInt32BigEndian(row[BatchHeader.BatchLengthAt..], row.Length - BatchHeader.LengthPrefixBytes);
        BinaryPrimitives.WriteInt32BigEndian(row[BatchHeader.LeaderEpochAt..], Epoch.Value);
        row[BatchHeader.MagicAt] = BatchHeader.Magic;
        BinaryPrimitives.WriteUInt16BigEndian(row[BatchHeader.AttributesAt..], BatchHeader.ControlBit);
        BinaryPrimitives.WriteInt32BigEndian(row[BatchHeader.LastOffsetDeltaAt..], -1);
        BinaryPrimitives.WriteInt64BigEndian(row[BatchHeader.BaseTimestampAt..], -1);
        BinaryPrimitives.WriteInt64BigEndian(row[BatchHeader.MaxTimestampAt..], -1);
        BatchHeader.StampProducer(row, new ProducerId(Start.Value), producerEpoch: -1, baseSequence: Epoch.Value);
        BinaryPrimitives.WriteInt32BigEndian(row[BatchHeader.RecordsCountAt..], 0);
        Lists?.WriteTo(row[Bytes..]);
        BatchHeader.StampCrc(row);
    }

    /// <summary>
    /// Reads the row that these bytes begin with, checking every field, both copies and the CRC. Bytes that are no row but may be a
    /// batch are <see cref="BatchFault.BadHeader"/>: ask <see cref="RecordBatch.IsEpochRow"/> first.
    /// </summary>
    public static BatchFault TryRead(ReadOnlySpan<byte> bytes, out EpochRow row)
    {
        row = default;
        if (bytes.Length < Bytes)
        {
            return BatchFault.Incomplete;
        }

        var batch = new RecordBatch(bytes);
        if (batch.Magic != BatchHeader.Magic)
        {
            return BatchFault.BadMagic;
        }

        if (!HeaderIsValid(batch))
        {
            return BatchFault.BadHeader;
        }

        if (!batch.IsWhole)
        {
            return BatchFault.Incomplete;
        }

        if (batch.ComputeCrc() != batch.Crc)
        {
            return BatchFault.BadCrc;
        }

        if (!VoterLists.TryReadOptional(batch.Records, out VoterLists? lists))
        {
            return BatchFault.BadHeader;
        }

        row = new EpochRow(batch.LeaderEpoch, batch.BaseOffset) { Lists = lists };
        return BatchFault.None;
    }

    /// <summary>True when every field of the header but the CRC is what a row has.</summary>
    internal static bool HeaderIsValid(RecordBatch batch) =>
        batch.IsEpochRow
        && (batch.TotalBytes == Bytes || VoterLists.IsLength(batch.TotalBytes - (long)Bytes))
        && batch.Attributes == BatchHeader.ControlBit
        && batch.LastOffsetDelta == -1
        && batch.BaseTimestampMs == -1
        && batch.MaxTimestampMs == -1
        && batch.ProducerEpoch == -1
        && batch.BaseOffset.Value >= 0
        && batch.LeaderEpoch.Value >= 0
        && batch.ProducerId.Value == batch.BaseOffset.Value
        && batch.BaseSequence == batch.LeaderEpoch.Value;
}
