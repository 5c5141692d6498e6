namespace LogBroker.Rpc;

/// <summary>
/// Moves the messages of one call to a direct connection (<see cref="DirectProtocol"/>), and owns that connection. It connects in the
/// background while the call runs on HTTP/2, so an attempt that fails delays nothing. <see cref="Close"/> is thread-safe; only the call's
/// reader uses the other members.
/// </summary>
/// <param name="call">The call.</param>
/// <param name="switchRequests">Makes the call's writer continue on a connection.</param>
internal sealed class DirectUpgrade(ClientCall call, Func<Stream, Task> switchRequests)
{
    /// <summary>A call with fewer responses is not worth a connection.</summary>
    public const int ResponsesBeforeUpgrade = 4;

    /// <summary>How long the server may take to report on HTTP/2 why it has closed the connection.</summary>
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(1);

    private Stream? _stream;
    private Task _http2Ended = Task.CompletedTask;
    private int _responses;

    /// <summary>True once the server has accepted the connection.</summary>
    public bool IsConnected => Volatile.Read(ref _stream) is not null;

    /// <summary>True while responses arrive on the direct connection.</summary>
    public bool CarriesResponses { get; private set; }

    /// <summary>Counts a response, and connects when there have been enough.</summary>
    public void OnResponse()
    {
        if (_responses < ResponsesBeforeUpgrade && ++_responses == ResponsesBeforeUpgrade && call.DirectTicket is { } ticket)
        {
            _ = Task.Run(() => ConnectAsync(ticket));
        }
    }

    /// <summary>Follows a switch marker among the responses. Returns the stream on which they continue.</summary>
    public async ValueTask<Stream> SwitchResponsesAsync(Stream current)
    {
        CarriesResponses = !CarriesResponses;
        if (CarriesResponses)
        {
            _http2Ended = WatchAsync(current);
            return _stream!;
        }

        // The server switches back only to send the status.
        await _http2Ended.ConfigureAwait(false);
        return Stream.Null;
    }

    /// <summary>
    /// Ends the call because the connection has ended without a switch marker. Responses may be lost, so it never ends with OK.
    /// </summary>
    public async Task<RpcException> FailAsync(Exception cause)
    {
        Close();
        await _http2Ended.WaitAsync(StatusTimeout, call.Channel.Options.TimeProvider)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_http2Ended.IsCompleted && call.CurrentEnd is null && call.HasFailureInTrailers)
        {
            call.EndByTrailers(partialMessage: false);
        }

        call.End(new Status(StatusCode.Unavailable, $"The direct connection to {call.Channel.Address.Authority} was lost."), cause: cause);
        return call.RequireEnd().ToException();
    }

    /// <summary>Closes the connection, which wakes the reader and the writer.</summary>
    public void Close() => Volatile.Read(ref _stream)?.Dispose();

    private async Task ConnectAsync(string ticket)
    {
        if (await DirectDialer.TryConnectAsync(call.Channel, ticket).ConfigureAwait(false) is not { } stream)
        {
            return;
        }

        // A full fence: either the end of the call sees the stream, or this sees the end.
        Interlocked.Exchange(ref _stream, stream);
        if (call.CurrentEnd is not null)
        {
            Close();
            return;
        }

        // If the marker cannot be written, HTTP/2 has failed or the call has ended. The reader reports both.
        await switchRequests(stream).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Waits for the end of the HTTP/2 response. HTTP/2's pings detect a server that has died or hangs.</summary>
    private async Task WatchAsync(Stream http2)
    {
        try
        {
            if (await http2.ReadAsync(new byte[1], call.Cancelled).ConfigureAwait(false) != 0)
            {
                call.End(new Status(StatusCode.Internal, "The server sent a response on HTTP/2 after its switch marker."));
            }
        }
        catch (Exception e)
        {
            call.Fail(e);
        }
    }
}
