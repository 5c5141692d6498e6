using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Archive;

/// <summary>The prefixes of a cluster's objects, as docs/internals/archive.md lists them. Each ends with '/'. Pure.</summary>
public readonly record struct ArchiveKeys(ClusterId Cluster)
{
    /// <summary>Holds a folder for each cluster, with the object that identifies its store (A8).</summary>
    public const string Clusters = "clusters/";

    /// <summary>The name of the object that says why a backup is of another history (A7).</summary>
    public const string OtherHistoryName = "other-history";

    private const string StartName = "start-";

    public string StoreIds => $"{Clusters}{Cluster}/";

    /// <summary>A key, not a prefix.</summary>
    public string TopicDefaults => $"{StoreIds}topic-defaults";

    public string Root => $"{Cluster}/";

    public static ArchiveKeys Of(Google.Protobuf.ByteString cluster) => new(new ClusterId(cluster.ToIdOrEmpty()));

    /// <summary>The key of the object that marks an offset as the start.</summary>
    internal static string Start(string prefix, Offset start) => prefix + StartName + Digits(start.Value);

    /// <summary>Sorts after the objects that begin before an offset, and before all others and the start markers.</summary>
    internal static string Before(string prefix, Offset first) => prefix + Digits(first.Value);

    /// <summary>The offset that a name marks as the start, or null for another name.</summary>
    internal static Offset? StartOf(ReadOnlySpan<char> name) =>
        name.StartsWith(StartName) && NumberOf(name[StartName.Length..]) is { } offset ? new Offset(offset) : null;

    internal static long? NumberOf(ReadOnlySpan<char> digits) =>
        long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;

    internal static string Digits(long number) => number.ToString("D20", CultureInfo.InvariantCulture);

    internal string Topic(TopicId topic) => $"{Root}{topic}/";

    internal string Generation(TopicId topic, long generation) => $"{Topic(topic)}log-{generation}/";

    internal string Removed(ArchiveRemoval removal) => removal.Generation switch
    {
        null => Topic(removal.Topic),
        ArchiveRemoval.Backups => Backups(removal.Topic),
        long generation => Generation(removal.Topic, generation),
    };

    internal string Partition(PartitionId partition, long generation) => $"{Generation(partition.Topic, generation)}{partition.Index}/";

    internal string Backups(TopicId topic) => $"{Topic(topic)}backup/";

    public string Backups(PartitionId partition) => $"{Backups(partition.Topic)}{partition.Index}/";

    internal string Backup(PartitionId partition, long backup) => $"{Backups(partition)}{Digits(backup)}/";
}
