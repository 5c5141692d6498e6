using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// Inspects and checks the archive, and restores a cluster from it; from <see cref="LogBrokerClient.Archive"/>. Thread-safe. All methods
/// throw <see cref="LogBrokerException"/>. Those that read the store run until they are done or cancelled.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ArchiveAdmin
{
    /// <summary>The topic key that sends a topic's records to the archive.</summary>
    public const string EnableKey = "remote.storage.enable";

    private readonly BrokerCalls _calls;
    private readonly MetadataCache _metadata;

    internal ArchiveAdmin(BrokerCalls calls, MetadataCache metadata)
    {
        _calls = calls;
        _metadata = metadata;
    }

    /// <summary>Queries all nodes. Fails only if none responds.</summary>
    public async Task<ArchiveStatus> GetStatusAsync(CancellationToken cancellationToken = default)
    {
        ClusterMetadata known = await _calls.GetMetadataAsync([], cancellationToken).ConfigureAwait(false);
        (GetArchiveStatusResponse Status, LogBrokerException? Failure)[] reports = await Task.WhenAll(
            known.Nodes.OrderBy(static node => node.NodeId).Select(node => StatusOfAsync(node.NodeId, cancellationToken)))
            .ConfigureAwait(false);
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

    /// <summary>Lets a partition's leader look for holes and damaged objects.</summary>
    /// <param name="partition">A partition that <see cref="GetStatusAsync"/> lists.</param>
    /// <param name="readRecords">True downloads and checks all records. False checks only the listing and each object's trailer.</param>
    /// <param name="cancellationToken">Cancels the check.</param>
    public async Task<ArchiveVerification> VerifyAsync(
        TopicPartition partition, bool readRecords = false, CancellationToken cancellationToken = default)
    {
        Check.Topic(partition.Topic);
        var request = new VerifyArchiveRequest { Topic = partition.Topic, Partition = partition.Partition, ReadRecords = readRecords };
        VerifyArchiveResponse found = await VerifyAtLeaderAsync(request, cancellationToken).ConfigureAwait(false);
        UnreadableRange[] faults = [.. found.Faults.Select(static f => new UnreadableRange(f.FromOffset, f.UntilOffset, f.Key, f.Problem))];
        return new ArchiveVerification(found.Objects, found.Bytes, faults);
    }

    /// <summary>Lists the objects below the cluster's prefix that belong to none of its partitions.</summary>
    public async Task<UnknownObjects> ListUnknownObjectsAsync(CancellationToken cancellationToken = default)
    {
        ListUnknownObjectsResponse found = await CallAsync(
            async attempt => (await _calls.LoadMetadataAsync([], cancellationToken, attempt > 1).ConfigureAwait(false)).Server,
            channel => UnaryAsync(channel, ArchiveMethods.ListUnknownObjects, new ListUnknownObjectsRequest(), cancellationToken),
            default,
            cancellationToken).ConfigureAwait(false);
        return new UnknownObjects([.. found.Keys], found.Count, found.Bytes);
    }

    /// <summary>
    /// Moves the objects that the logs contradict (<see cref="ArchivedPartition.HasOtherHistory"/>) to a new cluster id in the same store,
    /// and lets uploads continue. No record is deleted: <see cref="RestoreAsync"/> brings them into an empty cluster. Safe to repeat; each
    /// run moves what is left to an id of its own.
    /// </summary>
    public async Task<SetAsideHistory> SetAsideHistoryAsync(CancellationToken cancellationToken = default)
    {
        // The metadata comes last, so that a repeated run still finds the backup that describes the other history.
        ArchiveStatus status = await GetStatusAsync(cancellationToken).ConfigureAwait(false);
        ArchivedPartition[] partitions =
            [.. status.Partitions.Where(static p => p.HasOtherHistory).OrderBy(static p => p.Topic == TopicName.ClusterMetadata)];
        if (partitions.Length == 0)
        {
            return new SetAsideHistory("", [], 0, 0, CanBeRestored: false);
        }

        string id = Guid.NewGuid().ToString("N");
        Task<SetAsideHistoryResponse> SendAsync(ArchivedPartition p, bool copiesMetadata) => SetAsideAsync(
            new SetAsideHistoryRequest { Topic = p.Topic, Partition = p.Partition, KeptClusterId = id, CopiesMetadata = copiesMetadata },
            p.LeaderNodeId,
            cancellationToken);

        SetAsideHistoryResponse begun = await SendAsync(partitions[0], copiesMetadata: true).ConfigureAwait(false);
        long objects = 0;
        long bytes = 0;
        foreach (ArchivedPartition partition in partitions)
        {
            SetAsideHistoryResponse moved = await SendAsync(partition, copiesMetadata: false).ConfigureAwait(false);
            objects += moved.Objects;
            bytes += moved.Bytes;
        }

        return new SetAsideHistory(
            id, [.. partitions.Select(static p => new TopicPartition(p.Topic, p.Partition))], objects, bytes, begun.HasMetadata);
    }

    /// <summary>
    /// Fills an empty cluster from another cluster's archive, waits until every partition serves its records, and stores the groups'
    /// offsets. Safe to repeat, also after a failure or a cancellation: a partition for which a group has an offset is left alone. Once all
    /// offsets are stored, a repeat restores and reports no groups.
    /// </summary>
    /// <param name="url">The nodes' <c>Archive:Url</c>. If it holds several clusters, append "/" and the id of one.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <param name="cancellationToken">Stops waiting. The cluster continues, but the groups get their offsets only from a repeat.</param>
    public async Task<RestoreReport> RestoreAsync(string url, RestoreOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(url);
        options ??= new RestoreOptions();
        var request = new RestoreClusterRequest { Url = url, TakeOver = options.TakeOver, ValidateOnly = options.ValidateOnly };
        if (options.Gap is { } gap)
        {
            request.Gap = gap;
        }

        RestoreClusterResponse report = await RestoreAtControllerAsync(request, cancellationToken).ConfigureAwait(false);
        var completion = new RestoreCompletion(_calls, _metadata, this, report);
        GroupRestore[] groups = await completion.RunAsync(options, cancellationToken).ConfigureAwait(false);
        if (!options.ValidateOnly && groups.Length > 0 && Array.TrueForAll(groups, static group => group.Problem.Length == 0))
        {
            await RestoreAtControllerAsync(new RestoreClusterRequest { Url = url, GroupsStored = true }, cancellationToken)
                .ConfigureAwait(false);
        }

        RestoreSource source = report.Source;
        return new RestoreReport(
            source.ClusterId,
            DateTimeOffset.FromUnixTimeMilliseconds(source.MetadataChangedMs),
            [.. report.Topics.Select(static t => new TopicRestore(t.Name, (RestoredRecords)t.Records, [.. t.Partitions.Select(Describe)]))],
            groups,
            [.. source.Losses])
        {
            Subjects = source.Subjects,
            Users = source.Users,
            Acls = source.Acls,
            Quotas = source.Quotas,
            IsTakenOver = source.IsTakenOver,
        };
    }

    private static PartitionRestore Describe(RestoredTopic.Types.Partition p) => new(
        p.Partition_,
        p.StartOffset,
        p.EndOffset,
        p.NextOffset,
        p.LastRecordMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(p.LastRecordMs) : null);

    private Task<VerifyArchiveResponse> VerifyAtLeaderAsync(VerifyArchiveRequest request, CancellationToken cancellation) => CallAsync(
        async attempt =>
        {
            if (attempt > 1 || _metadata.LeaderOf(request.Topic, request.Partition) is null)
            {
                TopicMetadata topic = await _metadata.RefreshAsync(request.Topic, cancellation, attempt > 1).ConfigureAwait(false);
                OffsetFinder.CheckPartition(topic, request.Partition);
            }

            return _metadata.LeaderOf(request.Topic, request.Partition)?.Server
                ?? throw _metadata.NoLeader(new TopicPartition(request.Topic, request.Partition));
        },
        channel => UnaryAsync(channel, ArchiveMethods.VerifyArchive, request, cancellation),
        new CallInfo(Topic: request.Topic, Partition: request.Partition),
        cancellation);

    /// <summary>Repeats a request until no objects are left. It goes to this node, or after a failure to the new leader.</summary>
    private async Task<SetAsideHistoryResponse> SetAsideAsync(SetAsideHistoryRequest request, int node, CancellationToken cancellation)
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

            return _calls.Servers.AddressOf(node) ?? throw new ServerUnreachableException($"the address of node {node} is not known");
        }
    }

    /// <summary>Restores at the controller, and returns all parts of its report as one.</summary>
    private Task<RestoreClusterResponse> RestoreAtControllerAsync(
        RestoreClusterRequest request, CancellationToken cancellation) => CallAsync(
        async _ => _calls.Servers.AddressOf(
                (await _calls.LearnNodesAsync(cancellation).ConfigureAwait(false)).Nodes.ControllerNodeId)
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

    private async Task<(GetArchiveStatusResponse, LogBrokerException?)> StatusOfAsync(int node, CancellationToken cancellation)
    {
        var none = new GetArchiveStatusResponse { NodeId = node };
        if (_calls.Servers.AddressOf(node) is not { } server)
        {
            return (none, new ServerUnreachableException($"the address of node {node} is not known"));
        }

        try
        {
            return (await _calls.OnceAsync(server, ArchiveMethods.GetArchiveStatus, new(), _calls.Options.RequestTimeout, cancellation)
                .ConfigureAwait(false), null);
        }
        catch (RpcException e)
        {
            cancellation.ThrowIfCancellationRequested();
            return (none, CallErrors.ToException(e, new CallInfo(server)));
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
                return await call(_calls.Channels.For(server, ChannelUse.Control)).ConfigureAwait(false);
            }
            catch (RpcException e)
            {
                cancellation.ThrowIfCancellationRequested();
                failure = CallErrors.ToException(e, info with { Endpoint = server, Attempts = attempt });
            }
            catch (LogBrokerException e) when (e is not ServerUnreachableException)
            {
                failure = e;
            }

            if (!failure.IsRetriable && failure is not OutcomeUnknownException)
            {
                throw failure;
            }

            failedAt ??= _calls.Options.TimeProvider.GetTimestamp();
            TimeSpan wait = _calls.Retry.Wait(attempt, failure.RetryAfter);
            if (_calls.Options.TimeProvider.GetElapsedTime(failedAt.Value) + wait >= _calls.Options.RequestTimeout)
            {
                throw failure;
            }

            await Task.Delay(wait, _calls.Options.TimeProvider, cancellation).ConfigureAwait(false);
        }
    }
}
