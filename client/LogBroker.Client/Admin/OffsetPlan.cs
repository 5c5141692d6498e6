namespace LogBroker.Client;

/// <summary>An immutable offset reset plan from <see cref="GroupsAdmin"/>. Nothing changes until <see cref="ApplyAsync"/>.</summary>
public sealed class OffsetPlan
{
    private readonly GroupsAdmin _groups;

    internal OffsetPlan(GroupsAdmin groups, string group, IEnumerable<OffsetChange> changes, IEnumerable<OffsetClamp> clamps)
    {
        _groups = groups;
        Group = group;
        Changes = [.. changes.OrderBy(static c => c.Topic, StringComparer.Ordinal).ThenBy(static c => c.Partition)];
        HashSet<(string, int)> planned = [.. Changes.Select(static c => (c.Topic, c.Partition))];
        Clamps =
        [
            .. clamps.Where(c => planned.Contains((c.Topic, c.Partition)))
                .OrderBy(static c => c.Topic, StringComparer.Ordinal).ThenBy(static c => c.Partition),
        ];
    }

    /// <summary>The group.</summary>
    public string Group { get; }

    /// <summary>All partitions of the plan, by topic and number, including those whose offset does not change.</summary>
    public IReadOnlyList<OffsetChange> Changes { get; }

    /// <summary>The partitions in which the position could not be used as given, by topic and number.</summary>
    public IReadOnlyList<OffsetClamp> Clamps { get; }

    /// <summary>Returns a plan with only some of the changes, such as those of one partition.</summary>
    public OffsetPlan Where(Func<OffsetChange, bool> predicate) => new(_groups, Group, Changes.Where(predicate), Clamps);

    /// <summary>
    /// Durably sets the offsets and returns the changes. Up to 10,000 are set in one request. Larger plans are validated as a whole and
    /// then applied 10,000 at a time: a failure may leave some offsets set, and its message says so.
    /// </summary>
    /// <param name="validateOnly">The coordinator checks everything and changes nothing.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    /// <exception cref="LogBrokerException">
    /// With <see cref="Protocol.ErrorCode.GroupNotEmpty"/> while the group has members, which the message names.
    /// </exception>
    public Task<IReadOnlyList<OffsetChange>> ApplyAsync(bool validateOnly = false, CancellationToken cancellationToken = default) =>
        _groups.AlterAsync(Group, Changes, validateOnly, cancellationToken);
}

/// <summary>The change of one committed offset.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="Before">The committed offset before the change; -1 if there is none.</param>
/// <param name="After">The next offset to read after the change; -1 deletes the committed offset.</param>
public sealed record OffsetChange(string Topic, int Partition, long Before, long After)
{
    /// <summary>The requested offset, when its records were deleted and <see cref="After"/> is the log start instead; else null.</summary>
    public long? DeletedOffset { get; init; }
}
