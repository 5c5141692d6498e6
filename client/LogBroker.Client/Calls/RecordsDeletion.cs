using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// One DeleteRecords operation: calls the leader of each partition and retries while leaders change. Completed deletions are not undone
/// when another partition fails. Owned by its call.
/// </summary>
internal sealed class RecordsDeletion(
    BrokerCalls calls, MetadataCache metadata, string topic, IReadOnlyDictionary<int, long> beforeOffsets, bool validateOnly)
{
    private readonly Dictionary<int, long> _done = [];

    /// <summary>If not empty, the value that the topic's mirror.source must have.</summary>
    public string MirrorSource { get; init; } = "";

    /// <summary>The new log start of each partition.</summary>
    /// <exception cref="LogBrokerException">For the first partition that fails permanently.</exception>
    public async Task<IReadOnlyDictionary<int, long>> RunAsync(CancellationToken cancellation)
    {
        long begin = calls.Options.TimeProvider.GetTimestamp();
        TopicMetadata known = await metadata.GetAsync(topic, cancellation).ConfigureAwait(false);
        foreach (int partition in beforeOffsets.Keys)
        {
            OffsetFinder.CheckPartition(known, partition);
        }

        for (int attempt = 1; ; attempt++)
        {
            LogBrokerException? failure = await CallLeadersAsync(attempt, begin, cancellation).ConfigureAwait(false);
            if (failure is null)
            {
                return _done;
            }

            await OffsetFinder.WaitOrThrowAsync(calls, failure, begin, attempt, cancellation).ConfigureAwait(false);
            await metadata.RefreshAsync(topic, cancellation, useOtherServer: true).ConfigureAwait(false);
        }
    }

    private async Task<LogBrokerException?> CallLeadersAsync(int attempt, long begin, CancellationToken cancellation)
    {
        LogBrokerException? failure = null;
        IEnumerable<IGrouping<string?, int>> byLeader = beforeOffsets.Keys
            .Where(p => !_done.ContainsKey(p))
            .GroupBy(p => metadata.LeaderOf(topic, p)?.Server)
            .ToList();
        foreach (IGrouping<string?, int> group in byLeader)
        {
            foreach (int[] some in group.Chunk(Limits.PartitionsPerFetchMax))
            {
                var callInfo = new CallInfo(group.Key, topic, null, attempt, calls.Options.TimeProvider.GetElapsedTime(begin));
                failure = group.Key is null
                    ? metadata.NoLeader(new TopicPartition(topic, some[0]))
                    : await SendAsync(group.Key, some, callInfo, cancellation).ConfigureAwait(false) ?? failure;
            }
        }

        return failure;
    }

    /// <exception cref="LogBrokerException">It failed permanently.</exception>
    private async Task<LogBrokerException?> SendAsync(string server, int[] some, CallInfo callInfo, CancellationToken cancellation)
    {
        var request = new DeleteRecordsRequest { Topic = topic, ValidateOnly = validateOnly, MirrorSource = MirrorSource };
        request.Partitions.Add(some.Select(p => new DeleteRecordsPartition { Partition = p, BeforeOffset = beforeOffsets[p] }));
        try
        {
            DeleteRecordsResponse response = await calls.OnceAsync(
                server, TopicMethods.DeleteRecords, request, calls.Options.RequestTimeout, cancellation).ConfigureAwait(false);
            foreach (DeletedRecords deleted in response.Partitions)
            {
                _done[deleted.Partition] = deleted.LogStartOffset;
            }

            return some.All(_done.ContainsKey)
                ? null
                : throw new LogBrokerException(ErrorCode.Internal, $"{server} returned too few partitions") { Endpoint = server };
        }
        catch (RpcException e)
        {
            cancellation.ThrowIfCancellationRequested();
            LogBrokerException failure = CallErrors.ToException(e, callInfo);

            // A retry is harmless with an explicit offset, but "all existing records" may cover more the second time.
            bool isLost = failure is ServerUnreachableException ? !CallErrors.WasNeverSent(e) : failure.Reason == ErrorCode.Timeout;
            bool mayRepeat = failure.IsRetriable && (!isLost || some.All(p => beforeOffsets[p] >= 0));
            if (failure is ServerUnreachableException)
            {
                calls.Servers.MarkUnreachable(server);
            }

            foreach (int partition in some)
            {
                metadata.ApplyLeaderHint(topic, partition, failure);
            }

            return mayRepeat ? failure : throw failure;
        }
    }
}
