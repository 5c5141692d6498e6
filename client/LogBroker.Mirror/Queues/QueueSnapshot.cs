using LogBroker.Client;
using LogBroker.Mirror.Groups;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Queues;

/// <summary>
/// What the target needs to continue a queue of the source. Until the promotion it is stored as the offsets of a group, with the settings
/// as the metadata of each topic's partition 0. A real queue would let workers in, and each of its resets would stay in the metadata log.
/// </summary>
/// <param name="Name">The queue's name.</param>
/// <param name="Settings">The settings that it stores itself.</param>
/// <param name="Starts">By partition, an offset before which all records are finished.</param>
internal sealed record QueueSnapshot(
    string Name, IReadOnlyDictionary<string, string> Settings, IReadOnlyDictionary<TopicPartition, long> Starts)
{
    /// <summary>By partition, the parts of its whole state. Only a planned promotion from a LogBroker has them.</summary>
    public IReadOnlyDictionary<TopicPartition, IReadOnlyList<byte[]>> States { get; init; } =
        new Dictionary<TopicPartition, IReadOnlyList<byte[]>>();

    public string Group => ProgressGroup.Of(Name);

    public string[] Topics => [.. Starts.Keys.Select(p => p.Topic).Distinct().Order(StringComparer.Ordinal)];

    public static MirrorNote Note(string queue, string text, bool isError = false) => new("queue " + ShownValue.Of(queue), text, isError);

    /// <summary>Explains why the source has not returned a queue, or returns null.</summary>
    public static MirrorNote? FailureOf(SourceQueue queue) => queue.Error switch
    {
        Kafka.KafkaError.None => null,
        Kafka.KafkaError.GroupAuthorizationFailed =>
            Note(queue.Name, "the source's user lacks the permission Describe or DescribeConfigs on the group of that name", isError: true),
        var error => Note(queue.Name, $"the source does not return its settings and progress ({error})", isError: true),
    };

    /// <summary>Lists the selected queues of which the target has stored a snapshot.</summary>
    public static async Task<string[]> ListAsync(LogBrokerClient target, MirrorOptions options, CancellationToken ct)
    {
        IReadOnlyList<GroupSummary> groups = await target.Groups.ListAsync(ct);
        return [.. groups.Select(group => ProgressGroup.QueueOf(group.Group)).OfType<string>().Where(options.IncludesGroup)];
    }

    /// <summary>Reads a stored snapshot, with the partitions of some topics.</summary>
    public static async Task<QueueSnapshot> ReadAsync(LogBrokerClient target, string queue, string[] topics, CancellationToken ct)
    {
        IReadOnlyList<GroupOffset> all = await target.Groups.GetCommittedAsync(ProgressGroup.Of(queue), ct);
        GroupOffset[] stored = [.. all.Where(o => topics.Contains(o.Topic))];
        string lines = stored.Where(o => o.Partition == 0).MaxBy(o => o.CommittedAt)?.Metadata ?? "";
        Dictionary<string, string> settings = lines.Split('\n').Select(line => line.Split('=', 2))
            .Where(parts => parts.Length == 2).DistinctBy(parts => parts[0]).ToDictionary(parts => parts[0], parts => parts[1]);
        return new QueueSnapshot(queue, settings, stored.ToDictionary(o => new TopicPartition(o.Topic, o.Partition), o => o.Offset));
    }

    public IEnumerable<MirroredOffset> ToOffsets()
    {
        string lines = string.Join('\n', Settings.Select(s => $"{s.Key}={s.Value}").Order(StringComparer.Ordinal));
        return Starts.Select(start => new MirroredOffset(start.Key, start.Value, start.Key.Partition == 0 ? lines : ""));
    }
}
