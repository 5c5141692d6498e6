using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// One open produce stream to one server. Only its <see cref="NodeSender"/> writes to it; a separate loop reads the responses. When it
/// ends, every unacknowledged batch is returned to its partition, and only then does <see cref="Ended"/> complete.
/// </summary>
internal sealed class ProduceCall
{
    private readonly ProducerCore _core;
    private readonly string _server;
    private readonly Action _onGoAway;
    private readonly AsyncDuplexStreamingCall<ProduceSend, ProduceReply> _call;
    private readonly Lock _lock = new();
    /// <summary>The batches in flight. Holds a reference to each, so that none is reused while its response may still arrive.</summary>
    private readonly Dictionary<ulong, (OutgoingBatch Batch, int Attempt, int Bytes)> _outstanding = [];

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HashSet<int>? _nextLeaders; // upcoming leaders named in acks; owned by the read loop
    private ulong _lastId;
    private long _outstandingBytes;
    private long _throttledUntil;
    private int _batchesMax = 1;
    private long _bytesMax = 1;
    private TaskCompletionSource? _windowSpace;
    private LogBrokerException? _whyEnded;
    private bool _isDead;
    private volatile bool _isClosing;

    private ProduceCall(ProducerCore core, string server, AsyncDuplexStreamingCall<ProduceSend, ProduceReply> call, Action onGoAway)
    {
        _onGoAway = onGoAway;
        _core = core;
        _server = server;
        _call = call;
    }

    /// <summary>Completes when the stream has ended and all its batches are back in their partitions.</summary>
    public Task Ended => _ended.Task;

    /// <summary>False when nothing more may be sent: it has ended, or the server has announced that it will.</summary>
    public bool IsUsable => !_isClosing && !Volatile.Read(ref _isDead);

    /// <summary>True when no batch waits for its acknowledgement, as of a moment ago.</summary>
    public bool IsIdle => Volatile.Read(ref _outstandingBytes) == 0;

    /// <summary>The monotonic time at which the last reported quota throttle ends; 0 for none.</summary>
    public long ThrottledUntil => Volatile.Read(ref _throttledUntil);

    /// <summary>The reconnect delay that the server requested when it ended the stream.</summary>
    public TimeSpan ReconnectDelay { get; private set; }

    /// <summary>Opens a stream and waits for the server to confirm it.</summary>
    /// <param name="core">The producer.</param>
    /// <param name="server">HOST:PORT.</param>
    /// <param name="onGoAway">Called when the server announces that it will end the stream: nothing more may be sent.</param>
    /// <param name="closing">Ends the wait, as its timeout does.</param>
    /// <exception cref="LogBrokerException">The stream was rejected, or the server cannot be reached.</exception>
    public static async Task<ProduceCall> OpenAsync(ProducerCore core, string server, Action onGoAway, CancellationToken closing)
    {
        var call = core.Channels.For(server, ChannelUse.Produce).Duplex(ProduceStreamMethod.Produce, core.Channels.StreamOptions());
        var stream = new ProduceCall(core, server, call, onGoAway);
        using var timeout = new CancellationTokenSource(core.OpenTimeout, core.Clock);
        using CancellationTokenRegistration early = closing.UnsafeRegister(static t => ((CancellationTokenSource)t!).Cancel(), timeout);
        try
        {
            await stream.SendOpenAsync(timeout.Token).ConfigureAwait(false);
            bool hasResponse = await call.ResponseStream.MoveNext(timeout.Token).ConfigureAwait(false);
            if (!hasResponse || call.ResponseStream.Current.Control is not { Opened: { } opened })
            {
                throw new LogBrokerException(ErrorCode.Internal, $"{server} did not open the produce stream") { Endpoint = server };
            }

            stream._batchesMax = Math.Max(1, opened.BatchesInFlightMax);
            stream._bytesMax = Math.Max(1, opened.BytesInFlightMax);
        }
        catch (Exception e)
        {
            call.Dispose();
            throw stream.Translate(e);
        }

        LogEvents.ProduceStreamOpened(core.Log, server);
        _ = stream.ReadAsync();
        return stream;
    }

    /// <summary>Waits until the server's window has capacity for another batch, or the stream ends.</summary>
    public async ValueTask WaitForWindowAsync()
    {
        while (true)
        {
            Task space;
            lock (_lock)
            {
                if (_isDead || (_outstanding.Count < _batchesMax && (_outstandingBytes < _bytesMax || _outstanding.Count == 0)))
                {
                    return;
                }

                _windowSpace ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                space = _windowSpace.Task;
            }

            // Buffered batches must be sent and acknowledged to free the window.
            await FlushAsync().ConfigureAwait(false);
            await space.ConfigureAwait(false);
        }
    }

    /// <summary>Sends a batch without flushing. Never fails: a batch that cannot be sent returns to its partition.</summary>
    public async ValueTask SendAsync(OutgoingBatch batch, int attempt, int leaderEpoch)
    {
        ReadOnlyMemory<byte> bytes;
        try
        {
            bytes = batch.Finish();
        }
        catch (Exception e)
        {
            batch.Owner.OnUnsent(batch, attempt, new LogBrokerException(ErrorCode.Internal, e.Message, e));
            return;
        }

        var head = new ProduceHead(
            ++_lastId,
            batch.Owner.Topic,
            batch.Owner.Partition,
            (RequiredAcks)_core.Options.Acks,
            _core.AckTimeoutMs(batch),
            leaderEpoch,
            batch.ExpectedOffset,
            batch.ExpectedKeyVersion);
        if (!TryRegister(head.CorrelationId, batch, attempt, bytes.Length))
        {
            batch.Owner.OnUnsent(batch, attempt, _whyEnded!);
            return;
        }

        try
        {
            await _call.RequestStream.WriteAsync(new ProduceSend(null, head, bytes), WriteHint.Buffer).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // The read loop returns the batches to their partitions.
            Abort(Translate(e));
        }
    }

