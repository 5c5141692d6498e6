using LogBroker.Client;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Topics;

/// <summary>A selected topic of the source, and the target's topic of the same name if there is one.</summary>
internal sealed record TopicPair(string SourceClusterId, SourceTopic Source, TopicDescription? Target)
{
    public string Name => Source.Name;

    /// <summary>The target's <c>mirror.source</c>, or null if it is not a mirror topic.</summary>
    public string? SourceId => Target?.Mirror?.Source;

    /// <summary>Why the target's topic mirrors something else, or null.</summary>
    public string? Mismatch => SourceId is null ? null : MirrorSourceId.FindMismatch(SourceId, SourceClusterId, Source.Id);

    /// <summary>True if the target's topic mirrors this topic of the source.</summary>
    public bool IsMirrored => SourceId is not null && Mismatch is null;

    public bool IsCompacted => Setting("cleanup.policy").Contains("compact", StringComparison.Ordinal);

    public IEnumerable<TopicPartition> Partitions => Source.Partitions.Select(p => new TopicPartition(Name, p.Index));

    /// <summary>Describes different partition counts; null if they are equal.</summary>
    public string? PartitionMismatch => Target?.Partitions.Count is { } count && count != Source.Partitions.Count
        ? $"the partition count is {Source.Partitions.Count} in the source, but {count} in the target"
        : null;

    /// <summary>Returns a setting of the target's topic, or an empty string.</summary>
    public string Setting(string key) => Target?.Config.FirstOrDefault(c => c.Key == key)?.Value ?? "";

    public MirrorNote Note(string text, bool isError = false) => new("topic " + Name, text, isError);
}
