using LogBroker.Kafka;

namespace LogBroker.Mirror.Source;

/// <summary>The brokers and topics of the source.</summary>
internal sealed record SourceMetadata(string ClusterId, IReadOnlyList<SourceBroker> Brokers, IReadOnlyList<SourceTopic> Topics);

/// <summary>A broker and its advertised address.</summary>
internal sealed record SourceBroker(int Id, string Host, int Port);

/// <summary>A topic, with its partitions in order. Its id is empty if the source has no topic ids (Kafka before 2.8).</summary>
internal sealed record SourceTopic(
    string Name, Guid Id, bool IsInternal, IReadOnlyList<SourcePartitionState> Partitions, KafkaError Error = KafkaError.None);

/// <summary>A partition's leader (-1 if it has none), leader epoch (-1 if unknown) and number of replicas.</summary>
internal readonly record struct SourcePartitionState(int Index, int Leader, int LeaderEpoch, int ReplicaCount);

/// <summary>Names a partition of the source.</summary>
internal readonly record struct SourcePartition(string Topic, int Index)
{
    public override string ToString() => $"{Topic}-{Index}";
}

/// <summary>The offsets of a partition that can be listed.</summary>
internal enum SourceOffsetKind
{
    LogStart,
    LastStable,
    HighWatermark,

    /// <summary>The first record that has a timestamp; -1 if there is none.</summary>
    FirstRecord,
}

/// <summary>A listed offset, or -1 and an error.</summary>
internal readonly record struct SourceOffset(long Offset, KafkaError Error = KafkaError.None);
