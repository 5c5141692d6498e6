using System.Buffers.Binary;

namespace LogBroker.Protocol;

/// <summary>
/// An epoch marker: a control batch without records that starts a leader epoch (Raft's no-op entry) and takes no offset. It precedes record
/// <see cref="Start"/>. Every segment but the first begins with a repeated marker, which has the same format and gives the epoch of the
/// record before the segment. A marker is a 61-byte header, followed by its <see cref="VoterSets"/> if it has any.
/// <code>
///   baseOffset            start s           lastOffsetDelta          -1, so that the last offset is s - 1
///   batchLength           49, and the sets  both timestamps          -1
///   partitionLeaderEpoch  epoch e           producerId, baseSequence s and e once more
///   magic, attributes     2, control bit    producerEpoch, count     -1, 0
/// </code>
/// A batch's CRC covers neither base offset nor leader epoch, which are a marker's whole content, so both are repeated in fields that the
/// CRC covers. A marker whose copies differ is corrupt.
/// </summary>
/// <param name="Epoch">The epoch that starts, at least 1 (0 only in a repeated marker of a log without leaders).</param>
/// <param name="Start">The offset that the epoch's first record has or will get.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct EpochMarker(Epoch Epoch, Offset Start)
{
    /// <summary>Size in bytes of a marker without voter sets.</summary>
    public const int Bytes = BatchHeader.Bytes;

    /// <summary>Size in bytes of a marker with the largest voter sets.</summary>
    public const int BytesMax = Bytes + VoterSets.BytesMax;

    /// <summary>
    /// The voter sets from this marker on; null if unchanged since cluster bootstrap (R31 in docs/internals/replication.md).
    /// </summary>
    public VoterSets? VoterSets { get; init; }

    /// <summary>Size of this marker in bytes.</summary>
    public int Length => Bytes + (VoterSets?.Length ?? 0);

    /// <summary>The position after the marker.</summary>
    public LogPosition Position => new(Epoch, Start);

    /// <summary>Reads the marker from a whole batch that has passed <see cref="RecordBatch.Check"/>.</summary>
    public static EpochMarker Of(RecordBatch batch)
    {
        BatchFault fault = TryRead(batch.Bytes, out EpochMarker marker);
        Invariant.Require(fault == BatchFault.None);
        return marker;
    }

    /// <summary>Writes the marker, repeated or not, into the first <see cref="Length"/> bytes of <paramref name="destination"/>.</summary>
    public void WriteTo(Span<byte> destination)
    {
        Invariant.Require(Start.Value >= 0 && Epoch.Value >= 0);
        Span<byte> marker = destination[..Length];
        BinaryPrimitives.WriteInt64BigEndian(marker[BatchHeader.BaseOffsetAt..], Start.Value);
        BinaryPrimitives.WriteInt32BigEndian(marker[BatchHeader.BatchLengthAt..], marker.Length - BatchHeader.LengthPrefixBytes);
        BinaryPrimitives.WriteInt32BigEndian(marker[BatchHeader.LeaderEpochAt..], Epoch.Value);
        marker[BatchHeader.MagicAt] = BatchHeader.Magic;
        BinaryPrimitives.WriteUInt16BigEndian(marker[BatchHeader.AttributesAt..], BatchHeader.ControlBit);
        BinaryPrimitives.WriteInt32BigEndian(marker[BatchHeader.LastOffsetDeltaAt..], -1);
        BinaryPrimitives.WriteInt64BigEndian(marker[BatchHeader.BaseTimestampAt..], -1);
        BinaryPrimitives.WriteInt64BigEndian(marker[BatchHeader.MaxTimestampAt..], -1);
        BatchHeader.StampProducer(marker, new ProducerId(Start.Value), producerEpoch: -1, baseSequence: Epoch.Value);
        BinaryPrimitives.WriteInt32BigEndian(marker[BatchHeader.RecordsCountAt..], 0);
        VoterSets?.WriteTo(marker[Bytes..]);
        BatchHeader.StampCrc(marker);
    }

    /// <summary>
    /// Reads the marker at the start of these bytes, checking every field, both copies and the CRC. An ordinary batch gives
    /// <see cref="BatchFault.BadHeader"/>: check <see cref="RecordBatch.IsEpochMarker"/> first.
    /// </summary>
    public static BatchFault TryRead(ReadOnlySpan<byte> bytes, out EpochMarker marker)
    {
        marker = default;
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

        if (!VoterSets.TryReadOptional(batch.Records, out VoterSets? voterSets))
        {
            return BatchFault.BadHeader;
        }

        marker = new EpochMarker(batch.LeaderEpoch, batch.BaseOffset) { VoterSets = voterSets };
        return BatchFault.None;
    }

    /// <summary>True when every field of the header but the CRC is valid for an epoch marker.</summary>
    internal static bool HeaderIsValid(RecordBatch batch) =>
        batch.IsEpochMarker
        && (batch.TotalBytes == Bytes || VoterSets.IsLength(batch.TotalBytes - (long)Bytes))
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
