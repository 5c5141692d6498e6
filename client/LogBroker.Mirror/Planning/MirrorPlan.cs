using System.Globalization;
using LogBroker.Client;
using LogBroker.Mirror.Access;
using LogBroker.Mirror.Groups;
using LogBroker.Mirror.Queues;
using LogBroker.Mirror.Source;
using LogBroker.Mirror.Topics;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Planning;

/// <summary>What <c>mirror run</c> would copy, and what would not carry over. Making it changes nothing.</summary>
/// <param name="Topics">Each topic with the number of offsets to copy.</param>
/// <param name="Groups">Each group with the number of its committed offsets.</param>
/// <param name="Queues">The queues that read these topics.</param>
/// <param name="SchemaVersions">The number of versions to copy; null if the source's registry is not read.</param>
/// <param name="Access">The changes of ACLs and quotas, if they were requested.</param>
/// <param name="Notes">Everything that does not carry over as it is.</param>
internal sealed record MirrorPlan(
    IReadOnlyList<(SyncedTopic Topic, long Lag)> Topics,
    IReadOnlyList<(string Group, int Partitions)> Groups,
    IReadOnlyList<SourceQueue> Queues,
    int? SchemaVersions,
    AccessPlan? Access,
    IReadOnlyList<MirrorNote> Notes)
{
    public static async Task<MirrorPlan> MakeAsync(MirrorClusters clusters, CancellationToken ct)
    {
        TopicListing listing = (await TopicListing.ReadAsync(clusters, ct)).RequireTopics();
        SyncedTopic[] topics = await new TopicSync(clusters, validateOnly: true, clusters.Options.ConvertsExisting).RunAsync(listing, ct);
        TopicPair[] copied = [.. topics.Where(t => t.Action != TopicAction.Skip).Select(t => t.Pair)];
        HashSet<TopicPartition> partitions = [.. copied.SelectMany(p => p.Partitions)];
        Dictionary<TopicPartition, long> firsts = await clusters.GetSourceOffsetsAsync(partitions, SourceOffsetKind.LogStart, ct);
        Dictionary<TopicPartition, long> ends = await clusters.GetSourceOffsetsAsync(partitions, SourceOffsetKind.HighWatermark, ct);
        foreach (SyncedTopic topic in topics.Where(t => t.Action is TopicAction.Continue or TopicAction.Convert))
        {
            foreach (ListedOffset end in await clusters.Target.ListOffsetsAsync(topic.Pair.Name, Position.End, null, ct))
            {
                var partition = new TopicPartition(end.Topic, end.Partition);
                firsts[partition] = Math.Max(firsts.GetValueOrDefault(partition), end.Offset);
            }
        }

        var groups = await new OffsetSync(clusters).ReadAsync(partitions.Contains, ct);
        SourceQueue[] queues =
        [
            .. (await clusters.Source.GetQueuesAsync(clusters.Options.IncludesGroup, [], ct))
                .Where(queue => queue.Starts.Count == 0 || queue.Starts.Keys.Select(QueueSync.NameOf).Any(partitions.Contains)),
        ];
        SchemaCopyPlan schemas = await SchemaCopyPlan.MakeAsync(clusters, copied, ends, ct);
        AccessPlan? access = clusters.Options.CopiesAccess ? await AccessPlan.ReadAsync(clusters, listing.PromotedTopic, ct) : null;
        MirrorNote[] timeouts = await CompareTransactionTimeoutsAsync(clusters, ct) is { } warning ? [new("transactions", warning)] : [];
        return new MirrorPlan(
            [.. topics.Select(t => (t, t.Pair.Partitions.Where(partitions.Contains).Sum(p => Math.Max(0, ends[p] - firsts[p]))))],
            [.. groups.Where(g => g.Note is null).Select(g => (g.Group.Id, g.Offsets.Length)).OrderBy(g => g.Id, StringComparer.Ordinal)],
            queues,
            schemas.VersionsToCopy,
            access,
            [
                .. listing.Notes, .. topics.SelectMany(t => t.Notes), .. groups.Select(g => g.Note).OfType<MirrorNote>(),
                .. schemas.Notes, .. queues.Select(queue => NoteOn(queue, clusters.Options)).OfType<MirrorNote>(),
                .. access?.Notes ?? [new MirrorNote("ACLs and quotas", "they are copied only with --access")], .. GeneralNotes(copied),
                .. timeouts,
            ]);
    }

    /// <summary>Returns a warning unless the target is known to accept every transaction timeout that the source accepts.</summary>
    private static async Task<string?> CompareTransactionTimeoutsAsync(MirrorClusters clusters, CancellationToken ct)
    {
        const string SourceKey = "transaction.max.timeout.ms";
        const string TargetKey = "Transactions:MaxTimeout";
        string? source = null;
        string? target = null;
        try
        {
            source = await clusters.Source.GetBrokerSettingAsync(SourceKey, ct);
            target = (await clusters.Target.Cluster.ListConfigAsync(ct)).FirstOrDefault(entry => entry.Key == TargetKey)?.Value;
        }
        catch (Exception e) when (e is SourceException or LogBrokerException { Reason: ErrorCode.NotAuthorized })
        {
            // The comparison is only advice, so the plan goes on with a general warning.
        }

        if (!long.TryParse(source, CultureInfo.InvariantCulture, out long sourceMs)
            || !HumanUnits.TryParseMilliseconds(target, out long targetMs))
        {
            return $"check that the target's {TargetKey} is at least the source's {SourceKey}; "
                + "to compare them, the mirror needs DescribeConfigs on both clusters";
        }

        return sourceMs <= targetMs ? null
            : $"the source's {SourceKey} is {HumanUnits.OfMilliseconds(sourceMs)}, but the target refuses producers with a "
                + $"transaction timeout above {HumanUnits.OfMilliseconds(targetMs)}; raise {TargetKey} on its nodes";
    }

    private static MirrorNote? NoteOn(SourceQueue queue, MirrorOptions options)
    {
        string deadLetters = QueueSync.DeadLetterTopicOf(queue);
        bool leavesOut = deadLetters.Length > 0 && !options.IncludesTopic(deadLetters);
        return QueueSnapshot.FailureOf(queue)
            ?? (leavesOut ? QueueSnapshot.Note(queue.Name, $"its dead-letter topic {deadLetters} is not selected") : null);
    }

    private static IEnumerable<MirrorNote> GeneralNotes(TopicPair[] topics)
    {
        foreach (TopicPair topic in topics)
        {
            if (topic.Source.Partitions is [var first, ..] && first.ReplicaCount > topic.Target!.ReplicationFactor)
            {
                yield return topic.Note($"its replication factor falls from {first.ReplicaCount} to {topic.Target.ReplicationFactor}");
            }
        }

        if (topics.Any(t => t.Setting("cleanup.policy").Contains("delete", StringComparison.Ordinal) && t.Setting("retention.ms") != "-1"))
        {
            yield return new MirrorNote("retention", "after the switch, retention.ms counts from the time at which a record was copied");
        }

        yield return new MirrorNote("transactions", "only committed records are copied, without producer ids and transactional ids");
    }
}
