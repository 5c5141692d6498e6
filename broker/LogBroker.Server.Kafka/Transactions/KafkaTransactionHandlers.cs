using LogBroker.Cluster;

namespace LogBroker.Server.Kafka;

/// <summary>The APIs about producer ids and transactions.</summary>
internal static class KafkaTransactionHandlers
{
    /// <summary>One handler for each API.</summary>
    public static IReadOnlyList<IKafkaHandler> Of(IBroker broker) =>
    [
        new InitProducerIdHandler(broker),
        new AddPartitionsToTxnHandler(broker),
        new AddOffsetsToTxnHandler(broker),
        new TxnOffsetCommitHandler(broker),
        new EndTxnHandler(broker),
        new WriteTxnMarkersHandler(broker),
        new DescribeProducersHandler(broker),
        new DescribeTransactionsHandler(broker),
        new ListTransactionsHandler(broker),
    ];
}
