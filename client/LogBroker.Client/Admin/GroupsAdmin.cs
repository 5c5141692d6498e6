using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;
using WireMember = LogBroker.Protocol.V1.GroupMember;
using WirePartition = LogBroker.Protocol.V1.GroupPartition;

namespace LogBroker.Client;

/// <summary>
/// Lists, describes and changes consumer groups; from <see cref="LogBrokerClient.Groups"/>. Thread-safe. All methods throw
/// <see cref="LogBrokerException"/>.
/// </summary>
public sealed partial class GroupsAdmin
{
    private readonly BrokerCalls _calls;
    private readonly MetadataCache _metadata;
    private readonly GroupLister _listing;

    internal GroupsAdmin(BrokerCalls calls, MetadataCache metadata)
    {
        _calls = calls;
        _metadata = metadata;
        _listing = new GroupLister(calls);
    }

    /// <summary>Lists all groups, ordered by id. Groups whose coordinator does not respond are missing.</summary>
    public async Task<IReadOnlyList<GroupSummary>> ListAsync(CancellationToken cancellationToken = default) =>
        [.. (await _listing.ListAsync(withDescriptions: false, cancellationToken).ConfigureAwait(false)).Select(static g => g.Summary)];

    /// <summary>Describes a group: its members, their partitions, what it is waiting for, and its committed offsets.</summary>
    /// <exception cref="LogBrokerException">With <see cref="ErrorCode.UnknownGroup"/> if the group does not exist.</exception>
    public Task<GroupDescription> DescribeAsync(string group, CancellationToken cancellationToken = default)
    {
        Check.Group(group);
        return SendAsync();

        async Task<GroupDescription> SendAsync()
        {
            DescribeGroupResponse reply = await GetDescriptionAsync(group, cancellationToken).ConfigureAwait(false);
            GroupPartition[] partitions = await AddBoundsAsync(PartitionsOf(reply), cancellationToken).ConfigureAwait(false);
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
                Filter = reply.Filter,
            };
        }
    }

    /// <summary>Returns a group's committed offsets, by topic and partition; empty if the group does not exist.</summary>
    public Task<IReadOnlyList<GroupOffset>> GetCommittedAsync(string group, CancellationToken cancellationToken = default)
    {
        Check.Group(group);
        return FetchCommittedAsync(group, cancellationToken);
    }

    /// <summary>Deletes a group without members, and its committed offsets.</summary>
    /// <param name="group">The group.</param>
    /// <param name="validateOnly">Checks everything, changes nothing.</param>
    /// <param name="cancellationToken">Ends the wait; the group may still be deleted.</param>
    /// <exception cref="LogBrokerException">
    /// With <see cref="ErrorCode.UnknownGroup"/> if it does not exist, <see cref="ErrorCode.GroupNotEmpty"/> when it has members.
    /// </exception>
    public Task DeleteAsync(string group, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        Check.Group(group);
        var request = new DeleteGroupRequest { Group = group, ValidateOnly = validateOnly };
        return CallAsync(group, GroupMethods.DeleteGroup, request, isRead: validateOnly, cancellationToken);
    }

    /// <summary>
    /// Sets the <see cref="ConsumerOptions.Filter"/> that the members of a group must have, or removes it with null. The committed offsets
    /// stay, so records that the former filter has passed are not read again. A group that does not exist is created.
    /// </summary>
    /// <exception cref="ArgumentException">The filter is not a valid query.</exception>
    /// <exception cref="LogBrokerException">With <see cref="ErrorCode.GroupNotEmpty"/> when the group has members.</exception>
    public Task SetFilterAsync(string group, string? filter, CancellationToken cancellationToken = default)
    {
        Check.Group(group);
        Check.Filter(filter);
        var request = new SetGroupFilterRequest { Group = group, Filter = filter ?? "" };
        return CallAsync(group, GroupMethods.SetGroupFilter, request, isRead: false, cancellationToken);
    }

    private async Task<IReadOnlyList<GroupOffset>> FetchCommittedAsync(string group, CancellationToken cancellation)
    {
        try
        {
            FetchCommittedResponse reply = await CallAsync(
                group, GroupMethods.FetchCommitted, new FetchCommittedRequest { Group = group }, isRead: true, cancellation)
                .ConfigureAwait(false);
            var lookup = new OffsetFinder(_calls, _metadata);
            CommittedOffset[] offsets = await CommittedPositions.ResolveAsync(reply.Offsets, lookup, cancellation).ConfigureAwait(false);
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

    private Task<DescribeGroupResponse> GetDescriptionAsync(string group, CancellationToken cancellation) =>
        CallAsync(group, GroupMethods.DescribeGroup, new DescribeGroupRequest { Group = group }, isRead: true, cancellation);

    private Task<TResponse> CallAsync<TRequest, TResponse>(
        string group, Method<TRequest, TResponse> method, TRequest request, bool isRead, CancellationToken cancellation)
    {
        var coordinator = new CoordinatorCalls(_calls, group);
        return isRead
            ? coordinator.ReadAsync(method, () => request, _calls.Options.RequestTimeout, cancellation)
            : coordinator.CallAsync(method, () => request, _calls.Options.RequestTimeout, cancellation);
    }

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

    /// <summary>Adds the log start, the end and the offsets held back of each partition, if its leader is available.</summary>
    private async Task<GroupPartition[]> AddBoundsAsync(GroupPartition[] partitions, CancellationToken cancellation)
    {
        TopicPartition[][] byTopic = await Task.WhenAll(partitions.Select(static p => p.Id).Distinct()
            .GroupBy(static p => p.Topic, StringComparer.Ordinal)
            .Select(t => ExistingAsync(t.Key, [.. t], cancellation))).ConfigureAwait(false);
        TopicPartition[] existing = [.. byTopic.SelectMany(static t => t)];
        Dictionary<TopicPartition, ListedOffset>[] bounds = await Task.WhenAll(
            BoundsAsync(existing, Position.Start, ReadIsolation.Committed, cancellation),
            BoundsAsync(existing, Position.End, ReadIsolation.Uncommitted, cancellation)).ConfigureAwait(false);
        Dictionary<TopicPartition, ListedOffset> starts = bounds[0];
        Dictionary<TopicPartition, ListedOffset> highWatermarks = bounds[1];

        // The last stable offset is read after the high watermark, so that records appended in between do not count as held back.
        IEnumerable<TopicPartition> mayBeOpen =
            partitions.Where(p => p.HighWatermark < highWatermarks.GetValueOrDefault(p.Id)?.Offset).Select(static p => p.Id).Distinct();
        Dictionary<TopicPartition, ListedOffset> ends =
            await BoundsAsync(mayBeOpen, Position.End, ReadIsolation.Committed, cancellation).ConfigureAwait(false);
        return [.. partitions.Select(WithBounds)];

        GroupPartition WithBounds(GroupPartition partition)
        {
            ListedOffset? start = starts.GetValueOrDefault(partition.Id);
            long? end = ends.GetValueOrDefault(partition.Id)?.Offset;
            GroupPartition bounded = CommittedPositions.Resolve(partition with
            {
                HighWatermark = end ?? partition.HighWatermark,
                LogStart = start?.Offset ?? -1,
                Gaps = start?.Gaps ?? [],
            });
            if (highWatermarks.GetValueOrDefault(partition.Id) is not { } last || (end is null && partition.HighWatermark < last.Offset))
            {
                return bounded;
            }

            return bounded with { HeldBack = Math.Max(0, last.Offset - Math.Max(bounded.HighWatermark, bounded.Committed)) };
        }
    }

    /// <summary>The start or end offsets of the partitions whose leaders are available.</summary>
    private async Task<Dictionary<TopicPartition, ListedOffset>> BoundsAsync(
        IEnumerable<TopicPartition> partitions, Position position, ReadIsolation isolation, CancellationToken cancellation)
    {
        IReadOnlyList<ListedOffset?> listed = await new OffsetFinder(_calls, _metadata) { Isolation = isolation }
            .ListKnownAsync([.. partitions.Select(p => (p, position))], cancellation).ConfigureAwait(false);
        return listed.OfType<ListedOffset>().ToDictionary(static o => new TopicPartition(o.Topic, o.Partition));
    }

    private async Task<TopicPartition[]> ExistingAsync(string topic, TopicPartition[] partitions, CancellationToken cancellation)
    {
        try
        {
            TopicMetadata known = await _metadata.GetAsync(topic, cancellation).ConfigureAwait(false);
            if (partitions.Max(static p => p.Partition) >= known.Partitions.Count)
            {
                known = await _metadata.RefreshAsync(topic, cancellation, useOtherServer: true).ConfigureAwait(false);
            }

            return [.. partitions.Where(p => p.Partition < known.Partitions.Count)];
        }
        catch (LogBrokerException e)
        {
            // The topic may be gone; then there is neither start nor end.
            LogEvents.MetadataNotRefreshed(_calls.Log, topic, e.Message);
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
