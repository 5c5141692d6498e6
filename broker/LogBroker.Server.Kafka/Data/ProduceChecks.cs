using System.Buffers;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>Validates a Produce request before the broker sees its batches, and lists the invalid records of a rejected batch.</summary>
internal static class ProduceChecks
{
    private const short FirstVersionWithZstd = 7;

    /// <summary>Bounds the size of a response. For later records, clients show the message of the batch.</summary>
    private const int RecordReasonsMax = 100;

    /// <summary>The error that rejects the whole request, or null.</summary>
    public static BrokerError? Validate(ProduceRequest request) => request.Acks is -1 or 0 or 1
        ? null
        : new BrokerError(ErrorCode.InvalidRequiredAcks, $"acks {request.Acks} is none of -1 (all), 0 and 1");

    /// <summary>The error that rejects one batch, or null.</summary>
    public static BrokerError? Validate(in KafkaRecords records, short version)
    {
        if (records.Length > Limits.BatchBytesMax)
        {
            return new BrokerError(
                ErrorCode.RecordTooLarge, $"a batch of {records.Length} bytes exceeds the limit for all topics, {Limits.BatchBytesMax}");
        }

        bool isZstd = (AttributesOf(records) & BatchHeader.CodecMask) == (int)CompressionCodec.Zstd;
        return isZstd && version < FirstVersionWithZstd
            ? new BrokerError(
                ErrorCode.UnsupportedCompression, $"zstd needs Produce in version {FirstVersionWithZstd}, and this is version {version}")
            : null;
    }

    /// <summary>The invalid records, if the broker identified them. Clients resend the others.</summary>
    public static ProduceResponse.BatchIndexAndErrorMessage[] RecordErrorsOf(BrokerError error)
    {
        if (!RefusedRecords.TryRead(error.Metadata, int.MaxValue, out IReadOnlyList<(int First, int Last)>? ranges))
        {
            return [];
        }

        List<ProduceResponse.BatchIndexAndErrorMessage> errors = [];
        string? reason = null;
        foreach (int index in ranges.SelectMany(r => Enumerable.Range(r.First, r.Last - r.First + 1)))
        {
            reason = errors.Count < RecordReasonsMax ? RefusedRecords.ReasonFrom(error.Metadata, index) ?? reason : null;
            errors.Add(new ProduceResponse.BatchIndexAndErrorMessage { BatchIndex = index, BatchIndexErrorMessage = reason });
        }

        return [.. errors];
    }

    public static bool HasTransactionalBatch(ProduceRequest request)
    {
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
        {
            foreach (ProduceRequest.PartitionProduceData partition in topic.PartitionData)
            {
                if ((AttributesOf(partition.Records) & BatchHeader.TransactionalBit) != 0)
                {
                    return true;
                }
            }
        }

        return false;
    }

    private static int AttributesOf(in KafkaRecords records)
    {
        if (records.Length < BatchHeader.Bytes)
        {
            return 0;
        }

        Span<byte> header = stackalloc byte[BatchHeader.Bytes];
        records.Bytes.Slice(0, BatchHeader.Bytes).CopyTo(header);
        var batch = new RecordBatch(header);
        return batch.Magic == BatchHeader.Magic ? batch.Attributes : 0;
    }
}
