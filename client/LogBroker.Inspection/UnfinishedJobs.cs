using System.Runtime.CompilerServices;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

internal sealed record UnfinishedJob(ConsumedRecord Record, QueueEntry Entry);

/// <summary>Joins the state of a queue's unfinished records with their content in the log. It acquires nothing.</summary>
internal sealed class UnfinishedJobs(LogBrokerClient client, QueueDefinition queue, TimeProvider time)
{
    /// <summary>Records this close together are fetched in one read.</summary>
    private const int ReadSpanMax = 1_000;
    private const int EntriesPerRequestMax = 10_000;

    private readonly ReadOptions _read = new()
    {
        Isolation = queue.ValueOf("share.isolation.level") == "read_committed" ? ReadIsolation.Committed : ReadIsolation.Uncommitted,
        ReuseBuffers = true,
    };

    /// <summary>Reads a partition's unfinished records in order of offset. The caller takes at most <paramref name="count"/>.</summary>
    public async IAsyncEnumerable<UnfinishedJob> ReadAsync(
        QueuePartitionDescription partition, int count, [EnumeratorCancellation] CancellationToken ct)
    {
        (List<QueueEntry> entries, HashSet<long> cancelled) = await ListAsync(partition, count, ct);
        foreach (IGrouping<long, QueueEntry> near in entries.GroupBy(entry => entry.Offset / ReadSpanMax))
        {
            Dictionary<long, QueueEntry> byOffset = near.ToDictionary(entry => entry.Offset);
            await foreach (ConsumedRecord record in Read(near.First().Offset, Position.At(near.Last().Offset + 1), _read))
            {
                if (byOffset.TryGetValue(record.Offset, out QueueEntry? entry))
                {
                    yield return new UnfinishedJob(record.Copy(), entry);
                }
            }
        }

        // The queue examines records only while a worker wants some, so the rest has no state yet.
        long next = Math.Max(partition.Cursor, entries.Count == 0 ? 0 : entries[^1].Offset + 1);
        if (entries.Count < count && next < partition.End)
        {
            await foreach (ConsumedRecord record in Read(next, Position.End, _read with { Filter = queue.Filter }))
            {
                if (cancelled.Contains(record.Offset))
                {
                    continue;
                }

                DateTimeOffset? due = DueAt(record);
                QueueRecordState state = due is null ? QueueRecordState.Ready : QueueRecordState.Scheduled;
                yield return new UnfinishedJob(record.Copy(), new QueueEntry(record.Offset, state, 0, due, ""));
            }
        }

        IAsyncEnumerable<ConsumedRecord> Read(long from, Position until, ReadOptions options) =>
            client.ReadAsync(partition.Topic, Position.At(from), until, [partition.Partition], options, ct);
    }

    /// <summary>Lists up to <paramref name="count"/> unfinished entries. If they are fewer, it has seen all cancelled offsets.</summary>
    private async Task<(List<QueueEntry> Unfinished, HashSet<long> Cancelled)> ListAsync(
        QueuePartitionDescription partition, int count, CancellationToken ct)
    {
        List<QueueEntry> unfinished = [];
        HashSet<long> cancelled = [];
        long from = 0;
        for (int pageSize = count; ; pageSize = EntriesPerRequestMax)
        {
            IReadOnlyList<QueueEntry> page = await client.Queues.ListEntriesAsync(
                queue.Name, partition.Topic, partition.Partition, withCancelled: true, from, pageSize, ct);
            cancelled.UnionWith(page.Where(entry => entry.State == QueueRecordState.Cancelled).Select(entry => entry.Offset));
            unfinished.AddRange(page.Where(entry => entry.State != QueueRecordState.Cancelled).Take(count - unfinished.Count));
            if (page.Count < pageSize || unfinished.Count == count)
            {
                return (unfinished, cancelled);
            }

            from = page[^1].Offset + 1;
        }
    }

    /// <summary>The record's scheduled time, if the queue obeys it and it lies ahead.</summary>
    private DateTimeOffset? DueAt(in ConsumedRecord record)
    {
        RecordHeader header = record.Headers.LastOrDefault(h => h.Key == DeliverAtHeader.Key);
        return bool.TryParse(queue.ValueOf("queue.schedule"), out bool schedules) && schedules
            && DeliverAtHeader.TryParse(header.Value.GetValueOrDefault().Span, out long ms)
            && ms > time.GetUtcNow().ToUnixTimeMilliseconds()
                ? DateTimeOffset.FromUnixTimeMilliseconds(ms)
                : null;
    }
}
