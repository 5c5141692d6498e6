using System.Buffers;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Builds minimal Kafka requests for records.</summary>
internal static class Requests
{
    public static ProduceRequest Produce(string topic, byte[]? batch, short acks = -1, string? transactionalId = null) => new()
    {
        Acks = acks,
        TimeoutMs = 30_000,
        TransactionalId = transactionalId,
        TopicData = [new ProduceRequest.TopicProduceData { Name = topic, PartitionData = [BatchOf(0, batch)] }],
    };

    public static ProduceRequest.PartitionProduceData BatchOf(int partition, byte[]? batch) => new()
    {
        Index = partition,
        Records = batch is null ? KafkaRecords.Null : new KafkaRecords(new ReadOnlySequence<byte>(batch)),
    };

    public static FetchRequest Fetch(string topic, params FetchRequest.FetchPartition[] partitions) => new()
    {
        MaxWaitMs = 0,
        MinBytes = 1,
        Topics = [new FetchRequest.FetchTopic { Topic = topic, Partitions = partitions }],
    };

    public static FetchRequest.FetchPartition From(long offset, int partition = 0, int epoch = -1, int bytesMax = 1 << 20) => new()
    {
        Partition = partition,
        FetchOffset = offset,
        CurrentLeaderEpoch = epoch,
        PartitionMaxBytes = bytesMax,
    };

    /// <summary>The offsets of the records in a response.</summary>
    public static List<long> OffsetsIn(in KafkaRecords records)
    {
        var offsets = new List<long>();
        ReadOnlyMemory<byte> rest = records.Bytes.ToArray();
        while (!rest.IsEmpty)
        {
            Assert.Null(RecordReader.TryOpen(rest, Limits.BatchBytesMax, out RecordReader reader));
            while (reader.MoveNext())
            {
                offsets.Add(reader.Current.Offset.Value);
            }

            rest = rest[reader.TotalBytes..];
        }

        return offsets;
    }
}
