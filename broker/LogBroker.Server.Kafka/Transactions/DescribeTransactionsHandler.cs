using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>DescribeTransactions: the state of transactional ids. Topics that the caller may not describe are left out.</summary>
internal sealed class DescribeTransactionsHandler(IBroker broker) : KafkaHandler<DescribeTransactionsRequest, DescribeTransactionsResponse>(
    KafkaApi.DescribeTransactions, DescribeTransactionsRequest.VersionMin, DescribeTransactionsRequest.VersionMax)
{
    protected override async ValueTask<DescribeTransactionsResponse?> RespondAsync(DescribeTransactionsRequest request, KafkaCall call)
    {
        var states = new List<DescribeTransactionsResponse.DescribedTransaction>();
        foreach (string id in request.TransactionalIds)
        {
            Result<TransactionDescription> found = Permissions.CheckTransactionalId(call.Caller, id) is { } denied
                ? denied
                : await broker.Transactions.Describe(id, call.Aborted);
            states.Add(found.IsOk
                ? StateOf(found.Value, call)
                : new() { TransactionalId = id, ErrorCode = TransactionCodes.Of(found.Error, knowsFenced: true) });
        }

        return new DescribeTransactionsResponse { TransactionStates = [.. states] };
    }

    private static DescribeTransactionsResponse.DescribedTransaction StateOf(TransactionDescription transaction, KafkaCall call) => new()
    {
        TransactionalId = transaction.Id,
        TransactionState = transaction.Phase.ToString(),
        TransactionTimeoutMs = transaction.TimeoutMs,
        TransactionStartTimeMs = transaction.StartMs,
        ProducerId = transaction.Producer.Id.Value,
        ProducerEpoch = transaction.Producer.Epoch,
        Topics =
        [
            .. transaction.Partitions.GroupBy(p => p.Topic, StringComparer.Ordinal).Where(t => call.Caller.MayDescribeTopic(t.Key)).Select(
                t => new DescribeTransactionsResponse.TopicData { Topic = t.Key, Partitions = [.. t.Select(p => p.Partition)] }),
        ],
    };
}
