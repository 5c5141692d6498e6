using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// One open Join stream, read by the membership's task. A separate loop writes heartbeats, at the interval that the server requests and
/// whenever the owned partitions have changed.
/// </summary>
internal sealed class GroupStream : IAsyncDisposable
{
    private const int IntervalMsDefault = 3_000;

    private readonly BrokerCalls _calls;
    private readonly AsyncDuplexStreamingCall<JoinRequest, JoinResponse> _call;
    private readonly Func<int, JoinHeartbeat> _heartbeat;
    private readonly CancellationTokenSource _stop;
    private readonly SemaphoreSlim _heartbeatDue = new(0, 1);
    private int _intervalMs = IntervalMsDefault;
    private Task _writing = Task.CompletedTask;
    private int _appliedAssignment;

    private GroupStream(
        BrokerCalls calls,
        string server,
        AsyncDuplexStreamingCall<JoinRequest, JoinResponse> call,
        Func<int, JoinHeartbeat> heartbeat,
        CancellationToken cancellation)
    {
        _calls = calls;
        Server = server;
        _call = call;
        _heartbeat = heartbeat;
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
    }

    public string Server { get; }

    /// <summary>Opens a stream and sends the first message.</summary>
    /// <param name="calls">Channels and clock.</param>
    /// <param name="server">HOST:PORT of the coordinator.</param>
    /// <param name="open">The first message.</param>
    /// <param name="heartbeat">Builds a heartbeat from the number of the last applied assignment and the owned partitions.</param>
    /// <param name="cancellation">Ends the stream.</param>
    public static async Task<GroupStream> OpenAsync(
        BrokerCalls calls, string server, JoinOpen open, Func<int, JoinHeartbeat> heartbeat, CancellationToken cancellation)
    {
        AsyncDuplexStreamingCall<JoinRequest, JoinResponse> call = calls.Channels.For(server, ChannelUse.Control)
            .Duplex(GroupMethods.Join, new CallOptions(cancellationToken: cancellation));
        var stream = new GroupStream(calls, server, call, heartbeat, cancellation);
        try
        {
            await call.RequestStream.WriteAsync(new JoinRequest { Open = open }, WriteHint.Flush, cancellation).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            // The read side reports why the call failed.
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }

        return stream;
    }

    /// <summary>The next message of the server; null when it ended the stream.</summary>
    /// <param name="timeout">The read timeout.</param>
    /// <exception cref="LogBrokerException">The stream broke, was rejected, or timed out.</exception>
    public async Task<JoinResponse?> ReadAsync(TimeSpan timeout)
    {
        Task<bool> moving = _call.ResponseStream.MoveNext(_stop.Token).AsTask();
        try
        {
            return await moving.WaitAsync(timeout, _calls.Options.TimeProvider, _stop.Token).ConfigureAwait(false)
                ? _call.ResponseStream.Current
                : null;
        }
        catch (RpcException e)
        {
            _stop.Token.ThrowIfCancellationRequested();
            throw CallErrors.ToException(e, new CallInfo(Server));
        }
        catch (TimeoutException e)
        {
            _ = moving.ContinueWith(static late => _ = late.Exception, TaskScheduler.Default);
            throw new ServerUnreachableException($"{Server} has sent nothing for {timeout.TotalSeconds:0.#} s", e) { Endpoint = Server };
        }
    }

    /// <summary>Starts the heartbeats after the server's first response, or changes their interval.</summary>
    public void SetHeartbeatInterval(TimeSpan interval)
    {
        Volatile.Write(ref _intervalMs, interval > TimeSpan.Zero ? (int)interval.TotalMilliseconds : IntervalMsDefault);
        if (_writing.IsCompleted)
        {
            _writing = SendHeartbeatsAsync();
        }
    }

    /// <summary>Sends a heartbeat now to acknowledge that an assignment of this stream was applied.</summary>
    public void AckAssignment(int number)
    {
        Volatile.Write(ref _appliedAssignment, number);
        try
        {
            _heartbeatDue.Release();
        }
        catch (SemaphoreFullException)
        {
            // One is due already.
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        _call.Dispose();
        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task SendHeartbeatsAsync()
    {
        try
        {
            while (true)
            {
                await _heartbeatDue.WaitAsync(Volatile.Read(ref _intervalMs), _stop.Token).ConfigureAwait(false);
                var beat = new JoinRequest { Heartbeat = _heartbeat(Volatile.Read(ref _appliedAssignment)) };
                await _call.RequestStream.WriteAsync(beat, WriteHint.Flush, _stop.Token).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException or InvalidOperationException)
        {
            // The read side reports why the stream ended.
        }
    }
}
