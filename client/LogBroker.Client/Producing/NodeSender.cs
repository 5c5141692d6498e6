using System.Diagnostics;
using System.Threading.Channels;
using LogBroker.Protocol;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// Sends the batches of all partitions that one server leads, over one stream, taking one batch per partition in round-robin order. It
/// skips a partition that another sender has taken over. It opens a new stream only after all batches of the previous one are back in their
/// partitions, so that batches cannot be reordered.
/// </summary>
internal sealed class NodeSender
{
    /// <summary>The largest record value that may be compressed and sent inline, on the caller's thread.</summary>
    public const int InlineBytesMax = 16 * 1024;

    /// <summary>How long a stream may take to end after the last batch.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    private readonly ProducerCore _core;
    /// <summary>Partitions with something to send; a null entry only makes the loop check its stream.</summary>
    private readonly Channel<PartitionQueue?> _ready = Channel.CreateUnbounded<PartitionQueue?>(
        new UnboundedChannelOptions { SingleReader = true, AllowSynchronousContinuations = false });

    private readonly AsyncSignal _posted = new();
    private readonly CancellationToken _closing;
    private readonly Task _loop;
    private volatile ProduceCall? _stream;

    /// <summary>True while the loop runs inline, inside a call of the user.</summary>
    [ThreadStatic]
    private static bool _isCallersThread;
    private bool _shouldPreconnect;
    private LogBrokerException? _openFailure;
    private int _openFailures;
    private long _openNotBefore;

    public NodeSender(ProducerCore core, string server, CancellationToken closing)
    {
        _core = core;
        _closing = closing;
        Server = server;
        _loop = Task.Run(RunAsync);
    }

    public string Server { get; }

    /// <summary>See <see cref="ProduceCall.ThrottledUntil"/>.</summary>
    public long ThrottledUntil => _stream?.ThrottledUntil ?? 0;

    /// <summary>Queues a partition that has something to send.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="maySendInline">True when the caller holds no lock, and has one small record: an idle stream sends it inline.</param>
    public void Post(PartitionQueue partition, bool maySendInline = false)
    {
        if (!TryPost(partition, maySendInline && _stream is { IsUsable: true, IsIdle: true }))
        {
            partition.BackOff(this, new LogBrokerException(ErrorCode.ShuttingDown, "the producer is disposed of"));
        }
    }

    /// <summary>Makes the loop try once to open a stream before there is a batch for it.</summary>
    public void Preconnect()
    {
        Volatile.Write(ref _shouldPreconnect, true);
        TryPost(null);
    }

    /// <summary>Wakes the loop when the server ends the stream: without a new batch it would not notice.</summary>
    private void OnGoAway() => TryPost(null);

    /// <summary>Aborts the stream. Its batches are resent over a new one.</summary>
    public void AbortStream(LogBrokerException why) => _stream?.Abort(why);

    /// <summary>Ends the loop and closes the stream. Unacknowledged batches are lost.</summary>
    public async Task CloseAsync()
    {
        _ready.Writer.TryComplete();
        _posted.Set();
        await WaitOrAbortAsync(_loop).ConfigureAwait(false);
        if (_stream is { } stream)
        {
            await stream.CompleteAsync().ConfigureAwait(false);
            await WaitOrAbortAsync(stream.Ended).ConfigureAwait(false);
        }
    }

    private bool TryPost(PartitionQueue? partition, bool inline = false)
    {
        bool isPosted = _ready.Writer.TryWrite(partition);
        bool wasCallersThread = _isCallersThread;
        _isCallersThread |= inline;
        _posted.Set(inline);
        _isCallersThread = wasCallersThread;
        return isPosted;
    }

    /// <summary>Waits briefly for the stream to end, then aborts it.</summary>
    private async Task WaitOrAbortAsync(Task end)
    {
        try
        {
            await end.WaitAsync(CloseTimeout, _core.Clock).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            AbortStream(new LogBrokerException(ErrorCode.ShuttingDown, $"{Server} did not end the stream in time") { Endpoint = Server });
            await end.ConfigureAwait(false);
        }
    }

