using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>The calls of the Archive service. Those that read the store have no timeout, as they may take hours. Thread-safe.</summary>
internal sealed class ArchiveCalls(BrokerCalls calls, MetadataCache metadata, ClusterCalls cluster)
{
    public async Task<ArchiveStatus> GetStatusAsync(CancellationToken cancellation)
    {
        ClusterMetadata known = await cluster.GetMetadataAsync([], cancellation).ConfigureAwait(false);
        (GetArchiveStatusResponse Status, LogBrokerException? Failure)[] reports = await Task.WhenAll(
            known.Nodes.OrderBy(static node => node.NodeId).Select(node => StatusOfAsync(node.NodeId, cancellation))).ConfigureAwait(false);
        if (Array.TrueForAll(reports, static report => report.Failure is not null))
        {
            throw reports[0].Failure!;
        }

        // A leader that has not noticed its successor yet is behind it.
        return new ArchiveStatus(
            [.. reports.Select(static r => new ArchiveNode(
                r.Status.NodeId, r.Failure is null, r.Status.Url, r.Status.StoresBackups, r.Failure?.Message ?? r.Status.Problem))],
            [
                .. reports.SelectMany(static r => r.Status.Partitions.Select(p => Describe(p, r.Status.NodeId)))
                    .OrderBy(static p => p.Topic, StringComparer.Ordinal).ThenBy(static p => p.Partition)
                    .ThenByDescending(static p => p.HighWatermark).DistinctBy(static p => (p.Topic, p.Partition)),
            ]);
    }

    public Task<VerifyArchiveResponse> VerifyAsync(VerifyArchiveRequest request, CancellationToken cancellation) => CallAsync(
        async attempt =>
        {
            if (attempt > 1 || metadata.LeaderOf(request.Topic, request.Partition) is null)
            {
                TopicMetadata topic = await metadata.RefreshAsync(request.Topic, cancellation, attempt > 1).ConfigureAwait(false);
                OffsetLookup.CheckPartition(topic, request.Partition);
            }

            return metadata.LeaderOf(request.Topic, request.Partition)?.Server
                ?? throw metadata.NoLeader(new TopicPartition(request.Topic, request.Partition));
        },
        channel => UnaryAsync(channel, ArchiveMethods.VerifyArchive, request, cancellation),
        new CallInfo(Topic: request.Topic, Partition: request.Partition),
        cancellation);

    public Task<ListUnknownObjectsResponse> ListUnknownObjectsAsync(CancellationToken cancellation) => CallAsync(
        async attempt => (await cluster.LoadMetadataAsync([], cancellation, attempt > 1).ConfigureAwait(false)).Server,
        channel => UnaryAsync(channel, ArchiveMethods.ListUnknownObjects, new ListUnknownObjectsRequest(), cancellation),
        default,
        cancellation);

    /// <summary>Repeats a request until no objects are left. It goes to this node, or after a failure to the new leader.</summary>
    public async Task<SetAsideHistoryResponse> SetAsideAsync(SetAsideHistoryRequest request, int node, CancellationToken cancellation)
    {
        while (true)
        {
            SetAsideHistoryResponse response = await CallAsync(
                FindServerAsync,
                channel => UnaryAsync(channel, ArchiveMethods.SetAsideHistory, request, cancellation),
                new CallInfo(Topic: request.Topic, Partition: request.Partition),
                cancellation).ConfigureAwait(false);
            if (response.ObjectsLeft == 0)
            {
                return response;
            }
        }

        async Task<string> FindServerAsync(int attempt)
        {
            if (attempt > 1)
            {
                ArchiveStatus status = await GetStatusAsync(cancellation).ConfigureAwait(false);
                node = status.Partitions.FirstOrDefault(p => (p.Topic, p.Partition) == (request.Topic, request.Partition))?.LeaderNodeId
                    ?? node;
            }

            return calls.Servers.AddressOf(node) ?? throw new ServerUnreachableException($"the address of node {node} is not known");
        }
    }

