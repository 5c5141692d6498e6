using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>The errors of a transaction coordinator.</summary>
internal static class TransactionCoordinatorErrors
{
    public const string LateKey = "lateConnection";

    /// <summary>The longest transactional id. As in Kafka, it is a string in the keys of records.</summary>
    private const int IdBytesMax = KafkaWriter.StringBytesMax;

    public static BrokerError? CheckId(string id)
    {
        int bytes = System.Text.Encoding.UTF8.GetByteCount(id);
        if (bytes is > 0 and <= IdBytesMax)
        {
            return null;
        }

        return new BrokerError(
            ErrorCode.InvalidArgument, $"transactional id {ShownValue.Of(id)} has {bytes} bytes, but needs 1 to {IdBytesMax}");
    }

    public static BrokerError? CheckTimeout(int timeoutMs, int timeoutMsMax) => timeoutMs >= 1 && timeoutMs <= timeoutMsMax
        ? null
        : new BrokerError(
            ErrorCode.InvalidTransactionTimeout, $"the transaction timeout of {timeoutMs} ms is outside 1 to {timeoutMsMax} ms");

    public static BrokerError Unknown(string id) => About(ErrorCode.UnknownTransactionalId, id, "does not exist, or has expired");

    public static BrokerError OtherProducer(string id, ProducerId producer) =>
        About(ErrorCode.InvalidProducerIdMapping, id, $"does not have producer id {producer}: it has expired, or has a newer producer");

    public static BrokerError Fenced(string id, short epoch, TransactionState state) => About(
        ErrorCode.ProducerFenced,
        id,
        $"is at epoch {state.Name.Epoch}, not {epoch}: " + CauseOfEnd(epoch, state) switch
        {
            EndedBy.Timeout when state.IsAborting => "its transaction was aborted while a partition of the previous one was offline",
            EndedBy.Timeout => $"its transaction was open for more than {state.TimeoutMs} ms, and was aborted",
            EndedBy.Operator => "an operator has aborted its transaction",
            EndedBy.Producer => "that transaction has ended",
            _ => "a newer producer has replaced this one",
        });

    public static BrokerError InvalidState(string id, string why) => About(ErrorCode.InvalidTransactionState, id, why);

    public static BrokerError MarkersPending(string id, int partitions) => About(
        ErrorCode.ConcurrentTransactions, id, $"has a transaction that has not ended in {partitions} of its partitions yet; try again");

    public static BrokerError TooManyPartitions(string id, int max) =>
        About(ErrorCode.LimitExceeded, id, $"would have more than {max} partitions in one transaction; commit it earlier");

    public static BrokerError TooManyIds(string id, int max) => About(
        ErrorCode.LimitExceeded, id,
        $"cannot be created: its coordinator has {max} ids, the limit. Reuse ids, or wait until idle ones expire");

    public static BrokerError TooManyWaiting(string id, int max) =>
        About(ErrorCode.Busy, id, $"has {max} requests that wait for its last transaction to end; try again");

    public static BrokerError Late(string id) => PartitionErrors.With(
        About(ErrorCode.NotCoordinator, id, "was used on a newer connection, so this request may be late"), (LateKey, "true"));

    private static EndedBy CauseOfEnd(short epoch, TransactionState state)
    {
        if (state.IsAborting && state.Previous?.Epoch == epoch)
        {
            return EndedBy.Timeout;
        }

        return state.Last?.Name.Epoch == epoch ? state.Last.By : EndedBy.NewProducer;
    }

    private static BrokerError About(ErrorCode code, string id, string what) =>
        TransactionsTopic.Kind.ErrorFor(code, id, $"transactional id {ShownValue.Of(id)} {what}");
}
