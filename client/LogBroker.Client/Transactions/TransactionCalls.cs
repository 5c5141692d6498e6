using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;
using WireProducer = LogBroker.Protocol.V1.TransactionalProducer;

namespace LogBroker.Client;

/// <summary>The methods of the Transactions service.</summary>
internal static class TransactionCalls
{
    public static readonly Method<InitTransactionsRequest, WireProducer> Init =
        Method.Create(MethodType.Unary, ServiceNames.Transactions, "Init", InitTransactionsRequest.Parser, WireProducer.Parser);

    public static readonly Method<EndTransactionRequest, WireProducer> End =
        Method.Create(MethodType.Unary, ServiceNames.Transactions, "End", EndTransactionRequest.Parser, WireProducer.Parser);

    public static readonly Method<ListTransactionsRequest, ListTransactionsResponse> List =
        Method.Create(MethodType.Unary, ServiceNames.Transactions, "List", ListTransactionsRequest.Parser, ListTransactionsResponse.Parser);

    public static readonly Method<DescribeTransactionRequest, TransactionInfo> Describe =
        Method.Create(MethodType.Unary, ServiceNames.Transactions, "Describe", DescribeTransactionRequest.Parser, TransactionInfo.Parser);

    public static readonly Method<AbortTransactionRequest, TransactionInfo> Abort =
        Method.Create(MethodType.Unary, ServiceNames.Transactions, "Abort", AbortTransactionRequest.Parser, TransactionInfo.Parser);

    private static readonly Method<FindTransactionCoordinatorRequest, FindCoordinatorResponse> FindCoordinator = Method.Create(
        MethodType.Unary, ServiceNames.Transactions, "FindCoordinator", FindTransactionCoordinatorRequest.Parser,
        FindCoordinatorResponse.Parser);

    /// <param name="calls">The client's calls.</param>
    /// <param name="id">The transactional id.</param>
    /// <param name="onlyExisting">True for admin calls, whose lookups must not enable transactions in a cluster.</param>
    public static CoordinatorCalls CoordinatorOf(BrokerCalls calls, string id, bool onlyExisting) => new(
        calls,
        $"transactional id {ShownValue.Of(id)}",
        (rules, cancellation) => calls.CallAsync(
            FindCoordinator, new FindTransactionCoordinatorRequest { TransactionalId = id, OnlyExisting = onlyExisting }, rules,
            cancellation));
}
