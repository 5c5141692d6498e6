using System.Buffers;
using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Kafka.Compare;

/// <summary>Formats the batches of a fetch response: the header fields and a checksum of the records.</summary>
internal static class BatchText
{
    /// <param name="records">The records of a fetch response.</param>
    /// <param name="format">Formats a header field so that it is the same in every run.</param>
    public static IEnumerable<string> Of(KafkaRecords records, Func<string, object, string> format)
    {
        byte[] bytes = records.Bytes.ToArray();
        if (bytes.Length == 0)
        {
            return ["no bytes"];
        }

        var batches = new List<string>();
        for (int at = 0; at < bytes.Length;)
        {
            ReadOnlySpan<byte> rest = bytes.AsSpan(at);
            if (rest.Length < BatchHeader.Bytes || BatchHeader.ReadTotalBytes(rest) > rest.Length)
            {
                batches.Add("the beginning of a batch");
                break;
            }

            int length = (int)BatchHeader.ReadTotalBytes(rest);
            batches.Add(One(rest[..length], format));
            at += length;
        }

        return batches;
    }

    private static string One(ReadOnlySpan<byte> batch, Func<string, object, string> format)
    {
        long first = BinaryPrimitives.ReadInt64BigEndian(batch);
        int attributes = BinaryPrimitives.ReadUInt16BigEndian(batch[BatchHeader.AttributesAt..]);
        uint crc = BinaryPrimitives.ReadUInt32BigEndian(batch[BatchHeader.CrcAt..]);
        long producer = BinaryPrimitives.ReadInt64BigEndian(batch[BatchHeader.ProducerIdAt..]);
        string text = $"{first} to {first + BinaryPrimitives.ReadInt32BigEndian(batch[BatchHeader.LastOffsetDeltaAt..])}, "
            + $"{BinaryPrimitives.ReadInt32BigEndian(batch[BatchHeader.RecordsCountAt..])} records "
            + $"{Crc32C.Compute(batch[BatchHeader.Bytes..]):x8}, "
            + $"attributes {attributes}, "
            + $"{format("", BinaryPrimitives.ReadInt64BigEndian(batch[BatchHeader.BaseTimestampAt..]))} to "
            + format("", BinaryPrimitives.ReadInt64BigEndian(batch[BatchHeader.MaxTimestampAt..]));
        if (producer >= 0)
        {
            text += $", {format("ProducerId", producer)} epoch {BinaryPrimitives.ReadInt16BigEndian(batch[BatchHeader.ProducerEpochAt..])} "
                + $"from {BinaryPrimitives.ReadInt32BigEndian(batch[BatchHeader.BaseSequenceAt..])}";
        }

        return crc == Crc32C.Compute(batch[BatchHeader.CrcCoverageAt..]) ? text : text + ", its checksum is wrong";
    }
}
