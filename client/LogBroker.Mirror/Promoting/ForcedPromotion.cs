using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Mirror.Batches;
using LogBroker.Mirror.Queues;
using LogBroker.Mirror.Schemas;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Promoting;

/// <summary>
/// One <c>mirror promote --force</c>, which never contacts the source. New records start after a gap, because a reader that has seen the
/// source's lost records would otherwise skip new ones with the same offsets.
/// </summary>
internal sealed class ForcedPromotion(LogBrokerClient target, MirrorOptions options, long gap = ForcedPromotion.GapDefault)
{
    public const long GapDefault = 1_000_000_000;

    private const int AttemptsMax = 20;

    /// <summary>Promotes the selected mirror topics, after <paramref name="confirm"/> has accepted their names.</summary>
    public async Task<PromotedPartition[]> RunAsync(Func<string[], Task> confirm, CancellationToken ct)
    {
        TopicDescription[] selected = await target.Topics.ListAsync(false, ct).Where(t => options.IncludesTopic(t.Name)).ToArrayAsync(ct);
        var sourceIds = selected.Where(t => t.Mirror is not null).ToDictionary(t => t.Name, t => t.Mirror!.Source);
        if (selected.Length == 0)
        {
            throw new MirrorException(ExitCode.NotFound, "no topic of the target is selected", "see: logbroker topic list");
        }

        if (sourceIds.Count == 0)
        {
            await CreateMissedQueuesAsync([.. selected.Select(topic => topic.Name)], ct);
            return [];
        }

        if (sourceIds.Values.Select(MirrorSourceId.ClusterOf).Distinct().ToArray() is [_, _, ..] sources)
        {
            string message = "the selected topics mirror different clusters: " + string.Join(", ", sources);
            throw new MirrorException(ExitCode.Conflict, message, "select those of the lost cluster with --topics");
        }

        string[] topics = [.. sourceIds.Keys];
        await confirm(topics);
        QueueSnapshot[] queues = await ReadQueuesAsync(topics, ct);
        var queuePromotion = new QueuePromotion(target, options.Notify);
        await queuePromotion.CreateAsync(queues, ct);
        TopicPartition[] partitions =
            [.. selected.Where(t => t.Mirror is not null).SelectMany(t => t.Partitions, (t, p) => new TopicPartition(t.Name, p.Partition))];
        var results = new ConcurrentDictionary<TopicPartition, PromotedPartition>();
        await using MirrorImporter importer = target.Mirrors.CreateImporter();
        await MirrorClusters.ForEachAsync(
            partitions, async (p, token) => results[p] = await AppendGapAsync(importer, p, sourceIds[p.Topic], token), ct);
        await SchemaIdGap.SkipAsync(target, sourceHighestId: 0, options.Notify, ct);
        await WritableTopics.OpenAsync(target, topics, results.Values, options.Notify, ct);
        await queuePromotion.FinishAsync(queues, ct);
        return [.. partitions.Select(p => results[p])];
    }

    /// <summary>A list of groups lacks those whose coordinator is changing, so an earlier run may have missed a snapshot.</summary>
    private async Task CreateMissedQueuesAsync(string[] topics, CancellationToken ct)
    {
        HashSet<string> existing = await target.Queues.ListAsync(ct).Select(queue => queue.Name).ToHashSetAsync(null, ct);
        QueueSnapshot[] missed = [.. (await ReadQueuesAsync(topics, ct)).Where(queue => !existing.Contains(queue.Name))];
        var queuePromotion = new QueuePromotion(target, options.Notify);
        await queuePromotion.CreateAsync(missed, ct);
        await queuePromotion.FinishAsync(missed, ct);
    }

    private async Task<QueueSnapshot[]> ReadQueuesAsync(string[] topics, CancellationToken ct)
    {
        List<QueueSnapshot> queues = [];
        foreach (string name in await QueueSnapshot.ListAsync(target, options, ct))
        {
            queues.Add(await QueueSnapshot.ReadAsync(target, name, topics, ct));
        }

        return [.. queues];
    }

    private async Task<PromotedPartition> AppendGapAsync(
        MirrorImporter importer, TopicPartition partition, string sourceId, CancellationToken ct)
    {
        for (int attempt = 1; ; attempt++)
        {
            TargetLog log = await TargetLog.ReadAsync(target, partition, ct);
            try
            {
                if (gap > 0)
                {
                    await importer.ImportAsync(partition, sourceId, log.End, default, log.End + gap, ct);
                }

                return new PromotedPartition(partition, log.End, log.End + gap, log.LastBatch?.TimestampMs);
            }
            catch (LogBrokerException e) when (e.IsRetriable || e.Reason is ErrorCode.OffsetMismatch or ErrorCode.OutcomeUnknown)
            {
                if (attempt == AttemptsMax)
                {
                    string message = $"nothing was promoted, because the gap in {partition} cannot be written: {e.Message}";
                    throw new MirrorException(ExitCode.Conflict, message, "stop 'mirror run' if it still copies, and repeat this command");
                }

                await Task.Delay(options.SyncInterval / 10, target.Options.TimeProvider, ct);
            }
        }
    }
}
