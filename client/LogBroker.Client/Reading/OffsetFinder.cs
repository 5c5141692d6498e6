using Google.Protobuf.Collections;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>Resolves positions to offsets at each partition's leader, retrying while leaders change. Thread-safe: no state.</summary>
internal sealed class OffsetFinder(BrokerCalls calls, MetadataCache metadata)
{
    /// <summary>Also requests how long the first record has been in the partition.</summary>
    public bool WithAge { get; init; }

    public ReadIsolation Isolation { get; init; }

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
        IReadOnlyList<(TopicPartition Partition, Position Position)> requests, CancellationToken cancellation)
    {
        var responses = new ListedOffset?[requests.Count];
        await FillAsync(requests, responses, cancellation).ConfigureAwait(false);
        return responses!;
    }

    /// <summary>One result per lookup, in order; null for an unavailable partition.</summary>
    public async Task<IReadOnlyList<ListedOffset?>> ListKnownAsync(
        IReadOnlyList<(TopicPartition Partition, Position Position)> requests, CancellationToken cancellation)
    {
        var responses = new ListedOffset?[requests.Count];
        try
        {
            await FillAsync(requests, responses, cancellation).ConfigureAwait(false);
        }
        catch (LogBrokerException e)
        {
            LogEvents.OffsetsNotListed(calls.Log, responses.Count(static a => a is null), requests[0].Partition.Topic, e.Message);
        }

        return responses;
    }

    private async Task FillAsync(
        IReadOnlyList<(TopicPartition Partition, Position Position)> requests, ListedOffset?[] responses, CancellationToken cancellation)
    {
        long begin = calls.Options.TimeProvider.GetTimestamp();
        TimeSpan limit = calls.Options.RequestTimeout;
        using var attempts = new CallAttempts<ListOffsetsResponse>(calls, CallRules.Query(null), begin, limit, cancellation)
        {
            // A metadata refresh, or the wait for an unreachable leader, may have used up the call's time.
            TimeoutMin = limit < CallRules.QueryTimeout ? limit : CallRules.QueryTimeout,
        };
        try
        {
            for (int attempt = 1; ; attempt++)
            {
                LogBrokerException? failure = await ListMissingAsync(attempts, requests, responses, attempt, begin).ConfigureAwait(false);
                if (failure is null || IsComplete(responses))
                {
                    return;
                }

                await WaitOrThrowAsync(calls, failure, begin, attempt, attempts.Cancellation).ConfigureAwait(false);
                foreach (string topic in requests.Where((_, i) => responses[i] is null).Select(q => q.Partition.Topic).Distinct())
                {
                    await metadata.RefreshAsync(topic, attempts.Cancellation, useOtherServer: true).ConfigureAwait(false);
                }
            }
        }
        catch (Exception e) when (attempts.HasTimedOutRead)
        {
            await attempts.LateResponseAsync(e).ConfigureAwait(false);
        }
    }

    private static bool IsComplete(ListedOffset?[] responses) => Array.TrueForAll(responses, static r => r is not null);

    /// <summary>Backs off before the next attempt, or throws if the failure is permanent or the timeout has expired.</summary>
    /// <exception cref="LogBrokerException">The failure.</exception>
    public static async Task WaitOrThrowAsync(
        BrokerCalls calls, LogBrokerException failure, long begin, int attempt, CancellationToken cancellation)
    {
        TimeSpan wait = calls.Retry.Wait(attempt, failure.RetryAfter);
        TimeSpan limit = failure is ServerUnreachableException ? calls.UnreachableLimit(failure.Endpoint) : calls.Options.RequestTimeout;
        if (!failure.IsRetriable || calls.Options.TimeProvider.GetElapsedTime(begin) + wait >= limit)
        {
            throw failure;
        }

        LogEvents.CallRetried(calls.Log, attempt, wait.TotalMilliseconds, failure.Message);
        await Task.Delay(wait, calls.Options.TimeProvider, cancellation).ConfigureAwait(false);
    }

    public static IReadOnlyList<OffsetGap> GapsOf(RepeatedField<SkippedOffsets> gaps) =>
        gaps.Count == 0 ? [] : [.. gaps.Select(static gap => new OffsetGap(gap.FromOffset, gap.UntilOffset))];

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

    /// <summary>Calls all leaders at once, so that a slow one does not use up the time of the others.</summary>
    private async Task<LogBrokerException?> ListMissingAsync(
        CallAttempts<ListOffsetsResponse> attempts,
        IReadOnlyList<(TopicPartition Partition, Position Position)> requests,
        ListedOffset?[] responses,
        int attempt,
        long begin)
    {
        var sent = new List<Task<LogBrokerException?>>();
        IEnumerable<IGrouping<string?, int>> byLeader = Enumerable.Range(0, requests.Count)
            .Where(i => responses[i] is null)
            .GroupBy(i => metadata.LeaderOf(requests[i].Partition.Topic, requests[i].Partition.Partition)?.Server);
        foreach (IGrouping<string?, int> group in byLeader)
        {
            foreach (int[] some in group.Chunk(Limits.PartitionsPerFetchMax))
            {
                var callInfo = new CallInfo(group.Key, null, null, attempt, calls.Options.TimeProvider.GetElapsedTime(begin));
                sent.Add(group.Key is null
                    ? Task.FromResult<LogBrokerException?>(metadata.NoLeader(requests[some[0]].Partition))
                    : ListOneAsync(attempts, requests, responses, some, callInfo));
            }
        }

        LogBrokerException?[] failures = await Task.WhenAll(sent).ConfigureAwait(false);
        return failures.LastOrDefault(static failure => failure is not null);
    }

    private async Task<LogBrokerException?> ListOneAsync(
        CallAttempts<ListOffsetsResponse> attempts,
        IReadOnlyList<(TopicPartition Partition, Position Position)> requests,
        ListedOffset?[] responses,
        int[] some,
        CallInfo callInfo)
    {
        var request = new ListOffsetsRequest { Isolation = (Isolation)Isolation };
        request.Partitions.Add(some.Select(i => new ListOffsetsPartition
        {
            Topic = requests[i].Partition.Topic,
            Partition = requests[i].Partition.Partition,
            Position = PositionCoding.ToWire(requests[i].Position),
            WithAge = WithAge,
        }));
        try
        {
            ListOffsetsResponse response =
                await attempts.SendAsync(callInfo, ConsumerMethods.ListOffsets, request, ApplyLateResponse).ConfigureAwait(false);
            return ApplyResponse(response.Partitions, responses, some, callInfo);
        }
        catch (RpcException e)
        {
            LogBrokerException failure = CallErrors.ToException(e, callInfo);
            if (failure is ServerUnreachableException)
            {
                calls.Servers.MarkUnreachable(callInfo.Endpoint!);
            }
            else if (failure.Reason == ErrorCode.Timeout)
            {
                calls.Servers.Suspect(callInfo.Endpoint!);
            }

            return failure;
        }

        bool ApplyLateResponse(ListOffsetsResponse response) =>
            ApplyResponse(response.Partitions, responses, some, callInfo) is { IsRetriable: false } permanent
                ? throw permanent
                : IsComplete(responses);
    }

    private LogBrokerException? ApplyResponse(
        RepeatedField<Protocol.V1.ListedOffset> listed, ListedOffset?[] responses, int[] some, CallInfo callInfo)
    {
        LogBrokerException? failure = null;
        for (int i = 0; i < Math.Min(some.Length, listed.Count); i++)
        {
            Protocol.V1.ListedOffset response = listed[i];
            if (response.Error is { Code: not 0 } error)
            {
                LogBrokerException rejection = CallErrors.ToException(
                    error, callInfo with { Topic = response.Topic, Partition = response.Partition });
                metadata.ApplyLeaderHint(response.Topic, response.Partition, rejection);
                failure ??= rejection;
                continue;
            }

            DateTimeOffset? timestamp = response.TimestampMs >= 0 ? DateTimeOffset.FromUnixTimeMilliseconds(response.TimestampMs) : null;
            var offset = new ListedOffset(response.Topic, response.Partition, response.Offset, timestamp, response.LeaderEpoch)
            {
                Age = response.HasAgeMs ? TimeSpan.FromMilliseconds(response.AgeMs) : null,
                OnlyMarkersFollow = response.OnlyMarkersFollow,
                Gaps = GapsOf(response.Gaps),
            };

            // Attempts overlap, and the first response for a partition counts.
            Interlocked.CompareExchange(ref responses[some[i]], offset, null);
        }

        return listed.Count == some.Length
            ? failure
            : new LogBrokerException(ErrorCode.Internal, $"the broker returned {listed.Count} of {some.Length} partitions");
    }
}