    /// <summary>Restores at the controller, and returns all parts of its report as one.</summary>
    public Task<RestoreClusterResponse> RestoreAsync(RestoreClusterRequest request, CancellationToken cancellation) => CallAsync(
        async _ => calls.Servers.AddressOf((await cluster.ListNodesAsync(null, cancellation).ConfigureAwait(false)).ControllerNodeId)
            ?? throw new LogBrokerException(ErrorCode.NotLeader, "the cluster has no controller"),
        async channel =>
        {
            using AsyncServerStreamingCall<RestoreClusterResponse> call =
                channel.ServerStreaming(ArchiveMethods.RestoreCluster, request, new CallOptions(cancellationToken: cancellation));
            var report = new RestoreClusterResponse();
            while (await call.ResponseStream.MoveNext(cancellation).ConfigureAwait(false))
            {
                report.MergeFrom(call.ResponseStream.Current);
            }

            return report;
        },
        default,
        cancellation);

    private static ArchivedPartition Describe(PartitionArchive p, int leader) => new(p.Topic, p.Partition, leader, (ArchiveKind)p.Kind)
    {
        IsListed = p.IsListed,
        StartOffset = p.StartOffset,
        LocalStartOffset = p.LocalStartOffset,
        ArchivedEndOffset = p.ArchivedEndOffset,
        HighWatermark = p.HighWatermark,
        ArchivedBytes = p.ArchivedBytes,
        Objects = p.Objects,
        UnarchivedBytes = p.UnarchivedBytes,
        UnarchivedAge = TimeSpan.FromMilliseconds(p.UnarchivedAgeMs),
        Problem = p.Problem,
        HasOtherHistory = p.HasOtherHistory,
    };

    private static async Task<TResponse> UnaryAsync<TRequest, TResponse>(
        GrpcChannel channel, Method<TRequest, TResponse> method, TRequest request, CancellationToken cancellation)
    {
        using AsyncUnaryCall<TResponse> call = channel.Unary(method, request, new CallOptions(cancellationToken: cancellation));
        return await call.ResponseAsync.ConfigureAwait(false);
    }

    private static LogBrokerException FailureOf(RpcException e, CallInfo call) => CallErrors.IsMethodUnavailable(e)
        ? new LogBrokerException(ErrorCode.UnsupportedVersion, $"the node at {call.Endpoint} runs a version without an archive", e)
        {
            Endpoint = call.Endpoint,
        }
        : CallErrors.ToException(e, call);

    private async Task<(GetArchiveStatusResponse, LogBrokerException?)> StatusOfAsync(int node, CancellationToken cancellation)
    {
        var none = new GetArchiveStatusResponse { NodeId = node };
        if (calls.Servers.AddressOf(node) is not { } server)
        {
            return (none, new ServerUnreachableException($"the address of node {node} is not known"));
        }

        try
        {
            return (await calls.OnceAsync(server, ArchiveMethods.GetArchiveStatus, new(), calls.Options.RequestTimeout, cancellation)
                .ConfigureAwait(false), null);
        }
        catch (RpcException e)
        {
            cancellation.ThrowIfCancellationRequested();
            return (none, FailureOf(e, new CallInfo(server)));
        }
    }

    /// <summary>Calls the server that <paramref name="find"/> names, and retries for the request timeout after the first failure.</summary>
    private async Task<T> CallAsync<T>(
        Func<int, Task<string>> find, Func<GrpcChannel, Task<T>> call, CallInfo info, CancellationToken cancellation)
    {
        long? failedAt = null;
        for (int attempt = 1; ; attempt++)
        {
            LogBrokerException failure;
            string? server = null;
            try
            {
                server = await find(attempt).ConfigureAwait(false);
                return await call(calls.Channels.For(server, ChannelUse.Control)).ConfigureAwait(false);
            }
            catch (RpcException e)
            {
                cancellation.ThrowIfCancellationRequested();
                failure = FailureOf(e, info with { Endpoint = server, Attempts = attempt });
            }
            catch (LogBrokerException e) when (e is not ServerUnreachableException)
            {
                failure = e;
            }

            if (!failure.IsRetriable && failure is not OutcomeUnknownException)
            {
                throw failure;
            }

            failedAt ??= calls.Options.TimeProvider.GetTimestamp();
            TimeSpan wait = calls.Retry.Wait(attempt, failure.RetryAfter);
            if (calls.Options.TimeProvider.GetElapsedTime(failedAt.Value) + wait >= calls.Options.RequestTimeout)
            {
                throw failure;
            }

            await Task.Delay(wait, calls.Options.TimeProvider, cancellation).ConfigureAwait(false);
        }
    }
}
