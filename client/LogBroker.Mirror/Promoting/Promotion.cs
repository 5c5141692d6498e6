using System.Collections.Concurrent;
using LogBroker.Mirror.Batches;
using LogBroker.Mirror.Comparing;
using LogBroker.Mirror.Groups;
using LogBroker.Mirror.Queues;
using LogBroker.Mirror.Schemas;
using LogBroker.Mirror.Source;
using LogBroker.Mirror.Topics;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Promoting;

/// <summary>One <c>mirror promote</c>: makes mirror topics writable, if all of them have everything that the source has.</summary>
internal sealed class Promotion(MirrorClusters clusters)
{
    private const int ProblemsShownMax = 20;
    private const int RecheckedOffsets = 1000;
    private const string Refused = "nothing was promoted";
    private const string CatchUpHint = "stop the source's producers, let 'mirror run' catch up, and repeat this command";
    private const string LateWritesHint = "stop the source's producers, and produce those records to the target again";
    private const string BehindHint = "stop the group in both clusters, and give it the source's offsets with 'logbroker group reset "
        + "GROUP TOPIC --to PARTITION=OFFSET --apply'; or keep the target's offsets, by leaving the group out of --groups";

    private readonly ConcurrentDictionary<TopicPartition, TargetLog> _logs = [];

    /// <summary>Promotes the selected topics, after <paramref name="confirm"/> has accepted their names.</summary>
    public async Task<PromotedPartition[]> RunAsync(Func<string[], Task> confirm, CancellationToken ct)
    {
        TopicListing listing = (await TopicListing.ReadAsync(clusters, ct)).RequireTopics();
        if (listing.Pairs.All(p => p.Target is null))
        {
            throw new MirrorException(ExitCode.NotFound, "the target has none of the selected topics", "copy them with 'mirror run' first");
        }

        Warn(listing.Notes.Concat(listing.Pairs.Where(p => p.Target is null).Select(p => p.Note("it is not mirrored"))));
        await RecheckPromotedAsync([.. listing.Pairs.Where(p => p is { Target: not null, SourceId: null })], ct);
        TopicPair[] topics = [.. listing.Pairs.Where(p => p.SourceId is not null)];
        if (topics.Length == 0)
        {
            return [];
        }

        ThrowIfAny(Refused, topics.Where(t => !t.IsMirrored).Select(t => $"topic {t.Name}: {t.Mismatch}"), MirrorException.RecopyHint);
        ThrowIfAny(Refused, topics.Where(t => t.PartitionMismatch is not null).Select(t => $"topic {t.Name}: {t.PartitionMismatch}"));
        string[] names = [.. topics.Select(t => t.Name)];
        await confirm(names);

        TopicPartition[] partitions = [.. topics.SelectMany(t => t.Partitions)];
        await CheckCompleteAsync(topics.ToDictionary(t => t.Name), partitions, ct);
        await CopySettingsAndOffsetsAsync(listing with { Pairs = topics }, ct);
        QueueSnapshot[] queues = await ReadQueuesAsync(ct);
        ThrowIfAny(Refused, await FindChangedTopicsAsync(topics, ct));
        await CopySchemasAsync(ct);
        var queuePromotion = new QueuePromotion(clusters.Target, clusters.Options.Notify);
        await queuePromotion.CreateAsync(queues, ct);
        await WritableTopics.OpenAsync(clusters.Target, names, forced: [], clusters.Options.Notify, ct);
        await queuePromotion.FinishAsync(queues, ct);
        await CheckNoLateWritesAsync(topics, partitions, ct);
        return [.. partitions.Select(p => new PromotedPartition(p, _logs[p].End, _logs[p].End, _logs[p].LastBatch?.TimestampMs))];
    }

    private static void ThrowIfAny(string outcome, IEnumerable<string> problems, string hint = CatchUpHint)
    {
        if (problems.Order(StringComparer.Ordinal).ToArray() is [_, ..] all)
        {
            string more = all.Length > ProblemsShownMax ? $"\n  and {all.Length - ProblemsShownMax} more" : "";
            throw new MirrorException(ExitCode.Conflict, $"{outcome}:\n  {string.Join("\n  ", all.Take(ProblemsShownMax))}{more}", hint);
        }
    }

    private Task<Dictionary<TopicPartition, long>> GetEndsAsync(IEnumerable<TopicPartition> partitions, CancellationToken ct) =>
        clusters.GetSourceOffsetsAsync(partitions, SourceOffsetKind.HighWatermark, ct);

