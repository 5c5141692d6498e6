using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// The calls of one search: one per leader, in parallel. Unfinished partitions are retried at their new leaders in the next round, from the
/// offsets in the latest responses.
/// </summary>
internal sealed class SearchCalls
{
    private readonly Channel<SearchResponse> _responses = Channel.CreateBounded<SearchResponse>(2);
    private readonly BrokerCalls _calls;
    private readonly MetadataCache _metadata;

    /// <summary>The request without its partitions.</summary>
    private readonly SearchRequest _template;
    private readonly ConcurrentDictionary<int, SearchPartition> _unfinished;
    private volatile bool _hasProgressed;

    private SearchCalls(BrokerCalls calls, MetadataCache metadata, SearchRequest request)
    {
        _calls = calls;
        _metadata = metadata;
        _template = request.Clone();
        _unfinished = new(_template.Partitions.ToDictionary(static p => p.Partition));
        _template.Partitions.Clear();
    }

    /// <summary>True if the request has a field that the Search call rejects.</summary>
    private bool IsQuery => _template.Query.Length > 0 || _template.Decode || _template.NewestFirst || _template.CountByMs > 0;

    /// <summary>The responses for all partitions of the request. The calls end when the enumeration does.</summary>
    public static async IAsyncEnumerable<SearchResponse> RunAsync(
        BrokerCalls calls, MetadataCache metadata, SearchRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var search = new SearchCalls(calls, metadata, request);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task rounds = search.RunRoundsAsync(stop.Token);
        try
        {
            await foreach (SearchResponse response in search._responses.Reader.ReadAllAsync(cancellation).ConfigureAwait(false))
            {
                yield return response;
            }
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await rounds.ConfigureAwait(false);
        }
    }

    /// <summary>Never throws: a failure ends the responses.</summary>
    private async Task RunRoundsAsync(CancellationToken cancellation)
    {
        TimeProvider time = _calls.Options.TimeProvider;
        try
        {
            long begin = time.GetTimestamp();
            for (int attempt = 1; !_unfinished.IsEmpty; attempt++)
            {
                var callInfo = new CallInfo(Topic: _template.Topic, Attempts: attempt, Elapsed: time.GetElapsedTime(begin));
                LogBrokerException?[] failures = await Task.WhenAll(_unfinished.Values
                    .OrderBy(static p => p.Partition)
                    .GroupBy(p => _metadata.LeaderOf(_template.Topic, p.Partition)?.Server)
                    .Select(some => CallAsync([.. some], callInfo with { Endpoint = some.Key }, cancellation))).ConfigureAwait(false);
                if (_hasProgressed)
                {
                    begin = time.GetTimestamp();
                    attempt = 1;
                    _hasProgressed = false;
                }

                if (!_unfinished.IsEmpty)
                {
                    LogBrokerException failure = failures.FirstOrDefault(static f => f is not null)
                        ?? new LogBrokerException(ErrorCode.OffsetNotAvailable, "the broker ended the search before its end");
                    await OffsetFinder.WaitOrThrowAsync(_calls, failure, begin, attempt, cancellation).ConfigureAwait(false);
                    await _metadata.RefreshAsync(_template.Topic, cancellation, useOtherServer: true).ConfigureAwait(false);
                }
            }

            _responses.Writer.TryComplete();
        }
        catch (Exception e)
        {
            _responses.Writer.TryComplete(e);
        }
    }

    /// <summary>Makes one call. Returns the error, if any, that left partitions unfinished.</summary>
    private async Task<LogBrokerException?> CallAsync(SearchPartition[] partitions, CallInfo callInfo, CancellationToken cancellation)
    {
        if (callInfo.Endpoint is not { } server)
        {
            return OnFailure(_metadata.NoLeader(new TopicPartition(_template.Topic, partitions[0].Partition)));
        }

        SearchRequest request = _template.Clone();
        request.Partitions.Add(partitions.Select(static p => p.Clone()));
        LogBrokerException? failure = null;
        try
        {
            using AsyncServerStreamingCall<SearchResponse> call = _calls.Channels.For(server, ChannelUse.Fetch).ServerStreaming(
                IsQuery ? ConsumerMethods.Query : ConsumerMethods.Search, request, new CallOptions(cancellationToken: cancellation));
            while (await call.ResponseStream.MoveNext(cancellation).ConfigureAwait(false))
            {
                failure = await HandleResponseAsync(call.ResponseStream.Current, callInfo, cancellation).ConfigureAwait(false) ?? failure;
            }

            return failure;
        }
        catch (RpcException e)
        {
            cancellation.ThrowIfCancellationRequested();
            failure = CallErrors.ToException(e, callInfo);
            if (failure is ServerUnreachableException)
            {
                _calls.Servers.MarkUnreachable(server);
            }

            return OnFailure(failure);
        }
    }

    private async ValueTask<LogBrokerException?> HandleResponseAsync(
        SearchResponse response, CallInfo callInfo, CancellationToken cancellation)
    {
        await _responses.Writer.WriteAsync(response, cancellation).ConfigureAwait(false);
        SearchPartition partition = _unfinished[response.Partition];
        if (_template.NewestFirst && response.NextOffset < partition.UntilOffset)
        {
            partition.UntilOffset = response.NextOffset;
            _hasProgressed = true;
        }
        else if (!_template.NewestFirst && response.NextOffset > partition.FromOffset)
        {
            partition.FromOffset = response.NextOffset;
            _hasProgressed = true;
        }

        if (response.Done || response.Paused)
        {
            _hasProgressed = true;
            _unfinished.TryRemove(response.Partition, out _);
        }

        if (response.Error is not { Code: not 0 } status)
        {
            return null;
        }

        LogBrokerException rejection = CallErrors.ToException(status, callInfo with { Partition = response.Partition });
        _metadata.ApplyLeaderHint(_template.Topic, response.Partition, rejection);
        return OnFailure(rejection);
    }

    /// <summary>A permanent failure ends the responses immediately, without waiting for the other calls.</summary>
    private LogBrokerException OnFailure(LogBrokerException failure)
    {
        if (!failure.IsRetriable)
        {
            _responses.Writer.TryComplete(failure);
        }

        return failure;
    }
}
