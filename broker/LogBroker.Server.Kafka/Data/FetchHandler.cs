using System.Runtime.CompilerServices;
using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Fetch: a long poll for the records of many partitions. Idle partitions cost nothing between two requests.</summary>
internal sealed class FetchHandler(KafkaCluster cluster, FetchSessions sessions)
    : KafkaHandler<FetchRequest, FetchResponse>(KafkaApi.Fetch, FetchRequest.VersionMin, FetchRequest.VersionMax)
{
    private const short FirstVersionFromFollowers = 11;

    private readonly IBroker _broker = cluster.Broker;
    private readonly RackReplicaSelector _replicaSelector = new(cluster);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    protected override async ValueTask<FetchResponse?> RespondAsync(FetchRequest request, KafkaCall call)
    {
        if (sessions.Acquire(request, call.Version, out KafkaError error, call.Caller.Identity.User) is not { } session)
        {
            return new FetchResponse { ErrorCode = (short)error };
        }

        if (session.Items.Count == 0)
        {
            return new FetchResponse { SessionId = sessions.Release(request, session) };
        }

        if (call.Throttle.Charge(QuotaKeys.ConsumerByteRate, 0) is { TotalMilliseconds: >= 1 and var delayMs })
        {
            int sessionId = request.SessionEpoch > 0 ? sessions.Release(request, session) : 0;
            return new FetchResponse { SessionId = sessionId, ThrottleTimeMs = (int)delayMs };
        }

        FetchResponse? response = null;
        try
        {
            session.Resolve(_broker.Topics);
            int throttleMs = 0;
            FetchCommand command = CommandOf(request, session, call);
            int[]? readReplicas = _replicaSelector.Find(command.Items, request.RackId);
            if (readReplicas is not null)
            {
                command = command with { WaitMsMax = 0 };
            }

            Result<FetchedSlices> found = await FetchAsync(command, call);
            if (found.Error is { Code: ErrorCode.Busy })
            {
                // Too many fetches are waiting already: throttle the client instead.
                throttleMs = command.WaitMsMax;
                found = await FetchAsync(command with { WaitMsMax = 0 }, call);
            }

            if (!found.IsOk)
            {
                throw new KafkaFormatException($"the client's fetch failed: {found.Error.Message}");
            }

            call.DisposeAtEnd(found.Value);
            call.Traffic.OnFetched(command, found.Value);
            var responses = new FetchResponses(cluster, session, request, call.Version, call.Caller) { ReadReplicas = readReplicas };
            call.DisposeAtEnd(responses);
            response = responses.Of(found.Value);
            TimeSpan throttleTime = call.Throttle.Charge(QuotaKeys.ConsumerByteRate, found.Value.Bytes);
            response.ThrottleTimeMs = Math.Max(throttleMs, (int)throttleTime.TotalMilliseconds);
            return response;
        }
        finally
        {
            int id = sessions.Release(request, session);
            response?.SessionId = id;
        }
    }

    /// <summary>Blanks the names of topics that the caller may not read, so nothing is read and the fetch returns immediately.</summary>
    private IReadOnlyList<FetchItem> Readable(IReadOnlyList<FetchItem> items, Caller caller)
    {
        FetchItem[]? readable = null;
        for (int i = 0; i < items.Count; i++)
        {
            if (items[i].Partition.Topic is { Length: > 0 } topic && Permissions.CheckTopic(caller, topic) is not null)
            {
                (readable ??= [.. items])[i] = items[i] with { Partition = new TopicPartition("", 0) };
            }
        }

        return readable ?? items;
    }

    private FetchCommand CommandOf(FetchRequest request, FetchSession session, KafkaCall call) => new(
        Readable(session.Items, call.Caller),
        Math.Clamp(request.MinBytes, 1, Limits.FetchBytesMax),
        call.Throttle.CapFetchBytes(Math.Clamp(request.MaxBytes, 1, Limits.FetchBytesMax)),
        request.MinBytes <= 0 ? 0 : Math.Clamp(request.MaxWaitMs, 0, Limits.FetchWaitMsMax))
    {
        AllowsFollower = call.Version >= FirstVersionFromFollowers,
        SkipsEmptied = true,
        PassesBatchesOn = true,
        VerifiesWhileSending = true,
        ReadsUncommitted = request.IsolationLevel == 0,
        FirstItem = session.FirstItem,
        Idle = request.SessionEpoch > 0 ? session.Idle : null,
    };

    /// <summary>Fetches from the broker. When shutdown begins, stops waiting and returns what is available.</summary>
    private async ValueTask<Result<FetchedSlices>> FetchAsync(FetchCommand command, KafkaCall call)
    {
        if (command.WaitMsMax == 0)
        {
            return await _broker.Fetch(command, call.Aborted);
        }

        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(call.Aborted, call.Stopping);
        try
        {
            return await _broker.Fetch(command, cancellation.Token);
        }
        catch (OperationCanceledException) when (!call.Aborted.IsCancellationRequested)
        {
            return await _broker.Fetch(command with { WaitMsMax = 0 }, call.Aborted);
        }
    }
}
