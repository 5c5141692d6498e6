using System.Diagnostics;
using System.Threading.Channels;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// One <c>StreamGet</c> call, which all tables of a client share for one server. Responses come in the order of the requests. When the
/// stream ends, its open requests get no response, and their callers repeat them as unary calls. Thread-safe.
/// </summary>
internal sealed class LookupStream
{
    /// <summary>The minimum time between two streams to one server, so that a stream that keeps failing costs little.</summary>
    private static readonly TimeSpan ReopenInterval = TimeSpan.FromSeconds(10);

    private readonly Channel<Pending> _unsent = Channel.CreateUnbounded<Pending>();
    private readonly Channel<Pending> _sent = Channel.CreateUnbounded<Pending>();
    private readonly CancellationTokenSource _end;
    private readonly AsyncSignal _queued = new();
    private readonly TimeProvider _clock;
    private readonly TimeSpan _requestTimeout;
    private readonly long _openedAt;
    private volatile bool _hasTimedOut;

    public LookupStream(BrokerCalls calls, string server)
    {
        _clock = calls.Options.TimeProvider;
        _requestTimeout = calls.Options.RequestTimeout;
        _end = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _clock);
        _openedAt = _clock.GetTimestamp();
        _ = RunAsync(calls.Channels, server);
    }

    /// <summary>True when it takes no more requests, and another one may be opened.</summary>
    public bool IsReplaceable => (_hasTimedOut || _end.IsCancellationRequested) && _clock.GetElapsedTime(_openedAt) >= ReopenInterval;

    /// <summary>Sends a request, and returns its response. Returns null when the stream has ended without one.</summary>
    /// <exception cref="RpcException">The server has rejected the request, or has not responded in time.</exception>
    public async ValueTask<TableGetResponse?> TryGetAsync(
        CallAttempts<TableGetResponse> attempts, CallInfo attempt, TableGetRequest request)
    {
        TimeSpan timeout = attempts.TimeoutOf(attempt);
        var pending = new Pending(request);
        if (timeout <= TimeSpan.Zero || !_unsent.Writer.TryWrite(pending))
        {
            return null;
        }

        // On a busy stream, the hop to the thread pool lets the requests of other partitions share the write.
        _queued.Set(inline: !_sent.Reader.TryPeek(out _));
        Task<TableStreamGetResponse?> responded = pending.Task.WaitAsync(timeout, _clock, attempts.Cancellation);
        await ((Task)responded).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (responded.IsFaulted)
        {
            StopTakingRequests();
            throw attempts.KeepInFlight(attempt, LateResponseAsync(pending));
        }

        return FoundIn(await responded.ConfigureAwait(false));
    }

    private static TableGetResponse? FoundIn(TableStreamGetResponse? response) =>
        response?.Error is { } error ? throw new RpcException(error) : response?.Found;

    private static async Task<TableGetResponse> LateResponseAsync(Pending pending) =>
        FoundIn(await pending.Task.ConfigureAwait(false))
            ?? throw new RpcException(new Rpc.Status(StatusCode.Unavailable, "The stream ended without a response."));

    /// <summary>The server may only be slow, so the stream stays open until the deadlines of its open requests have passed.</summary>
    private void StopTakingRequests()
    {
        _hasTimedOut = true;
        if (_unsent.Writer.TryComplete())
        {
            _end.CancelAfter(_requestTimeout);
        }
    }

    private async Task RunAsync(ChannelPool channels, string server)
    {
        // The stream outlives the look-up that opens it, and its trace.
        Activity.Current = null;
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            using AsyncDuplexStreamingCall<TableGetRequest, TableStreamGetResponse> call =
                channels.For(server, ChannelUse.Control).Duplex(TableMethods.StreamGet, channels.StreamOptions(_end.Token));
            _ = SendAsync(call.RequestStream);
            while (await call.ResponseStream.MoveNext().ConfigureAwait(false) && _sent.Reader.TryRead(out Pending? pending))
            {
                pending.SetResult(call.ResponseStream.Current);
            }
        }
        catch (Exception e) when (e is RpcException or ObjectDisposedException)
        {
            // If the cause persists, the unary calls report it.
        }
        finally
        {
            await _end.CancelAsync().ConfigureAwait(false);
            _queued.Set();
            Close(_unsent);
            Close(_sent);
        }
    }

    private async Task SendAsync(IClientStreamWriter<TableGetRequest> requests)
    {
        try
        {
            while (!_end.IsCancellationRequested)
            {
                if (!_unsent.Reader.TryRead(out Pending? pending))
                {
                    await _queued.WaitAsync().ConfigureAwait(false);
                }
                else if (_sent.Writer.TryWrite(pending))
                {
                    WriteHint hint = _unsent.Reader.TryPeek(out _) ? WriteHint.Buffer : WriteHint.Flush;
                    await requests.WriteAsync(pending.Request, hint).ConfigureAwait(false);
                }
                else
                {
                    pending.SetResult(null);
                }
            }
        }
        catch (RpcException)
        {
            await _end.CancelAsync().ConfigureAwait(false);
        }
    }

    private static void Close(Channel<Pending> queue)
    {
        queue.Writer.TryComplete();
        while (queue.Reader.TryRead(out Pending? pending))
        {
            pending.SetResult(null);
        }
    }

    private sealed class Pending(TableGetRequest request)
        : TaskCompletionSource<TableStreamGetResponse?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public TableGetRequest Request => request;
    }
}
