using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>A commit can return before its partitions have their markers (T4), and a read to the end then misses its records.</summary>
internal static class TransactionEnds
{
    /// <summary>Waits until every partition of the last transaction of a transactional id has its marker.</summary>
    public static Task UntilCompleteAsync(this LogBrokerClient client, string id) => Wait.UntilAsync(async () =>
        (await client.Transactions.DescribeAsync(id)).State is TransactionState.CompleteCommit or TransactionState.CompleteAbort);
}
