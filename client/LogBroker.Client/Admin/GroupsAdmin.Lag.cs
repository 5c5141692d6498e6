using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Measures the lag of groups.</summary>
public sealed partial class GroupsAdmin
{
    private const int DescriptionsAtATimeMax = 8;

    /// <summary>Each time costs the broker a read, and a cluster may have very many abandoned groups.</summary>
    private const int TimesOfEmptyGroupsMax = 2_000;

    /// <summary>As <see cref="ListAsync"/>, with the lag of each group. It takes a few calls per node, and none per group.</summary>
    /// <param name="withTime">
    /// See <see cref="GetLagAsync"/>. For groups without members, only the 2,000 most recently committed positions get a time.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<IReadOnlyList<GroupWithLag>> ListWithLagAsync(bool withTime = true, CancellationToken cancellationToken = default)
    {
        ListedGroup[] groups = await _listing.ListAsync(withDescriptions: true, cancellationToken).ConfigureAwait(false);
        var partitions = new GroupPartition[]?[groups.Length];
        var parallelism = new ParallelOptions { MaxDegreeOfParallelism = DescriptionsAtATimeMax, CancellationToken = cancellationToken };
        await Parallel.ForAsync(
            0, groups.Length, parallelism, async (i, ct) => partitions[i] = await PartitionsOfAsync(groups[i], ct).ConfigureAwait(false))
            .ConfigureAwait(false);
        GroupPartition[] measured = await AddBoundsAsync([.. partitions.SelectMany(static p => p ?? [])], cancellationToken)
            .ConfigureAwait(false);
        IEnumerable<bool> hasMembers = groups.SelectMany((g, i) => Enumerable.Repeat(g.Summary.Members > 0, partitions[i]?.Length ?? 0));
        PartitionLag[] lags = await LagsOfAsync(measured, withTime ? ChooseTimed(measured, hasMembers) : [], cancellationToken)
            .ConfigureAwait(false);
        var listed = new GroupWithLag[groups.Length];
        for (int i = 0, from = 0; i < groups.Length; i++)
        {
            GroupSummary group = groups[i].Summary;
            int to = from + (partitions[i]?.Length ?? 0);
            listed[i] = new GroupWithLag(group, partitions[i] is null ? null : new GroupLag(group.Group, lags[from..to]));
            from = to;
        }

        return listed;
    }

    /// <summary>
    /// Returns a group's lag in records and in time. Times that are not found within
    /// <see cref="LogBrokerClientOptions.RequestTimeout"/> are null.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="withTime">
    /// False leaves out times, which cost one read per partition: <see cref="PartitionLag.Time"/> is then null where there is lag.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="LogBrokerException">With <see cref="ErrorCode.UnknownGroup"/> if the group does not exist.</exception>
    public Task<GroupLag> GetLagAsync(string group, bool withTime = true, CancellationToken cancellationToken = default)
    {
        Check.Group(group);
        return MeasureAsync();

        async Task<GroupLag> MeasureAsync()
        {
            GroupDescription described = await DescribeAsync(group, cancellationToken).ConfigureAwait(false);
            IReadOnlyList<GroupPartition> timed = withTime ? described.Partitions : [];
            return new GroupLag(group, await LagsOfAsync(described.Partitions, timed, cancellationToken).ConfigureAwait(false));
        }
    }

    /// <summary>Chooses the partitions of a list whose time lag is looked up.</summary>
    private static GroupPartition[] ChooseTimed(GroupPartition[] measured, IEnumerable<bool> hasMembers)
    {
        ILookup<bool, GroupPartition> lagging =
            measured.Zip(hasMembers).Where(static p => p.First.Lag > 0).ToLookup(static p => p.Second, static p => p.First);
        return
        [
            .. lagging[true],
            .. lagging[false].OrderByDescending(static p => p.CommittedAt).DistinctBy(static p => (p.Id, p.LagFrom))
                .Take(TimesOfEmptyGroupsMax),
        ];
    }

    /// <summary>
    /// Returns a group's partitions, with a call if the listing could not describe it. Null if it is gone or its coordinator is moving.
    /// </summary>
    private async Task<GroupPartition[]?> PartitionsOfAsync(ListedGroup group, CancellationToken cancellation)
    {
        try
        {
            return PartitionsOf(group.Description ?? await GetDescriptionAsync(group.Summary.Group, cancellation).ConfigureAwait(false));
        }
        catch (LogBrokerException)
        {
            return null;
        }
    }

    private async Task<PartitionLag[]> LagsOfAsync(
        IReadOnlyList<GroupPartition> measured, IReadOnlyList<GroupPartition> timed, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(_calls.Options.RequestTimeout, _calls.Options.TimeProvider);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        Dictionary<(TopicPartition, Position), ListedOffset> ages = await AgesOfAsync(timed, either.Token).ConfigureAwait(false);
        PartitionLag[] partitions = [.. measured.Select(p =>
        {
            ListedOffset? listed = p.Lag > 0 ? ages.GetValueOrDefault((p.Id, LagStartOf(p))) : null;
            long? lag = listed is { OnlyMarkersFollow: true } ? 0 : p.Lag;
            TimeSpan? time = lag == 0 ? TimeSpan.Zero : listed?.Age;
            return new PartitionLag(p.Topic, p.Partition, p.Committed, p.HighWatermark, lag, time, p.MemberId) { HeldBack = p.HeldBack };
        })];
        cancellation.ThrowIfCancellationRequested();
        return partitions;
    }

    /// <summary>How long the oldest record that a group has not read has been in its partition, as the leaders report it.</summary>
    private async Task<Dictionary<(TopicPartition, Position), ListedOffset>> AgesOfAsync(
        IReadOnlyList<GroupPartition> partitions, CancellationToken cancellation)
    {
        (TopicPartition, Position)[] requests =
            [.. partitions.Where(static p => p.Lag > 0).Select(static p => (p.Id, LagStartOf(p))).Distinct()];
        try
        {
            IReadOnlyList<ListedOffset?> listed = requests.Length == 0 ? [] :
                await new OffsetFinder(_calls, _metadata) { WithAge = true }.ListKnownAsync(requests, cancellation).ConfigureAwait(false);
            return requests.Zip(listed).Where(static l => l.Second is not null).ToDictionary(static l => l.First, static l => l.Second!);
        }
        catch (OperationCanceledException)
        {
            return [];
        }
    }

    /// <summary>
    /// The position of the oldest unread record. Prefers <see cref="Position.Start"/> to an offset, because retention may advance the log
    /// start at any moment.
    /// </summary>
    private static Position LagStartOf(GroupPartition partition) =>
        partition.LagFrom == partition.LogStart ? Position.Start : Position.At(partition.LagFrom);
}
