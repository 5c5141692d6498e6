using Google.Protobuf.Collections;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>Resolves positions to offsets at each partition's leader, retrying while leaders change. Thread-safe: no state.</summary>
internal sealed class OffsetLookup(BrokerCalls calls, MetadataCache metadata)
{
    /// <summary>Also requests how long the first record has been in the partition.</summary>
    public bool WithAge { get; init; }

    /// <summary>One result per requested partition, in order.</summary>
    /// <exception cref="LogBrokerException">For the first partition that fails permanently.</exception>
    public async Task<IReadOnlyList<ListedOffset>> ListAsync(
        string topic, Position position, IReadOnlyCollection<int>? partitions, CancellationToken cancellation)
    {
        TopicMetadata known = await metadata.GetAsync(topic, cancellation).ConfigureAwait(false);
        int[] wanted = partitions is null ? [.. known.Partitions.Select(p => p.Partition)] : [.. partitions];
        foreach (int partition in wanted)
        {
            CheckPartition(known, partition);
        }

        return await ListAsync([.. wanted.Select(p => (new TopicPartition(topic, p), position))], cancellation).ConfigureAwait(false);
    }

    /// <summary>One result per lookup, in order. All partitions must exist.</summary>
    /// <exception cref="LogBrokerException">For the first partition that fails permanently.</exception>
    public async Task<IReadOnlyList<ListedOffset>> ListAsync(
        IReadOnlyList<(TopicPartition Partition, Position Position)> questions, CancellationToken cancellation)
    {
        var answers = new ListedOffset?[questions.Count];
        await FillAsync(questions, answers, cancellation).ConfigureAwait(false);
        return answers!;
    }

    /// <summary>One result per lookup, in order; null for an unavailable partition.</summary>
    public async Task<IReadOnlyList<ListedOffset?>> ListKnownAsync(
        IReadOnlyList<(TopicPartition Partition, Position Position)> questions, CancellationToken cancellation)
    {
        var answers = new ListedOffset?[questions.Count];
        try
        {
            await FillAsync(questions, answers, cancellation).ConfigureAwait(false);
        }
        catch (LogBrokerException e)
        {
            LogEvents.OffsetsNotListed(calls.Log, answers.Count(static a => a is null), questions[0].Partition.Topic, e.Message);
        }

        return answers;
    }

