using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;
using WireMember = LogBroker.Protocol.V1.GroupMember;
using WirePartition = LogBroker.Protocol.V1.GroupPartition;

namespace LogBroker.Client;

/// <summary>The calls of the Groups service that administer groups, in the client's own types. Thread-safe.</summary>
internal sealed partial class GroupsCalls(BrokerCalls calls, MetadataCache metadata, ClusterCalls cluster)
{
    private readonly GroupListing _listing = new(calls, cluster);

    public async Task<IReadOnlyList<GroupSummary>> ListAsync(CancellationToken cancellation) =>
        [.. (await _listing.ListAsync(withDescriptions: false, cancellation).ConfigureAwait(false)).Select(static g => g.Summary)];

    public async Task<GroupDescription> DescribeAsync(string group, CancellationToken cancellation)
    {
        DescribeGroupResponse reply = await GetDescriptionAsync(group, cancellation).ConfigureAwait(false);
        GroupPartition[] partitions = await AddBoundsAsync(PartitionsOf(reply), cancellation).ConfigureAwait(false);
        var reasons = new WaitReasons(reply);
        return new GroupDescription
        {
            Group = reply.Group,
            State = (GroupState)reply.State,
            Epoch = reply.GroupEpoch,
            AssignmentEpoch = reply.AssignmentEpoch,
            Assignor = reply.Assignor,
            CoordinatorNodeId = reply.CoordinatorNodeId,
            Members = [.. reply.Members.Select(m => Describe(m, reasons)).OrderBy(static m => m.MemberId, StringComparer.Ordinal)],
            Partitions = partitions,
            WaitingFor = reply.WaitingFor,
            Waiting = TimeSpan.FromMilliseconds(reply.WaitingMs),
            Rebalances = reply.Rebalances,
            Kind = (GroupKind)reply.Kind,
            ProtocolType = reply.ProtocolType,
        };
    }

    public async Task<IReadOnlyList<GroupOffset>> GetCommittedAsync(string group, CancellationToken cancellation)
    {
        try
        {
            FetchCommittedResponse reply = await CallAsync(
                group, GroupMethods.FetchCommitted, new FetchCommittedRequest { Group = group }, cancellation).ConfigureAwait(false);
            CommittedOffset[] offsets =
                await CommittedPositions.ResolveAsync(reply.Offsets, new OffsetLookup(calls, metadata), cancellation).ConfigureAwait(false);
            return
            [
                .. offsets
                    .Select(static o => new GroupOffset(
                        o.Topic, o.Partition, o.Offset, DateTimeOffset.FromUnixTimeMilliseconds(o.CommittedAtMs), o.Metadata))
                    .OrderBy(static o => o.Topic, StringComparer.Ordinal).ThenBy(static o => o.Partition),
            ];
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownGroup)
        {
            return [];
        }
    }

    public async Task<IReadOnlyList<OffsetChange>> AlterAsync(
        string group, IReadOnlyList<OffsetChange> changes, bool validateOnly, CancellationToken cancellation)
    {
        OffsetChange[][] requests = [.. changes.Chunk(CoordinatorCalls.OffsetsPerRequestMax)];
        if (requests.Length > 1 && !validateOnly)
        {
            // Validate all chunks before changing anything.
            await AlterAsync(group, changes, validateOnly: true, cancellation).ConfigureAwait(false);
        }

        var done = new List<OffsetChange>(changes.Count);
        foreach (OffsetChange[] some in requests)
        {
            try
            {
                done.AddRange(await AlterOnceAsync(group, some, validateOnly, cancellation).ConfigureAwait(false));
            }
            catch (LogBrokerException e) when (done.Count > 0 && !validateOnly)
            {
                throw new LogBrokerException(
                    e.Reason, $"{done.Count} of {changes.Count} offsets were set, then: {e.Message}", e)
                { Endpoint = e.Endpoint };
            }
        }

        return done;
    }

    private async Task<IEnumerable<OffsetChange>> AlterOnceAsync(
        string group, OffsetChange[] changes, bool validateOnly, CancellationToken cancellation)
    {
        var request = new AlterOffsetsRequest { Group = group, ValidateOnly = validateOnly };
        request.Targets.Add(changes.Select(static c => new AlterOffsetsRequest.Types.OffsetTarget
        {
            Topic = c.Topic,
            Partition = c.Partition,
            Offset = c.After,
        }));
        AlterOffsetsResponse reply = await CallAsync(group, GroupMethods.AlterOffsets, request, cancellation).ConfigureAwait(false);
        return reply.Changes.Select(static c => new OffsetChange(c.Topic, c.Partition, c.Before, c.After));
    }

    public Task DeleteAsync(string group, bool validateOnly, CancellationToken cancellation) => CallAsync(
        group, GroupMethods.DeleteGroup, new DeleteGroupRequest { Group = group, ValidateOnly = validateOnly }, cancellation);

    private Task<DescribeGroupResponse> GetDescriptionAsync(string group, CancellationToken cancellation) =>
        CallAsync(group, GroupMethods.DescribeGroup, new DescribeGroupRequest { Group = group }, cancellation);