    private async Task CheckCompleteAsync(Dictionary<string, TopicPair> topics, TopicPartition[] partitions, CancellationToken ct)
    {
        Dictionary<TopicPartition, long> earlier = await GetEndsAsync(partitions, ct);
        await Task.Delay(clusters.Options.SyncInterval, clusters.Time, ct);
        var diverged = new ConcurrentBag<string>();
        await MirrorClusters.ForEachAsync(partitions, async (p, token) =>
        {
            try
            {
                _logs[p] = await TargetLog.ReadAsync(clusters.Target, p, token);
                await DivergenceCheck.RunAsync(clusters, p, _logs[p], topics[p.Topic].IsCompacted, token);
            }
            catch (MirrorException e)
            {
                diverged.Add($"{p}: {e.Message}");
            }
        }, ct);
        ThrowIfAny(Refused, diverged, MirrorException.RecopyHint + ", or keep it as it is with --force");

        Dictionary<TopicPartition, long> stable = await clusters.GetSourceOffsetsAsync(partitions, SourceOffsetKind.LastStable, ct);
        Dictionary<TopicPartition, long> ends = await GetEndsAsync(partitions, ct);
        string? ProblemOf(TopicPartition p)
        {
            if (ends[p] != earlier[p])
            {
                return $"{p}: a producer still writes to the source, whose end moved from {earlier[p]} to {ends[p]}";
            }

            if (stable[p] < ends[p])
            {
                return $"{p}: a transaction is open in the source, from offset {stable[p]}";
            }

            if (_logs[p].End != ends[p])
            {
                return $"{p}: the copy ends at offset {_logs[p].End}, but the source at {ends[p]}";
            }

            return null;
        }

        ThrowIfAny(Refused, partitions.Select(ProblemOf).OfType<string>());
    }

    private async Task CopySettingsAndOffsetsAsync(TopicListing listing, CancellationToken ct)
    {
        SyncedTopic[] topics = await new TopicSync(clusters).RunAsync(listing, ct);
        SyncedGroup[] groups = await new OffsetSync(clusters).RunAsync(p => _logs.GetValueOrDefault(p)?.End, ct);
        MirrorNote[] notes =
            [.. topics.SelectMany(t => t.Notes), .. groups.SelectMany(g => new[] { g.Note, g.Ahead }).OfType<MirrorNote>()];
        ThrowIfAny(
            Refused, notes.Where(n => n.IsError).Select(n => $"{n.Subject}: {n.Text}"), "fix that, or narrow --topics or --groups");
        ThrowIfAny(
            Refused + ", because groups that have already moved to the target are behind the source there",
            groups.SelectMany(g => g.Behind, (g, text) => $"group {ShownValue.Of(g.Group.Id)}: {text}"),
            BehindHint);
        Warn(notes.Concat(groups.Where(g => g is { Note: null, Group.State: not ("" or "Empty" or "Dead") })
            .Select(g => OffsetSync.Note(g.Group.Id, "it still has members in the source; their later commits are not copied"))));
    }

    /// <summary>Reads the queues that read the partitions which are being promoted.</summary>
    private async Task<QueueSnapshot[]> ReadQueuesAsync(CancellationToken ct)
    {
        string[] known = await QueueSnapshot.ListAsync(clusters.Target, clusters.Options, ct);
        List<QueueSnapshot> snapshots = [];
        List<string> problems = [];
        foreach (SourceQueue queue in await clusters.Source.GetQueuesAsync(clusters.Options.IncludesGroup, known, ct))
        {
            var starts = queue.Starts.Where(s => _logs.ContainsKey(QueueSync.NameOf(s.Key)))
                .ToDictionary(s => QueueSync.NameOf(s.Key), s => s.Value);
            if (starts.Count == 0 && queue.Starts.Count > 0)
            {
                continue;
            }

            if (QueueSnapshot.FailureOf(queue) is { } failure)
            {
                problems.Add($"{failure.Subject}: {failure.Text}");
            }
            else if (starts.ContainsValue(null))
            {
                problems.Add($"queue {ShownValue.Of(queue.Name)}: the source does not return its progress in every partition");
            }
            else
            {
                snapshots.Add(new QueueSnapshot(queue.Name, queue.Settings, starts.ToDictionary(s => s.Key, s => s.Value!.Value))
                {
                    States = await ExportAsync(queue.Name, starts.Keys, ct),
                });
            }
        }

        ThrowIfAny(Refused, problems, "fix that, or narrow --topics or --groups");
        return [.. snapshots];
    }

