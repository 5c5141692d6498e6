using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>Plans and applies offset resets.</summary>
public sealed partial class GroupsAdmin
{
    /// <summary>Plans an offset reset to a position, such as <see cref="Position.Start"/> or a time; nothing changes yet.</summary>
    /// <param name="group">The group; it need not exist.</param>
    /// <param name="to">
    /// The position, in every partition. A position outside a partition is clamped to its start or end: see
    /// <see cref="OffsetPlan.Clamps"/>. <see cref="Position.End"/> is the last stable offset, but a group that is between it and the high
    /// watermark stays there.
    /// </param>
    /// <param name="topics">The topics; null means those for which the group has committed something.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<OffsetPlan> PlanResetAsync(
        string group, Position to, IReadOnlyCollection<string>? topics = null, CancellationToken cancellationToken = default) =>
        PlanResetAsync(group, to, topics, partitions: null, cancellationToken);

    /// <summary>Plans a reset of only some partitions, so that the others need not be online.</summary>
    internal Task<OffsetPlan> PlanResetAsync(
        string group, Position to, IReadOnlyCollection<string>? topics, int[]? partitions, CancellationToken cancellationToken)
    {
        Check.Group(group);
        CheckTopics(topics);
        return PlanAsync();

        async Task<OffsetPlan> PlanAsync()
        {
            Dictionary<TopicPartition, long> before = await CommittedAsync(group, cancellationToken).ConfigureAwait(false);
            var resolver = new ResetResolver(_calls, _metadata, before);
            foreach (string topic in Topics(group, topics, before))
            {
                await resolver.AddAsync(topic, to, partitions, cancellationToken).ConfigureAwait(false);
            }

            return new OffsetPlan(this, group, resolver.Changes, resolver.Clamps);
        }
    }

    /// <summary>Plans an offset reset to a time: the first record with that time or a later one.</summary>
    public Task<OffsetPlan> PlanResetAsync(
        string group, DateTimeOffset to, IReadOnlyCollection<string>? topics = null, CancellationToken cancellationToken = default) =>
        PlanResetAsync(group, Position.At(to), topics, cancellationToken);

    /// <summary>Plans an offset reset to the committed offsets of another group.</summary>
    /// <param name="group">The group; it need not exist.</param>
    /// <param name="otherGroup">The group whose offsets are copied.</param>
    /// <param name="topics">The topics; null means all for which the other one has committed something.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<OffsetPlan> PlanResetToGroupAsync(
        string group, string otherGroup, IReadOnlyCollection<string>? topics = null, CancellationToken cancellationToken = default)
    {
        Check.Group(group);
        Check.Group(otherGroup);
        CheckTopics(topics);
        return PlanAsync();

        async Task<OffsetPlan> PlanAsync()
        {
            Dictionary<TopicPartition, long> before = await CommittedAsync(group, cancellationToken).ConfigureAwait(false);
            Dictionary<TopicPartition, long> other = await CommittedAsync(otherGroup, cancellationToken).ConfigureAwait(false);
            var chosen = Topics(otherGroup, topics, other).ToHashSet(StringComparer.Ordinal);
            IEnumerable<OffsetChange> changes = other.Where(o => chosen.Contains(o.Key.Topic))
                .Select(o => new OffsetChange(o.Key.Topic, o.Key.Partition, before.GetValueOrDefault(o.Key, -1), o.Value));
            return new OffsetPlan(this, group, changes, clamps: []);
        }
    }

    /// <summary>
    /// Plans an offset reset to a given offset per partition; -1 deletes the committed offset. If the records at an offset have been
    /// deleted, the log start is used instead: see <see cref="OffsetChange.DeletedOffset"/>.
    /// </summary>
    /// <exception cref="LogBrokerException">A topic or partition does not exist, or an offset is after the high watermark.</exception>
    public Task<OffsetPlan> PlanResetAsync(
        string group, IReadOnlyDictionary<TopicPartition, long> to, CancellationToken cancellationToken = default)
    {
        Check.Group(group);
        ArgumentNullException.ThrowIfNull(to);
        CheckTopics([.. to.Keys.Select(static p => p.Topic).Distinct()]);
        return PlanAsync();

        async Task<OffsetPlan> PlanAsync()
        {
            Dictionary<TopicPartition, long> before = await CommittedAsync(group, cancellationToken).ConfigureAwait(false);
            var resolver = new ResetResolver(_calls, _metadata, before);
            foreach (IGrouping<string, TopicPartition> topic in to.Keys.GroupBy(static p => p.Topic, StringComparer.Ordinal))
            {
                await resolver.AddAsync(topic.Key, topic.ToDictionary(static p => p.Partition, p => to[p]), cancellationToken)
                    .ConfigureAwait(false);
            }

            return new OffsetPlan(this, group, resolver.Changes, resolver.Clamps);
        }
    }

    internal async Task<IReadOnlyList<OffsetChange>> AlterAsync(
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
        AlterOffsetsResponse reply =
            await CallAsync(group, GroupMethods.AlterOffsets, request, isRead: validateOnly, cancellation).ConfigureAwait(false);
        return reply.Changes.Select(static c => new OffsetChange(c.Topic, c.Partition, c.Before, c.After));
    }

    private static void CheckTopics(IReadOnlyCollection<string>? topics)
    {
        foreach (string topic in topics ?? [])
        {
            Check.Topic(topic);
        }
    }

    private async Task<Dictionary<TopicPartition, long>> CommittedAsync(string group, CancellationToken cancellation) =>
        (await FetchCommittedAsync(group, cancellation).ConfigureAwait(false))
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
}
