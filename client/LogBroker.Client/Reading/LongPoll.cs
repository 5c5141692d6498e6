using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>Fetches by unary long polls, which can apply a filter. Abandons a call that hangs.</summary>
internal sealed class LongPoll(Fetcher fetcher, FetchedPartHandler handler, string server, ServerCursors assigned)
{
    /// <summary>How long a reader that has caught up waits for a match before it learns of records that do not match.</summary>
    private const int ProgressWaitMs = 250;

    private readonly BrokerCalls _calls = fetcher.Calls;
    private readonly ReadOptions _options = fetcher.Options;
    private readonly CancellationToken _stop = fetcher.Stopping;

    private TimeProvider Clock => _calls.Options.TimeProvider;

    /// <summary>Makes one call, and hands over its response. A partition that is added meanwhile interrupts it.</summary>
    public async Task FetchOnceAsync(PartitionCursor[] cursors)
    {
        List<FetchedPart> parts;
        using var poll = CancellationTokenSource.CreateLinkedTokenSource(_stop);
        fetcher.SetOnAdded(assigned, () => _ = poll.CancelAsync());
        try
        {
            long begin = Clock.GetTimestamp();
            using AsyncUnaryCall<List<FetchedPart>> call = Start(cursors, poll.Token);
            if (await IsHangingAsync(cursors, call.ResponseAsync).ConfigureAwait(false))
            {
                DisposeOnArrival(call.ResponseAsync);
                fetcher.RerouteAfterError(
                    assigned, cursors, new ServerUnreachableException($"{server} does not respond") { Endpoint = server });
                return;
            }

            parts = await call.ResponseAsync.ConfigureAwait(false);
            ReceiveSpan.Report(_calls, server, parts, begin);
        }
        catch (RpcException e)
        {
            _stop.ThrowIfCancellationRequested();
            if (!poll.IsCancellationRequested)
            {
                fetcher.RerouteAfterError(assigned, cursors, CallErrors.ToException(e, new CallInfo(server, cursors[0].Topic)));
            }

            return;
        }
        finally
        {
            fetcher.SetOnAdded(assigned, null);
        }

        await HandlePartsAsync(cursors, parts).ConfigureAwait(false);
    }

    private AsyncUnaryCall<List<FetchedPart>> Start(PartitionCursor[] cursors, CancellationToken cancellation)
    {
        var channel = _calls.Channels.For(server, ChannelUse.Fetch);
        var options = new CallOptions(timeout: _options.FetchMaxWait + _calls.Options.RequestTimeout, cancellationToken: cancellation);
        if (!_options.HasFilter)
        {
            return channel.Unary(FetchMethod.Fetch, RequestFor(cursors), options);
        }

        bool isFollowing = Array.TrueForAll(cursors, static cursor => cursor is { IsCaughtUp: true, Until: long.MaxValue });
        var request = new FilteredFetchRequest
        {
            Fetch = RequestFor(cursors),
            Filter = _options.Filter,
            ProgressWaitMs = isFollowing ? ProgressWaitMs : 0,
        };
        return channel.Unary(FetchMethod.FilteredFetch, request, options);
    }

    private async Task HandlePartsAsync(PartitionCursor[] cursors, List<FetchedPart> parts)
    {
        int handled = 0;
        try
        {
            while (handled < parts.Count)
            {
                FetchedPart part = parts[handled];
                PartitionCursor? cursor = handled < cursors.Length ? cursors[handled] : null;
                if (cursor is null || part.Partition != cursor.Partition || part.Topic != cursor.Topic)
                {
                    throw new LogBrokerException(ErrorCode.Internal, $"{server} returned partitions that the fetch did not request");
                }

                part.Server = server;
                handled++;
                if (await handler.HandleAsync(server, cursor, part).ConfigureAwait(false) is { } why)
                {
                    fetcher.RerouteAfterError(assigned, [cursor], why);
                }
            }
        }
        finally
        {
            // Parts that were passed to the handler are no longer ours to dispose; release the rest.
            for (; handled < parts.Count; handled++)
            {
                parts[handled].Dispose();
            }
        }
    }

    private FetchRequest RequestFor(PartitionCursor[] cursors)
    {
        var request = new FetchRequest
        {
            MinBytes = _options.FetchMinBytes,
            MaxBytes = _options.FetchMaxBytes,
            MaxWaitMs = (int)_options.FetchMaxWait.TotalMilliseconds,
            AllowFollower = _options.AllowFollowers,
            Isolation = (Isolation)_options.Isolation,
        };
        request.Partitions.Add(cursors.Select(fetcher.RequestFor));
        return request;
    }

    /// <summary>Waits for the response, or until the server is known to hang.</summary>
    private async ValueTask<bool> IsHangingAsync(PartitionCursor[] cursors, Task response)
    {
        var detector = new HangDetector(fetcher, server);
        while (!response.IsCompleted && _calls.Servers.HasSeveral)
        {
            await response.WaitAsync(HangDetector.CheckInterval, Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!response.IsCompleted && detector.IsHanging(cursors))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Releases the buffers of an abandoned response when it arrives.</summary>
    private static void DisposeOnArrival(Task<List<FetchedPart>> response) => response.ContinueWith(
        static late =>
        {
            if (late.IsCompletedSuccessfully)
            {
                foreach (FetchedPart part in late.Result)
                {
                    part.Dispose();
                }
            }
            else
            {
                _ = late.Exception;
            }
        },
        TaskScheduler.Default);
}
