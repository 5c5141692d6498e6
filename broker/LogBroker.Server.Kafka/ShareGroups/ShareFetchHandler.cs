using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Queues;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>ShareFetch: acknowledges records, and then acquires more from the partitions of a share session, in one commit.</summary>
internal sealed class ShareFetchHandler(KafkaCluster cluster, ShareSessions sessions)
    : KafkaHandler<ShareFetchRequest, ShareFetchResponse>(KafkaApi.ShareFetch, ShareFetchRequest.VersionMin, ShareFetchRequest.VersionMax)
{
    private const sbyte BatchOptimized = 0;
    private const sbyte RecordLimit = 1;
    private const int PauseMsMax = 500;
    private const int MetadataPollMs = 10;

    protected override async ValueTask<ShareFetchResponse?> RespondAsync(ShareFetchRequest request, KafkaCall call)
    {
        if (FindSession(request, call, out AdminError error) is not { } session)
        {
            if (error.Code == (short)KafkaError.ShareSessionLimitReached)
            {
                // Clients retry without a backoff.
                await Task.Delay(Math.Clamp(request.MaxWaitMs, 0, PauseMsMax), call.Aborted);
            }

            return new ShareFetchResponse { ErrorCode = error.Code, ErrorMessage = error.Message };
        }

        // This node may learn that the queue reads a topic a moment after the coordinator has assigned it.
        for (int ms = 0; ms < Math.Min(request.MaxWaitMs, PauseMsMax) && AddsUnknownTopic(request); ms += MetadataPollMs)
        {
            await Task.Delay(MetadataPollMs, call.Aborted);
        }

        var share = new ShareRequest(cluster.Broker, session, call, request.IsRenewAck);
        foreach ((PartitionId id, ShareFetchRequest.AcknowledgementBatch[] batches) in PartitionsOf(request))
        {
            share.Include(id);
            foreach (var batch in batches)
            {
                share.Acknowledge(id, batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes);
            }
        }

        await share.RunAsync(FetchOf(request, session, share, call.Throttle));
        if (request.ShareSessionEpoch == ShareSession.CloseEpoch)
        {
            sessions.Close(session);
        }

        return Respond(share, call.Throttle.Charge(QuotaKeys.ConsumerByteRate, share.FetchedBytes));
    }

    /// <summary>Opens or advances the session, and applies the request's changes to its partitions.</summary>
    private ShareSession? FindSession(ShareFetchRequest request, KafkaCall call, out AdminError error)
    {
        var key = new ShareSessionKey(request.GroupId ?? "", request.MemberId ?? "");
        error = ShareRequest.Check(Permissions, key, call.Caller);
        if (!error.IsError && Validate(request) is { } problem)
        {
            error = AdminErrors.Create(KafkaError.InvalidRequest, problem);
        }

        ShareSession? session = null;
        if (!error.IsError)
        {
            session = request.ShareSessionEpoch == ShareSession.OpenEpoch
                ? sessions.Open(cluster.Broker.Queues, key, call, out error)
                : sessions.Advance(key, request.ShareSessionEpoch, call.Caller, out error);
        }

        IEnumerable<PartitionId> named = PartitionsOf(request).Select(static partition => partition.Id);
        if (session is not null && (request.ForgottenTopicsData.Length > 0 || !session.Partitions.IsSupersetOf(named)))
        {
            IEnumerable<PartitionId> forgotten =
                request.ForgottenTopicsData.SelectMany(t => t.Partitions.Select(p => new PartitionId(new TopicId(t.TopicId), p)));
            error = sessions.SetPartitions(session, [.. session.Partitions.Concat(named).Except(forgotten)]);
        }

        return error.IsError ? null : session;
    }

    private bool AddsUnknownTopic(ShareFetchRequest request) => !HasAcknowledgements(request)
        && PartitionsOf(request).Any(partition => cluster.Broker.Queues.Find(request.GroupId!)?.StartOf(partition.Id) is null);

    /// <summary>Null if the request acquires nothing. A client that is over its quota may still acknowledge.</summary>
    private static QueueFetch? FetchOf(ShareFetchRequest request, ShareSession session, ShareRequest share, Throttle throttle)
    {
        if (request.ShareSessionEpoch == ShareSession.CloseEpoch || request.MaxRecords <= 0
            || throttle.IsOverQuota(QuotaKeys.ConsumerByteRate)
            || share.ResolvePartitions() is not { Count: > 0 } partitions)
        {
            return null;
        }

        int bytesMax = throttle.CapFetchBytes(Math.Clamp(request.MaxBytes, 1, Limits.FetchBytesMax));
        bool hasErrors = partitions.Count < session.Partitions.Count;
        int waitMs = hasErrors ? 0 : Math.Clamp(request.MaxWaitMs, 0, Limits.FetchWaitMsMax);
        return new QueueFetch(partitions, request.MaxRecords, bytesMax, waitMs)
        {
            RoundsUpToBatch = request.ShareAcquireMode == BatchOptimized,
            OnFiltered = throttle.ChargeFetched,
        };
    }

    private ShareFetchResponse Respond(ShareRequest share, TimeSpan throttleTime)
    {
        var leaders = new LeaderHints(cluster);
        return new ShareFetchResponse
        {
            ThrottleTimeMs = (int)throttleTime.TotalMilliseconds,
            AcquisitionLockTimeoutMs = share.Config.LockMs,
            Responses = [.. share.Results.Select(topic => new ShareFetchResponse.TopicData
            {
                TopicId = topic.Key,
                Partitions = [.. topic.Select(result => ToWire(result, result.LeaderHint(leaders)))],
            })],
            NodeEndpoints = [.. leaders.Nodes.Select(
                n => new ShareFetchResponse.NodeEndpoint { NodeId = n.Id, Host = n.Host, Port = n.Port, Rack = n.Rack })],
        };
    }

    private static ShareFetchResponse.PartitionData ToWire(SharePartitionResult result, (int Leader, int Epoch) hint) => new()
    {
        PartitionIndex = result.Id.Index,
        ErrorCode = result.Error.Code,
        ErrorMessage = result.Error.Message,
        AcknowledgeErrorCode = result.AcknowledgeError.Code,
        AcknowledgeErrorMessage = result.AcknowledgeError.Message,
        CurrentLeader = { LeaderId = hint.Leader, LeaderEpoch = hint.Epoch },
        Records = result.Delivery is { Batches: var slice } ? new KafkaRecords(slice, slice.Length) : KafkaRecords.Empty,
        AcquiredRecords = Array.ConvertAll(result.Delivery?.Ranges ?? [], static range => new ShareFetchResponse.AcquiredOffsets
        {
            FirstOffset = range.First,
            LastOffset = range.Last,
            DeliveryCount = short.CreateSaturating(range.Attempt),
        }),
    };

    /// <summary>Validates a request; returns the error message, or null.</summary>
    private static string? Validate(ShareFetchRequest request) => request switch
    {
        { ShareAcquireMode: not (BatchOptimized or RecordLimit) } => $"ShareAcquireMode {request.ShareAcquireMode} is neither 0 nor 1",
        { IsRenewAck: true } and not { MaxWaitMs: 0, MinBytes: 0, MaxBytes: 0, MaxRecords: 0 } =>
            "with IsRenewAck, MaxWaitMs, MinBytes, MaxBytes and MaxRecords must be 0",
        { ShareSessionEpoch: ShareSession.OpenEpoch } when HasAcknowledgements(request) =>
            "a request that opens a share session cannot acknowledge records",
        _ => null,
    };

    private static bool HasAcknowledgements(ShareFetchRequest request) => PartitionsOf(request).Any(static p => p.Batches.Length > 0);

    private static IEnumerable<(PartitionId Id, ShareFetchRequest.AcknowledgementBatch[] Batches)> PartitionsOf(ShareFetchRequest fetch) =>
        from topic in fetch.Topics
        from partition in topic.Partitions
        select (new PartitionId(new TopicId(topic.TopicId), partition.PartitionIndex), partition.AcknowledgementBatches);
}
