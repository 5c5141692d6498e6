using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Rpc.Server;
using LogBroker.Server.Metrics;
using LogBroker.Server.Security;

namespace LogBroker.Server.GrpcApi;

/// <summary>One Read call: a long poll in a loop, with control events between the frames that carry batches. Not thread-safe.</summary>
internal sealed class ReadStream(
    IBroker broker,
    StreamLimits limits,
    ReadRequest request,
    IServerStreamWriter<ReadOut> responses,
    ServerCallContext context)
{
    private const int FrameBytesDefault = 256 * 1024;

    private readonly TopicPartition _partition = new(request.Topic, request.Partition);
    private readonly int _frameBytes = request.FrameBytesMax == 0
        ? FrameBytesDefault : Math.Min(request.FrameBytesMax, Limits.FetchBytesMax);

    private readonly Throttle _throttle = AuthorizedCall.Of(context).Throttle;
    private readonly ClientTraffic _traffic = AuthorizedCall.Of(context).Traffic;
    private Offset _next;
    private Offset? _until;
    private bool _isCaughtUp;

    private bool ReadsUncommitted => request.Isolation == Isolation.Uncommitted;

    /// <summary>Runs until the end position, an error, a client disconnect or node shutdown.</summary>
    public async Task RunAsync()
    {
        if (await OpenAsync() is { } error)
        {
            context.Refuse(error);
            return;
        }

        using var abort = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, context.Stopping);
        while (_until is null || _next < _until.Value)
        {
            try
            {
                if (await StepAsync(abort.Token) is not { } failed)
                {
                    continue;
                }

                context.Refuse(failed);
                return;
            }
            catch (OperationCanceledException) when (context.Stopping.IsCancellationRequested)
            {
                await SendEvent(new ReadEvent
                {
                    GoAway = new ReadEvent.Types.GoAway { Reason = "the node is stopping", RetryAfterMs = 1000 },
                });
                return;
            }
        }

        await SendEvent(new ReadEvent { End = new ReadEvent.Types.ReadEnd { NextOffset = _next.Value } });
    }

    private async ValueTask<BrokerError?> OpenAsync()
    {
        if (RequestErrors.OutOfRange("frame_bytes_max", request.FrameBytesMax, 0, int.MaxValue) is { } error)
        {
            return error;
        }

        var from = await Find(request.From, "from");
        if (!from.IsOk)
        {
            return from.Error;
        }

        _next = from.Value.Offset;
        if (request.Until is not null)
        {
            var until = await Find(request.Until, "until");
            if (!until.IsOk)
            {
                return until.Error;
            }

            _until = until.Value.Offset;
        }

        await SendEvent(new ReadEvent
        {
            Opened = new ReadEvent.Types.ReadOpened
            {
                FromOffset = _next.Value,
                UntilOffset = _until?.Value ?? -1,
                LeaderEpoch = from.Value.LeaderEpoch.Value,
            },
        });
        return null;
    }

    private async ValueTask<Result<FoundOffset>> Find(Position? position, string field)
    {
        var query = ConsumerService.QueryOf(position, field);
        if (!query.IsOk)
        {
            return query.Error;
        }

        return request.AllowFollower && query.Value.Kind != LogQueryKind.Timestamp
            ? await FindLocally(query.Value, query.Value.Kind switch
            {
                LogQueryKind.Offset => new Offset(query.Value.Value),
                LogQueryKind.BeforeEnd => broker.Find(_partition).LocalStart,
                _ => Offset.Zero,
            })
            : await broker.FindOffset(_partition, query.Value with { ReadsUncommitted = ReadsUncommitted }, context.CancellationToken);
    }

    /// <summary>Resolves a position from the local replica's own bounds; the replica may be a follower.</summary>
    private async ValueTask<Result<FoundOffset>> FindLocally(LogQuery query, Offset probed)
    {
        bool isOffset = query.Kind == LogQueryKind.Offset;
        var result = await broker.Fetch(CommandAt(probed, waitMs: 0), context.CancellationToken);
        if (!result.IsOk)
        {
            return result.Error;
        }

        using var response = result.Value;
        var item = response.Items[0];
        // A query relative to the start or end does not care that the partition lacks the probed offset.
        if (item.Error is not null && (isOffset || item.Error.Code != ErrorCode.OffsetOutOfRange))
        {
            return item.Error;
        }

        IReadOnlyList<OffsetGap> gaps = broker.Topics.Find(_partition.Topic)?.GapsOf(_partition.Partition) ?? [];
        if (!isOffset && probed > Offset.Zero && query.Value > gaps.RecordsBetween(probed.Value, item.End.Value))
        {
            return await FindLocally(query, Offset.Zero); // only a read before the local log proves where the partition starts
        }

        long start = item.LogStart.Value;
        long end = Math.Max(start, item.End.Value);
        long found = query.Kind switch
        {
            LogQueryKind.AfterStart => gaps.AfterStart(start, end, query.Value),
            LogQueryKind.BeforeEnd => gaps.BeforeEnd(start, end, query.Value),
            _ => query.Value,
        };
        return new FoundOffset(new Offset(found), -1, item.LeaderEpoch);
    }

    private FetchCommand CommandAt(Offset offset, int waitMs) =>
        new([new FetchItem(_partition, offset, _frameBytes, Epoch.None)], 1, _frameBytes, waitMs)
        {
            AllowsFollower = request.AllowFollower,
            ReadsUncommitted = ReadsUncommitted,
            PassesBatchesOn = true,
        };

    private async ValueTask<BrokerError?> StepAsync(CancellationToken cancellationToken)
    {
        await _throttle.WaitAsync(QuotaKeys.ConsumerByteRate, cancellationToken);

        // The first fetch returns immediately, so that the client learns that it has caught up; later ones wait.
        int waitMs = _isCaughtUp ? (int)Math.Min(limits.HeartbeatInterval.TotalMilliseconds, Limits.FetchWaitMsMax) : 0;
        var result = await broker.Fetch(CommandAt(_next, waitMs), cancellationToken);
        if (!result.IsOk)
        {
            return result.Error;
        }

        var response = result.Value;
        var item = response.Items[0];
        if (item.Error is null && item.Slice.Length > 0)
        {
            await SendFrame(response, item);
            return null;
        }

        response.Dispose();
        return item.Error is null ? await SendIdleEvent(item) : await ResumeAfter(item);
    }

    private async ValueTask SendFrame(FetchedSlices response, FetchedItem item)
    {
        _throttle.Charge(QuotaKeys.ConsumerByteRate, item.Slice.Length);
        _traffic.OnFetched(_partition.Topic, _next, item);
        _next = item.Slice.NextOffset;
        _isCaughtUp = false;
        var head = new ReadFrameHead(item.End.Value, item.LeaderEpoch.Value);
        using (response)
        {
            await responses.WriteAsync(new ReadOut { Head = head, Fetched = response });
        }
    }

    private async ValueTask<BrokerError?> SendIdleEvent(FetchedItem item)
    {
        var readEvent = _isCaughtUp
            ? new ReadEvent { Heartbeat = new ReadEvent.Types.Heartbeat() }
            : new ReadEvent { CaughtUp = new ReadEvent.Types.CaughtUp { HighWatermark = item.End.Value } };
        _isCaughtUp = true;
        await SendEvent(readEvent);
        return null;
    }

    private async ValueTask<BrokerError?> ResumeAfter(FetchedItem item)
    {
        bool isTruncated = item.Error!.Code is ErrorCode.OffsetOutOfRange && _next < item.LogStart;
        if (!isTruncated)
        {
            return item.Error;
        }

        _next = item.LogStart;
        await SendEvent(new ReadEvent { Truncated = new ReadEvent.Types.Truncated { LogStartOffset = _next.Value } });
        return null;
    }

    private Task SendEvent(ReadEvent readEvent) => responses.WriteAsync(new ReadOut { ControlEvent = readEvent });
}
