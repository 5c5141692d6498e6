using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>
/// Collects the transactional ids of all nodes. A node need not respond if the others have listed every partition of
/// <c>__transaction_state</c>. Thread-safe.
/// </summary>
internal sealed class TransactionLister(BrokerCalls calls, bool onlyOpen)
{
    /// <summary>Returns the ids in no order. One whose coordinator is moving may occur twice.</summary>
    public async Task<IEnumerable<TransactionInfo>> ListAsync(CancellationToken cancellation)
    {
        long begin = calls.Options.TimeProvider.GetTimestamp();
        for (int attempt = 1; ; attempt++)
        {
            ClusterMetadata cluster = await calls.GetMetadataAsync([], cancellation).ConfigureAwait(false);
            List<NodeListing> listings = await ListAsync(cluster.Nodes, cancellation).ConfigureAwait(false);
            LogBrokerException? failure = listings.Select(static l => l.Failure).FirstOrDefault(static f => f is not null);
            if (failure is null || UnlistedPartitions(listings) == 0)
            {
                return listings.SelectMany(static l => l.Transactions);
            }

            if (failure is ServerUnreachableException && UnlistedPartitions(listings) is { } unlisted)
            {
                // An election may take longer than a call waits for an unreachable server.
                failure = new LogBrokerException(
                    ErrorCode.CoordinatorLoading,
                    $"no reachable node coordinates {unlisted} of the partitions of __transaction_state: {failure.Message}",
                    failure);
            }

            await OffsetFinder.WaitOrThrowAsync(calls, failure, begin, attempt, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns null if no node has reported the number of partitions.</summary>
    private static int? UnlistedPartitions(List<NodeListing> listings) =>
        listings.Max(static l => l.PartitionCount) - listings.SelectMany(static l => l.Partitions).Distinct().Count();

    /// <summary>Stops waiting once all partitions are listed, so that a node that hangs does not delay the list.</summary>
    private async Task<List<NodeListing>> ListAsync(IReadOnlyList<BrokerNode> nodes, CancellationToken cancellation)
    {
        using var rest = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task<NodeListing>> pending = [.. nodes.Select(node => ListAsync(node, rest.Token))];
        var listings = new List<NodeListing>();
        while (pending.Count > 0 && !(listings.Exists(static l => l.PartitionCount > 0) && UnlistedPartitions(listings) == 0))
        {
            Task<NodeListing> done = await Task.WhenAny(pending).ConfigureAwait(false);
            pending.Remove(done);
            listings.Add(await done.ConfigureAwait(false));
        }

        await rest.CancelAsync().ConfigureAwait(false);
        return listings;
    }

    private async Task<NodeListing> ListAsync(BrokerNode node, CancellationToken cancellation)
    {
        string server = calls.Servers.AddressOf(node.NodeId) ?? node.Address;
        var request = new ListTransactionsRequest { OnlyOpen = onlyOpen };
        var transactions = new List<TransactionInfo>();
        int[]? inEveryPage = null;
        try
        {
            while (true)
            {
                ListTransactionsResponse page =
                    await calls.CallServerAsync(server, TransactionMethods.List, request, cancellation).ConfigureAwait(false);
                transactions.AddRange(page.Transactions);
                inEveryPage = [.. inEveryPage?.Intersect(page.ListedPartitions) ?? page.ListedPartitions];
                if (page.NextPageToken.Length == 0)
                {
                    return new NodeListing(transactions, inEveryPage, page.HasPartitionCount ? page.PartitionCount : null, Failure: null);
                }

                request.PageToken = page.NextPageToken;
            }
        }
        catch (LogBrokerException e)
        {
            return new NodeListing([], [], PartitionCount: null, e);
        }
    }

    private sealed record NodeListing(
        List<TransactionInfo> Transactions, int[] Partitions, int? PartitionCount, LogBrokerException? Failure);
}
