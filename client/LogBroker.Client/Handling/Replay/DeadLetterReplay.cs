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

    /// <summary>Reads the dead letters that a replay would handle now.</summary>
    public async IAsyncEnumerable<ConsumedRecord> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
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
                if (range.DeadLetterToReplay(record) is not null)
                {
                    yield return record;
                }
            }
        }
    }

    public async Task<ReplayResult> RunAsync(IHandlerCall call, CancellationToken cancellation)
    {
        var result = new ReplayResult(0, 0);
        if (await FindRangeAsync(cancellation).ConfigureAwait(false) is { } range)
        {
            // Checkpoint the offsets that an earlier, crashed replay has committed. A missing permission fails here, before any record is
            // handled.
            await _checkpoints.SaveAsync(range, cancellation).ConfigureAwait(false);
            if (range.Partitions.Any())
            {
                try
                {
                    result = await HandleAsync(range, call, cancellation).ConfigureAwait(false);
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
        return result;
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
            catch (LogBrokerException e) when (isRequested && !e.IsRetriable && e is not OutcomeUnknownException)
            {
                LogEvents.RequestedReplayFailed(_client.Calls.Log, _group, _deadLetterTopic, e.Message);
            }

            await Requests.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    private async Task<ReplayResult> HandleAsync(ReplayRange range, IHandlerCall call, CancellationToken cancellation)
    {
        var consumer = new ConsumerOptions { GroupId = ReplayGroup, Topics = [_deadLetterTopic], CommitInterval = ProgressInterval };
        var run = new HandlerRun(_client, consumer, _options, call) { Replay = range };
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
        return await SkipCommittedAsync(range, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the range without the records that are committed or deleted.</summary>
    private async Task<ReplayRange> SkipCommittedAsync(ReplayRange range, CancellationToken cancellation)
    {
        long[] starts = await OffsetsAsync(Position.Start, cancellation).ConfigureAwait(false);
        Dictionary<int, long> committed = (await _client.Groups.GetCommittedAsync(ReplayGroup, cancellation).ConfigureAwait(false))
            .Where(o => o.Topic == _deadLetterTopic).ToDictionary(static o => o.Partition, static o => o.Offset);
        long Next(long from, int p) => Math.Max(from, Math.Max(starts.ElementAtOrDefault(p), committed.GetValueOrDefault(p)));
        long[] next = [.. range.From.Select(Next)];
        foreach (int p in range.Partitions.Where(p => next[p] == range.From[p]))
        {
            // The group never commits past the transaction markers and aborted records at the end of a range.
            bool hasRecords = await _client
                .ReadAsync(_deadLetterTopic, Position.At(next[p]), Position.At(range.Until[p]), [p], cancellationToken: cancellation)
                .AnyAsync(cancellation).ConfigureAwait(false);
            if (!hasRecords)
            {
                next[p] = range.Until[p];
            }
        }

        return range with { From = next };
    }

    private async Task<long[]> OffsetsAsync(Position at, CancellationToken cancellation) =>
        [.. (await _client.ListOffsetsAsync(_deadLetterTopic, at, null, cancellation).ConfigureAwait(false)).Select(static o => o.Offset)];
}
