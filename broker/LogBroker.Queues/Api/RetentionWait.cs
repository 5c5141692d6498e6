using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>A queue's oldest unfinished record in a partition, which retention keeps beyond the topic's time limit.</summary>
/// <param name="Queue">The queue.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The record. All later ones stay too.</param>
/// <param name="AgeMs">The time since its append.</param>
/// <param name="IsScheduled">True if it is not due yet, and no other record has been ready for longer than the time limit.</param>
public sealed record RetentionWait(string Queue, TopicPartition Partition, long Offset, long AgeMs, bool IsScheduled);
