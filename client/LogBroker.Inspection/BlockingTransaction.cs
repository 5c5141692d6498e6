using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>An open transaction that has held up a group's committed reads for more than a second. Immutable.</summary>
/// <param name="TransactionalId">Its transactional id.</param>
/// <param name="Age">How long it has been open.</param>
/// <param name="Timeout">The age at which it is aborted.</param>
/// <param name="Partitions">Those of its partitions that the group reads.</param>
internal sealed record BlockingTransaction(string TransactionalId, TimeSpan Age, TimeSpan Timeout, TopicPartition[] Partitions)
{
    /// <summary>Lists the transactions that hold up a group.</summary>
    public static async Task<BlockingTransaction[]> ListAsync(
        LogBrokerClient client, GroupDescription group, TimeProvider time, CancellationToken cancellation)
    {
        HashSet<TopicPartition> consumed = [.. group.Partitions.Select(p => new TopicPartition(p.Topic, p.Partition))];
        return
        [
            .. from open in await client.Transactions.ListAsync(onlyOpen: true, cancellation)
               let age = time.GetUtcNow() - open.Started
               let held = open.Partitions.Where(consumed.Contains).ToArray()
               where age > TimeSpan.FromSeconds(1) && held.Length > 0
               select new BlockingTransaction(open.TransactionalId, age.Value, open.Timeout, held),
        ];
    }
}
