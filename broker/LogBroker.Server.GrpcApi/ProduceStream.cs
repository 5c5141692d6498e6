using System.Collections.Concurrent;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Rpc;
using LogBroker.Server.Metrics;
using LogBroker.Storage;
using RequiredAcks = LogBroker.Replication.RequiredAcks;

namespace LogBroker.Server.GrpcApi;

/// <summary>
/// One produce stream. Its reader submits batches to the broker in order. Results arrive on the broker's threads and are queued for the
/// writer, which drains the queue before each flush. A result that is ready during submission is sent on the reader's thread. Each gRPC
/// call has its own.
/// </summary>
internal sealed class ProduceStream : IProduceCallback, IDisposable
{
    private const int NoSlot = -1;

    /// <summary>A client with this many responses queued does not read them, and gets no more reports of throttling.</summary>
    private const int UnreadResponsesMax = 4096;

    private static readonly ProduceResponse Heartbeat = new() { Heartbeat = new Protocol.V1.Heartbeat() };

    private readonly IBroker _broker;
    private readonly AuthorizedCall _call;
    private readonly InFlightBatches _inFlight;
    private readonly ConcurrentQueue<QueuedResponse> _responses = new();
    private readonly AsyncSignal _queued = new();
    private readonly ITimer _heartbeats;
    private readonly Action<TimeSpan> _reportThrottle;
    private volatile bool _isIdle;
    private volatile bool _isComplete;

    /// <summary>The reader's thread while it submits a batch to the broker; else 0.</summary>
    private volatile int _submittingThread;

    public ProduceStream(IBroker broker, StreamLimits limits, AuthorizedCall call)
    {
        _broker = broker;
        _call = call;
        _reportThrottle = ReportThrottle;
        _inFlight = new InFlightBatches(limits.BatchesInFlightMax, limits.BytesInFlightMax);
        _heartbeats = limits.Time.CreateTimer(
            static state => ((ProduceStream)state!).SendHeartbeatIfIdle(), this, limits.HeartbeatInterval, limits.HeartbeatInterval);
    }

    /// <summary>True if the stream imports into mirror topics.</summary>
    public bool IsImport { get; init; }

    /// <summary>Null unless the stream was opened with a transactional id.</summary>
    public TransactionalSender? Transactional { get; set; }

    /// <summary>Queues a response that is not an ack.</summary>
    public void Send(ProduceResponse response) => Queue(new QueuedResponse(default, response, NoSlot));

