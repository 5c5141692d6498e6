using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>Validates a listener's group request, posts it to the group's coordinator, and awaits the response. Thread-safe.</summary>
public sealed class BrokerGroups(
    LocalNode self, GroupSettings settings, IBrokerThreads threads, ClusterView cluster, GroupCoordinators coordinators,
    CoordinatorTopic offsetsTopic) : IGroups
{
    /// <summary>Maximum size of an offset's metadata, in bytes.</summary>
    internal const int MetadataBytesMax = 4096;

    private const int OffsetsPerCommitMax = 10_000;

    public IClassicGroups Classic { get; } = new BrokerClassicGroups(cluster, coordinators);

    public ValueTask<Result<CoordinatorLocation>> FindCoordinator(string group, CancellationToken cancellation) =>
        GroupChecks.GroupIdLength(group) is { } error
            ? ValueTask.FromResult<Result<CoordinatorLocation>>(error)
            : offsetsTopic.FindCoordinator(group, cancellation);

    public IMembership Join(OpenMemberStreamRequest opening, IMemberSink sink)
    {
        if (coordinators.Find(opening.Group, out GroupCoordinator coordinator) is { } error)
        {
            sink.Ended(error);
            return RefusedMembership.Instance;
        }

        return coordinator.Members.Join(opening, sink);
    }

    public async ValueTask<Result<MemberHeartbeatResult>> Heartbeat(MemberHeartbeat heartbeat, CancellationToken cancellation)
    {
        if (coordinators.Find(heartbeat.Group, out GroupCoordinator coordinator) is { } error)
        {
            return error;
        }

        Task<Result<MemberHeartbeatResult>> response = coordinators.Host.CallAndWait<Result<MemberHeartbeatResult>>(
            a => coordinator.Heartbeats.Handle(heartbeat, a), cancellation);
        return await Waiting.InTime(response, TimeSpan.FromMilliseconds(settings.CommitMsMax), self.Time)
            ? await response
            : OffsetsTopic.Kind.OutcomeUnknown(heartbeat.Group, "is not yet replicated to a majority");
    }

    public async ValueTask<BrokerError?> Leave(
        string group, string member, int memberEpoch, bool temporarily, CancellationToken cancellation)
    {
        if (coordinators.Find(group, out GroupCoordinator coordinator) is { } error)
        {
            return error;
        }

        return await coordinators.Host.Call<BrokerError?>(
            response => coordinator.Members.Leave(group, member, memberEpoch, temporarily, response), cancellation);
    }

    public async ValueTask<Result<BrokerError?[]>> Commit(OffsetCommit commit, CancellationToken cancellation)
    {
        if ((coordinators.Find(commit.Group, out GroupCoordinator coordinator) ?? TooMany("offsets", commit.Offsets.Count)) is { } error)
        {
            return error;
        }

        (TopicId[] topics, BrokerError?[] errors) = await CheckOffsets(commit.Offsets);
        BrokerError? refused = await coordinators.Host.Call<BrokerError?>(
            response => coordinator.Offsets.Commit(commit, topics, errors, response), cancellation);
        return refused is not null ? refused : (Result<BrokerError?[]>)errors;
    }

    /// <summary>Stores all or none of the offsets that a mirror has copied. The caller has checked that the topics are mirrors.</summary>
    public async ValueTask<Result<OffsetImport>> Import(string group, IReadOnlyList<OffsetToStore> offsets, CancellationToken cancellation)
    {
        if ((coordinators.Find(group, out GroupCoordinator coordinator) ?? TooMany("offsets", offsets.Count)) is { } error)
        {
            return error;
        }

        (TopicId[] topics, BrokerError?[] errors) = await CheckOffsets(offsets);
        return Array.Find(errors, e => e is not null) ?? await coordinators.Host.Call<Result<OffsetImport>>(
            response => coordinator.MirroredOffsets.Import(group, offsets, topics, response), cancellation);
    }

    public async ValueTask<Result<StoredOffset[]>> FetchCommitted(
        string group, IReadOnlyList<TopicPartition>? partitions, CancellationToken cancellation)
    {
        Result<StoredOffset[]> stored = await FetchCommitted(
            new OffsetFetch(group, "", -1, partitions) { WaitsUntilStable = partitions is not null }, cancellation);
        return partitions is not null && stored.IsOk && Array.Find(stored.Value, o => o.IsUnstable) is { IsUnstable: true } unstable
            ? OffsetsTopic.Kind.ErrorFor(
                ErrorCode.CoordinatorLoading, group,
                $"an open transaction has an offset of group {ShownValue.Of(group)} for {unstable.Partition}")
            : stored;
    }

    public async ValueTask<Result<StoredOffset[]>> FetchCommitted(OffsetFetch fetch, CancellationToken cancellation)
    {
        (string group, _, _, IReadOnlyList<TopicPartition>? partitions) = fetch;
        if ((coordinators.FindAllowingEmptyId(group, out GroupCoordinator coordinator) ?? TooMany("partitions", partitions?.Count ?? 0))
            is { } error)
        {
            return error;
        }

        // A coordinator that was replaced without knowing it has stale offsets, so it confirms its leadership first.
        Task<bool> confirmed = coordinator.Runtime.Replica.ConfirmLeadership();
        await threads.Until(confirmed);
        return await confirmed.WaitAsync(cancellation)
            ? await coordinators.Host.Call<Result<StoredOffset[]>>(
                response => coordinator.Offsets.Fetch(fetch, response), cancellation)
            : coordinator.Runtime.Redirect(group);
    }

    public async ValueTask<IReadOnlyList<GroupListing>> List(CancellationToken cancellation) =>
        [.. (await ListUnsorted(cancellation)).OrderBy(g => g.Group, StringComparer.Ordinal)];

    public async ValueTask<IEnumerable<GroupListing>> ListAfter(string group, CancellationToken cancellation) =>
        InOrder((await ListUnsorted(cancellation)).Where(g => string.CompareOrdinal(g.Group, group) > 0));

    public async ValueTask<Result<DescribedGroup>> Describe(string group, CancellationToken cancellation)
    {
        if (coordinators.FindAllowingEmptyId(group, out GroupCoordinator coordinator) is { } error)
        {
            return error;
        }

        return await coordinators.Host.Call<Result<DescribedGroup>>(
            response => coordinator.Descriptions.Describe(group, KnownEndOffset, response), cancellation);
    }

    public async ValueTask<Result<OffsetChange[]>> Alter(
        string group, IReadOnlyList<OffsetTarget> targets, bool validateOnly, CancellationToken cancellation)
    {
        if ((coordinators.Find(group, out GroupCoordinator coordinator) ?? TooMany("targets", targets.Count)) is { } error)
        {
            return error;
        }

        var topics = new TopicId[targets.Count];
        for (int i = 0; i < topics.Length; i++)
        {
            OffsetTarget target = targets[i];
            BrokerError? bad = target.Offset == -1
                ? TopicName.Check(target.Partition.Topic) // the offset of a deleted topic can be deleted too
                : await CheckOffset(target.Partition, target.Offset, out topics[i]);
            if (bad is not null)
            {
                return bad;
            }
        }

        return await coordinators.Host.Call<Result<OffsetChange[]>>(
            response => coordinator.Offsets.Alter(group, targets, topics, validateOnly, response), cancellation);
    }

    public BrokerError? CheckFilter(string filter) => filter.Length == 0 ? null : SubscriptionFilter.Parse(filter).Error;

    public async ValueTask<BrokerError?> SetFilter(string group, string filter, CancellationToken cancellation) =>
        coordinators.Find(group, out GroupCoordinator coordinator)
            ?? CheckFilter(filter)
            ?? await coordinators.Host.Call<BrokerError?>(response => coordinator.Members.SetFilter(group, filter, response), cancellation);

    public async ValueTask<BrokerError?> Delete(string group, bool validateOnly, CancellationToken cancellation)
    {
        if (coordinators.FindAllowingEmptyId(group, out GroupCoordinator coordinator) is { } error)
        {
            return error;
        }

        return await coordinators.Host.Call<BrokerError?>(response =>
            coordinator.Offsets.Delete(group, validateOnly, response), cancellation);
    }

    /// <summary>Returns an error if a request has too many entries, else null.</summary>
    internal static BrokerError? TooMany(string field, int count) => count <= OffsetsPerCommitMax ? null : new BrokerError(
        ErrorCode.LimitExceeded, $"{field} has {count} entries, at most {OffsetsPerCommitMax} are allowed");

    private static IEnumerable<GroupListing> InOrder(IEnumerable<GroupListing> groups)
    {
        var heap = new PriorityQueue<GroupListing, string>(groups.Select(g => (g, g.Group)), StringComparer.Ordinal);
        while (heap.TryDequeue(out GroupListing? next, out _))
        {
            yield return next;
        }
    }

    private async ValueTask<List<GroupListing>> ListUnsorted(CancellationToken cancellation)
    {
        var all = new List<GroupListing>();
        foreach (GroupCoordinator coordinator in coordinators.Host.All)
        {
            if (coordinator.Runtime.Replica.AdvertisedView.Serves)
            {
                all.AddRange(await coordinators.Host.Call<IReadOnlyList<GroupListing>>(coordinator.Descriptions.List, cancellation));
            }
        }

        return all;
    }

    private async ValueTask<(TopicId[] Topics, BrokerError?[] Errors)> CheckOffsets(IReadOnlyList<OffsetToStore> offsets)
    {
        var errors = new BrokerError?[offsets.Count];
        var topics = new TopicId[errors.Length];
        for (int i = 0; i < errors.Length; i++)
        {
            OffsetToStore offset = offsets[i];
            int metadataBytes = Encoding.UTF8.GetByteCount(offset.Metadata);
            errors[i] = metadataBytes > MetadataBytesMax
                ? GroupErrors.MetadataTooLarge(offset.Partition, metadataBytes, MetadataBytesMax)
                : await CheckOffset(offset.Partition, offset.Offset, out topics[i]);
        }

        return (topics, errors);
    }

    /// <summary>
    /// Returns null if the offset can be committed. An offset past the end is rejected only by a leader that has confirmed its leadership,
    /// because a lagging replica does not know the end.
    /// </summary>
    private ValueTask<BrokerError?> CheckOffset(TopicPartition name, long offset, out TopicId topic)
    {
        topic = default;
        if (offset < 0)
        {
            return ValueTask.FromResult<BrokerError?>(GroupErrors.BadOffset(name, offset, long.MaxValue, "is negative"));
        }

        if (cluster.Hosted.Find(name.Topic) is not { } hosted || (uint)name.Partition >= (uint)hosted.Partitions.Length)
        {
            return ValueTask.FromResult<BrokerError?>(PartitionErrors.Unknown(name, cluster.Hosted.Find(name.Topic) is not null));
        }

        topic = hosted.Info.Id;
        PartitionReplica? replica = hosted.Partitions[name.Partition].Replica;
        return replica is not null && replica.View.Serves && offset > replica.Log.Bounds.HighWatermark.Value
            ? RejectIfBeyondEnd(replica, name, offset)
            : ValueTask.FromResult<BrokerError?>(null);
    }

    private async ValueTask<BrokerError?> RejectIfBeyondEnd(PartitionReplica replica, TopicPartition name, long offset)
    {
        Task<bool> confirmed = replica.ConfirmLeadershipInTime();
        await threads.Until(confirmed);
        long end = replica.Log.Bounds.HighWatermark.Value;
        return confirmed.Result && offset > end ? GroupErrors.BadOffset(name, offset, end, $"is beyond its end {end}") : null;
    }

    /// <summary>The last stable offset of a partition that this node leads; else -1, because a follower may lag far behind.</summary>
    private long KnownEndOffset(TopicPartition name) =>
        cluster.Hosted.Find(name, out HostedPartition partition) is null && partition.Replica is { View.Serves: true } replica
            ? replica.Context.LastStableOffset.Value
            : -1;
}
