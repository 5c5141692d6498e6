using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>Reads the committed records that a store has now, straight from its objects.</summary>
internal sealed class StoredRecords(SimObjectStore? store)
{
    private IEnumerable<KeyValuePair<string, byte[]>> Objects => store?.Objects ?? [];

    /// <summary>The records of all partitions and histories. A backup with only parts is no copy, since nothing loads it (A18).</summary>
    public HashSet<RecordId> All() =>
    [
        .. Objects.Select(stored => stored.Key)
            .GroupBy(PrefixOf)
            .Where(keys => keys.Any(key => ObjectName.Parse(key.AsSpan(keys.Key.Length)) is { IsPart: false }))
            .SelectMany(keys => keys.SelectMany(RecordsOf)),
    ];

    /// <summary>The records of a partition's archive, in no order. Records before its start may be among them.</summary>
    public IEnumerable<RecordId> Archived(PartitionId partition) => ArchivedKeys(partition).SelectMany(RecordsOf).Distinct();

    /// <summary>The start of a partition's archive, which its greatest marker names.</summary>
    public Offset StartOf(PartitionId partition) =>
        ArchivedKeys(partition).Max(key => ArchiveKeys.StartOf(key.AsSpan(PrefixOf(key).Length))) ?? Offset.Zero;

    /// <summary>The newest record of each key in a partition's newest complete backup, with the parts that follow it (A21).</summary>
    public IEnumerable<RecordId> BackedUp(PartitionId partition)
    {
        ObjectChain? newest = Objects
            .Where(stored => stored.Key.Split('/') is [_, var topic, "backup", var index, _, _] && Names(partition, topic, index))
            .GroupBy(stored => PrefixOf(stored.Key), stored => new StoredObject(stored.Key, stored.Value.Length))
            .Select(backup => Backup.Of(partition, 1, backup.Key, [.. backup]))
            .Where(backup => backup.Complete is not null)
            .Select(backup => backup.Chain.UpTo(backup.Chain.FirstMissing(backup.Chain.Start)))
            .LastOrDefault();
        return (newest?.Ranges ?? [])
            .SelectMany(range => RecordsOf(range.Object.Key).Where(record => record.Offset >= range.From))
            .GroupBy(record => record.Key, (_, records) => records.MaxBy(record => record.Offset.Value));
    }

    private static string PrefixOf(string key) => key[..(key.LastIndexOf('/') + 1)];

    private static bool Names(PartitionId partition, string topic, string index) =>
        topic == $"{partition.Topic}" && index == $"{partition.Index}";

    private IEnumerable<string> ArchivedKeys(PartitionId partition) => Objects
        .Select(stored => stored.Key)
        .Where(key => key.Split('/') is [_, var topic, ['l', ..], var index, _] && Names(partition, topic, index));

    private IEnumerable<RecordId> RecordsOf(string key)
    {
        string[] parts = key.Split('/');
        if (ObjectName.Parse(parts[^1]) is not { } name)
        {
            return [];
        }

        byte[] content = store!.Objects[key];
        var partition = new PartitionId(new TopicId(Guid.ParseExact(parts[1], "N")), int.Parse(parts[3]));
        var layout = ObjectLayout.Read(new ArchiveObject(partition, key, name, content.Length), content);
        return RecordId.BatchesOf(content.AsMemory(0, (int)layout.PositionOf(layout.Blocks)))
            .Where(batch => !layout.Aborted.Include(new RecordBatch(batch.Span)))
            .SelectMany(RecordId.AllOf);
    }
}
