using Confluent.Kafka;
using LogBroker.Client;
using KafkaReader = Confluent.Kafka.IConsumer<Confluent.Kafka.Ignore, byte[]>;

namespace LogBroker.Chaos;

/// <summary>A record as a reader got it. Its value begins with its id.</summary>
internal readonly record struct ArchivedRecord(int Partition, long Offset, long TimestampMs, long Id);

/// <summary>Reads the archived topic from offset 0, and by time, with the SDK and with Confluent.Kafka.</summary>
internal sealed class ArchiveReads(ChaosCluster cluster, LogBrokerClient client)
{
    public const string Topic = "events";
    public const int Partitions = 3;

    private const int TimesPerPartition = 8;

    /// <summary>Returns all records by partition and offset, if both clients get the same.</summary>
    public async Task<ArchivedRecord[]> ReadAllAsync(ReadIsolation isolation)
    {
        Task<List<ArchivedRecord>> kafka = Task.Factory.StartNew(() => ReadWithKafka(isolation), TaskCreationOptions.LongRunning);
        List<ArchivedRecord> sdk = await client
            .ReadAsync(Topic, Position.At(0), Position.End, options: new ReadOptions { Isolation = isolation })
            .Select(r => new ArchivedRecord(r.Partition, r.Offset, r.TimestampMs, BitConverter.ToInt64(r.Value!.Value.Span))).ToListAsync();
        ArchivedRecord[] records = [.. sdk.OrderBy(r => r.Partition)];
        RequireSame(records, [.. (await kafka).OrderBy(r => r.Partition)], $"Confluent.Kafka's {isolation} records differ from the SDK's");
        return records;
    }

    /// <summary>Looks up the times of some records, and returns how many.</summary>
    public async Task<int> CheckTimesAsync(ArchivedRecord[] all)
    {
        using KafkaReader consumer = KafkaConsumer("times", ReadIsolation.Committed);
        foreach (ArchivedRecord[] records in all.GroupBy(r => r.Partition).Select(partition => partition.ToArray()))
        {
            int partition = records[0].Partition;
            for (int i = 0; i < TimesPerPartition; i++)
            {
                long time = records[records.Length / TimesPerPartition * i].TimestampMs;
                long expected = records.First(r => r.TimestampMs >= time).Offset;
                ListedOffset sdk = (await client.ListOffsetsAsync(Topic, Position.AtTimestampMs(time), [partition]))[0];
                var wanted = new TopicPartitionTimestamp(Topic, partition, new Timestamp(time, TimestampType.CreateTime));
                long kafka = consumer.OffsetsForTimes([wanted], ArchiveProgram.Deadline)[0].Offset.Value;
                ArchiveProgram.Require(
                    sdk.Offset == kafka && (kafka == expected || (kafka < expected && IsMarkerAtOrAfter(time, sdk, records))),
                    $"time {time} is at offset {expected} of partition {partition}, but the SDK got {sdk} and Confluent.Kafka {kafka}");
            }
        }

        return Partitions * TimesPerPartition;
    }

    public static void RequireSame(ArchivedRecord[] expected, ArchivedRecord[] found, string what)
    {
        int same = expected.AsSpan().CommonPrefixLength(found);
        ArchiveProgram.Require(
            same == expected.Length && same == found.Length,
            $"{what}: {found.Length} instead of {expected.Length}, "
                + $"first {found.ElementAtOrDefault(same)} for {expected.ElementAtOrDefault(same)}");
    }

    /// <summary>A consumer that fails instead of jumping when an offset is out of range.</summary>
    public KafkaReader KafkaConsumer(string group, ReadIsolation isolation) => new ConsumerBuilder<Ignore, byte[]>(
        new ConsumerConfig
        {
            BootstrapServers = cluster.KafkaServers,
            GroupId = group,
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            CheckCrcs = true,
            AutoOffsetReset = Confluent.Kafka.AutoOffsetReset.Error,
            IsolationLevel = isolation == ReadIsolation.Committed ? IsolationLevel.ReadCommitted : IsolationLevel.ReadUncommitted,
        }).SetLogHandler((_, _) => { }).Build();

    /// <summary>Consumes until every partition has reached its end.</summary>
    public static List<ArchivedRecord> ConsumeToEnd(KafkaReader consumer)
    {
        var records = new List<ArchivedRecord>();
        for (var ended = new HashSet<int>(); ended.Count < Partitions;)
        {
            ConsumeResult<Ignore, byte[]> next = consumer.Consume(ArchiveProgram.Deadline)
                ?? throw new TimeoutException($"Confluent.Kafka got nothing more after {records.Count} records");
            if (next.IsPartitionEOF)
            {
                ended.Add(next.Partition.Value);
            }
            else
            {
                long id = BitConverter.ToInt64(next.Message.Value);
                records.Add(new(next.Partition.Value, next.Offset.Value, next.Message.Timestamp.UnixTimestampMs, id));
            }
        }

        return records;
    }

    /// <summary>
    /// A lookup finds transaction markers too, as in Kafka (the scenario markers-by-time). They have the broker's time, so older records
    /// can follow them. Readers see a marker only as an offset without a record.
    /// </summary>
    private static bool IsMarkerAtOrAfter(long timeMs, ListedOffset found, ArchivedRecord[] records) =>
        found.Timestamp?.ToUnixTimeMilliseconds() >= timeMs && records.All(r => r.Offset != found.Offset);

    private List<ArchivedRecord> ReadWithKafka(ReadIsolation isolation)
    {
        using KafkaReader consumer = KafkaConsumer("reader", isolation);
        consumer.Assign(Enumerable.Range(0, Partitions).Select(partition => new TopicPartitionOffset(Topic, partition, 0)));
        return ConsumeToEnd(consumer);
    }
}
