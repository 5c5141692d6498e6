using LogBroker.Kafka;

namespace LogBroker.Mirror.Source;

/// <summary>A group of the source.</summary>
/// <param name="Id">The group id.</param>
/// <param name="ProtocolType">"consumer", "connect", "share" and so on; empty for a group that only commits offsets.</param>
/// <param name="State">"Stable", "Empty" and so on; an empty string from Kafka before 2.6.</param>
/// <param name="Filter">Its filter, or ""; null from a source that reports none.</param>
internal sealed record SourceGroup(string Id, string ProtocolType, string State, string? Filter = null);

/// <summary>A group's committed offsets, or none and an error.</summary>
internal sealed record SourceGroupOffsets(string Group, IReadOnlyList<SourceCommittedOffset> Offsets, KafkaError Error = KafkaError.None);

/// <summary>A committed offset. Its leader epoch is left out, because it means nothing in another cluster.</summary>
internal readonly record struct SourceCommittedOffset(SourcePartition Partition, long Offset, string Metadata);
