using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>Error codes and conversions shared by the transaction handlers.</summary>
internal static class TransactionCodes
{
    /// <summary>The version of AddPartitionsToTxn, AddOffsetsToTxn and EndTxn from which clients know PRODUCER_FENCED.</summary>
    public const short FirstVersionWithFenced = 2;

    /// <summary>The code for a coordinator's error, or for none.</summary>
    /// <exception cref="KafkaFormatException">
    /// The request came on an older connection than the producer's latest, so it may be stale and its connection must be closed (rule T8 in
    /// docs/internals/transactions.md).
    /// </exception>
    public static short Of(BrokerError? error, bool knowsFenced) => (short)(error switch
    {
        _ when TransactionCaller.IsLate(error) => throw new KafkaFormatException(error!.Message),
        { Code: ErrorCode.NotAuthorized } => KafkaErrors.Of(error),
        { Code: ErrorCode.ProducerFenced } when knowsFenced => KafkaError.ProducerFenced,
        _ => CoordinatorErrors.Of(error),
    });

    public static TransactionCaller CallerOf(string id, long producerId, short epoch, long? connection) =>
        new(id, new ProducerIdentity(new ProducerId(producerId), epoch)) { Connection = connection };
}
