using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>The errors of transactional writes that a partition detects by itself. Rules: docs/internals/transactions.md.</summary>
public static class TransactionErrors
{
    /// <summary>Returns an error unless a batch, its producer id and its sender agree on whether it is transactional (T1).</summary>
    public static BrokerError? CheckBatch(RecordBatch batch, in ProduceCommand command) => batch.IsTransactional switch
    {
        false when batch.ProducerId.IsTransactional => new BrokerError(
            ErrorCode.InvalidTransactionState,
            $"producer id {batch.ProducerId} has a transactional id, but the batch is not transactional"),
        false => null,
        true when command.Transactional is null => new BrokerError(
            ErrorCode.NotAuthorized, "the batch is transactional, but the request names no transactional id")
        {
            Metadata = new Dictionary<string, string> { ["resource"] = "transactionalid" },
        },
        true when !batch.ProducerId.IsTransactional => NotTransactional(batch.ProducerId),
        true when (command.ExpectedOffset ?? command.ExpectedKeyVersion) is not null => new BrokerError(
            ErrorCode.InvalidArgument,
            "a transactional batch cannot have an expected offset or key version; write it without a transaction"),
        true => null,
    };

    public static BrokerError NotTransactional(ProducerId producer) =>
        new(ErrorCode.InvalidProducerIdMapping, $"the write is transactional, but producer id {producer} has no transactional id");

    public static BrokerError Fenced(ProducerId producer, short epoch, short current) => new(
        ErrorCode.ProducerFenced,
        $"producer id {producer} is at epoch {current}, not {epoch}: its transaction has timed out, or a newer producer has replaced it");

    internal static BrokerError FencedAfterLoss(ProducerId producer) => new(
        ErrorCode.ProducerFenced,
        $"producer id {producer} is fenced, because the partition may have lost records of its transaction; start a new producer");

    internal static BrokerError NotAdmitted(ProducerId producer, string why) =>
        new(ErrorCode.Busy, $"the transaction of producer id {producer} cannot write here yet: {why}; nothing was written");

    internal static BrokerError NotEnlisted(ProducerId producer) => new(
        ErrorCode.OutcomeUnknown,
        $"the coordinator of producer id {producer} has not confirmed that the partition is in its transaction; send the write again");
}