    private async Task<IReadOnlyDictionary<TopicPartition, IReadOnlyList<byte[]>>> ExportAsync(
        string queue, IEnumerable<TopicPartition> partitions, CancellationToken ct)
    {
        var states = new ConcurrentDictionary<TopicPartition, IReadOnlyList<byte[]>>();
        await MirrorClusters.ForEachAsync(partitions, async (p, token) =>
        {
            if (await clusters.Source.ExportQueueAsync(queue, new SourcePartition(p.Topic, p.Partition), token) is { } parts)
            {
                states[p] = parts;
            }
        }, ct);
        return states;
    }

    private async Task CopySchemasAsync(CancellationToken ct)
    {
        CopiedSchemas? copied = await new SchemaSync(clusters, ct).CopyAsync();
        Warn(copied?.Notes ?? []);
        if (copied is not { HighestId: 0 })
        {
            await SchemaIdGap.SkipAsync(clusters.Target, copied?.HighestId ?? 0, clusters.Options.Notify, ct);
        }
    }

    private async Task<IEnumerable<string>> FindChangedTopicsAsync(TopicPair[] topics, CancellationToken ct)
    {
        var now = (await clusters.Source.GetMetadataAsync(ct)).Topics.Select(t => (t.Name, t.Id, t.Partitions.Count)).ToHashSet();
        return topics.Where(t => !now.Contains((t.Name, t.Source.Id, t.Source.Partitions.Count)))
            .Select(t => $"topic {t.Name}: the source has added partitions to it or deleted it meanwhile");
    }

    private async Task CheckNoLateWritesAsync(TopicPair[] topics, TopicPartition[] partitions, CancellationToken ct)
    {
        try
        {
            ThrowIfAny("the topics were promoted, but may lack records", await FindChangedTopicsAsync(topics, ct), LateWritesHint);
            Dictionary<TopicPartition, long> ends = await GetEndsAsync(partitions, ct);
            ThrowIfAny(
                "the topics were promoted, but a producer wrote to the source meanwhile",
                partitions.Where(p => ends[p] > _logs[p].End)
                    .Select(p => $"{p}: the target may lack offsets {_logs[p].End} to {ends[p] - 1}"),
                LateWritesHint);
        }
        catch (SourceException e)
        {
            string message = "the topics were promoted, but the source could not be checked for late records: " + e.Message;
            throw new MirrorException(ExitCode.Unavailable, message, "repeat this command");
        }
    }

    /// <summary>A repeated promotion must not hide records that only the source has.</summary>
    private async Task RecheckPromotedAsync(TopicPair[] topics, CancellationToken ct)
    {
        var problems = new ConcurrentBag<string>();
        Dictionary<TopicPartition, long> ends =
            await clusters.GetSourceOffsetsAsync(topics.SelectMany(t => t.Partitions), SourceOffsetKind.LastStable, ct);
        Dictionary<TopicPartition, long> highWatermarks = await GetEndsAsync(ends.Keys, ct);
        await MirrorClusters.ForEachAsync(topics.SelectMany(t => t.Partitions.Select(p => (t, p))), async (item, token) =>
        {
            (TopicPair topic, TopicPartition p) = item;
            TargetLog log = p.Partition < topic.Target!.Partitions.Count
                ? await TargetLog.ReadAsync(clusters.Target, p, token)
                : new TargetLog(0, 0, null);
            var comparison = new PartitionComparison(clusters, p, topic.IsCompacted) { IgnoresUnmatchedKeys = true };
            if (log.End < ends[p])
            {
                problems.Add($"{p}: the target lacks offsets {log.End} to {ends[p] - 1}");
            }
            else if (highWatermarks[p] > ends[p])
            {
                problems.Add($"{p}: a transaction is open in the source, from offset {ends[p]}");
            }
            else if (await comparison.RunAsync(Math.Max(log.Start, ends[p] - RecheckedOffsets), ends[p], token) is { } difference)
            {
                problems.Add($"{p}: {difference}");
            }
        }, ct);
        ThrowIfAny(
            Refused + ", because topics that are already writable lack records of the source",
            problems,
            LateWritesHint + "; --exclude-topics promotes the other topics");
    }

    private void Warn(IEnumerable<MirrorNote> notes)
    {
        foreach (MirrorNote note in notes)
        {
            clusters.Options.Notify(note.ToString());
        }
    }
}
