using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Mirror.Batches;
using LogBroker.Mirror.Comparing;
using LogBroker.Mirror.Source;
using LogBroker.Mirror.Topics;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Verifying;

/// <summary>The result of comparing one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Records">The records that are equal on both sides.</param>
/// <param name="Lag">The offsets that the source had when the comparison began, and that the target still lacks.</param>
/// <param name="Problem">How the sides differ, or null.</param>
/// <param name="Offset">Where they differ, if that is at one offset.</param>
internal sealed record VerifiedPartition(TopicPartition Partition, long Records, long Lag, string? Problem = null, long? Offset = null);

/// <summary>One <c>mirror verify</c>: compares everything that was committed in the source when it began. Changes nothing.</summary>
internal sealed class MirrorVerification(MirrorClusters clusters)
{
    private long _compared;
    private long _startedAt;

    /// <summary>The number of offsets to compare.</summary>
    public long Total { get; private set; }

    public long Compared => Interlocked.Read(ref _compared);

    public async Task<VerifiedPartition[]> RunAsync(CancellationToken ct)
    {
        var topics = (await TopicListing.ReadAsync(clusters, ct)).RequireTopics().Pairs.ToDictionary(p => p.Name);
        TopicPartition[] partitions = [.. topics.Values.SelectMany(t => t.Partitions)];
        Dictionary<TopicPartition, long> starts = await clusters.GetSourceOffsetsAsync(partitions, SourceOffsetKind.LogStart, ct);
        Dictionary<TopicPartition, long> ends = await clusters.GetSourceOffsetsAsync(partitions, SourceOffsetKind.LastStable, ct);
        Total = partitions.Sum(p => ends[p] - starts[p]);
        _startedAt = clusters.Time.GetTimestamp();
        var results = new ConcurrentDictionary<TopicPartition, VerifiedPartition>();
        await MirrorClusters.ForEachAsync(
            partitions, async (p, token) => results[p] = await VerifyAsync(topics[p.Topic], p, starts[p], ends[p], token), ct);
        return [.. partitions.Select(p => results[p])];
    }

    private async Task<VerifiedPartition> VerifyAsync(TopicPair topic, TopicPartition partition, long start, long end, CancellationToken ct)
    {
        if (partition.Partition >= (topic.Target?.Partitions.Count ?? 0) || topic.Mismatch is not null)
        {
            return new VerifiedPartition(partition, 0, end - start, topic.Mismatch ?? "it is missing in the target");
        }

        // A running mirror needs a moment for the newest records.
        long copied;
        while ((copied = await TargetLog.GetOffsetAsync(clusters.Target, partition, Position.End, ct)) < end
            && clusters.Time.GetElapsedTime(_startedAt) < clusters.Options.SyncInterval * 2)
        {
            await Task.Delay(clusters.Options.SyncInterval / 20, clusters.Time, ct);
        }

        long lag = Math.Max(0, end - Math.Max(start, copied));
        var comparison = new PartitionComparison(clusters, partition, topic.IsCompacted)
        {
            OnProgress = offsets => Interlocked.Add(ref _compared, offsets),
        };
        try
        {
            Difference? difference = await comparison.RunAsync(start, Math.Min(end, copied), ct);

            // A promoted topic has its own records after the source's end.
            if (difference is null && topic.IsMirrored && copied > end)
            {
                long now = await clusters.GetSourceOffsetAsync(partition, SourceOffsetKind.HighWatermark, ct);
                if (now < copied)
                {
                    difference = new Difference(now, $"the source ends, but the target continues to {copied}");
                }
            }

            return new VerifiedPartition(partition, comparison.Records, lag, difference?.ToString(), difference?.Offset);
        }
        catch (MirrorException e)
        {
            return new VerifiedPartition(partition, comparison.Records, lag, e.Message);
        }
    }
}
