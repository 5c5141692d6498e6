using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// The topic that holds the state of transactional ids. A transactional producer id encodes its partition of this topic, so a batch alone
/// identifies its coordinator (rule T1 in docs/internals/transactions.md).
/// </summary>
public static class TransactionsTopic
{
    /// <summary>The same name as in Kafka.</summary>
    internal const string Name = "__transaction_state";

    /// <summary>A producer id has 13 bits for the partition.</summary>
    internal const int PartitionsMax = 1 << 13;

    private const int RandomBits = 48;

    internal static CoordinatorKind Kind { get; } = new("transaction", Name);

    public static CoordinatorTopicPlan Plan(TransactionSettings settings, GroupSettings groups) =>
        new(Kind, settings.Partitions, groups.OffsetsSegmentBytes, new TransactionsTopicRequest());

    internal static ProducerId ProducerIdOf(int partition, long random) =>
        new((1L << 61) | ((long)partition << RandomBits) | (random >>> (64 - RandomBits)));

    internal static int PartitionOf(ProducerId producer) => (int)(producer.Value >> RandomBits) % PartitionsMax;
}
