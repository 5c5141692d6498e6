using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Rejects records that are invalid for any topic, before they are put into a batch.</summary>
internal static class RecordChecks
{
    /// <exception cref="ArgumentException">The record is invalid.</exception>
    public static void Check(in ProducerRecord record)
    {
        if (record.Headers is { } headers)
        {
            CheckHeaders(headers);
        }

        if (record.ExpectedOffset < 0 || record.ExpectedKeyVersion < -1 || (record.ExpectedKeyVersion is not null && record.Key is null))
        {
            throw new ArgumentException(
                $"ExpectedOffset {record.ExpectedOffset} must be at least 0, ExpectedKeyVersion {record.ExpectedKeyVersion} at least -1 "
                    + "and in a record with a key",
                nameof(record));
        }
    }

    /// <summary>The failure of a record that exceeds its topic's size limit.</summary>
    public static LogBrokerException TooLarge(
        ProducerOptions options, PartitionQueue partition, in ProducerRecord record, long bytes, int bytesMax)
    {
        string message = $"record has {bytes} bytes with its batch header > {bytesMax}, max.message.bytes of topic {partition.Topic}";
        if (OversizedRecords.NeedsLz4(options, record, bytesMax))
        {
            message += "; it fits with lz4, so choose that codec or set ProducerOptions.CompressOversizedRecords (readers refuse a batch "
                + $"above {InflationBounds.BytesAlways} bytes that has shrunk more than {InflationBounds.RatioMax}-fold)";
        }

        return new LogBrokerException(ErrorCode.RecordTooLarge, message) { Topic = partition.Topic, Partition = partition.Partition };
    }

    private static void CheckHeaders(IReadOnlyList<RecordHeader> headers)
    {
        if (headers.Count > Limits.HeadersPerRecordMax)
        {
            throw new ArgumentException(
                $"Headers has {headers.Count} entries, at most {Limits.HeadersPerRecordMax} are allowed", nameof(headers));
        }

        for (int i = 0; i < headers.Count; i++)
        {
            if (headers[i].Key is null)
            {
                throw new ArgumentException($"Headers[{i}] has no key", nameof(headers));
            }
        }
    }
}
