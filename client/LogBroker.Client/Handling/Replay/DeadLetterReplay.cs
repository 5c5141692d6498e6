using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Replays the dead letters of one group and one topic. It reads as a member of a group of its own, so that replays that run at the same
/// time share the work. It stops at the end offsets that the dead-letter topic had when the replay started, because records that fail again
/// are appended there.
/// </summary>
internal sealed class DeadLetterReplay
{
    private const int GroupBytesMax = 249;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan FinalSaveTimeout = TimeSpan.FromSeconds(5);

    private readonly LogBrokerClient _client;
    private readonly string _topic;
    private readonly string _group;
    private readonly string _deadLetterTopic;
    private readonly HandlerOptions _options;
    private readonly ReplayCheckpoints _checkpoints;

    public DeadLetterReplay(LogBrokerClient client, string topic, string group, HandlerOptions options)
    {
        options.Validate(new ConsumerOptions { GroupId = group, Topics = [topic] });
        _client = client;
        _topic = topic;
        _group = group;
        _options = options;
        _deadLetterTopic = options.DeadLetterTopicOf(topic);
        string name = $"{group}:replay:{topic}";
        byte[] bytes = Encoding.UTF8.GetBytes(name);
        ReplayGroup = bytes.Length <= GroupBytesMax ? name : "replay:" + Convert.ToHexStringLower(SHA256.HashData(bytes));
        _checkpoints = new ReplayCheckpoints(client, _deadLetterTopic, ReplayGroup);
        Requests = new ReplayRequests(client, _deadLetterTopic, ReplayGroup);
    }

    public string ReplayGroup { get; }

    public ReplayRequests Requests { get; }

    /// <summary>Reads the dead letters that a replay would handle now, and optionally those of gaps between them.</summary>
    public async IAsyncEnumerable<ConsumedRecord> ReadAsync(bool includeGaps, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (await FindRangeAsync(cancellation).ConfigureAwait(false) is not { } range)
        {
            yield break;
        }

        foreach (int p in range.Partitions)
        {
            await foreach (ConsumedRecord record in _client.ReadAsync(
                _deadLetterTopic, Position.At(range.From[p]), Position.At(range.Until[p]), [p], null, cancellation).ConfigureAwait(false))
            {
                if (range.DeadLetterIn(record) is { } letter && (includeGaps || letter.DeletedUntil is null))
                {
                    yield return record;
                }
            }
        }
    }

    /// <summary>True if a replay would handle this record of the dead-letter topic now.</summary>
    public async Task<bool> IsPendingAsync(ConsumedRecord record, CancellationToken cancellation) =>
        await FindRangeAsync(cancellation).ConfigureAwait(false) is { } range && !range.EndsBefore(record)
        && range.DeadLetterIn(record) is not null;

    /// <exception cref="RecordsDeletedException">Dead letters were deleted unread. All others are replayed.</exception>
    public async Task<ReplayResult> RunAsync(IHandlerCall call, CancellationToken cancellation)
    {
        var result = new ReplayResult(0, 0);
        RecordsDeletedException? missed = null;
        if (await FindRangeAsync(cancellation).ConfigureAwait(false) is { } range)
        {
            // Checkpoint the offsets that an earlier, crashed replay has committed. A missing permission fails here, before any record is
            // handled.
            await _checkpoints.SaveAsync(range, cancellation).ConfigureAwait(false);
            foreach (RecordsDeletedException gap in range.Missed)
            {
                OnMissed(gap);
            }

            if (range.Partitions.Any())
            {
                try
                {
                    result = await HandleAsync(range, call, OnMissed, cancellation).ConfigureAwait(false);
                }
                catch
                {
                    await SaveCommittedAsync(range).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    throw;
                }

                await _checkpoints.SaveAsync(range with { From = range.Until }, CancellationToken.None).ConfigureAwait(false);
            }
        }

        LogEvents.ReplayEnded(_client.Calls.Log, _group, _deadLetterTopic, result.Handled, result.FailedAgain);
        return missed is null ? result : throw missed;

        void OnMissed(RecordsDeletedException gap)
        {
            LogEvents.ReadTruncated(_client.Calls.Log, _deadLetterTopic, gap.Partition!.Value, gap.FirstOffset, gap.NextOffset);
            missed ??= gap;
        }
    }