    /// <summary>Submits one batch to the broker; completes when the next may follow.</summary>
    public async ValueTask SubmitAsync(ProduceIn message, CancellationToken cancellationToken)
    {
        var head = message.Head;
        int slot;
        try
        {
            await _call.Throttle.WaitAsync(QuotaKeys.ProducerByteRate, _reportThrottle, cancellationToken);
            await _call.Throttle.WaitAsync(QuotaKeys.RequestPercentage, _reportThrottle, cancellationToken);
            long records = ClientTraffic.RecordsIn(message.Records.Span);
            var batch = new InFlightBatch(
                head.CorrelationId, message.Records.Length, head.Topic, records, _call.Traffic.Time.GetTimestamp());
            slot = await _inFlight.AddAsync(batch, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            message.Records.Return();
            throw;
        }

        _call.Throttle.Charge(QuotaKeys.ProducerByteRate, message.Records.Length);
        BrokerError? denied = Transactional is { } sender ? _call.Caller.CheckTransactionalId(AccessOperation.Write, sender.Id) : null;
        denied ??= _call.Caller.CheckTopic(IsImport ? AccessOperation.Alter : AccessOperation.Write, head.Topic);
        if ((denied ?? Check(head)) is { } error)
        {
            message.Records.Return();
            Completed((ulong)slot, new ProduceOutcome { Error = error });
            return;
        }

        var command = new ProduceCommand(
            new TopicPartition(head.Topic, head.Partition),
            (ulong)slot,
            head.Acks == Protocol.V1.RequiredAcks.Unspecified ? RequiredAcks.Quorum : (RequiredAcks)head.Acks,
            head.TimeoutMs == 0 ? Limits.ProduceTimeoutMsDefault : head.TimeoutMs,
            new Epoch(head.LeaderEpoch))
        {
            ExpectedOffset = head.ExpectedOffset,
            ExpectedKeyVersion = head.ExpectedKeyVersion,
            Transactional = Transactional,
            Import = IsImport ? new ImportedRange(head.MirrorSource ?? "", new Offset(head.EndOffset)) : null,
        };
        await Produce(command, message.Records);
    }

    public void Completed(ulong correlationId, in ProduceOutcome outcome)
    {
        int slot = (int)correlationId;
        InFlightBatch batch = _inFlight[slot];
        if (outcome.Error is null)
        {
            _call.Traffic.OnProduced(batch.Topic, batch.Records, batch.Bytes, batch.SubmittedAt);
        }

        Queue(new QueuedResponse(AckOf(batch, outcome), null, slot));
    }

    /// <summary>Waits until every batch is acknowledged.</summary>
    public Task WhenAcknowledgedAsync(CancellationToken cancellationToken) => _inFlight.WhenEmptyAsync(cancellationToken);

    /// <summary>No more responses will come: the writer ends when it has sent what is queued.</summary>
    public void Complete()
    {
        _isComplete = true;
        _queued.Set();
    }

    /// <summary>Sends responses until <see cref="Complete"/>.</summary>
    public async Task SendAsync(IAsyncStreamWriter<ProduceOut> responses, CancellationToken cancellationToken)
    {
        // Reused for all responses: WriteAsync has serialized it when it returns.
        var message = new ProduceOut();
        while (!_isComplete || !_responses.IsEmpty)
        {
            if (_responses.IsEmpty)
            {
                await _queued.WaitAsync();
                continue;
            }

            _isIdle = false;
            while (_responses.TryDequeue(out var response))
            {
                message.Ack = response.Ack;
                message.Other = response.ControlMessage;
                await responses.WriteAsync(message, WriteHint.Buffer, cancellationToken);

                // Free the slot only now, so that a client that does not read its acks gets backpressure instead of filling memory.
                if (response.Slot != NoSlot)
                {
                    _inFlight.Remove(response.Slot);
                }
            }

            await responses.FlushAsync(cancellationToken);
        }
    }

    public void Dispose()
    {
        _heartbeats.Dispose();
        Complete();
    }

    private ValueTask Produce(in ProduceCommand command, BatchBuffer batch)
    {
        _submittingThread = Environment.CurrentManagedThreadId;
        Wakeups.Defer();
        try
        {
            using var timed = _call.Throttle.TimeRequest();
            return _broker.Produce(command, batch, this);
        }
        finally
        {
            Wakeups.Deliver(mayBlock: _inFlight.Count == 1);
            _submittingThread = 0;
            if (!_responses.IsEmpty)
            {
                _queued.Set(inline: true);
            }
        }
    }

    private void Queue(in QueuedResponse response)
    {
        _responses.Enqueue(response);
        if (_submittingThread != Environment.CurrentManagedThreadId)
        {
            _queued.Set();
        }
    }

    private void ReportThrottle(TimeSpan wait)
    {
        if (_responses.Count < UnreadResponsesMax)
        {
            Send(new ProduceResponse { Heartbeat = new() { ThrottleMs = (int)Math.Ceiling(wait.TotalMilliseconds) } });
        }
    }

    private void SendHeartbeatIfIdle()
    {
        if (_isIdle)
        {
            Send(Heartbeat);
        }

        _isIdle = true;
    }

    private ProduceAckView AckOf(in InFlightBatch batch, in ProduceOutcome outcome)
    {
        var error = outcome.Error;
        return error is null
            ? new ProduceAckView(batch.CorrelationId, null, outcome.BaseOffset.Value, outcome.LeaderEpoch.Value,
                (Durability)outcome.Durability, outcome.IsDuplicate, outcome.AppendTimeMs)
            {
                NextLeaderNodeId = outcome.NextLeader.Value,
            }
            : new ProduceAckView(batch.CorrelationId, _call.Addresses.ToStatus(error), 0, 0, default, false, 0);
    }

    private static BrokerError? Check(in ProduceHead head)
    {
        if ((int)head.Acks is < 0 or > (int)RequiredAcks.None)
        {
            string acks = ((int)head.Acks).ToString(System.Globalization.CultureInfo.InvariantCulture);
            return new BrokerError(ErrorCode.InvalidRequiredAcks, $"acks {acks} is none of 1 (quorum), 2 (leader), 3 (none)")
            {
                Metadata = new Dictionary<string, string> { ["acks"] = acks },
            };
        }

        return RequestErrors.OutOfRange("timeout_ms", head.TimeoutMs, 0, Limits.ProduceTimeoutMsMax)
            ?? RequestErrors.OutOfRange("leader_epoch", head.LeaderEpoch, 0, int.MaxValue)
            ?? RequestErrors.OutOfRange("expected_offset", head.ExpectedOffset ?? 0, 0, long.MaxValue)
            ?? RequestErrors.OutOfRange("expected_key_version", head.ExpectedKeyVersion ?? -1, -1, long.MaxValue);
    }
}

/// <summary>An ack or a control message, and the slot to free once it is written.</summary>
internal readonly record struct QueuedResponse(ProduceAckView Ack, ProduceResponse? ControlMessage, int Slot);

/// <summary>The limits of one stream, and its clock.</summary>
public sealed record StreamLimits(
    int BatchesInFlightMax, long BytesInFlightMax, TimeSpan HeartbeatInterval, TimeSpan DrainTime, TimeProvider Time);
