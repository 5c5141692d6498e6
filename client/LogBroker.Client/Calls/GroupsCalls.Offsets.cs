using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Computes lag and plans offset resets.</summary>
internal sealed partial class GroupsCalls
{
    private const int ReadsAtATimeMax = 8;

    public async Task<GroupLag> GetLagAsync(string group, bool withTime, CancellationToken cancellation)
    {
        GroupDescription described = await DescribeAsync(group, cancellation).ConfigureAwait(false);
        return new GroupLag(group, await LagsOfAsync(described.Partitions, withTime, cancellation).ConfigureAwait(false));
    }

    public async Task<IReadOnlyList<GroupWithLag>> ListWithLagAsync(bool withTime, CancellationToken cancellation)
    {
        ListedGroup[] groups = await _listing.ListAsync(withDescriptions: true, cancellation).ConfigureAwait(false);
        var partitions = new GroupPartition[]?[groups.Length];
        var parallelism = new ParallelOptions { MaxDegreeOfParallelism = ReadsAtATimeMax, CancellationToken = cancellation };
        await Parallel.ForAsync(
            0, groups.Length, parallelism, async (i, ct) => partitions[i] = await PartitionsOfAsync(groups[i], ct).ConfigureAwait(false))
            .ConfigureAwait(false);
        GroupPartition[] measured = await AddBoundsAsync([.. partitions.SelectMany(static p => p ?? [])], cancellation)
            .ConfigureAwait(false);
        PartitionLag[] lags = await LagsOfAsync(measured, withTime, cancellation).ConfigureAwait(false);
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
    /// Returns a group's partitions; older brokers need a call for that. Null if the group is gone or its coordinator is moving.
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

    private async Task<PartitionLag[]> LagsOfAsync(IReadOnlyList<GroupPartition> measured, bool withTime, CancellationToken cancellation)
    {
        using var slots = new SemaphoreSlim(ReadsAtATimeMax);
        using var deadline = new CancellationTokenSource(calls.Options.RequestTimeout, calls.Options.TimeProvider);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        Dictionary<(TopicPartition, Position), ListedOffset> ages =
            withTime ? await AgesOfAsync(measured, either.Token).ConfigureAwait(false) : [];
        PartitionLag[] partitions = await Task.WhenAll(measured.Select(async p =>
        {
            ListedOffset? listed = p.Lag > 0 ? ages.GetValueOrDefault((p.Id, LagStartOf(p))) : null;
            long? lag = listed is { OnlyMarkersFollow: true } ? 0 : p.Lag;
            TimeSpan? time = lag == 0 ? TimeSpan.Zero
                : listed?.Age is { } age ? age
                : withTime && p.Lag > 0 ? await AgeOfAsync(p, slots, either.Token).ConfigureAwait(false)
                : null;
            return new PartitionLag(p.Topic, p.Partition, p.Committed, p.HighWatermark, lag, time, p.MemberId);
        })).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        return partitions;
    }

    public async Task<OffsetPlan> PlanAsync(
        string group, Position to, IReadOnlyCollection<string>? topics, int[]? partitions, CancellationToken cancellation)
    {
        Dictionary<TopicPartition, long> before = await CommittedAsync(group, cancellation).ConfigureAwait(false);
        var after = new Dictionary<TopicPartition, long>();
        foreach (string topic in Topics(group, topics, before))
        {
            foreach (ListedOffset at in await ResolveAsync(topic, to, partitions, cancellation).ConfigureAwait(false))
            {
                after[new TopicPartition(topic, at.Partition)] = at.Offset;
            }
        }

        return Plan(group, before, after);
    }

    public async Task<OffsetPlan> PlanAsync(
        string group, string otherGroup, IReadOnlyCollection<string>? topics, CancellationToken cancellation)
    {
        Dictionary<TopicPartition, long> before = await CommittedAsync(group, cancellation).ConfigureAwait(false);
        Dictionary<TopicPartition, long> other = await CommittedAsync(otherGroup, cancellation).ConfigureAwait(false);
        var chosen = Topics(otherGroup, topics, other).ToHashSet(StringComparer.Ordinal);
        return Plan(group, before, other.Where(o => chosen.Contains(o.Key.Topic)).ToDictionary(static o => o.Key, static o => o.Value));
    }

    public async Task<OffsetPlan> PlanAsync(
        string group, IReadOnlyDictionary<TopicPartition, long> to, CancellationToken cancellation)
    {
        Dictionary<TopicPartition, long> before = await CommittedAsync(group, cancellation).ConfigureAwait(false);
        var after = new Dictionary<TopicPartition, long>(to);
        foreach (IGrouping<string, KeyValuePair<TopicPartition, long>> topic in to.GroupBy(static t => t.Key.Topic, StringComparer.Ordinal))
        {
            int[] partitions = [.. topic.Select(static t => t.Key.Partition)];
            IReadOnlyList<ListedOffset> starts = await ListAsync(topic.Key, Position.Start, partitions, cancellation).ConfigureAwait(false);
            IReadOnlyList<ListedOffset> ends = await ListAsync(topic.Key, Position.End, partitions, cancellation).ConfigureAwait(false);
            for (int i = 0; i < partitions.Length; i++)
            {
                var id = new TopicPartition(topic.Key, partitions[i]);
                long offset = to[id];
                if (offset < -1 || offset > ends[i].Offset)
                {
                    throw OutOfRange(topic.Key, partitions[i], offset, starts[i].Offset, ends[i].Offset);
                }

                after[id] = offset < 0 ? offset : Math.Max(offset, starts[i].Offset);
            }
        }

        return Plan(group, before, after, to);
    }

    private OffsetPlan Plan(
        string group,
        Dictionary<TopicPartition, long> before,
        IReadOnlyDictionary<TopicPartition, long> after,
        IReadOnlyDictionary<TopicPartition, long>? requested = null) => new(
        this,
        group,
        [
            .. after.OrderBy(static a => a.Key.Topic, StringComparer.Ordinal).ThenBy(static a => a.Key.Partition)
                .Select(a => new OffsetChange(a.Key.Topic, a.Key.Partition, before.GetValueOrDefault(a.Key, -1), a.Value)
                {
                    DeletedOffset = requested is not null && requested[a.Key] != a.Value ? requested[a.Key] : null,
                }),
        ]);

    /// <summary>How long the oldest record that a group has not read has been in its partition, as the leaders report it.</summary>
    private async Task<Dictionary<(TopicPartition, Position), ListedOffset>> AgesOfAsync(
        IReadOnlyList<GroupPartition> partitions, CancellationToken cancellation)
    {
        (TopicPartition, Position)[] requests =
            [.. partitions.Where(static p => p.Lag > 0).Select(static p => (p.Id, LagStartOf(p))).Distinct()];
        try
        {
            IReadOnlyList<ListedOffset?> listed = requests.Length == 0 ? [] :
                await new OffsetLookup(calls, metadata) { WithAge = true }.ListKnownAsync(requests, cancellation).ConfigureAwait(false);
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

    /// <summary>
    /// The age of the oldest unread record by its own timestamp, for leaders that do not know how long they have had it. Null when it
    /// cannot be read now, or in time.
    /// </summary>
    private async Task<TimeSpan?> AgeOfAsync(GroupPartition partition, SemaphoreSlim slots, CancellationToken cancellation)
    {
        try
        {
            await slots.WaitAsync(cancellation).ConfigureAwait(false);
            try
            {
                return await AgeOfAsync(partition.Id, LagStartOf(partition), cancellation).ConfigureAwait(false);
            }
            finally
            {
                slots.Release();
            }
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    private async Task<TimeSpan?> AgeOfAsync(TopicPartition partition, Position from, CancellationToken cancellation)
    {
        var options = new ReadOptions
        {
            FetchMaxBytes = 64 * 1024,
            PartitionMaxBytes = 1024,
            PrefetchBytes = 64 * 1024,
            FetchMaxWait = TimeSpan.Zero,
            UnreachableTimeout = calls.Options.RequestTimeout,
        };
        var plan = new ReadPlan([partition.Topic], [partition.Partition], from, Position.End, options);
        try
        {
            await foreach (ConsumedRecord record in new RecordSequence(calls, metadata, plan, cancellation).ConfigureAwait(false))
            {
                TimeSpan age = calls.Options.TimeProvider.GetUtcNow() - record.Timestamp;
                return age > TimeSpan.Zero ? age : TimeSpan.Zero;
            }

            return TimeSpan.Zero;
        }
        catch (LogBrokerException e)
        {
            LogEvents.MetadataNotRefreshed(calls.Log, partition.Topic, e.Message);
            return null;
        }
    }

    private async Task<Dictionary<TopicPartition, long>> CommittedAsync(string group, CancellationToken cancellation) =>
        (await GetCommittedAsync(group, cancellation).ConfigureAwait(false))
            .ToDictionary(static o => new TopicPartition(o.Topic, o.Partition), static o => o.Offset);

    private static IEnumerable<string> Topics(
        string group, IReadOnlyCollection<string>? topics, Dictionary<TopicPartition, long> committed)
    {
        List<string> chosen = [.. (topics ?? [.. committed.Keys.Select(static p => p.Topic)]).Distinct(StringComparer.Ordinal)];
        return chosen.Count > 0
            ? chosen
            : throw new LogBrokerException(
                ErrorCode.UnknownGroup, $"group {ShownValue.Of(group)} has committed nothing; name the topics");
    }

    /// <summary>Resolves a position in every partition, clamping an out-of-range offset.</summary>
    private async Task<IReadOnlyList<ListedOffset>> ResolveAsync(
        string topic, Position to, int[]? partitions, CancellationToken cancellation)
    {
        if (to.Kind != PositionKind.Offset)
        {
            return await ListAsync(topic, to, partitions, cancellation).ConfigureAwait(false);
        }

        IReadOnlyList<ListedOffset> starts = await ListAsync(topic, Position.Start, partitions, cancellation).ConfigureAwait(false);
        IReadOnlyList<ListedOffset> ends = await ListAsync(topic, Position.End, partitions, cancellation).ConfigureAwait(false);
        return
        [
            .. starts.Zip(
                ends,
                (start, end) => end with { Offset = Math.Clamp(to.Value, start.Offset, Math.Max(start.Offset, end.Offset)) }),
        ];
    }

    private Task<IReadOnlyList<ListedOffset>> ListAsync(
        string topic, Position position, IReadOnlyCollection<int>? partitions, CancellationToken cancellation) =>
        new OffsetLookup(calls, metadata).ListAsync(topic, position, partitions, cancellation);

    private static LogBrokerException OutOfRange(string topic, int partition, long offset, long start, long end) => new(
        ErrorCode.OffsetOutOfRange, $"offset {offset} is not in {topic}/{partition}, which has {start} to {end}")
    {
        Topic = topic,
        Partition = partition,
    };
}
