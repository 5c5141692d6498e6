using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Queues;
using LogBroker.Replication;
using LogBroker.Rpc.Server;
using LogBroker.Server.Search;
using LogBroker.Server.Security;

namespace LogBroker.Server.GrpcApi;

/// <summary>
/// One <c>FilteredFetch</c> call: ordinary fetches, whose slices are scanned on the thread pool. A scan takes a slot of the
/// <see cref="SearchLimiter"/>, and the caller's quotas count its time and the bytes that it examines.
/// </summary>
internal sealed class FilteredFetch(NodeSearch node, FetchRequest request, SearchExpression query, AuthorizedCall call) : IDisposable
{
    /// <summary>Compressed batches can grow much. Once the matches have this size, the other partitions wait for the next call.</summary>
    private const int MatchedBytesMax = 8 * 1024 * 1024;

    /// <summary>While a backlog has few matches, one call examines this many times the bytes that it has requested.</summary>
    private const int BacklogFetchesMax = 8;

    /// <summary>Less is scanned sooner than another thread starts.</summary>
    private const int BytesPerWorkerMin = 512 * 1024;

    private readonly FilteredPartition[] _partitions = [.. request.Partitions.Select(p => new FilteredPartition(FetchRequests.ItemOf(p)))];
    private long _matchedBytes;

    public static async Task<FetchResponse> RunAsync(NodeSearch node, FilteredFetchRequest request, ServerCallContext context)
    {
        Result<SearchExpression?> query = SubscriptionFilter.Parse(request.Filter);
        BrokerError? error = query.Error
            ?? (query.Value is null ? RequestErrors.Invalid("filter", "(empty)", "must be a query; call Fetch for all records") : null)
            ?? RequestErrors.OutOfRange("progress_wait_ms", request.ProgressWaitMs, 0, Limits.FetchWaitMsMax)
            ?? FetchRequests.Check(request.Fetch ?? new FetchRequest());
        if (error is not null)
        {
            return context.Refuse<FetchResponse>(error);
        }

        var fetch = new FilteredFetch(node, request.Fetch!, query.Value!, AuthorizedCall.Of(context));
        context.DisposeAtEnd(fetch);
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, context.Stopping);
        try
        {
            return await fetch.FetchAllAsync(request.ProgressWaitMs, abort.Token) is { } failure
                ? context.Refuse<FetchResponse>(failure)
                : new FetchResponse { Partitions = { fetch._partitions.Select(partition => partition.ToMessage(context.Addresses)) } };
        }
        catch (OperationCanceledException) when (context.Stopping.IsCancellationRequested)
        {
            return context.Refuse<FetchResponse>(new BrokerError(ErrorCode.ShuttingDown, "the node is stopping"));
        }
    }

    public void Dispose()
    {
        foreach (FilteredPartition partition in _partitions)
        {
            partition.Dispose();
        }
    }

    /// <summary>Fetches until there is enough to send. Few matches for each round trip would leave the reader waiting.</summary>
    private async Task<BrokerError?> FetchAllAsync(int progressWaitMs, CancellationToken cancellation)
    {
        await call.Throttle.WaitAsync(QuotaKeys.ConsumerByteRate, cancellation);
        await call.Throttle.WaitAsync(QuotaKeys.RequestPercentage, cancellation);
        long began = node.Time.GetTimestamp();
        long deadlineMs = request.MaxWaitMs;
        long waitMs = deadlineMs;
        int fetches = 0;
        do
        {
            Result<long> fetchedBytes = await FetchOnceAsync((int)waitMs, cancellation);
            if (!fetchedBytes.IsOk)
            {
                return fetchedBytes.Error;
            }

            long elapsedMs = (long)node.Time.GetElapsedTime(began).TotalMilliseconds;
            deadlineMs = Math.Min(deadlineMs, elapsedMs + progressWaitMs);
            waitMs = fetchedBytes.Value == 0 ? 0 : NextWaitMs(++fetches, deadlineMs - elapsedMs);
        }
        while (waitMs > 0);

        call.RequireValid();
        return null;
    }

    /// <summary>How long another fetch may wait; 0 or less to respond now.</summary>
    private long NextWaitMs(int fetches, long progressWaitLeftMs)
    {
        if (Array.Exists(_partitions, static partition => partition.Error is not null)
            || call.Throttle.IsOverQuota(QuotaKeys.ConsumerByteRate) || call.Throttle.IsOverQuota(QuotaKeys.RequestPercentage))
        {
            return 0;
        }

        if (_matchedBytes == 0 && progressWaitLeftMs > 0)
        {
            return progressWaitLeftMs;
        }

        bool hasFewMatches = _matchedBytes < FetchRequests.BytesMaxOf(request.MaxBytes) / BacklogFetchesMax;
        bool continues = hasFewMatches && fetches < BacklogFetchesMax && Array.Exists(_partitions, static p => p.HasBacklog);
        return continues ? 1 : 0; // a fetch that does not wait at all would wait for the archive
    }

    private async Task<Result<long>> FetchOnceAsync(int waitMs, CancellationToken cancellation)
    {
        FetchCommand command =
            FetchRequests.CommandOf(request, call.Throttle) with { Items = [.. _partitions.Select(p => p.Item)], WaitMsMax = waitMs };
        Result<FetchedSlices> result = await node.Broker.Fetch(command, cancellation);
        if (!result.IsOk)
        {
            return result.Error;
        }

        using FetchedSlices fetched = result.Value;
        call.Traffic.OnFetched(command, fetched);
        int workers = (int)Math.Clamp(fetched.Bytes / BytesPerWorkerMin, 1, Math.Min(SearchLimiter.Concurrency, _partitions.Length));
        int taken = -1;
        await Task.WhenAll([.. Enumerable.Range(1, workers - 1).Select(_ => Task.Run(WorkAsync, CancellationToken.None)), WorkAsync()]);
        return fetched.Bytes;

        async Task WorkAsync()
        {
            for (int i = Interlocked.Increment(ref taken); i < _partitions.Length; i = Interlocked.Increment(ref taken))
            {
                await AdvanceAsync(_partitions[i], fetched.Items[i], cancellation);
            }
        }
    }

    private async ValueTask AdvanceAsync(FilteredPartition partition, FetchedItem item, CancellationToken cancellation)
    {
        if (item.Slice.Length > 0 && Volatile.Read(ref _matchedBytes) < MatchedBytesMax)
        {
            await FilterAsync(partition, item, cancellation);
        }

        int before = partition.MatchedBytes;
        partition.Advance(item);
        Interlocked.Add(ref _matchedBytes, partition.MatchedBytes - before);
    }

    private async Task FilterAsync(FilteredPartition partition, FetchedItem item, CancellationToken cancellation)
    {
        using IScanFilter filter = node.Filters.Open(query);
        call.Throttle.ChargeFetched(await ScanAsync(partition, item, filter, cancellation));
        Result<bool> mustRepeat = await filter.MustRepeat(cancellation);
        if (!mustRepeat.IsOk)
        {
            partition.Discard();
            partition.Error = mustRepeat.Error;
        }
        else if (mustRepeat.Value)
        {
            using IScanFilter current = node.Filters.Open(query);
            await ScanAsync(partition, item, current, cancellation);
        }
    }

    private async ValueTask<int> ScanAsync(FilteredPartition partition, FetchedItem item, IScanFilter filter, CancellationToken cancel)
    {
        await node.Limiter.WaitAsync(cancel);
        try
        {
            using Throttle.RequestTimer timed = call.Throttle.TimeRequest();
            return partition.Scan(item.Slice, filter);
        }
        finally
        {
            node.Limiter.Release();
        }
    }
}
