using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>Applies metadata records to a <see cref="MetadataState"/>. Returns an error if one is unreadable.</summary>
internal static class MetadataReplay
{
    private const int ReadBytesMax = 1024 * 1024;

    /// <summary>Applies a log's records up to a limit, advancing <paramref name="from"/>.</summary>
    public static BrokerError? Apply(
        MetadataState state, PartitionLog log, ref Offset from, Offset limit, IReadOnlyList<ClusterFeature> features)
    {
        while (from < limit)
        {
            Result<LogSlice> read = log.Read(from, limit, ReadBytesMax);
            if (!read.IsOk)
            {
                return read.Error;
            }

            using LogSlice slice = read.Value;
            var bytes = new byte[slice.Length];
            slice.CopyTo(0, bytes);
            if (Apply(state, bytes, from, features) is { } error)
            {
                return error;
            }

            from = slice.NextOffset;
        }

        return null;
    }

    /// <summary>Applies the records in these batches, starting at an offset.</summary>
    public static BrokerError? Apply(MetadataState state, ReadOnlyMemory<byte> batches, Offset from, IReadOnlyList<ClusterFeature> features)
    {
        while (!batches.IsEmpty)
        {
            BrokerError? error = RecordReader.TryOpen(batches, Limits.BatchBytesMax, out RecordReader reader);
            while (error is null && reader.MoveNext())
            {
                if (reader.Current.Offset < from || reader.Current.Value is not { } value)
                {
                    continue;
                }

                Result<MetadataRecord> record = MetadataRecord.Read(value.Span, features);
                if (!record.IsOk)
                {
                    string place = $"{MetadataLog.TopicName} offset {reader.Current.Offset}";
                    return record.Error with { Message = $"{place}: {record.Error.Message}" };
                }

                state.Apply(record.Value, reader.Current.Offset.Value, reader.Current.TimestampMs);
            }

            if ((error ?? reader.Error) is { } damage)
            {
                return damage;
            }

            batches = batches[reader.TotalBytes..];
        }

        return null;
    }
}
