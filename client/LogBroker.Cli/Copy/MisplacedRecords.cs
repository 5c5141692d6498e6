using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>
/// The records of a compacted source that lie outside their key's partition. They are from before it got more partitions, so
/// <c>--repartition</c> copies them in a first pass, or an old value could overwrite a newer one. One thread adds; the rest is thread-safe.
/// </summary>
internal sealed class MisplacedRecords(TopicDescription source, IPartitioner partitioner)
{
    public const string ConfigKey = "table.keys.misplaced";

    private const int SampleRecords = 1_000;

    /// <summary>For each partition, the offset after the last record of the first pass.</summary>
    private readonly long[] _ends = new long[source.Partitions.Count];

    public static bool IsMarked(TopicDescription topic) => topic.Config.Any(entry => entry is { Key: ConfigKey, Value: "true" });

    /// <summary>True also if the caller may not see the topic's configuration.</summary>
    public static bool MayBeCompacted(TopicDescription topic) =>
        topic.Config.FirstOrDefault(entry => entry.Key == "cleanup.policy")?.Value.Contains("compact", StringComparison.Ordinal) != false;

    /// <summary>Checks the partitioner against the last partition, which was written only with the present partition count.</summary>
    /// <exception cref="CliException">The source's writers use another one.</exception>
    public async Task CheckPartitionerAsync(LogBrokerClient client, CancellationToken ct)
    {
        int last = _ends.Length - 1;
        IAsyncEnumerable<ReadEvent> events = client.ReadEventsAsync([source.Name], Position.Start, Position.End, [last], null, ct);
        if (await events.Take(SampleRecords).AnyAsync(read => read.Kind == ReadEventKind.Record && IsMisplaced(read.Record), ct))
        {
            throw CliException.Usage(
                $"{source.Name}/{last} has keys that murmur2 does not put there, so old records cannot be told from new ones",
                "name the writers' partitioner with --partitioner: crc32 for librdkafka, fnv1a for sarama");
        }
    }

    /// <summary>True if the first pass must copy the record.</summary>
    public bool TryAdd(in ConsumedRecord record)
    {
        if (!IsMisplaced(record))
        {
            return false;
        }

        Volatile.Write(ref _ends[record.Partition], record.Offset + 1);
        return true;
    }

    /// <summary>True if the first pass has copied the record.</summary>
    public bool Contains(in ConsumedRecord record) => record.Offset < Volatile.Read(ref _ends[record.Partition]) && IsMisplaced(record);

    /// <summary>True if a run that resumes at these offsets would copy one of the records again, after newer ones.</summary>
    public bool HasAnyFrom((int Partition, long Offset)[] offsets) => offsets.Any(p => p.Offset < Volatile.Read(ref _ends[p.Partition]));

    private bool IsMisplaced(in ConsumedRecord record) =>
        record.Key is { } key && partitioner.Choose(key.Span, _ends.Length) != record.Partition;
}
