using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Redrives the dead letters of a queue in steps, and stores its progress after each.</summary>
internal sealed class QueueRedrive(LogBrokerClient client, QueueDefinition queue, RedriveOptions options, CancellationToken cancellation)
{
    private const int StepLettersMax = 1_000;
    private const int StepBytesMax = 16 * 1024 * 1024;

    /// <summary>A dead letter is visible one commit before the queue finishes its record, so the redrive waits for such a record.</summary>
    private static readonly TimeSpan FinishTimeout = TimeSpan.FromSeconds(2);

    private readonly CheckpointTopic _checkpoints = new(client, queue.DeadLetterTopic ?? "");
    private readonly Dictionary<string, TopicMetadata> _topics = [];
    private RedriveResult _result = new(0, 0, 0, 0);

    public static async Task<RedriveResult> RunAsync(
        LogBrokerClient client, string name, RedriveOptions options, CancellationToken cancellation)
    {
        PendingDeadLetters pending = await PendingDeadLetters.LoadAsync(client, name, cancellation).ConfigureAwait(false);
        var redrive = new QueueRedrive(client, pending.Queue, options, cancellation);
        foreach (RedriveProgress partition in pending.Partitions)
        {
            await redrive.RunAsync(pending.ReadAsync(partition, cancellation), partition).ConfigureAwait(false);
        }

        return redrive._result;
    }

    private async Task RunAsync(IAsyncEnumerable<QueueDeadLetter> letters, RedriveProgress progress)
    {
        List<QueueDeadLetter> step = [];
        long bytes = 0;
        await foreach (QueueDeadLetter letter in letters.ConfigureAwait(false))
        {
            step.Add(letter);
            bytes += (letter.Record.Key?.Length ?? 0) + (letter.Record.Value?.Length ?? 0);
            if (step.Count == StepLettersMax || bytes >= StepBytesMax)
            {
                await RunStepAsync(step, progress).ConfigureAwait(false);
                step = [];
                bytes = 0;
            }
        }

        await RunStepAsync(step, progress).ConfigureAwait(false);
    }

