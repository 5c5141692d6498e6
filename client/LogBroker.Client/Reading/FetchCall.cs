using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// One <c>StreamFetch</c> call for the partitions of one server. The receive loop queues responses and never waits for the reader. The send
/// loop keeps the stream's partitions in sync with those routed to this server, and returns flow-control credit while the prefetch buffer
/// has space. The credit is <see cref="ReadOptions.FetchMaxBytes"/>, so no more than that arrives beyond the buffer's size.
/// </summary>
/// <remarks>Only the receive loop changes a cursor in the stream. To move one elsewhere, the send loop ends the stream.</remarks>
internal sealed class FetchCall(Fetcher fetcher, FetchedPartHandler handler, string server, ServerCursors assigned)
{
    /// <summary>The credit covers this many responses, so that the server need not wait for new credit after each.</summary>
    private const int ResponsesInFlight = 4;

    private readonly BrokerCalls _calls = fetcher.Calls;
    private readonly ReadOptions _options = fetcher.Options;
    private readonly StreamedCursors _cursors = new(fetcher, assigned);
    private readonly HangDetector _hangDetector = new(fetcher, server);
    private readonly AsyncSignal _wake = new();
    private int _creditToReturn = fetcher.Options.FetchMaxBytes;
    private bool _isUpdateDue = true;
    private volatile bool _isHanging;

    /// <summary>Runs until no partition is left, one belongs elsewhere, or the server fails, which moves all partitions away.</summary>
    public async Task RunAsync()
    {
        RpcException? failure = await CallAsync().ConfigureAwait(false);
        fetcher.Stopping.ThrowIfCancellationRequested();
        if ((failure is not null || _isHanging) && fetcher.CursorsOf(assigned) is [var first, ..] cursors)
        {
            LogBrokerException why = failure is null
                ? new ServerUnreachableException($"{server} does not respond") { Endpoint = server }
                : CallErrors.ToException(failure, new CallInfo(server, first.Topic));
            fetcher.RerouteAfterError(assigned, cursors, why);
        }
    }

