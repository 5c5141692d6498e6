using System.Collections.Concurrent;
using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;
using LogBroker.Server.Search;
using LogBroker.Server.Security;
using LogBroker.Storage;

namespace LogBroker.Server.GrpcApi;

/// <summary>
/// One Search or Query call. A few workers take its partitions from a queue, search one step of each, and requeue them. A worker releases
/// its slot in the <see cref="SearchLimiter"/> before it sends, so a client that does not read blocks no other search.
/// </summary>
internal sealed class SearchStream : IDisposable
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);

    private readonly SemaphoreSlim _sending = new(1);
    private readonly ConcurrentQueue<PartitionSearch> _waiting;
    private readonly SearchLimiter _limiter;
    private readonly TimeProvider _time;
    private readonly SearchPlan _plan;
    private readonly FieldWatch _fields;
    private readonly SchemaDecoders _schemas;
    private readonly IServerStreamWriter<SearchResponse> _responses;
    private readonly Throttle _throttle;
    private readonly CancellationTokenSource _abort;
    private long _matchesLeft;

    private SearchStream(
        NodeSearch node, SearchRequest request, SearchPlan plan, IServerStreamWriter<SearchResponse> responses, ServerCallContext context)
    {
        _waiting = new(request.Partitions.Select(
            part => new PartitionSearch(node.Broker, request, plan, part, context.Addresses) { SentAt = node.Time.GetTimestamp() }));
        _limiter = node.Limiter;
        _time = node.Time;
        _schemas = node.Schemas;
        _plan = plan;
        _fields = new FieldWatch(plan.Matcher, plan.Fields);
        _responses = responses;
        _throttle = AuthorizedCall.Of(context).Throttle;
        _abort = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, context.Stopping);
        _matchesLeft = request.Limit == 0 ? long.MaxValue : request.Limit;
    }

    /// <summary>Runs until all partitions are done, the limit is reached, the client disconnects or the node stops.</summary>
    public static async Task RunAsync(
        NodeSearch node, SearchRequest request, bool isQuery, IServerStreamWriter<SearchResponse> responses, ServerCallContext context)
    {
        Result<SearchPlan> plan = SearchPlan.Of(request);
        if ((plan.Error ?? Check(request) ?? CheckMode(request, isQuery) ?? node.Limiter.Enter()) is { } error)
        {
            context.Refuse(error);
            return;
        }

        try
        {
            await (plan.Value.Decodes ? node.Schemas.CatchUpAsync(context.CancellationToken) : Task.CompletedTask);
            using var search = new SearchStream(node, request, plan.Value, responses, context);
            int workers = Math.Min(SearchLimiter.Concurrency, request.Partitions.Count);
            await Task.WhenAll(Enumerable.Range(0, workers).Select(_ => Task.Run(search.RunWorkerAsync)));
        }
        catch (OperationCanceledException) when (context.Stopping.IsCancellationRequested)
        {
            context.Refuse(new BrokerError(ErrorCode.ShuttingDown, "the node is stopping"));
        }
        finally
        {
            node.Limiter.Leave();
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
            ? RequestErrors.Invalid("partitions", "(empty)", "must name at least one")
            : RequestErrors.TooMany("partitions", request.Partitions.Count, Limits.PartitionsPerTopicMax)
                ?? RequestErrors.OutOfRange("limit", request.Limit, 0, long.MaxValue);
        var named = new HashSet<int>();
        for (int i = 0; error is null && i < request.Partitions.Count; i++)
        {
            SearchPartition partition = request.Partitions[i];
            error = RequestErrors.OutOfRange($"partitions[{i}].from_offset", partition.FromOffset, 0, long.MaxValue)
                ?? RequestErrors.OutOfRange($"partitions[{i}].until_offset", partition.UntilOffset, 0, long.MaxValue)
                ?? RequestErrors.OutOfRange(
                    $"partitions[{i}].pause_after_bytes", partition.PauseAfterBytes, 0, request.NewestFirst ? long.MaxValue : 0)
                ?? (named.Add(partition.Partition) ? null
                    : RequestErrors.Invalid($"partitions[{i}].partition", $"{partition.Partition}", "is named twice"));
        }

        return error;
    }

    private static BrokerError? CheckMode(SearchRequest request, bool isQuery)
    {
        string? queryOnly = request switch
        {
            { NewestFirst: true } => "newest_first",
            { CountByMs: not 0 } => "count_by_ms",
            { Query.Length: > 0 } => "query",
            { Decode: true } => "decode",
            _ => null,
        };
        if (!isQuery && queryOnly is not null)
        {
            return RequestErrors.Invalid(queryOnly, "(set)", "needs the call Query");
        }

        return (request.NewestFirst || request.CountByMs != 0) && request.Limit != 0
            ? RequestErrors.Invalid("limit", $"{request.Limit}", $"must be 0 with {queryOnly}")
            : RequestErrors.OutOfRange("count_by_ms", request.CountByMs, 0, request.NewestFirst ? 0 : long.MaxValue);
    }

    private async Task RunWorkerAsync()
    {
        try
        {
            while (Volatile.Read(ref _matchesLeft) > 0 && _waiting.TryDequeue(out PartitionSearch? partition))
            {
                using BatchFilter? filter = await StepAsync(partition, _abort.Token);
                bool isFinished = partition.IsFinished;
                if (partition.MustSend || _time.GetElapsedTime(partition.SentAt) >= ProgressInterval)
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
            using LogSlice? slice = await partition.ReadAsync(_throttle.CapFetchBytes(PartitionSearch.StepBytes), cancellation);
            if (slice is null)
            {
                return null;
            }

            BatchFilter filter = Scan(partition, slice);
            await partition.PauseIfDueAsync(cancellation);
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

    private BatchFilter Scan(PartitionSearch partition, LogSlice slice)
    {
        using Throttle.RequestTimer timed = _throttle.TimeRequest();
        bool decodes = _plan.PartsWithFields != SchemaParts.None || (_plan.Decodes && !_schemas.IsEmpty);
        using DecodingMatcher? decoding = decodes ? new DecodingMatcher(_fields, _schemas, _plan.PartsWithFields) : null;
        IRecordMatcher matcher = (IRecordMatcher?)decoding ?? _fields;
        SchemaWatch? watch = _plan.SchemaNote is null || _schemas.IsEmpty ? null : new SchemaWatch(matcher, _schemas);
        BatchFilter filter = partition.Scan(slice, watch ?? matcher, () => Interlocked.Decrement(ref _matchesLeft) >= 0);
        if (watch?.HasSchemas == true)
        {
            partition.Pending.SchemaNote = _plan.SchemaNote;
        }

        _throttle.Charge(QuotaKeys.ConsumerByteRate, filter.Bytes);
        return filter;
    }

    private async Task SendAsync(PartitionSearch partition)
    {
        await _sending.WaitAsync(_abort.Token);
        try
        {
            SearchResponse response = partition.TakePending();
            response.AbsentFields.Add(_fields.Absences);
            response.SupportsInAndBetween = true;
            await _responses.WriteAsync(response);
            partition.SentAt = _time.GetTimestamp();
        }
        finally
        {
            _sending.Release();
        }
    }
}
