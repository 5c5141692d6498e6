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
        for (int attempt = 1; ; attempt++)
        {
            LogBrokerException? failure = await ListMissingAsync(requests, responses, attempt, begin, cancellation).ConfigureAwait(false);
            if (failure is null)
            {
                return;
            }

            await WaitOrThrowAsync(calls, failure, begin, attempt, cancellation).ConfigureAwait(false);
            foreach (string topic in requests.Where((_, i) => responses[i] is null).Select(q => q.Partition.Topic).Distinct())
            {
                await metadata.RefreshAsync(topic, cancellation, useOtherServer: true).ConfigureAwait(false);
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

    private async Task<LogBrokerException?> ListMissingAsync(
        IReadOnlyList<(TopicPartition Partition, Position Position)> requests,
        ListedOffset?[] responses,
        int attempt,
        long begin,
        CancellationToken cancellation)
    {
        LogBrokerException? failure = null;
        IEnumerable<IGrouping<string?, int>> byLeader = Enumerable.Range(0, requests.Count)
            .Where(i => responses[i] is null)
            .GroupBy(i => metadata.LeaderOf(requests[i].Partition.Topic, requests[i].Partition.Partition)?.Server);
        foreach (IGrouping<string?, int> group in byLeader)
        {
            foreach (int[] some in group.Chunk(Limits.PartitionsPerFetchMax))
            {
                var callInfo = new CallInfo(group.Key, null, null, attempt, calls.Options.TimeProvider.GetElapsedTime(begin));
                failure = group.Key is null
                    ? metadata.NoLeader(requests[some[0]].Partition)
                    : await ListOneAsync(group.Key, requests, responses, some, callInfo, cancellation).ConfigureAwait(false) ?? failure;
            }
        }

        return failure;
    }

    private async Task<LogBrokerException?> ListOneAsync(
        string server,
        IReadOnlyList<(TopicPartition Partition, Position Position)> requests,
        ListedOffset?[] responses,
        int[] some,
        CallInfo callInfo,
        CancellationToken cancellation)
    {
        var request = new ListOffsetsRequest { Isolation = (Isolation)Isolation };
        request.Partitions.Add(some.Select(i => new ListOffsetsPartition
        {
            Topic = requests[i].Partition.Topic,
            Partition = requests[i].Partition.Partition,
            Position = PositionCoding.ToWire(requests[i].Position),
            WithAge = WithAge,
        }));
        TimeSpan timeout = CallRules.TimeoutOfAttempt(CallRules.QueryTimeout, callInfo.Attempts);
        if (timeout > calls.Options.RequestTimeout)
        {
            timeout = calls.Options.RequestTimeout;
        }

        try
        {
            ListOffsetsResponse response = await calls.OnceAsync(
                server, ConsumerMethods.ListOffsets, request, timeout, cancellation).ConfigureAwait(false);
            return ApplyResponse(response.Partitions, responses, some, callInfo);
        }
        catch (RpcException e)
        {
            cancellation.ThrowIfCancellationRequested();
            LogBrokerException failure = CallErrors.ToException(e, callInfo);
            if (failure is ServerUnreachableException)
            {
                calls.Servers.MarkUnreachable(server);
            }
            else if (failure.Reason == ErrorCode.Timeout)
            {
                calls.Servers.Suspect(server);
            }

            return failure;
        }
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
            responses[some[i]] = new ListedOffset(response.Topic, response.Partition, response.Offset, timestamp, response.LeaderEpoch)
            {
                Age = response.HasAgeMs ? TimeSpan.FromMilliseconds(response.AgeMs) : null,
                OnlyMarkersFollow = response.OnlyMarkersFollow,
                Gaps = GapsOf(response.Gaps),
            };
        }

        return listed.Count == some.Length
            ? failure
            : new LogBrokerException(ErrorCode.Internal, $"the broker returned {listed.Count} of {some.Length} partitions");
    }
}
