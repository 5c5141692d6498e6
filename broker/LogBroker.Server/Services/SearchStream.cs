using System.Collections.Concurrent;
using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;
using LogBroker.Storage;

namespace LogBroker.Server;

/// <summary>
/// One Search call. A few workers take its partitions from a queue, search one step of each, and requeue them. A worker releases its slot
/// in the <see cref="SearchLimiter"/> before it sends, so a client that does not read blocks no other search. Each gRPC call has its own.
/// </summary>
internal sealed class SearchStream : IDisposable
{
    /// <summary>The bytes of the log that one step searches.</summary>
    private const int StepBytes = 1024 * 1024;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);

    private readonly SemaphoreSlim _sending = new(1);
    private readonly ConcurrentQueue<PartitionSearch> _waiting;
    private readonly SearchLimiter _limiter;
    private readonly TimeProvider _time;
    private readonly RecordMatcher _matcher;
    private readonly IServerStreamWriter<SearchResponse> _responses;
    private readonly Throttle _throttle;
    private readonly CancellationTokenSource _abort;
    private long _matchesLeft;

    private SearchStream(
        IBroker broker,
        SearchLimiter limiter,
        TimeProvider time,
        SearchRequest request,
        RecordMatcher matcher,
        IServerStreamWriter<SearchResponse> responses,
        ServerCallContext context)
    {
        _waiting = new(request.Partitions.Select(
            requested => new PartitionSearch(broker, request, requested, context.Addresses) { SentAt = time.GetTimestamp() }));
        _limiter = limiter;
        _time = time;
        _matcher = matcher;
        _responses = responses;
        _throttle = AuthorizedCall.Of(context).Throttle;
        _abort = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, context.Stopping);
        _matchesLeft = request.Limit == 0 ? long.MaxValue : request.Limit;
    }

    /// <summary>Runs until all partitions are done, the limit is reached, the client disconnects or the node stops.</summary>
    public static async Task RunAsync(
        IBroker broker,
        SearchLimiter limiter,
        TimeProvider time,
        SearchRequest request,
        IServerStreamWriter<SearchResponse> responses,
        ServerCallContext context)
    {
        Result<RecordMatcher> matcher = RecordMatcher.Of(request);
        if ((matcher.Error ?? Check(request) ?? limiter.Enter()) is { } error)
        {
            ErrorMap.Refuse(context, error);
            return;
        }

        try
        {
            using var search = new SearchStream(broker, limiter, time, request, matcher.Value, responses, context);
            int workers = Math.Min(SearchLimiter.Concurrency, request.Partitions.Count);
            await Task.WhenAll(Enumerable.Range(0, workers).Select(_ => Task.Run(search.RunWorkerAsync)));
        }
        catch (OperationCanceledException) when (context.Stopping.IsCancellationRequested)
        {
            ErrorMap.Refuse(context, new BrokerError(ErrorCode.ShuttingDown, "the node is stopping"));
        }
        finally
        {
            limiter.Leave();
        }
    }

    public void Dispose()
    {
        _abort.Dispose();
        _sending.Dispose();
    }

    private static BrokerError? Check(SearchRequest request)
    {
        BrokerError? error = request.Partitions.Count == 0
            ? ErrorMap.Invalid("partitions", "(empty)", "must name at least one")
            : ErrorMap.TooMany("partitions", request.Partitions.Count, Limits.PartitionsPerTopicMax)
                ?? ErrorMap.OutOfRange("limit", request.Limit, 0, long.MaxValue);
        var named = new HashSet<int>();
        for (int i = 0; error is null && i < request.Partitions.Count; i++)
        {
            SearchPartition partition = request.Partitions[i];
            error = ErrorMap.OutOfRange($"partitions[{i}].from_offset", partition.FromOffset, 0, long.MaxValue)
                ?? ErrorMap.OutOfRange($"partitions[{i}].until_offset", partition.UntilOffset, 0, long.MaxValue)
                ?? (named.Add(partition.Partition) ? null
                    : ErrorMap.Invalid($"partitions[{i}].partition", $"{partition.Partition}", "is named twice"));
        }

        return error;
    }

    private async Task RunWorkerAsync()
    {
        try
        {
            while (Volatile.Read(ref _matchesLeft) > 0 && _waiting.TryDequeue(out PartitionSearch? partition))
            {
                using BatchFilter? filter = await StepAsync(partition, _abort.Token);
                bool isFinished = partition.IsFinished;
                if (isFinished || !partition.Pending.Batches.IsEmpty || _time.GetElapsedTime(partition.SentAt) >= ProgressInterval)
                {
                    await SendAsync(partition);
                }

                if (!isFinished)
                {
                    _waiting.Enqueue(partition);
                }

                // Yield the pool thread, because produce calls may be waiting for one.
                await Task.Yield();
            }
        }
        catch
        {
            await _abort.CancelAsync();
            throw;
        }
    }

    /// <summary>Searches the next batches of a partition. Returns the filter that holds their matches, if there were batches.</summary>
    private async Task<BatchFilter?> StepAsync(PartitionSearch partition, CancellationToken cancellation)
    {
        await _throttle.WaitAsync(QuotaKeys.ConsumerByteRate, cancellation);
        await _throttle.WaitAsync(QuotaKeys.RequestPercentage, cancellation);
        await _limiter.WaitAsync(cancellation);
        try
        {
            using LogSlice? slice = await partition.ReadAsync(_throttle.CapFetchBytes(StepBytes), cancellation);
            if (slice is null)
            {
                return null;
            }

            using Throttle.RequestTimer timed = _throttle.TimeRequest();
            var filter = new BatchFilter(_matcher, partition.Range, () => Interlocked.Decrement(ref _matchesLeft) >= 0);
            partition.Scan(slice, filter);
            _throttle.Charge(QuotaKeys.ConsumerByteRate, filter.Bytes);
            return filter;
        }
        catch (DiskException e)
        {
            partition.FailRetriable(e.Message);
            return null;
        }
        finally
        {
            _limiter.Release();
        }
    }

    private async Task SendAsync(PartitionSearch partition)
    {
        await _sending.WaitAsync(_abort.Token);
        try
        {
            await _responses.WriteAsync(partition.TakePending());
            partition.SentAt = _time.GetTimestamp();
        }
        finally
        {
            _sending.Release();
        }
    }
}
