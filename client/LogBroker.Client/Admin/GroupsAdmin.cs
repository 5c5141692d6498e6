using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Lists, describes and changes consumer groups; from <see cref="LogBrokerClient.Groups"/>. Thread-safe. All methods throw
/// <see cref="LogBrokerException"/>.
/// </summary>
public sealed class GroupsAdmin
{
    private readonly GroupsCalls _calls;

    internal GroupsAdmin(GroupsCalls calls)
    {
        _calls = calls;
    }

    /// <summary>Lists all groups, ordered by id. Groups whose coordinator does not respond are missing.</summary>
    public Task<IReadOnlyList<GroupSummary>> ListAsync(CancellationToken cancellationToken = default) =>
        _calls.ListAsync(cancellationToken);

    /// <summary>As <see cref="ListAsync"/>, with the lag of each group. It takes a few calls per node, and none per group.</summary>
    /// <param name="withTime">See <see cref="GetLagAsync"/>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<IReadOnlyList<GroupWithLag>> ListWithLagAsync(bool withTime = true, CancellationToken cancellationToken = default) =>
        _calls.ListWithLagAsync(withTime, cancellationToken);

    /// <summary>Describes a group: its members, their partitions, what it is waiting for, and its committed offsets.</summary>
    /// <exception cref="LogBrokerException">With <see cref="ErrorCode.UnknownGroup"/> if the group does not exist.</exception>
    public Task<GroupDescription> DescribeAsync(string group, CancellationToken cancellationToken = default)
    {
        Check.Group(group);
        return _calls.DescribeAsync(group, cancellationToken);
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
        return _calls.GetLagAsync(group, withTime, cancellationToken);
    }

    /// <summary>Returns a group's committed offsets, by topic and partition; empty if the group does not exist.</summary>
    public Task<IReadOnlyList<GroupOffset>> GetCommittedAsync(string group, CancellationToken cancellationToken = default)
    {
        Check.Group(group);
        return _calls.GetCommittedAsync(group, cancellationToken);
    }

    /// <summary>Plans an offset reset to a position, such as <see cref="Position.Start"/> or a time; nothing changes yet.</summary>
    /// <param name="group">The group; it need not exist.</param>
    /// <param name="to">The position, in every partition. A position outside a partition is clamped to its start or end.</param>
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
        return _calls.PlanAsync(group, to, topics, partitions, cancellationToken);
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
        return _calls.PlanAsync(group, otherGroup, topics, cancellationToken);
    }

    /// <summary>
    /// Plans an offset reset to a given offset per partition; -1 deletes the committed offset. If the records at an offset have been
    /// deleted, the log start is used instead: see <see cref="OffsetChange.DeletedOffset"/>.
    /// </summary>
    /// <exception cref="LogBrokerException">A topic or partition does not exist, or an offset is after its partition's end.</exception>
    public Task<OffsetPlan> PlanResetAsync(
        string group, IReadOnlyDictionary<TopicPartition, long> to, CancellationToken cancellationToken = default)
    {
        Check.Group(group);
        ArgumentNullException.ThrowIfNull(to);
        CheckTopics([.. to.Keys.Select(static p => p.Topic).Distinct()]);
        return _calls.PlanAsync(group, to, cancellationToken);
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
        return _calls.DeleteAsync(group, validateOnly, cancellationToken);
    }

    private static void CheckTopics(IReadOnlyCollection<string>? topics)
    {
        foreach (string topic in topics ?? [])
        {
            Check.Topic(topic);
        }
    }
}