    private async Task RunStepAsync(List<QueueDeadLetter> letters, RedriveProgress progress)
    {
        // Skipped letters still pass through the progress, or a range of it would cover them.
        QueueDeadLetter[] own = [.. letters.Where(letter => options.IncludeEarlierQueues || !letter.IsOfEarlierQueue)];
        _result = _result with { OfEarlierQueues = _result.OfEarlierQueues + letters.Count - own.Length };
        QueueDeadLetter[] chosen = [.. own.Where(options.Filter ?? (static _ => true))];
        HashSet<long> done = [];
        try
        {
            if (chosen.Length > 0 && _topics.Count == 0)
            {
                await PrepareAsync().ConfigureAwait(false);
            }

            foreach (var partition in chosen.GroupBy(static l => (l.Letter.Topic, l.Letter.Partition, l.Letter.TopicId)))
            {
                await RedrivePartitionAsync([.. partition], done).ConfigureAwait(false);
            }
        }
        finally
        {
            foreach (var letter in letters)
            {
                progress.Advance(letter.Record.Offset, done.Contains(letter.Record.Offset));
            }

            if (done.Count > 0)
            {
                await _checkpoints.SaveAsync(progress.TakeUnsaved(), CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    private async Task PrepareAsync()
    {
        // A missing permission to store the progress fails here, before any record is redriven.
        await _checkpoints.SaveAsync([($"{queue.Name}:redrive", "")], cancellation).ConfigureAwait(false);
        foreach (string topic in queue.Topics)
        {
            _topics[topic] = await client.Metadata.RefreshAsync(topic, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Redrives dead letters of one original partition, and adds their offsets to <paramref name="done"/>.</summary>
    private async Task RedrivePartitionAsync(QueueDeadLetter[] letters, HashSet<long> done)
    {
        DeadLetter origin = letters[0].Letter;
        TopicMetadata? topic = _topics.GetValueOrDefault(origin.Topic);
        bool exists = topic is not null && topic.AllIds.Contains(origin.TopicId ?? topic.TopicId)
            && (uint)origin.Partition < topic.Partitions.Count;
        Dictionary<long, RedriveStatus> statuses = [];

        // After a recovery, another record may have the offset that a letter names.
        bool HasOriginal(QueueDeadLetter l) =>
            exists && l.Letter.Offset >= 0 && l.Letter.Offset < topic!.Partitions[origin.Partition].ReusedSince(l.Record.Timestamp);
        long[] offsets = [.. letters.Where(HasOriginal).Select(static l => l.Letter.Offset).Distinct().Order()];
        if (offsets.Length > 0)
        {
            await WaitUntilFinishedAsync(origin, offsets).ConfigureAwait(false);
            var results = await client.Queues.RedriveOffsetsAsync(queue.Name, origin.Topic, origin.Partition, offsets, cancellation)
                .ConfigureAwait(false);
            statuses = offsets.Zip(results).ToDictionary();
        }

        ILookup<RedriveStatus, QueueDeadLetter> by =
            letters.ToLookup(l => HasOriginal(l) ? statuses[l.Letter.Offset] : RedriveStatus.Gone);
        done.UnionWith(by[RedriveStatus.Redriven].Select(static l => l.Record.Offset));
        QueueDeadLetter[] gone = [.. by[RedriveStatus.Gone]];
        bool isCompacted = gone.Length > 0 && topic is not null && await IsCompactedAsync(topic.Name).ConfigureAwait(false);
        QueueDeadLetter[] copies = options.Copy && topic is not null && !isCompacted ? [.. gone.Where(static l => l.Letter.HasRecord)] : [];
        if (copies.Length > 0)
        {
            await CopyAsync(copies, exists ? origin.Partition : null, done).ConfigureAwait(false);
        }

        _result = _result with
        {
            Redriven = _result.Redriven + by[RedriveStatus.Redriven].Count(),
            Copied = _result.Copied + copies.Length,
            NotFinished = _result.NotFinished + by[RedriveStatus.NotFinished].Count(),
            Gone = _result.Gone + gone.Length - copies.Length,
            GoneFromCompactedTopics = _result.GoneFromCompactedTopics + (isCompacted ? gone.Length : 0),
        };
    }

    /// <summary>A caller who may not see the topic's configuration finds out by a read: only a compacted topic is a table.</summary>
    private async Task<bool> IsCompactedAsync(string topic)
    {
        TopicDescription description = await client.Topics.GetAsync(topic, cancellation).ConfigureAwait(false);
        if (description.Config.FirstOrDefault(static entry => entry.Key == "cleanup.policy") is { } policy)
        {
            return policy.Value.Contains("compact", StringComparison.Ordinal);
        }

        try
        {
            await using Table<byte[], byte[]> table = client.OpenTable<byte[], byte[]>(topic);
            await table.GetAsync([0], options: null, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (LogBrokerException e) when (e.Reason is ErrorCode.NotATable or ErrorCode.InvalidPartitions)
        {
            return e.Reason == ErrorCode.InvalidPartitions; // a compacted topic with misplaced keys
        }
    }

    private async Task WaitUntilFinishedAsync(DeadLetter origin, long[] offsets)
    {
        TimeProvider clock = client.Options.TimeProvider;
        int entriesMax = (int)Math.Min(offsets[^1] - offsets[0], 9_999) + 1;
        for (long began = clock.GetTimestamp(); clock.GetElapsedTime(began) < FinishTimeout;)
        {
            IReadOnlyList<QueueEntry> entries = await client.Queues
                .ListEntriesAsync(queue.Name, origin.Topic, origin.Partition, offsets[0], entriesMax, cancellation).ConfigureAwait(false);
            if (!entries.Any(e => e.State == QueueRecordState.DeadLettering && Array.BinarySearch(offsets, e.Offset) >= 0))
            {
                return;
            }

            await Task.Delay(FinishTimeout / 100, clock, cancellation).ConfigureAwait(false);
        }
    }

    private async Task CopyAsync(QueueDeadLetter[] letters, int? partition, HashSet<long> done)
    {
        await using Producer producer = client.CreateProducer(DeadLetterWriter.Options);
        Task[] writes = Array.ConvertAll(letters, dead =>
        {
            RecordHeader[] headers = DeadLetter.HeadersOfCopy(dead.Record.Headers);
            var copy = new ProducerRecord(dead.Record.Key, dead.Record.Value) { Partition = partition, Headers = headers };
            return (Task)producer.ProduceAsync(dead.Letter.Topic, copy, cancellation).AsTask();
        });
        try
        {
            await Task.WhenAll(writes).ConfigureAwait(false);
        }
        finally
        {
            done.UnionWith(letters.Where((_, i) => writes[i].IsCompletedSuccessfully).Select(static l => l.Record.Offset));
        }
    }
}
