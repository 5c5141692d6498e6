using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Queues;
using LogBroker.Rpc.Server;
using AsyncSignal = LogBroker.Rpc.AsyncSignal;
using WireRange = LogBroker.Protocol.V1.WorkDelivery.Types.Range;
using WriteHint = LogBroker.Rpc.WriteHint;

namespace LogBroker.Server.GrpcApi;

/// <summary>
/// One <c>Work</c> call. A single loop reads requests, and writes outcomes and deliveries as they are committed. While a write waits for
/// the client, nothing more is read or acquired. An invalid request ends the call.
/// </summary>
internal sealed class WorkStream
{
    private const int SettlementsInFlightMax = 16;
    private const int SharedWaitMsMax = 5_000;

    private readonly AsyncSignal _signal = new();
    private readonly Queue<(PartitionSettlements[] Sent, Task<Result<SettleOutcome[]>[]> Results)> _settling = new();
    private readonly Action _wake;
    private readonly IBroker _broker;
    private readonly string _queue;
    private readonly AuthorizedCall _call;
    private readonly IQueueWorker _worker;
    private readonly TimeProvider _time;
    private readonly HashSet<TopicPartition> _partitions;
    private readonly WorkFetches _fetches;
    private (long ClockMs, long ReadAt) _lastRequest;
    private bool _isHeartbeatDue;

    /// <summary>The metadata at the last heartbeat.</summary>
    private (TopicCatalog? Topics, QueueInfo? Queue) _reported;

    /// <summary>When the first delivery after the client's last request was acquired.</summary>
    private long? _unansweredSince;

    private WorkStream(IBroker broker, IQueueWorker worker, WorkOpen open, AuthorizedCall call, TimeProvider time)
    {
        _worker = worker;
        _call = call;
        _time = time;
        _wake = () => _signal.Set(inline: Thread.CurrentThread.IsThreadPoolThread);
        _broker = broker;
        _queue = open.Queue;
        _partitions = [.. open.Partitions.Select(static p => new TopicPartition(p.Topic, p.Partition))];
        _fetches = new WorkFetches(worker, [.. _partitions], call.Throttle, call.Traffic, time, _wake);
    }