    private Task<TResponse> CallAsync<TRequest, TResponse>(
        string group, Method<TRequest, TResponse> method, TRequest request, CancellationToken cancellation) =>
        new CoordinatorCalls(calls, group).CallAsync(method, () => request, calls.Options.RequestTimeout, cancellation);

    private static GroupPartition[] PartitionsOf(DescribeGroupResponse reply) =>
    [
        .. reply.Partitions.Select(Describe).Concat(UnownedPartitions(reply))
            .OrderBy(static p => p.Topic, StringComparer.Ordinal).ThenBy(static p => p.Partition),
    ];

    /// <summary>Assigned partitions that have no owner yet and no committed offset. The coordinator does not list them.</summary>
    private static IEnumerable<GroupPartition> UnownedPartitions(DescribeGroupResponse reply) => reply.Members
        .SelectMany(static m => Flatten(m.Target))
        .Except(reply.Partitions.Select(static p => new TopicPartition(p.Topic, p.Partition)))
        .Select(static p => new GroupPartition(p.Topic, p.Partition, string.Empty, -1, -1, null, string.Empty));

    /// <summary>Adds the log start and the end of each partition, if its leader is available.</summary>
    private async Task<GroupPartition[]> AddBoundsAsync(GroupPartition[] partitions, CancellationToken cancellation)
    {
        Dictionary<TopicPartition, ListedOffset>[] bounds = await Task.WhenAll(
            BoundsAsync(partitions, Position.Start, cancellation),
            BoundsAsync(partitions.Where(static p => p.HighWatermark < 0), Position.End, cancellation)).ConfigureAwait(false);
        return
        [
            .. partitions.Select(p => p with
            {
                HighWatermark = p.HighWatermark >= 0 ? p.HighWatermark : bounds[1].GetValueOrDefault(p.Id)?.Offset ?? -1,
                LogStart = bounds[0].GetValueOrDefault(p.Id)?.Offset ?? -1,
                Gaps = bounds[0].GetValueOrDefault(p.Id)?.Gaps ?? [],
            }).Select(CommittedPositions.Resolve),
        ];
    }

    /// <summary>The start or end offsets of the partitions whose leaders are available.</summary>
    private async Task<Dictionary<TopicPartition, ListedOffset>> BoundsAsync(
        IEnumerable<GroupPartition> partitions, Position position, CancellationToken cancellation)
    {
        TopicPartition[][] existing = await Task.WhenAll(partitions
            .GroupBy(static p => p.Topic, static p => p.Id, StringComparer.Ordinal)
            .Select(t => ExistingAsync(t.Key, [.. t.Distinct()], cancellation))).ConfigureAwait(false);
        IReadOnlyList<ListedOffset?> listed = await new OffsetLookup(calls, metadata).ListKnownAsync(
            [.. existing.SelectMany(static t => t).Select(p => (p, position))], cancellation).ConfigureAwait(false);
        return listed.OfType<ListedOffset>().ToDictionary(static o => new TopicPartition(o.Topic, o.Partition));
    }

    private async Task<TopicPartition[]> ExistingAsync(string topic, TopicPartition[] partitions, CancellationToken cancellation)
    {
        try
        {
            TopicMetadata known = await metadata.GetAsync(topic, cancellation).ConfigureAwait(false);
            if (partitions.Max(static p => p.Partition) >= known.Partitions.Count)
            {
                known = await metadata.RefreshAsync(topic, cancellation, useOtherServer: true).ConfigureAwait(false);
            }

            return [.. partitions.Where(p => p.Partition < known.Partitions.Count)];
        }
        catch (LogBrokerException e)
        {
            // The topic may be gone; then there is neither start nor end.
            LogEvents.MetadataNotRefreshed(calls.Log, topic, e.Message);
            return [];
        }
    }

    private static GroupPartition Describe(WirePartition p) => new(
        p.Topic,
        p.Partition,
        p.MemberId,
        p.Committed,
        p.HighWatermark,
        p.Committed >= 0 || LogicalOffset.IsCommitted(p.Committed, p.CommittedAtMs)
            ? DateTimeOffset.FromUnixTimeMilliseconds(p.CommittedAtMs)
            : null,
        p.Metadata);

    private static GroupMember Describe(WireMember m, WaitReasons reasons) => new()
    {
        MemberId = m.MemberId,
        InstanceId = m.InstanceId,
        ClientId = m.ClientId,
        Rack = m.Rack,
        Address = m.Address,
        Epoch = m.MemberEpoch,
        State = (GroupMemberState)m.State,
        Topics = [.. m.Topics],
        TopicRegex = m.TopicRegex,
        Held = Flatten(m.Held),
        Target = Flatten(m.Target),
        Revoking = Flatten(m.Revoking),
        Silence = TimeSpan.FromMilliseconds(m.SilentMs),
        SessionTimeout = TimeSpan.FromMilliseconds(m.SessionTimeoutMs),
        Protocol = (GroupMemberProtocol)m.Protocol,
        WaitReason = reasons.Of(m),
    };

    private static TopicPartition[] Flatten(IEnumerable<AssignedPartitions> partitions) =>
    [
        .. partitions.SelectMany(static t => t.Partitions.Select(p => new TopicPartition(t.Topic, p)))
            .OrderBy(static p => p.Topic, StringComparer.Ordinal).ThenBy(static p => p.Partition),
    ];
}
