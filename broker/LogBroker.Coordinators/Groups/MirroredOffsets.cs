using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>The result of storing offsets that a mirror has copied. The numbers are wire values.</summary>
public enum OffsetImport
{
    /// <summary>All were stored.</summary>
    Stored = 0,

    /// <summary>None was stored, because members of the group read one of the topics.</summary>
    GroupHasMembers = 1,

    /// <summary>None was stored, because the group itself has committed an offset of one of the topics.</summary>
    GroupHasOwnCommits = 2,
}

/// <summary>Stores the offsets that a mirror copies from its source. Thread-safe: all work runs on the partition's loop.</summary>
internal sealed class MirroredOffsets(
    LocalNode self, ClusterMetrics metrics, CoordinatorRuntime runtime, ServedGroups groups, OffsetWriter writer)
{
    /// <summary>Stores validated offsets that a mirror has copied, unless the group has moved here for one of their topics.</summary>
    public void Import(string id, IReadOnlyList<OffsetToStore> offsets, TopicId[] topics, Action<Result<OffsetImport>> response) =>
        runtime.Post(() =>
        {
            CoordinatedGroup? group = groups.Find(id);
            if ((runtime.Refusal(id) ?? runtime.Writer.BusyError(id)) is { } refused)
            {
                response(refused);
            }
            else if (!topics.All(topic => groups.TopicOf(topic) is { Config.IsMirror: true }))
            {
                response(new BrokerError(ErrorCode.NotAMirror, "a topic was promoted while its offsets waited; nothing was stored"));
            }
            else if (group?.MembersCount > 0 && offsets.Select(o => o.Partition.Topic).Distinct().Any(group.Subscriptions()))
            {
                response(OffsetImport.GroupHasMembers);
            }
            else if (group is not null && HasOwnCommit(group, [.. topics]))
            {
                response(OffsetImport.GroupHasOwnCommits);
            }
            else if (group?.Pending.Count > 0)
            {
                group.Await(_ => Import(id, offsets, topics, response)); // a pending write may be the group's own commit
            }
            else
            {
                CommittedEntry? EntryOf(OffsetToStore offset, TopicId topic) =>
                    new(offset.Offset, -1, offset.Metadata, self.WallClockMs, topic) { IsImported = true };
                writer.Write(
                    groups.FindOrAdd(id), [.. offsets.Select((offset, i) => (offset.Partition, EntryOf(offset, topics[i])))],
                    error => response(error is null ? OffsetImport.Stored : error));
                metrics.OffsetCommits.Add(offsets.Count);
            }
        });

    private bool HasOwnCommit(CoordinatedGroup group, HashSet<TopicId> topics) => group.Offsets.Values
        .Concat(group.PendingOffsets.All.Select(pending => pending.Entry))
        .Any(entry => topics.Contains(entry.Topic) && IsOwnMirrorCommit(entry));

    /// <summary>Commits from before a topic became a mirror do not count: the group has continued at the source since.</summary>
    private bool IsOwnMirrorCommit(CommittedEntry entry) => !entry.IsImported
        && groups.TopicOf(entry.Topic) is { Config.IsMirror: true } topic && entry.CommittedAtMs >= topic.MirrorChangedAtMs;
}
