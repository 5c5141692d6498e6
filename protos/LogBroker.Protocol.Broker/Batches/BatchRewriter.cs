using System.Buffers.Binary;

namespace LogBroker.Protocol;

/// <summary>Decides which records of a batch stay.</summary>
public interface IRecordFilter
{
    /// <summary>True when the record at an offset stays. Not called for records without a key, which always stay.</summary>
    bool Keeps(Offset offset, ReadOnlySpan<byte> key, bool isTombstone);
}

/// <summary>What became of a batch.</summary>
public enum RewriteOutcome
{
    /// <summary>All records stay, and the header does not change.</summary>
    Unchanged = 0,

    /// <summary>Its records cannot be parsed or decompressed, so it stays as it is.</summary>
    Unreadable,

    /// <summary>No record stays.</summary>
    Emptied,

    /// <summary>Some records stay, or its tombstones got a delete horizon: <see cref="BatchRewriter.Result"/> is the new batch.</summary>
    Changed,
}

/// <summary>
/// Rewrites a batch for compaction: offsets, order, leader epoch and producer fields are kept, the records that a filter rejects are left
/// out, and tombstones seen for the first time get a delete horizon as in Kafka (attribute bit 6, the horizon in <c>baseTimestamp</c>). A
/// compressed batch is compressed again, at its codec's default level. Not thread-safe.
/// </summary>
public sealed class BatchRewriter
{
    private readonly List<KeptRecord> _kept = [];
    private RecordMemory _result = new();
    private RecordMemory _compressed = new();

    private readonly record struct KeptRecord(int Start, int BodyAt, int End, long TimestampMs, int OffsetDelta, bool IsRenumbered);

    /// <summary>The new batch after <see cref="RewriteOutcome.Changed"/>; valid until the next call.</summary>
    public ReadOnlySpan<byte> Result => _result.Written.Span;

    /// <summary>Filters a batch whose header and checksum are known to be right.</summary>
    /// <param name="bytes">Exactly one batch with records.</param>
    /// <param name="filter">Which records stay.</param>
    /// <param name="horizonMs">The delete horizon of tombstones that have none yet, milliseconds since 1970-01-01.</param>
    public RewriteOutcome Rewrite(ReadOnlyMemory<byte> bytes, IRecordFilter filter, long horizonMs)
    {
        using var memory = new RecordMemory();
        var batch = new RecordBatch(bytes.Span);
        int bytesMax = InflationBounds.Of(batch.Records.Length, InflationBounds.BytesMax);
        if (RecordCodecs.Open(batch, bytesMax, memory, out ReadOnlySpan<byte> records) is not null
            || !TrySelect(records, batch, filter, out bool hasTombstone))
        {
            return RewriteOutcome.Unreadable;
        }

        bool needsDeleteHorizon = hasTombstone && batch.DeleteHorizonMs is null;
        if (_kept.Count == 0)
        {
            return RewriteOutcome.Emptied;
        }

        if (_kept.Count == batch.RecordsCount && !needsDeleteHorizon)
        {
            return RewriteOutcome.Unchanged;
        }

        Build(records, batch, needsDeleteHorizon ? horizonMs : null);
        if (needsDeleteHorizon && _result.Length > Limits.BatchBytesMax)
        {
            // The longer time deltas make it larger than a batch may be: its tombstones stay.
            if (_kept.Count == batch.RecordsCount)
            {
                return RewriteOutcome.Unchanged;
            }

            Build(records, batch, newHorizonMs: null);
        }

        // The client may have compressed at a higher level, so the result can be too large.
        return _result.Length > Limits.BatchBytesMax ? RewriteOutcome.Unchanged : RewriteOutcome.Changed;
    }

    private bool TrySelect(ReadOnlySpan<byte> records, RecordBatch batch, IRecordFilter filter, out bool hasTombstone)
    {
        _kept.Clear();
        hasTombstone = false;
        bool isNumberedByPosition = RecordRenumbering.AppliesTo(batch);
        int at = 0;
        for (int i = 0; i < batch.RecordsCount; i++)
        {
            if (RecordLayout.TryRead(records, at, int.MaxValue, out RecordLayout record, out _) != RecordFault.None)
            {
                return false;
            }

            bool isTombstone = record.Value.IsNull;
            int offsetDelta = isNumberedByPosition ? i : record.OffsetDelta;
            Offset offset = batch.BaseOffset + offsetDelta;
            if (record.Key.IsNull || filter.Keeps(offset, records.Slice(record.Key.Start, record.Key.Length), isTombstone))
            {
                int deltaAt = at;
                _ = Varint.TryRead(records, ref deltaAt, out int _);
                deltaAt++; // attributes
                int bodyAt = deltaAt;
                _ = Varint.TryRead(records, ref bodyAt, out long deltaMs);
                _ = Varint.TryRead(records, ref bodyAt, out int _); // offset delta
                long timestampMs = unchecked(batch.BaseTimestampMs + deltaMs);
                _kept.Add(new KeptRecord(at, bodyAt, record.End, timestampMs, offsetDelta, offsetDelta != record.OffsetDelta));
                hasTombstone |= isTombstone;
            }

            at = record.End;
        }

        return at == records.Length;
    }