    /// <summary>Sends the buffered batches.</summary>
    public async ValueTask FlushAsync()
    {
        try
        {
            await _call.RequestStream.FlushAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Abort(Translate(e));
        }
    }

    /// <summary>Half-closes the stream. The server responds to the batches it has and ends the stream.</summary>
    public async ValueTask CompleteAsync()
    {
        _isClosing = true;
        try
        {
            await _call.RequestStream.CompleteAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Abort(Translate(e));
        }
    }

    /// <summary>Aborts the stream. The read loop then cleans up.</summary>
    public void Abort(LogBrokerException why)
    {
        Interlocked.CompareExchange(ref _whyEnded, why, null);
        _call.Dispose();
    }

    private bool TryRegister(ulong id, OutgoingBatch batch, int attempt, int bytes)
    {
        lock (_lock)
        {
            if (_isDead)
            {
                return false;
            }

            batch.AddReference();
            _outstanding.Add(id, (batch, attempt, bytes));
            _outstandingBytes += bytes;
            return true;
        }
    }

    private async ValueTask SendOpenAsync(CancellationToken cancellation)
    {
        var open = new ProduceRequest { Open = new() { ClientId = _core.ClientId, TransactionalId = _core.TransactionalId ?? "" } };
        try
        {
            await _call.RequestStream.WriteAsync(new ProduceSend(open, default, default), WriteHint.Flush, cancellation)
                .ConfigureAwait(false);
        }
        catch (RpcException)
        {
            // The read side reports why the call failed.
        }
    }

    private async Task ReadAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        LogBrokerException why;
        try
        {
            while (await _call.ResponseStream.MoveNext().ConfigureAwait(false))
            {
                HandleMessage(_call.ResponseStream.Current);
                while (_call.ResponseStream.TryRead(out ProduceReply more))
                {
                    HandleMessage(more);
                }
            }

            why = new ServerUnreachableException($"{_server} ended the produce stream") { Endpoint = _server };
        }
        catch (Exception e)
        {
            why = Translate(e);
        }

        End(why);
    }

    private void HandleMessage(in ProduceReply message)
    {
        if (message.Control is { } control)
        {
            if (control.GoAway is { } goAway)
            {
                ReconnectDelay = TimeSpan.FromMilliseconds(Math.Clamp(goAway.RetryAfterMs, 0, 60_000));
                _isClosing = true;
                _core.Routes.SuspectLeaders(_server, isUnreachable: false);
                _onGoAway();
            }
            else if (control.Heartbeat is { ThrottleMs: > 0 and var throttleMs })
            {
                long until = _core.Now() + _core.Ticks(TimeSpan.FromMilliseconds(throttleMs));
                _core.OnThrottled(until);
                if (Interlocked.Exchange(ref _throttledUntil, until) == 0)
                {
                    LogEvents.ProducerThrottled(_core.Log, _server);
                }
            }

            return;
        }

        ProduceAckView ack = message.Ack;
        (OutgoingBatch Batch, int Attempt, int Bytes) completed;
        TaskCompletionSource? space;
        lock (_lock)
        {
            if (!_outstanding.Remove(ack.CorrelationId, out completed))
            {
                return;
            }

            _outstandingBytes -= completed.Bytes;
            space = _windowSpace;
            _windowSpace = null;
        }

        space?.TrySetResult();
        OutgoingBatch batch = completed.Batch;
        if (ack.Error is null)
        {
            if (ack.NextLeaderNodeId != 0 && (_nextLeaders ??= []).Add(ack.NextLeaderNodeId))
            {
                _ = _core.Routes.ConnectAheadAsync(ack.NextLeaderNodeId, batch.Owner.Topic);
            }

            batch.Owner.OnAck(batch, completed.Attempt, ack);
        }
        else
        {
            batch.Owner.OnRejected(batch, completed.Attempt, CallErrors.ToException(ack.Error, new CallInfo(_server)));
        }

        _core.Batches.Release(batch);
    }

    private void End(LogBrokerException why)
    {
        List<(OutgoingBatch Batch, int Attempt)> lost;
        TaskCompletionSource? space;
        lock (_lock)
        {
            _whyEnded ??= why;
            why = _whyEnded;
            _isDead = true;
            lost = [.. _outstanding.OrderBy(o => o.Key).Select(o => (o.Value.Batch, o.Value.Attempt))];
            _outstanding.Clear();
            space = _windowSpace;
            _windowSpace = null;
        }

        _call.Dispose();
        if (lost.Count > 0)
        {
            LogEvents.ProduceStreamLost(_core.Log, _server, lost.Count, why.Message);
        }

        foreach ((OutgoingBatch batch, int attempt) in lost)
        {
            batch.Owner.OnLost(batch, attempt, why);
            _core.Batches.Release(batch);
        }

        if (!_isClosing)
        {
            _core.Routes.SuspectLeaders(_server, isUnreachable: false);
        }

        space?.TrySetResult();
        _ended.TrySetResult();
    }

    private LogBrokerException Translate(Exception e) => e switch
    {
        LogBrokerException own => own,
        RpcException rpc => CallErrors.ToException(rpc, new CallInfo(_server)),
        OperationCanceledException => new ServerUnreachableException(
            $"cannot reach {_server}: no response within {_core.OpenTimeout.TotalSeconds} s", e)
        { Endpoint = _server },
        _ => new ServerUnreachableException($"the produce stream to {_server} failed: {e.Message}", e) { Endpoint = _server },
    };
}
