using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// Writes to mirror topics, which hold another cluster's records at their original offsets; from <see cref="LogBrokerClient.Mirrors"/>.
/// Thread-safe. All methods throw <see cref="LogBrokerException"/>; changes fail with <see cref="ErrorCode.NotAMirror"/> after a promotion.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MirrorsAdmin
{
    /// <summary>The topic key that makes a topic a mirror, and identifies its source. Removing it promotes the topic.</summary>
    public const string SourceKey = "mirror.source";

    /// <summary>The topic key that lists a topic's ids in the clusters that it was mirrored from. It stays after the promotion.</summary>
    public const string OriginsKey = "mirror.origins";

    /// <summary>The topic key that a promotion sets to the source's cluster id: <see cref="SourceKey"/> up to its first slash.</summary>
    public const string PromotedFromKey = "mirror.promoted.from";

    private readonly BrokerCalls _calls;
    private readonly MetadataCache _metadata;

    internal MirrorsAdmin(BrokerCalls calls, MetadataCache metadata)
    {
        _calls = calls;
        _metadata = metadata;
    }

    /// <summary>Creates an importer of batches for any number of topics. One per program is enough.</summary>
    public MirrorImporter CreateImporter() => new(_calls, _metadata);

    /// <summary>Ends the mirroring of a topic, which admits producers and fences every mirror. Safe to repeat.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="gaps">By partition, the offsets that were imported without records, which counts then leave out.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task<TopicDescription> PromoteAsync(
        string topic, IReadOnlyDictionary<int, OffsetGap>? gaps = null, CancellationToken cancellationToken = default)
    {
        Check.Topic(topic);
        var request = new UpdateTopicRequest { Name = topic, Unset = { SourceKey } };
        foreach ((int partition, OffsetGap gap) in gaps ?? new Dictionary<int, OffsetGap>())
        {
            request.Gaps.Add(partition, new SkippedOffsets { FromOffset = gap.From, UntilOffset = gap.Until });
        }

        return new TopicsAdmin(_calls, _metadata).UpdateAsync(request, cancellationToken);
    }

    /// <summary>Advances the log start of partitions, if the topic is still a mirror of the source. It may be compacted.</summary>
    public Task DeleteBeforeAsync(
        string topic, string source, IReadOnlyDictionary<int, long> beforeOffsets, CancellationToken cancellationToken = default)
    {
        Check.Topic(topic);
        ArgumentException.ThrowIfNullOrEmpty(source);
        ArgumentNullException.ThrowIfNull(beforeOffsets);
        var deletion = new RecordsDeletion(_calls, _metadata, topic, beforeOffsets, validateOnly: false) { MirrorSource = source };
        return deletion.RunAsync(cancellationToken);
    }

    /// <summary>Stores a group's offsets from the source with leader epoch -1, unless it has moved here for one of the topics.</summary>
    public async Task<MirrorCommitResult> CommitOffsetsAsync(
        string group, IReadOnlyList<MirroredOffset> offsets, CancellationToken cancellationToken = default)
    {
        Check.Group(group);
        ArgumentNullException.ThrowIfNull(offsets);
        var coordinator = new CoordinatorCalls(_calls, group);
        foreach (MirroredOffset[] some in offsets.Chunk(CoordinatorCalls.OffsetsPerRequestMax))
        {
            var request = new ImportOffsetsRequest { Group = group, Offsets = { some.Select(ToMessage) } };
            ImportOffsetsResponse response = await coordinator.CallAsync(
                MirrorMethods.ImportOffsets, () => request, _calls.Options.RequestTimeout, cancellationToken).ConfigureAwait(false);
            if (response.Result != ImportOffsetsResponse.Types.Result.Stored)
            {
                return (MirrorCommitResult)response.Result;
            }
        }

        return MirrorCommitResult.Stored;
    }

    /// <summary>
    /// Gives a queue the state that it has in one partition at the source. Reset it to the partition's end first, also after a failure.
    /// </summary>
    public async Task ImportQueueAsync(
        string queue, TopicPartition partition, IReadOnlyList<byte[]> parts, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(parts);
        var request = new ImportQueueRequest { Queue = Check.Queue(queue), Topic = partition.Topic, Partition = partition.Partition };
        var rules = new CallRules(null, IsRepeatable: false, AttemptTimeout: 2 * CallRules.WorkTimeout, IsRead: false);
        foreach (byte[] part in parts)
        {
            request.Part = UnsafeByteOperations.UnsafeWrap(part);
            await _calls.CallAsync(MirrorMethods.ImportQueue, request, rules, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Lists all ACLs with their sources.</summary>
    public async Task<IReadOnlyList<MirroredRule>> ListRulesAsync(CancellationToken cancellationToken = default)
    {
        var call = await _calls.CallAsync(AccessMethods.ListAcls, new(), AccessAdmin.Query, cancellationToken).ConfigureAwait(false);
        return [.. call.Response.Rules.Select(static acl => new MirroredRule(AccessMessages.RuleOf(acl), [.. acl.MirrorSources]))];
    }

    /// <summary>
    /// Creates ACLs that another cluster has, and stores that cluster's id with each that is not this cluster's own. Returns false if they
    /// were created without it, because a node runs version 0.6.0.
    /// </summary>
    public async Task<bool> CreateRulesAsync(string source, IEnumerable<AccessRule> rules, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(source);
        ArgumentNullException.ThrowIfNull(rules);
        var request = new CreateAclsRequest { MirrorSource = source, Rules = { rules.Select(AccessAdmin.MessageOf) } };
        var call = await _calls.CallAsync(AccessMethods.CreateAcls, request, AccessAdmin.Change, cancellationToken).ConfigureAwait(false);
        return call.Response.StoredMirrorSource;
    }

    /// <summary>
    /// Takes a source from up to 1,000 ACLs for which <see cref="ListRulesAsync"/> has returned it, and deletes those that have no other.
    /// Fails while a topic is promoted from that source.
    /// </summary>
    public Task DeleteRulesAsync(string source, IEnumerable<AccessRule> rules, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(source);
        ArgumentNullException.ThrowIfNull(rules);
        var request = new DeleteAclsRequest { MirrorSource = source, Filters = { rules.Select(AccessAdmin.MessageOf) } };
        return _calls.CallAsync(AccessMethods.DeleteAcls, request, AccessAdmin.Change, cancellationToken);
    }

    /// <summary>Sends the lag for <see cref="TopicDescription.Mirror"/> to all nodes. Fails only if none accepts it.</summary>
    public async Task ReportAsync(IReadOnlyList<MirrorReport> reports, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(reports);
        var request = new ReportLagRequest { Topics = { reports.Select(ToMessage) } };
        ClusterMetadata cluster = await _calls.GetMetadataAsync([], cancellationToken).ConfigureAwait(false);
        Task[] sent =
        [
            .. cluster.Nodes.Select(node => _calls.Servers.AddressOf(node.NodeId)).OfType<string>()
                .Select(server => CallAsync(new(server), MirrorMethods.ReportLag, request, CallRules.QueryTimeout, cancellationToken)),
        ];
        try
        {
            await Task.WhenAll(sent).ConfigureAwait(false);
        }
        catch (LogBrokerException) when (Array.Exists(sent, static call => call.IsCompletedSuccessfully))
        {
            // The other nodes get the next report.
        }
    }

    /// <summary>Fetches the committed batches of any partition as they are stored, to compare them with a source. Never waits.</summary>
    public async Task<FetchedBatches> FetchAsync(
        TopicPartition partition, long offset, int maxBytes, CancellationToken cancellationToken = default)
    {
        Check.Topic(partition.Topic);
        var wanted = new FetchPartition { Topic = partition.Topic, Partition = partition.Partition, Offset = offset, MaxBytes = maxBytes };
        var request = new FetchRequest { MaxBytes = maxBytes, Partitions = { wanted } };
        long begin = _calls.Options.TimeProvider.GetTimestamp();
        for (int attempt = 1; ; attempt++)
        {
            if (attempt > 1 || _metadata.LeaderOf(partition.Topic, partition.Partition) is null)
            {
                TopicMetadata topic = await _metadata.RefreshAsync(partition.Topic, cancellationToken, attempt > 1).ConfigureAwait(false);
                OffsetFinder.CheckPartition(topic, partition.Partition);
            }

            try
            {
                LeaderLocation leader = _metadata.LeaderOf(partition.Topic, partition.Partition) ?? throw _metadata.NoLeader(partition);
                var call = new CallInfo(leader.Server, partition.Topic, partition.Partition, attempt);
                FetchResponse response = await CallAsync(
                    call, ConsumerMethods.Fetch, request, _calls.Options.RequestTimeout, cancellationToken).ConfigureAwait(false);
                FetchedPartition fetched = response.Partitions[0];
                return fetched.Error is { Code: not 0 } error ? throw CallErrors.ToException(error, call) : BatchesOf(fetched, offset);
            }
            catch (LogBrokerException e) when (e.IsRetriable)
            {
                await OffsetFinder.WaitOrThrowAsync(_calls, e, begin, attempt, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private static FetchedBatches BatchesOf(FetchedPartition fetched, long next)
    {
        ReadOnlySpan<byte> rest = fetched.Batches.Span;
        while (RecordBatch.TryParse(rest, int.MaxValue, out RecordBatch batch) == BatchFault.None)
        {
            next = batch.NextOffset.Value;
            rest = rest[batch.TotalBytes..];
        }

        return new FetchedBatches(fetched.Batches.Memory, next, fetched.LogStartOffset, fetched.HighWatermark);
    }

    private static CommittedOffset ToMessage(MirroredOffset o) =>
        new() { Topic = o.Partition.Topic, Partition = o.Partition.Partition, Offset = o.Offset, Metadata = o.Metadata };

    /// <summary>A lag may come out negative, because the two clusters are measured at different moments and by different clocks.</summary>
    private static MirrorLag ToMessage(MirrorReport report)
    {
        var lag = new MirrorLag { Topic = report.Topic, Records = Math.Max(0, report.LagRecords), Problem = report.Problem };
        if (report.LagTime is { } time)
        {
            lag.TimeMs = Math.Max(0, (long)time.TotalMilliseconds);
        }

        return lag;
    }

    private Task<TResponse> CallAsync<TRequest, TResponse>(
        CallInfo call, Method<TRequest, TResponse> method, TRequest request, TimeSpan timeout, CancellationToken cancellation) =>
        _calls.CallServerAsync(call.Endpoint!, method, request, call, timeout, cancellation);
}
