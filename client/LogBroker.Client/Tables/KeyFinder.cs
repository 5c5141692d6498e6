using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Looks up keys in one table. It tries the partition that the table's partitioner chooses, then those that other Kafka clients' default
/// partitioners would choose. It skips these fallbacks if the application set a partitioner. Thread-safe.
/// </summary>
internal sealed class KeyFinder(TableCalls calls, string topic, IPartitioner partitioner, bool isExplicit, OwnWrites ownWrites)
{
    private static readonly TableReadOptions Newest = new() { Linearizable = true };

    public async ValueTask<TableLookup> GetAsync(byte[] key, TableReadOptions options, CancellationToken cancellation)
    {
        long begin = calls.Clock.GetTimestamp();
        for (int attempt = 1; ; attempt++)
        {
            int count = await calls.PartitionCountAsync(topic, cancellation).ConfigureAwait(false);
            TableLookup first = await LookUpAsync(key, OwnPartitionOf(key, count, options), options, cancellation).ConfigureAwait(false);
            if (Confirms(first, count))
            {
                return first.Entry.Found
                    ? first
                    : (await FindElsewhereAsync(key, count, options, cancellation).ConfigureAwait(false)).FirstOrDefault(first);
            }

            await calls.RefreshPartitionCountAsync(topic, begin, attempt, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>One result per key, in order.</summary>
    public async Task<TableLookup[]> GetManyAsync(byte[][] keys, TableReadOptions options, CancellationToken cancellation)
    {
        long begin = calls.Clock.GetTimestamp();
        for (int attempt = 1; ; attempt++)
        {
            int count = await calls.PartitionCountAsync(topic, cancellation).ConfigureAwait(false);
            (byte[], int)[] placed = [.. keys.Select(key => (key, OwnPartitionOf(key, count, options)))];
            TableLookup[] results = await calls.GetAsync(topic, placed, options, ownWrites, cancellation).ConfigureAwait(false);
            if (Array.TrueForAll(results, result => Confirms(result, count)))
            {
                await FindMissingElsewhereAsync(keys, results, count, options, cancellation).ConfigureAwait(false);
                return results;
            }

            await calls.RefreshPartitionCountAsync(topic, begin, attempt, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// The fallback partitions that hold the key. Deleting the key only from its usual partition would leave it visible in these.
    /// </summary>
    public async Task<IEnumerable<int>> OtherPartitionsWithAsync(byte[] key, CancellationToken cancellation)
    {
        int count = await calls.PartitionCountAsync(topic, cancellation).ConfigureAwait(false);
        return (await FindElsewhereAsync(key, count, Newest, cancellation).ConfigureAwait(false)).Select(static found => found.Partition);
    }

    /// <summary>False if the broker knows another partition count than the one by which the key's partition was chosen.</summary>
    private static bool Confirms(in TableLookup result, int count) => result.PartitionCount == count || result.PartitionCount == 0;

    /// <summary>Only a response that lacks the table's own writes, as after an open transaction, costs a request that waits.</summary>
    private async Task<TableLookup> LookUpAsync(byte[] key, int partition, TableReadOptions options, CancellationToken cancellation)
    {
        long written = ownWrites(partition, options);
        TableLookup result = await calls.LookupsOf(topic, partition, options).GetAsync(key, cancellation).ConfigureAwait(false);
        if (result.Freshness.AppliedOffset >= written)
        {
            return result;
        }

        var name = new TopicPartition(topic, partition);
        return (await calls.GetOnceAppliedAsync(name, [key], options, written, cancellation).ConfigureAwait(false))[0];
    }

    private async Task FindMissingElsewhereAsync(
        byte[][] keys, TableLookup[] results, int count, TableReadOptions options, CancellationToken cancellation)
    {
        (int At, int Partition)[] others =
        [
            .. Enumerable.Range(0, keys.Length)
                .Where(at => !results[at].Entry.Found)
                .SelectMany(at => FallbacksOf(keys[at], count, options), static (at, partition) => (at, partition)),
        ];
        TableLookup[] elsewhere = await calls.GetAsync(
            topic, [.. others.Select(other => (keys[other.At], other.Partition))], options, ownWrites, cancellation).ConfigureAwait(false);
        foreach (((int at, _), TableLookup result) in others.Zip(elsewhere))
        {
            if (result.Entry.Found && !results[at].Entry.Found)
            {
                results[at] = result;
            }
        }
    }

    private async Task<IEnumerable<TableLookup>> FindElsewhereAsync(
        byte[] key, int count, TableReadOptions options, CancellationToken cancellation)
    {
        TableLookup[] results = await Task.WhenAll(FallbacksOf(key, count, options)
            .Select(partition => LookUpAsync(key, partition, options, cancellation))).ConfigureAwait(false);
        return results.Where(static result => result.Entry.Found);
    }

    private int OwnPartitionOf(byte[] key, int count, TableReadOptions options) => (options.Partitioner ?? partitioner).Choose(key, count);

    private IEnumerable<int> FallbacksOf(byte[] key, int count, TableReadOptions options) => isExplicit || options.Partitioner is not null
        ? []
        : StockPartitioners.All.Select(stock => stock.Choose(key, count)).Except([partitioner.Choose(key, count)]);
}
