using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.Mirror.Groups;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Queues;

/// <summary>The result of one copy of the queues.</summary>
/// <param name="Notes">The queues that are not copied.</param>
/// <param name="UnknownRedrives">The topics with the progress of redrives whose effect on a queue could not be read.</param>
internal sealed record SyncedQueues(IReadOnlyList<MirrorNote> Notes, IReadOnlySet<string> UnknownRedrives);

/// <summary>
/// Stores a <see cref="QueueSnapshot"/> of each queue in the target. Whenever the source is lost, every job is then finished, an open dead
/// letter, or at or after the stored start. For that, a start moves forward only after the dead letters are copied, and it moves back
/// before the record of a redrive is. Thread-safe.
/// </summary>
internal sealed class QueueSync
{
    private readonly MirrorClusters _clusters;
    private readonly Func<TopicPartition, bool> _isMirrored;
    private readonly Func<TopicPartition, long?> _endOf;
    private readonly SharedRounds<SyncedQueues> _rounds;

    /// <summary>The queues of the previous round, each with the dead-letter topic that it last reported.</summary>
    private Dictionary<string, string> _known = [];

    /// <param name="clusters">The clusters.</param>
    /// <param name="isMirrored">True for the partitions of this mirror.</param>
    /// <param name="endOf">The end of a partition's copy; null while it may have diverged.</param>
    /// <param name="stop">Ends all rounds.</param>
    public QueueSync(
        MirrorClusters clusters, Func<TopicPartition, bool> isMirrored, Func<TopicPartition, long?> endOf, CancellationToken stop)
    {
        _clusters = clusters;
        _isMirrored = isMirrored;
        _endOf = endOf;
        _rounds = new SharedRounds<SyncedQueues>(() => RunRoundAsync(stop));
    }

    public static string DeadLetterTopicOf(SourceQueue queue) => queue.Settings.GetValueOrDefault(QueueSetting.DeadLetterTopic, "");

    public static TopicPartition NameOf(SourcePartition partition) => new(partition.Topic, partition.Index);

    /// <summary>Copies the state that the queues have now.</summary>
    public Task<SyncedQueues> CopyAsync() => _rounds.NextAsync();

    /// <summary>Returns when records of a topic that were fetched before the call may be imported.</summary>
    public async Task RequireAsync(string topic)
    {
        if (topic.EndsWith(TopicName.ReplaysSuffix, StringComparison.Ordinal) && (await CopyAsync()).UnknownRedrives.Contains(topic))
        {
            throw new SourceException(SourceFailure.Unavailable, $"{topic} waits until the progress of its queue can be read");
        }
    }

    private async Task<SyncedQueues> RunRoundAsync(CancellationToken ct)
    {
        IReadOnlyList<SourceQueue> all = await _clusters.Source.GetQueuesAsync(_clusters.Options.IncludesGroup, _known.Keys, ct);
        SourceQueue[] queues = [.. all.Where(queue => queue.Starts.Count == 0 || queue.Starts.Keys.Select(NameOf).Any(_isMirrored))];
        _known = queues.ToDictionary(
            queue => queue.Name,
            queue => queue.Error == KafkaError.None ? DeadLetterTopicOf(queue) : _known.GetValueOrDefault(queue.Name, ""));
        ConcurrentBag<MirrorNote> notes = [.. queues.Select(QueueSnapshot.FailureOf).OfType<MirrorNote>()];
        SourceQueue[] readable = [.. queues.Where(queue => queue.Error == KafkaError.None)];
        HashSet<string> behind = await WaitForDeadLettersAsync([.. readable.Select(DeadLetterTopicOf)], ct);
        await MirrorClusters.ForEachAsync(readable, async (queue, token) =>
        {
            if (await StoreAsync(queue, mayAdvance: !behind.Contains(DeadLetterTopicOf(queue)), token) is { } note)
            {
                notes.Add(note);
            }
        }, ct);

        IEnumerable<SourceQueue> unknown = queues.Where(queue => queue.Error != KafkaError.None || queue.Starts.Values.Contains(null));
        return new SyncedQueues(
            [.. notes.OrderBy(note => note.Subject, StringComparer.Ordinal)],
            unknown.Select(queue => _known[queue.Name] + TopicName.ReplaysSuffix).ToHashSet());
    }

    /// <summary>Waits a moment for the records that the selected topics have now. Returns the topics whose copy still lacks some.</summary>
    private async Task<HashSet<string>> WaitForDeadLettersAsync(HashSet<string> topics, CancellationToken ct)
    {
        topics.RemoveWhere(topic => topic.Length == 0 || !_clusters.Options.IncludesTopic(topic));
        if (topics.Count == 0)
        {
            return [];
        }

        SourcePartition[] partitions =
        [
            .. (await _clusters.GetSourceMetadataAsync(ct)).Topics.Where(topic => topics.Contains(topic.Name))
                .SelectMany(topic => topic.Partitions, (topic, p) => new SourcePartition(topic.Name, p.Index)),
        ];
        var ends = await _clusters.Source.ListOffsetsAsync(partitions, SourceOffsetKind.HighWatermark, ct);
        bool IsBehind(SourcePartition p) => ends[p].Error != KafkaError.None || (_endOf(NameOf(p)) ?? 0) < ends[p].Offset;

        long began = _clusters.Time.GetTimestamp();
        TimeSpan patience = _clusters.Options.SyncInterval / 2;
        while (partitions.Any(p => IsBehind(p) && _endOf(NameOf(p)) is not null) && _clusters.Time.GetElapsedTime(began) < patience)
        {
            await Task.Delay(patience / 20, _clusters.Time, ct);
        }

        return [.. partitions.Where(IsBehind).Select(p => p.Topic)];
    }

    private async Task<MirrorNote?> StoreAsync(SourceQueue queue, bool mayAdvance, CancellationToken ct)
    {
        try
        {
            IReadOnlyList<GroupOffset> stored = await _clusters.Target.Groups.GetCommittedAsync(ProgressGroup.Of(queue.Name), ct);
            Dictionary<TopicPartition, long> before = stored.ToDictionary(o => new TopicPartition(o.Topic, o.Partition), o => o.Offset);
            Dictionary<TopicPartition, long> starts = [];
            foreach ((SourcePartition source, long? start) in queue.Starts.Where(start => _isMirrored(NameOf(start.Key))))
            {
                TopicPartition partition = NameOf(source);
                long previous = before.GetValueOrDefault(partition);
                long limit = mayAdvance && _endOf(partition) is { } end ? end : previous;
                starts[partition] = Math.Min(start ?? previous, limit);
            }

            var snapshot = new QueueSnapshot(queue.Name, queue.Settings, starts);
            return await new OffsetSync(_clusters).StoreAsync(snapshot.Group, snapshot.ToOffsets(), stored, ct)
                ? null
                : QueueSnapshot.Note(queue.Name, $"clients use {snapshot.Group}, the group for its progress", isError: true);
        }
        catch (Exception e) when (e.IsRefusedInput())
        {
            return QueueSnapshot.Note(queue.Name, "the target refuses its progress: " + e.Message, isError: true);
        }
    }
}