    /// <summary>Runs both loops to their end. Returns why the call has ended, or null when this side has ended it.</summary>
    private async Task<RpcException?> CallAsync()
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(fetcher.Stopping);
        using AsyncDuplexStreamingCall<StreamFetchRequest, List<FetchedPart>> call =
            _calls.Channels.For(server, ChannelUse.Fetch).Duplex(FetchMethod.StreamFetch, _calls.Channels.StreamOptions(end.Token));
        using ITimer checks = _calls.Options.TimeProvider.CreateTimer(
            static stream => ((FetchCall)stream!).RequestUpdate(), this, HangDetector.CheckInterval, HangDetector.CheckInterval);
        _hangDetector.OnRefreshed = RequestUpdate;
        fetcher.SetOnAdded(assigned, RequestUpdate);
        Task sending = SendAsync(call.RequestStream, end);
        try
        {
            await ReceiveAsync(call.ResponseStream).ConfigureAwait(false);
            return new RpcException(new Rpc.Status(StatusCode.Unavailable, $"{server} ended the fetch stream"));
        }
        catch (RpcException e)
        {
            return end.IsCancellationRequested ? null : e;
        }
        finally
        {
            fetcher.SetOnAdded(assigned, null);
            await end.CancelAsync().ConfigureAwait(false);
            _wake.Set();
            await sending.ConfigureAwait(false);
        }
    }

    private void RequestUpdate()
    {
        Volatile.Write(ref _isUpdateDue, true);
        _wake.Set();
    }

    private async Task SendAsync(IClientStreamWriter<StreamFetchRequest> requests, CancellationTokenSource end)
    {
        try
        {
            for (var request = FirstRequest(); !end.IsCancellationRequested; request = new StreamFetchRequest())
            {
                await fetcher.Items.WaitForSpaceAsync(end.Token).ConfigureAwait(false);
                if (Volatile.Read(ref _creditToReturn) >= _options.FetchMaxBytes)
                {
                    // The server need not send heartbeats while it has no credit.
                    _hangDetector.Reset();
                }

                if (Interlocked.Exchange(ref _isUpdateDue, false) && !TryUpdate(request))
                {
                    break;
                }

                request.CreditBytes = Interlocked.Exchange(ref _creditToReturn, 0);
                if (request.CalculateSize() > 0 && !await TryWriteAsync(requests, request).ConfigureAwait(false))
                {
                    break;
                }

                await _wake.WaitAsync().ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The receive loop has ended.
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
        }
    }

    private StreamFetchRequest FirstRequest() => new()
    {
        Options = new StreamFetchOptions
        {
            MinBytes = _options.FetchMinBytes,
            MaxBytes = Math.Max(_options.FetchMaxBytes / ResponsesInFlight, _options.FetchMinBytes),
            MaxWaitMs = (int)_options.FetchMaxWait.TotalMilliseconds,
            AllowFollower = _options.AllowFollowers,
            Isolation = (Isolation)_options.Isolation,
        },
    };

    /// <summary>Puts the added and removed partitions into a request. Returns false when the stream must end instead.</summary>
    private bool TryUpdate(StreamFetchRequest request)
    {
        PartitionCursor[] cursors = _cursors.Update(request);
        if (request.Add.Count == Limits.PartitionsPerFetchMax)
        {
            RequestUpdate();
        }

        return MayContinue(cursors);
    }

    private bool MayContinue(PartitionCursor[] cursors)
    {
        _isHanging = cursors.Length > 0 && _hangDetector.IsHanging(cursors);
        return cursors.Length > 0 && !_isHanging && !cursors.Any(cursor => fetcher.BelongsElsewhere(cursor, server));
    }

    /// <summary>Writes a request. That waits for the connection, so the server is checked meanwhile; false ends the stream.</summary>
    private async ValueTask<bool> TryWriteAsync(IClientStreamWriter<StreamFetchRequest> requests, StreamFetchRequest request)
    {
        Task written = WriteAsync(requests, request);
        while (!written.IsCompleted)
        {
            await written.WaitAsync(HangDetector.CheckInterval, _calls.Options.TimeProvider)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!written.IsCompleted && !MayContinue(fetcher.CursorsOf(assigned)))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Never fails: the receive loop gets the status of a call that is broken.</summary>
    private static async Task WriteAsync(IClientStreamWriter<StreamFetchRequest> requests, StreamFetchRequest request) =>
        await requests.WriteAsync(request).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task ReceiveAsync(IAsyncStreamReader<List<FetchedPart>> responses)
    {
        while (await responses.MoveNext().ConfigureAwait(false))
        {
            ReceiveSpan.Report(_calls, server, responses.Current, _hangDetector.Since);
            _hangDetector.Reset();
            await HandlePartsAsync(responses.Current).ConfigureAwait(false);
        }
    }

    private async Task HandlePartsAsync(List<FetchedPart> parts)
    {
        int bytes = 0;
        foreach (FetchedPart part in parts)
        {
            bytes += part.Length;
            if (_cursors.Find(part.Id) is not { IsDone: false } cursor)
            {
                part.Dispose();
                continue;
            }

            if (part.Partition != cursor.Partition || part.Topic != cursor.Topic)
            {
                throw new LogBrokerException(ErrorCode.Internal, $"{server} returned partitions that the fetch did not request");
            }

            part.Server = server;
            if (await handler.HandleAsync(server, cursor, part).ConfigureAwait(false) is { } why)
            {
                fetcher.RerouteAfterError(assigned, [cursor], why);
            }

            if (part.Error is { Code: not 0 })
            {
                _cursors.OnDropped(part.Id);
                RequestUpdate();
            }
            else if (cursor.IsRemoved)
            {
                RequestUpdate();
            }
        }

        if (Interlocked.Add(ref _creditToReturn, bytes) >= _options.FetchMaxBytes / ResponsesInFlight)
        {
            _wake.Set(inline: true);
        }
    }
}
