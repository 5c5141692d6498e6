using System.Security.Cryptography;
using LogBroker.Protocol.V1;

namespace LogBroker.Chaos;

/// <summary>Reads every partition in full from every replica, once they all have the same high watermark.</summary>
internal sealed class FinalReads(LoadContext context)
{
    private const int FetchBytesMax = 4 << 20;
    private const int AgainMax = 3;
    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ResponseTime = TimeSpan.FromSeconds(60);

    private readonly SyncProbe _probe = new(context);
    private readonly HashSet<int> _unreachable = [];
    private readonly Dictionary<int, NodeClient> _clients =
        context.Cluster.Nodes.ToDictionary(node => node.Id, node => new NodeClient(context.Cluster.Network.ClientAddress(node.Id)));

    /// <summary>Reads all replicas. If they do not converge by the deadline, returns what they have at that point.</summary>
    public async Task<IReadOnlyList<ReplicaRead>> ReadAsync(TimeSpan deadline)
    {
        try
        {
            await Wait.UntilAsync(AreEqualAsync, deadline, () => "the high watermarks of all replicas are equal");
            foreach (int node in _clients.Keys)
            {
                // A slow fsync can outlast its fault, and an unhealthy follower redirects at its high watermark.
                await Wait.UntilAsync(() => _probe.ServesEndAsync(node), deadline, () => $"node {node} serves its high watermarks");
            }
        }
        catch (TimeoutException e)
        {
            context.AddProblem($"{e.Message}; {await DescribeAsync()}");
        }

        // A record whose send timed out can still be committed between two reads.
        var reads = await ReadAllAsync();
        for (int again = 0; again < AgainMax && reads.GroupBy(r => r.Partition).Any(AreApart); again++)
        {
            reads = await ReadAllAsync();
        }

        foreach (var client in _clients.Values)
        {
            await client.DisposeAsync();
        }

        return reads;
    }

    private static bool AreApart(IEnumerable<ReplicaRead> reads) => reads.Select(r => r.HighWatermark).Distinct().Count() > 1;

    private async Task<List<ReplicaRead>> ReadAllAsync()
    {
        var reads = new List<ReplicaRead>();
        foreach (var (node, client) in _clients)
        {
            foreach (int partition in context.PartitionsOf(node))
            {
                if (await ReadPartitionAsync(node, client, partition) is { } read)
                {
                    reads.Add(read);
                }
            }
        }

        return reads;
    }

    private async Task<bool> AreEqualAsync()
    {
        long[]?[] all = await Task.WhenAll(_clients.Keys.Select(_probe.WatermarksAsync));
        return all.All(marks => marks is not null)
            && _clients.Keys.Zip(all, (node, marks) => context.PartitionsOf(node).Zip(marks!))
                .SelectMany(marks => marks)
                .Distinct()
                .CountBy(mark => mark.First)
                .All(partition => partition.Value == 1);
    }

    private async Task<string> DescribeAsync()
    {
        var marks = await Task.WhenAll(_clients.Keys.Select(async node => $"node {node}: {Text(await _probe.WatermarksAsync(node))}"));
        return string.Join("; ", marks);

        static string Text(long[]? marks) => marks is null ? "no answer" : string.Join(' ', marks);
    }

    private async Task<ReplicaRead?> ReadPartitionAsync(int node, NodeClient client, int partition)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var records = new List<PlacedRecord>();
        long next = 0;
        while (true)
        {
            FetchedPartition fetched;
            try
            {
                var wanted = new FetchPartition { Topic = context.Topic, Partition = partition, Offset = next, MaxBytes = FetchBytesMax };
                fetched = await NodeClient.RetryAsync(
                    () => client.ReadHereAsync(wanted, CallTime, FetchBytesMax),
                    _unreachable.Contains(node) ? TimeSpan.Zero : ResponseTime);
            }
            catch (TimeoutException e)
            {
                _unreachable.Add(node); // one such wait is enough
                context.AddProblem($"node {node} could not be read in the end: {e.Message}");
                return null;
            }

            if (fetched.Error is not null)
            {
                context.AddProblem($"node {node} refused the last read of partition {partition}: {fetched.Error.Message}");
                return null;
            }

            if (fetched.Batches.Length == 0 || next >= fetched.HighWatermark)
            {
                ulong bytesHash = BitConverter.ToUInt64(hash.GetHashAndReset().AsSpan()[..sizeof(ulong)]);
                return new ReplicaRead(node, partition, fetched.LogStartOffset, fetched.HighWatermark, bytesHash, records);
            }

            hash.AppendData(fetched.Batches.Span);
            ReplicaReader.AddRecords(fetched, next, records);
            next = records[^1].Offset + 1;
        }
    }
}