    private async Task RunAsync()
    {
        Activity.Current = null; // this outlives the call that has started it
        ChannelReader<PartitionQueue?> ready = _ready.Reader;
        bool hasServed = false;
        while (!ready.Completion.IsCompleted)
        {
            if (!ready.TryPeek(out _))
            {
                ValueTask posted = _posted.WaitAsync();
                hasServed &= posted.IsCompleted;
                await posted.ConfigureAwait(false);
                continue;
            }

            while (ready.TryRead(out PartitionQueue? partition))
            {
                if (hasServed && _isCallersThread)
                {
                    // A caller sends its own batch, and not those of others.
                    await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                }

                hasServed = true;
                try
                {
                    if (partition is not null)
                    {
                        await ServeAsync(partition).ConfigureAwait(false);
                    }
                    else if (Interlocked.Exchange(ref _shouldPreconnect, false) && _stream is not { IsUsable: true })
                    {
                        await OpenAsync().ConfigureAwait(false);
                    }
                }
                catch (Exception e)
                {
                    LogEvents.SenderFailed(_core.Log, Server, e);
                    partition?.BackOff(this, new LogBrokerException(ErrorCode.Internal, e.Message, e));
                }
            }

            if (_stream is { IsUsable: true } stream)
            {
                await stream.FlushAsync().ConfigureAwait(false);
            }
            else if (_stream is { } leaving)
            {
                // The server waits for the half-close before it stops.
                await leaving.CompleteAsync().ConfigureAwait(false);
            }
        }
    }

    private async ValueTask ServeAsync(PartitionQueue partition)
    {
        if (!partition.IsOwnedBy(this))
        {
            return;
        }

        ProduceCall? stream = _stream is { IsUsable: true } open ? open : await OpenAsync().ConfigureAwait(false);
        if (stream is null)
        {
            partition.BackOff(this, _openFailure!);
            return;
        }

        await stream.WaitForWindowAsync().ConfigureAwait(false);
        if (!IsLeaderOf(partition, out int leaderEpoch))
        {
            if (partition.IsOwnedBy(this))
            {
                _core.Routes.Schedule(partition);
            }

            return;
        }

        TakeOutcome outcome = partition.TryTake(this, leaderEpoch, out OutgoingBatch? batch, out int attempt, out bool hasMore);
        if (outcome == TakeOutcome.Batch)
        {
            try
            {
                await stream.SendAsync(batch!, attempt, leaderEpoch).ConfigureAwait(false);
            }
            finally
            {
                _core.Batches.Release(batch!);
            }

            if (hasMore)
            {
                Post(partition);
            }
        }
        else if (outcome != TakeOutcome.Nothing)
        {
            // Not awaited: it may need a controller election, and the other partitions can keep sending.
            _ = _core.Identities.AcquireAsync(partition, outcome);
        }
    }

    private bool IsLeaderOf(PartitionQueue partition, out int leaderEpoch)
    {
        LeaderLocation? leader = _core.Metadata.LeaderOf(partition.Topic, partition.Partition);
        leaderEpoch = leader?.Epoch ?? 0;
        return leader is { } location && string.Equals(location.Server, Server, StringComparison.OrdinalIgnoreCase);
    }

    private async ValueTask<ProduceCall?> OpenAsync()
    {
        if (_stream is { } old)
        {
            // Its batches must be back in their partitions before anything is sent over another stream.
            await old.CompleteAsync().ConfigureAwait(false);
            await WaitOrAbortAsync(old.Ended).ConfigureAwait(false);
            if (old.ReconnectDelay > TimeSpan.Zero)
            {
                _openNotBefore = _core.Now() + _core.Ticks(old.ReconnectDelay);
                _openFailure = new LogBrokerException(ErrorCode.ShuttingDown, $"{Server} is stopping") { Endpoint = Server };
            }

            _stream = null;
        }

        if (_core.Now() < _openNotBefore)
        {
            return null;
        }

        try
        {
            _stream = await ProduceCall.OpenAsync(_core, Server, OnGoAway, _closing).ConfigureAwait(false);
            _openFailures = 0;
            _openNotBefore = 0;
            return _stream;
        }
        catch (LogBrokerException e)
        {
            _openFailure = e;
            _openFailures++;
            _openNotBefore = _core.Now() + _core.Ticks(_core.Retry.Wait(_openFailures, e.RetryAfter));
            if (!_closing.IsCancellationRequested)
            {
                _core.Routes.SuspectLeaders(Server, isUnreachable: e is ServerUnreachableException);
            }

            return null;
        }
    }
}