    public static async Task RunAsync(
        IBroker broker, TimeProvider time, IAsyncStreamReader<WorkRequest> requests, IServerStreamWriter<WorkOut> responses,
        ServerCallContext context)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, context.Stopping);
        if (!await requests.MoveNext(ended.Token))
        {
            return;
        }

        AuthorizedCall call = AuthorizedCall.Of(context);
        Result<IQueueWorker> worker = requests.Current.Open is not { } open
            ? RequestErrors.Invalid("open", "(none)", "must be in the first request of the stream")
            : call.Check(open)
                ?? RequestErrors.OutOfRange("the number of partitions", open.Partitions.Count, 1, Limits.PartitionsPerNodeMax)
                ?? WorkRequests.Open(broker.Queues, call, open.Queue, open.WorkerId, WorkerProtocol.Stream, open.Sequence);
        context.AllowIdleRequests();
        BrokerError? error = worker.Error ?? await new WorkStream(broker, worker.Value, requests.Current.Open, call, time)
            .ServeAsync(requests, new BufferedResponses<WorkOut>(responses, context), ended);
        if (context.Stopping.IsCancellationRequested)
        {
            error = new BrokerError(ErrorCode.ShuttingDown, "the node is stopping");
        }

        if (error is not null)
        {
            context.Refuse(error);
        }
    }

    private async Task<BrokerError?> ServeAsync(
        IAsyncStreamReader<WorkRequest> requests, BufferedResponses<WorkOut> responses, CancellationTokenSource ended)
    {
        using CancellationTokenRegistration waking = ended.Token.UnsafeRegister(static s => ((AsyncSignal)s!).Set(), _signal);
        Task<bool> next = Task.FromResult(true);
        requests.Current.Open = null;
        try
        {
            while (!ended.IsCancellationRequested && !_worker.IsClosed)
            {
                bool hasAllRequests = next.IsCompleted && !await next;
                if (next is { IsCompletedSuccessfully: true, Result: true } && _settling.Count < SettlementsInFlightMax)
                {
                    if (Apply(requests.Current) is { } invalid)
                    {
                        return invalid;
                    }

                    next = requests.MoveNext(ended.Token);
                    next.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(_wake);
                }

                bool wasFull = _settling.Count == SettlementsInFlightMax;
                await WriteAsync(responses, mayDeliver: !hasAllRequests);
                if (hasAllRequests && _settling.Count == 0)
                {
                    return null;
                }

                _ = _fetches.Send([], hasAllRequests ? 0 : FetchWaitMs());
                await (wasFull && _settling.Count < SettlementsInFlightMax ? default : _signal.WaitAsync());
            }

            return _worker.IsClosed ? new BrokerError(ErrorCode.FencedMemberEpoch, "a newer stream has the same worker_id") : null;
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            return null;
        }
        finally
        {
            await ended.CancelAsync();
            await _fetches.CloseAsync();
            _worker.Close();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private BrokerError? Apply(WorkRequest request)
    {
        _call.RequireValid();
        Result<PartitionSettlements[]> settlements = request.Open is not null
            ? RequestErrors.Invalid("open", "(set)", "may be in the first request only; open another stream to change it")
            : RequestErrors.OutOfRange("credit_bytes", request.CreditBytes, 0, int.MaxValue)
                ?? WorkRequests.SettlementsOf(request.Settle, "settle");
        if (!settlements.IsOk)
        {
            return settlements.Error;
        }

        if (Array.Find(settlements.Value, s => !_partitions.Contains(s.Partition)) is { } other)
        {
            return RequestErrors.Invalid("settle", ShownValue.Of(other.Partition.ToString()), "is not among the partitions of `open`");
        }

        _lastRequest = (request.ClockMs, _time.GetTimestamp());
        _unansweredSince = null;
        _isHeartbeatDue = request is { Settle.Count: 0, CreditRecords: 0, CreditBytes: 0 };
        _fetches.AddCredit(request.CreditRecords, request.CreditBytes);
        if (_fetches.Send(settlements.Value, FetchWaitMs()) is { } results)
        {
            _settling.Enqueue((settlements.Value, results));
        }

        return null;
    }

    /// <summary>
    /// Returns 0 for a client that has not reacted to a delivery for half a lock duration. Its last fetch thus ends before its locks do, so
    /// a frozen worker with much credit costs a record one attempt, not all. The only fetch of a client that has reacted may wait long.
    /// </summary>
    private int FetchWaitMs()
    {
        if (_unansweredSince is null && _fetches.IsEmpty)
        {
            return Limits.FetchWaitMsMax;
        }

        int lockMs = QueueConfig.Of(_broker.Queues.Find(_queue)).LockMs;
        bool isFrozen = _unansweredSince is { } since && _time.GetElapsedTime(since).TotalMilliseconds > lockMs / 2;
        return isFrozen ? 0 : Math.Min(lockMs / 4, SharedWaitMsMax);
    }

    private WorkOut HeartbeatResponse()
    {
        TopicCatalog topics = _broker.Topics;
        QueueInfo? queue = _broker.Queues.Find(_queue);
        bool isUnchanged = ReferenceEquals(topics, _reported.Topics) && ReferenceEquals(queue, _reported.Queue);
        _reported = (topics, queue);
        return new WorkOut(new WorkResponse { MetadataUnchanged = isUnchanged });
    }

    /// <summary>Writes all that is committed, with one flush.</summary>
    private async ValueTask WriteAsync(BufferedResponses<WorkOut> responses, bool mayDeliver)
    {
        bool hasWritten = _isHeartbeatDue;
        if (_isHeartbeatDue)
        {
            _isHeartbeatDue = false;
            await responses.WriteAsync(HeartbeatResponse(), WriteHint.Buffer);
        }

        hasWritten |= await WriteSettledAsync(responses, mayDeliver);
        while (mayDeliver && _fetches.TakeEnded() is var (deliveries, endedAt))
        {
            int begun = 0;
            try
            {
                for (; begun < deliveries.Length; hasWritten = true)
                {
                    _call.RequireValid();
                    await responses.WriteAsync(ResponseOf(deliveries[begun++], endedAt), WriteHint.Buffer);
                }
            }
            catch
            {
                _ = WorkRequests.GiveBackAsync(_worker, deliveries.Skip(begun));
                throw;
            }
            finally
            {
                foreach (var delivery in deliveries)
                {
                    delivery.Dispose();
                }
            }
        }

        hasWritten |= await WriteSettledAsync(responses, mayDeliver); // those that have waited for the deliveries
        await (hasWritten ? responses.FlushAsync() : default);
    }

    /// <summary>Writes the outcomes that are due, in the order of their requests. Returns false if there was none.</summary>
    private async ValueTask<bool> WriteSettledAsync(BufferedResponses<WorkOut> responses, bool mayDeliver)
    {
        bool hasWritten = false;
        while (_settling.TryPeek(out var oldest) && oldest.Results.IsCompleted)
        {
            // A worker that stops closes its stream after this response, so it would never give back a later delivery (Q10).
            if (mayDeliver && _fetches.HasLastDeliveries && Array.Exists(oldest.Sent, static sent => sent.GivesBackOthers))
            {
                break;
            }

            await responses.WriteAsync(ResponseOf(_settling.Dequeue().Sent, await oldest.Results), WriteHint.Buffer);
            hasWritten = true;
        }

        return hasWritten;
    }

    private WorkOut ResponseOf(PartitionSettlements[] sent, Result<SettleOutcome[]>[] results)
    {
        _fetches.Remove(sent.Where((_, i) => !results[i].IsOk).Select(static s => s.Partition));
        return new(new WorkResponse { Settled = { sent.Zip(results, (s, r) => WorkRequests.ToMessage(s.Partition, r, _call.Addresses)) } });
    }

    private WorkOut ResponseOf(QueueDelivery delivery, long acquiredAt)
    {
        _unansweredSince ??= delivery.Error is null ? acquiredAt : null;
        var head = new WorkDelivery
        {
            Topic = delivery.Partition.Topic,
            Partition = delivery.Partition.Partition,
            Error = delivery.Error is null ? null : _call.Addresses.ToStatus(delivery.Error),
            Generation = delivery.Generation,
            LockMs = delivery.LockMs,
            LockedAtMs = _lastRequest.ClockMs + (long)_time.GetElapsedTime(_lastRequest.ReadAt, acquiredAt).TotalMilliseconds,
            Ranges = { delivery.Ranges.Select(static r => new WireRange { First = r.First, Last = r.Last, Attempt = r.Attempt }) },
            ExpiresInMs = { delivery.ExpiresInMs },
        };
        return new WorkOut(new WorkResponse { Delivery = head }, delivery.Batches);
    }
}
