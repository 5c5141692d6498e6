using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Finds the records with a key in the unfinished range of a queue. It looks in all partitions, because producers have different
/// partitioners, and a key moves when partitions are added.
/// </summary>
internal sealed class JobKeySearch(LogBrokerClient client, ReadOnlyMemory<byte> key, CancellationToken cancellation)
{
    private const string Condition = "key = hex:";

    private readonly List<JobOffset> _found = [];

    /// <summary>Returns the records in order of topic, partition and offset.</summary>
    public async Task<IReadOnlyList<JobOffset>> RunAsync(string queue, string? topic)
    {
        QueueDescription described = await client.Queues.DescribeAsync(queue, cancellation).ConfigureAwait(false);
        if (topic is not null)
        {
            described.Definition.RequireTopic(topic);
        }

        // The brokers search committed records only, and take a condition of limited length.
        bool usesSearch = described.Definition.ValueOf("share.isolation.level") == "read_committed"
            && key.Length is > 0 and < (Limits.SearchTextCharsMax / 2) - 16;
        foreach (var partitions in described.Partitions.Where(p => topic is null || p.Topic == topic).GroupBy(static p => p.Topic))
        {
            // The start is -1 while a leader is loading the queue's state. The whole partition is searched then.
            Dictionary<int, long> starts = partitions.ToDictionary(static p => p.Partition, static p => Math.Max(p.Start, 0));
            await client.Metadata.RefreshAsync(partitions.Key, cancellation).ConfigureAwait(false);
            if (usesSearch)
            {
                starts = await SearchCommittedAsync(partitions.Key, starts).ConfigureAwait(false);
            }

            await ReadAsync(partitions.Key, starts).ConfigureAwait(false);
        }

        return [.. _found.OrderBy(static job => job.Topic, StringComparer.Ordinal).ThenBy(static job => (job.Partition, job.Offset))];
    }

    /// <summary>Returns the offsets at which the search has ended. An open transaction hides the records from there on.</summary>
    private async Task<Dictionary<int, long>> SearchCommittedAsync(string topic, Dictionary<int, long> starts)
    {
        int[] partitions = [.. starts.Keys];
        var stable = await client.ListOffsetsAsync(topic, Position.End, partitions, cancellation).ConfigureAwait(false);
        Dictionary<int, long> ends = stable.ToDictionary(static end => end.Partition, end => Math.Max(end.Offset, starts[end.Partition]));
        var query = new SearchQuery
        {
            Where = [Condition + Convert.ToHexString(key.Span)],
            Partitions = partitions,
            FromOffsets = starts,
            UntilOffsets = ends,
            AllowGaps = true,
        };
        await CollectAsync(client.SearchAsync(topic, query, cancellation)).ConfigureAwait(false);
        return ends;
    }

    private Task ReadAsync(string topic, Dictionary<int, long> starts)
    {
        var options = new ReadOptions
        {
            Isolation = ReadIsolation.Uncommitted,
            StartPositions = starts.ToDictionary(start => new TopicPartition(topic, start.Key), static start => Position.At(start.Value)),
            AllowGaps = true,
            ReuseBuffers = true,
        };
        return CollectAsync(client.ReadAsync(topic, Position.Start, Position.End, starts.Keys, options, cancellation));
    }

    /// <summary>Compares the keys of a search's matches too, because a condition also accepts other spellings of a key.</summary>
    private async Task CollectAsync(IAsyncEnumerable<ConsumedRecord> records)
    {
        await foreach (ConsumedRecord record in records.ConfigureAwait(false))
        {
            if (record.Key is { } found && found.Span.SequenceEqual(key.Span))
            {
                _found.Add(new JobOffset(record.Topic, record.Partition, record.Offset));
            }
        }
    }
}
