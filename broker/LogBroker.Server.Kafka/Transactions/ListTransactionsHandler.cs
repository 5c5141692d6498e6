using System.Text.RegularExpressions;
using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>ListTransactions: the transactional ids that this node coordinates; clients ask every node.</summary>
internal sealed class ListTransactionsHandler(IBroker broker) : KafkaHandler<ListTransactionsRequest, ListTransactionsResponse>(
    KafkaApi.ListTransactions, ListTransactionsRequest.VersionMin, ListTransactionsRequest.VersionMax)
{
    protected override async ValueTask<ListTransactionsResponse?> RespondAsync(ListTransactionsRequest request, KafkaCall call)
    {
        Regex? pattern = null;
        if (request.TransactionalIdPattern is { Length: > 0 } re2
            && (pattern = Re2Pattern.TryTranslate(re2, out string dotNet, out _) ? WholeNamePattern.TryCompile(dotNet) : null) is null)
        {
            return new ListTransactionsResponse { ErrorCode = (short)KafkaError.InvalidRegularExpression };
        }

        Result<TransactionListing> all = await broker.Transactions.List(call.Aborted);
        long startedByMs = request.DurationFilter < 0
            ? long.MaxValue : DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - request.DurationFilter;
        HashSet<long> producers = [.. request.ProducerIdFilters];
        HashSet<string> states = [.. request.StateFilters];
        return new ListTransactionsResponse
        {
            ErrorCode = TransactionCodes.Of(all.Error, knowsFenced: true),
            UnknownStateFilters = [.. states.Except([.. Enum.GetNames<TransactionPhase>(), "Dead", "PrepareEpochFence"])],
            TransactionStates =
            [
                .. from transaction in all.IsOk ? all.Value.Transactions : []
                   where call.Caller.MayDescribeTransactionalId(transaction.Id) && pattern?.IsMatch(transaction.Id) != false
                   where transaction.StartMs <= startedByMs
                   where producers.Count == 0 || producers.Contains(transaction.Producer.Id.Value)
                   where states.Count == 0 || states.Contains(transaction.Phase.ToString())
                   select new ListTransactionsResponse.ListedTransaction
                   {
                       TransactionalId = transaction.Id,
                       ProducerId = transaction.Producer.Id.Value,
                       TransactionState = transaction.Phase.ToString(),
                   },
            ],
        };
    }
}
