using LogBroker.Kafka;
using LogBroker.Mirror.Batches;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Comparing;

/// <summary>Checks that the source's log continues the target's: it is at least as long, and has the target's last batch.</summary>
internal static class DivergenceCheck
{
    /// <summary>Compares from an offset, or from the last batch. Returns the number of equal records.</summary>
    /// <exception cref="MirrorException">The logs have diverged.</exception>
    public static async Task<long> RunAsync(
        MirrorClusters clusters, TopicPartition partition, TargetLog target, bool isCompacted, CancellationToken ct, long? from = null)
    {
        if (target.End == 0)
        {
            return 0;
        }

        long sourceEnd = await clusters.GetSourceOffsetAsync(partition, SourceOffsetKind.HighWatermark, ct);
        if (sourceEnd < target.End)
        {
            // A new leader's high watermark may lag. Only a fetch shows whether the records are gone.
            SourceLeader leader = await clusters.FindLeaderAsync(partition, ct);
            using SourceFetch probe = await clusters.Source.FetchAsync(leader.Broker, [leader.At(target.End)], new(1, 1, default), ct);
            throw probe.Partitions is [{ Error: KafkaError.OffsetOutOfRange }]
                ? Diverged($"the source ends at offset {sourceEnd}, but the target at {target.End}")
                : MirrorClusters.FailureOf(partition, KafkaError.OffsetNotAvailable);
        }

        bool isLenient = clusters.Options.AllowsGaps && from is null;
        var comparison = new PartitionComparison(clusters, partition, isCompacted) { IgnoresUnmatchedKeys = isLenient };
        if (await comparison.RunAsync(from ?? Math.Max(target.Start, target.LastBatch?.Offset ?? 0), target.End, ct) is { } difference)
        {
            throw Diverged(difference.ToString());
        }

        // If compaction has removed the whole batch from the source, only earlier records can show that the logs are the same.
        return isCompacted && !isLenient && from is null && comparison.Records == 0
            ? await RunAsync(clusters, partition, target, isCompacted, ct, target.Start)
            : comparison.Records;
    }

    private static MirrorException Diverged(string how) =>
        new(ExitCode.Conflict, "the logs have diverged: " + how, MirrorException.RecopyHint);
}