    private async Task FillAsync(
        IReadOnlyList<(TopicPartition Partition, Position Position)> questions, ListedOffset?[] answers, CancellationToken cancellation)
    {
        long begin = calls.Options.TimeProvider.GetTimestamp();
        for (int attempt = 1; ; attempt++)
        {
            LogBrokerException? failure = await AskOpenAsync(questions, answers, attempt, begin, cancellation).ConfigureAwait(false);
            if (failure is null)
            {
                return;
            }

            await WaitOrThrowAsync(calls, failure, begin, attempt, cancellation).ConfigureAwait(false);
            foreach (string topic in questions.Where((_, i) => answers[i] is null).Select(q => q.Partition.Topic).Distinct())
            {
                await metadata.RefreshAsync(topic, cancellation, isElsewhere: true).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Backs off before the next attempt, or throws if the failure is permanent or the timeout has expired.</summary>
    /// <exception cref="LogBrokerException">The failure.</exception>
    public static async Task WaitOrThrowAsync(
        BrokerCalls calls, LogBrokerException failure, long begin, int attempt, CancellationToken cancellation)
    {
        TimeSpan wait = calls.Retry.Wait(attempt, failure.RetryAfter);
        TimeSpan limit = failure is ServerUnreachableException ? calls.Options.ConnectTimeout : calls.Options.RequestTimeout;
        if (!failure.IsRetriable || calls.Options.TimeProvider.GetElapsedTime(begin) + wait >= limit)
        {
            throw failure;
        }

        LogEvents.CallRetried(calls.Log, attempt, wait.TotalMilliseconds, failure.Message);
        await Task.Delay(wait, calls.Options.TimeProvider, cancellation).ConfigureAwait(false);
    }

    /// <exception cref="LogBrokerException">The topic has no such partition.</exception>
    public static void CheckPartition(TopicMetadata topic, int partition)
    {
        if ((uint)partition >= (uint)topic.Partitions.Count)
        {
            throw new LogBrokerException(
                ErrorCode.UnknownTopicOrPartition,
                $"topic {ShownValue.Of(topic.Name)} has no partition {partition}; it has {topic.Partitions.Count}, from 0")
            {
                Topic = topic.Name,
                Partition = partition,
            };
        }
    }

    private async Task<LogBrokerException?> AskOpenAsync(
        IReadOnlyList<(TopicPartition Partition, Position Position)> questions,
        ListedOffset?[] answers,
        int attempt,
        long begin,
        CancellationToken cancellation)
    {
        LogBrokerException? failure = null;
        IEnumerable<IGrouping<string?, int>> byLeader = Enumerable.Range(0, questions.Count)
            .Where(i => answers[i] is null)
            .GroupBy(i => metadata.LeaderOf(questions[i].Partition.Topic, questions[i].Partition.Partition)?.Server);
        foreach (IGrouping<string?, int> group in byLeader)
        {
            foreach (int[] some in group.Chunk(Limits.PartitionsPerFetchMax))
            {
                var story = new CallStory(group.Key, null, null, attempt, calls.Options.TimeProvider.GetElapsedTime(begin));
                failure = group.Key is null
                    ? metadata.NoLeader(questions[some[0]].Partition)
                    : await AskOneAsync(group.Key, questions, answers, some, story, cancellation).ConfigureAwait(false) ?? failure;
            }
        }

        return failure;
    }

    private async Task<LogBrokerException?> AskOneAsync(
        string server,
        IReadOnlyList<(TopicPartition Partition, Position Position)> questions,
        ListedOffset?[] answers,
        int[] some,
        CallStory story,
        CancellationToken cancellation)
    {
        var request = new ListOffsetsRequest();
        request.Partitions.Add(some.Select(i => new ListOffsetsPartition
        {
            Topic = questions[i].Partition.Topic,
            Partition = questions[i].Partition.Partition,
            Position = PositionCoding.ToWire(questions[i].Position),
            WithAge = WithAge,
        }));
        TimeSpan timeout = CallRules.Growing(CallRules.QuestionTimeout, story.Attempts);
        if (!calls.Servers.HasSeveral || timeout > calls.Options.RequestTimeout)
        {
            timeout = calls.Options.RequestTimeout;
        }

        try
        {
            ListOffsetsResponse response = await calls.OnceAsync(
                server, ServerMethods.ListOffsets, request, timeout, cancellation).ConfigureAwait(false);
            return Take(response.Partitions, answers, some, story);
        }
        catch (RpcException e)
        {
            cancellation.ThrowIfCancellationRequested();
            LogBrokerException failure = CallErrors.ToException(e, story);
            if (failure is ServerUnreachableException)
            {
                calls.Servers.Failed(server);
            }
            else if (failure.Reason == ErrorCode.Timeout)
            {
                calls.Servers.Doubt(server);
            }

            return failure;
        }
    }

    private LogBrokerException? Take(
        RepeatedField<Protocol.V1.ListedOffset> listed, ListedOffset?[] answers, int[] some, CallStory story)
    {
        LogBrokerException? failure = null;
        for (int i = 0; i < Math.Min(some.Length, listed.Count); i++)
        {
            Protocol.V1.ListedOffset answer = listed[i];
            if (answer.Error is { Code: not 0 } error)
            {
                LogBrokerException refusal = CallErrors.ToException(
                    error, story with { Topic = answer.Topic, Partition = answer.Partition });
                metadata.TakeHint(answer.Topic, answer.Partition, refusal);
                failure ??= refusal;
                continue;
            }

            DateTimeOffset? timestamp = answer.TimestampMs >= 0 ? DateTimeOffset.FromUnixTimeMilliseconds(answer.TimestampMs) : null;
            answers[some[i]] = new ListedOffset(answer.Topic, answer.Partition, answer.Offset, timestamp, answer.LeaderEpoch)
            {
                Age = answer.HasAgeMs ? TimeSpan.FromMilliseconds(answer.AgeMs) : null,
            };
        }

        return listed.Count == some.Length
            ? failure
            : new LogBrokerException(ErrorCode.Internal, $"the broker returned {listed.Count} of {some.Length} partitions");
    }
}