    /// <summary>Replays now, and after each request. It ends only by throwing, but a request alone does not end it.</summary>
    public async Task RunOnRequestAsync(IHandlerCall call, CancellationToken cancellation)
    {
        for (bool isRequested = false; ; isRequested = true)
        {
            await Requests.SkipAllAsync(cancellation).ConfigureAwait(false);
            try
            {
                await RunAsync(call, cancellation).ConfigureAwait(false);
            }
            catch (RecordsDeletedException e)
            {
                // The replay is complete but for them, and they are no reason to stop the application.
                LogEvents.RequestedReplayFailed(_client.Calls.Log, _group, _deadLetterTopic, e.Message);
            }
            catch (LogBrokerException e) when (isRequested && !e.IsRetriable && e is not OutcomeUnknownException)
            {
                LogEvents.RequestedReplayFailed(_client.Calls.Log, _group, _deadLetterTopic, e.Message);
            }

            await Requests.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    private async Task<ReplayResult> HandleAsync(
        ReplayRange range, IHandlerCall call, Action<RecordsDeletedException> onMissed, CancellationToken cancellation)
    {
        var consumer = new ConsumerOptions { GroupId = ReplayGroup, Topics = [_deadLetterTopic], CommitInterval = ProgressInterval };
        var run = new HandlerRun(_client, consumer, _options, call) { Replay = range };

        // A dead letter for a gap in the dead letters could only go to the topic that has lost them.
        run.Core.Pump.ReportGapAsync = (cursor, logStart, _) =>
        {
            long first = Math.Max(cursor.Next, range.From.ElementAtOrDefault(cursor.Partition));
            if (first < Math.Min(logStart, range.Until.ElementAtOrDefault(cursor.Partition)))
            {
                onMissed(Missed(cursor.Partition, first, logStart));
            }

            run.Core.Partitions.Current.MovePast(cursor, logStart, leaderEpoch: -1);
            return Task.CompletedTask;
        };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task[] tasks = [run.RunAsync(stop.Token), WaitForCommitsAsync(range, stop.Token)];
        Task first = await Task.WhenAny(tasks).ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // The run ends only by throwing, so this returns only when the whole range is committed.
        await first.ConfigureAwait(false);
        return new ReplayResult(run.Attempts.Handled, run.Attempts.DeadLettered);
    }

    private async Task WaitForCommitsAsync(ReplayRange range, CancellationToken cancellation)
    {
        while (range.Partitions.Any())
        {
            await Task.Delay(ProgressInterval, _client.Options.TimeProvider, cancellation).ConfigureAwait(false);
            range = await SkipCommittedAsync(range, cancellation).ConfigureAwait(false);
        }
    }

    private async Task SaveCommittedAsync(ReplayRange range)
    {
        using var limit = new CancellationTokenSource(FinalSaveTimeout, _client.Options.TimeProvider);
        await _checkpoints.SaveAsync(await SkipCommittedAsync(range, limit.Token).ConfigureAwait(false), limit.Token).ConfigureAwait(false);
    }

    /// <summary>Returns the offsets that are left to replay; null when there is no dead-letter topic.</summary>
    private async Task<ReplayRange?> FindRangeAsync(CancellationToken cancellation)
    {
        TopicMetadata topic;
        try
        {
            topic = await _client.Metadata.RefreshAsync(_deadLetterTopic, cancellation).ConfigureAwait(false);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition)
        {
            return null;
        }

        long[] ends = await OffsetsAsync(Position.End, cancellation).ConfigureAwait(false);
        var range = new ReplayRange(_topic, _group, topic.TopicId, new long[ends.Length], ends);
        range = await _checkpoints.SkipReplayedAsync(range, topic, cancellation).ConfigureAwait(false);
        range = await SkipCommittedAsync(range, cancellation).ConfigureAwait(false);
        return await SkipDeletedAsync(range, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the range from the log starts on. A partition without progress begins there, so it misses nothing.</summary>
    private async Task<ReplayRange> SkipDeletedAsync(ReplayRange range, CancellationToken cancellation)
    {
        IReadOnlyList<ListedOffset> starts =
            await _client.ListOffsetsAsync(_deadLetterTopic, Position.Start, null, cancellation).ConfigureAwait(false);
        return range with
        {
            From = [.. range.From.Select((from, p) => Math.Max(from, starts[p].Offset))],
            Missed =
            [
                .. range.Partitions.Where(p => range.From[p] > 0 && starts[p].Gaps.RecordsBetween(range.From[p], starts[p].Offset) > 0)
                    .Select(p => Missed(p, range.From[p], starts[p].Offset)),
            ],
        };
    }

    /// <summary>Returns the range without the records that are committed.</summary>
    private async Task<ReplayRange> SkipCommittedAsync(ReplayRange range, CancellationToken cancellation)
    {
        long[] starts = await OffsetsAsync(Position.Start, cancellation).ConfigureAwait(false);
        Dictionary<int, long> committed = (await _client.Groups.GetCommittedAsync(ReplayGroup, cancellation).ConfigureAwait(false))
            .Where(o => o.Topic == _deadLetterTopic).ToDictionary(static o => o.Partition, static o => o.Offset);
        long[] next = [.. range.From.Select((from, p) => Math.Max(from, committed.GetValueOrDefault(p)))];
        foreach (int p in range.Partitions.Where(p => next[p] == range.From[p] && next[p] >= starts.ElementAtOrDefault(p)))
        {
            // A range with only transaction markers and aborted records needs no member. One with deleted records does, to report them.
            bool isOpen = await _client
                .ReadEventsAsync(
                    [_deadLetterTopic], Position.At(next[p]), Position.At(range.Until[p]), [p], new() { AllowGaps = true }, cancellation)
                .AnyAsync(static e => e.Kind is ReadEventKind.Record or ReadEventKind.Truncated, cancellation).ConfigureAwait(false);
            if (!isOpen)
            {
                next[p] = range.Until[p];
            }
        }

        return range with { From = next };
    }

    private RecordsDeletedException Missed(int partition, long first, long logStart) => new(
        new TopicPartition(_deadLetterTopic, partition),
        first,
        logStart,
        $"the other dead letters of group {ShownValue.Of(_group)} are replayed");

    private async Task<long[]> OffsetsAsync(Position at, CancellationToken cancellation) =>
        [.. (await _client.ListOffsetsAsync(_deadLetterTopic, at, null, cancellation).ConfigureAwait(false)).Select(static o => o.Offset)];
}