    private void Build(ReadOnlySpan<byte> records, RecordBatch batch, long? newHorizonMs)
    {
        long baseMs = newHorizonMs ?? batch.BaseTimestampMs;
        int bytesMax = BatchHeader.Bytes;
        foreach (KeptRecord record in _kept)
        {
            bytesMax += record.End - record.Start + (2 * Varint.Int32BytesMax) + Varint.Int64BytesMax;
        }

        _result.Dispose();
        Span<byte> space = _result.Reserve(bytesMax);
        int at = BatchHeader.Bytes;
        long maxTimestampMs = long.MinValue;
        foreach (KeptRecord record in _kept)
        {
            maxTimestampMs = Math.Max(maxTimestampMs, record.TimestampMs);
            at += newHorizonMs is null && !record.IsRenumbered
                ? CopyOf(records[record.Start..record.End], space[at..])
                : WriteRebased(records, record, baseMs, space[at..]);
        }

        _result.Advance(at);
        CompressionCodec codec = TryCompress(batch.Codec) ? batch.Codec : CompressionCodec.None;
        Span<byte> result = _result.Written.Span;
        batch.Bytes[..BatchHeader.Bytes].CopyTo(result);
        int attributes = (batch.Attributes & ~BatchHeader.CodecMask) | (int)codec;
        if (newHorizonMs is not null)
        {
            attributes |= BatchHeader.DeleteHorizonBit;
        }

        BinaryPrimitives.WriteInt32BigEndian(result[BatchHeader.BatchLengthAt..], result.Length - BatchHeader.LengthPrefixBytes);
        BinaryPrimitives.WriteUInt16BigEndian(result[BatchHeader.AttributesAt..], (ushort)attributes);
        BinaryPrimitives.WriteInt64BigEndian(result[BatchHeader.BaseTimestampAt..], baseMs);
        if (batch.TimestampType == TimestampType.CreateTime)
        {
            BinaryPrimitives.WriteInt64BigEndian(result[BatchHeader.MaxTimestampAt..], maxTimestampMs);
        }

        BinaryPrimitives.WriteInt32BigEndian(result[BatchHeader.RecordsCountAt..], _kept.Count);
        BatchHeader.StampCrc(result);
    }

    private static int CopyOf(ReadOnlySpan<byte> record, Span<byte> destination)
    {
        record.CopyTo(destination);
        return record.Length;
    }

    /// <summary>Writes the record with its timestamp relative to this base, and with the offset delta that readers gave it.</summary>
    private static int WriteRebased(ReadOnlySpan<byte> records, KeptRecord record, long baseMs, Span<byte> destination)
    {
        long deltaMs = unchecked(record.TimestampMs - baseMs);
        ReadOnlySpan<byte> body = records[record.BodyAt..record.End];
        int at = Varint.Write(destination, 1 + Varint.SizeOf(deltaMs) + Varint.SizeOf(record.OffsetDelta) + body.Length);
        destination[at++] = 0;
        at += Varint.Write(destination[at..], deltaMs);
        at += Varint.Write(destination[at..], record.OffsetDelta);
        body.CopyTo(destination[at..]);
        return at + body.Length;
    }

    /// <summary>Compresses the records of the result unless there is no codec, or they grow, or shrink more than readers accept.</summary>
    private bool TryCompress(CompressionCodec codecId)
    {
        if (RecordCodecs.Find(codecId) is not { } codec)
        {
            return false;
        }

        ReadOnlySpan<byte> records = _result.Written.Span[BatchHeader.Bytes..];
        _compressed.Reserve(BatchHeader.Bytes);
        _compressed.Advance(BatchHeader.Bytes);
        codec.Compress(records, level: null, _compressed);
        bool isSmaller = _compressed.Length < _result.Length
            && records.Length <= InflationBounds.Of(_compressed.Length - BatchHeader.Bytes);
        if (isSmaller)
        {
            (_result, _compressed) = (_compressed, _result);
        }

        _compressed.Dispose();
        return isSmaller;
    }
}
