using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>Applies metadata records to a <see cref="MetadataState"/>. Returns an error if one is unreadable.</summary>
internal static class MetadataReplay
{
    /// <summary>Applies a log's records up to a limit, advancing <paramref name="from"/>.</summary>
    public static BrokerError? Apply(
        MetadataState state, PartitionLog log, ref Offset from, Offset limit, IReadOnlyList<ClusterFeature> features) =>
        LogReplayer.Run(log, ref from, limit, (batches, first, _) => Apply(state, batches, first, features));

    /// <summary>Applies the records in these batches, starting at an offset.</summary>
    public static BrokerError? Apply(MetadataState state, ReadOnlyMemory<byte> batches, Offset from, IReadOnlyList<ClusterFeature> features)
    {
        return LogReplayer.EachRecord(batches, from, record => record.Value is { } value ? ApplyOne(record, value.Span) : null);

        BrokerError? ApplyOne(in LogRecord record, ReadOnlySpan<byte> value)
        {
            Result<MetadataRecord> read = MetadataRecord.Read(value, features);
            if (!read.IsOk)
            {
                return read.Error with { Message = $"{MetadataPartition.TopicName} offset {record.Offset}: {read.Error.Message}" };
            }

            state.Apply(read.Value, record.Offset.Value, record.TimestampMs);
            return null;
        }
    }
}
