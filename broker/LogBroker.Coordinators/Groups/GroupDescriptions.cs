using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>A recent snapshot of a group, for metrics. Immutable.</summary>
/// <param name="Group">The group.</param>
/// <param name="Members">The member count.</param>
/// <param name="Rebalances">How often the target assignment changed on this coordinator.</param>
/// <param name="Partitions">Owned or committed partitions; offset -1 where nothing is committed yet.</param>
internal sealed record GroupSnapshot(string Group, int Members, long Rebalances, IReadOnlyList<StoredOffset> Partitions)
{
    /// <summary>See <see cref="CoordinatedGroup.Resets"/>.</summary>
    public int Resets { get; init; }
}

/// <summary>
/// Lists and describes groups. A response shows the state at request time and is sent once that state is committed: the machines run ahead
/// of the log, and unwritten state may turn out differently after a failover. Thread-safe; responses are delivered on the partition's loop.
/// </summary>
internal sealed class GroupDescriptions(LocalNode self, CoordinatorRuntime runtime, ServedGroups groups, GroupOffsets offsets)
{
    private IReadOnlyList<GroupSnapshot> _snapshots = [];

    /// <summary>Recent snapshots of the groups, for metrics. Thread-safe.</summary>
    public IReadOnlyList<GroupSnapshot> Snapshots => Volatile.Read(ref _snapshots);

    /// <summary>Lists the groups coordinated here; empty until they are loaded.</summary>
    public void List(Action<IReadOnlyList<GroupListing>> response) => runtime.Post(() =>
    {
        GroupListing[] listed = !runtime.IsServing ? [] :
        [
            .. groups.All.Select(g => new GroupListing(
                g.Id, g.Classic?.Phase ?? g.Machine.Phase, g.MembersCount, g.Classic?.Generation ?? g.Machine.Epoch)
            {
                Kafka = g.Kafka,
                Filter = g.Machine.Filter,
            }),
        ];
        if (runtime.Writer.Uncommitted.LastOrDefault() is { } newest)
        {
            newest.Callback += error => response(error is null ? listed : []);
        }
        else
        {
            response(listed);
        }
    });

    /// <summary>A group, with every partition that is assigned or committed.</summary>
    public void Describe(string id, Func<TopicPartition, long> endOf, Action<Result<DescribedGroup>> response) => runtime.Post(() =>
    {
        if (runtime.Refusal(id) is { } error)
        {
            response(error);
            return;
        }

        if (groups.Find(id) is not { } group)
        {
            response(GroupErrors.Unknown(id));
            return;
        }

        GroupDescription description = group.DescribeAt(self.MonotonicMs, groups.Topics);
        var described = new DescribedGroup(
            description,
            self.Id,
            [.. PartitionsOf(group, description).Select(p => new DescribedPartition(p.Stored, p.Holder, endOf(p.Stored.Partition)))]);
        group.Await(unknown => response(unknown is null ? described : unknown));
    });

    /// <summary>Every partition that is held or committed, by topic and number.</summary>
    private IEnumerable<(StoredOffset Stored, string Holder)> PartitionsOf(CoordinatedGroup group, GroupDescription description)
    {
        var holders = new Dictionary<TopicPartition, string>();
        foreach (GroupMemberDescription member in description.Members)
        {
            foreach (GroupTopicPartitions held in member.Held)
            {
                foreach (int partition in held.Partitions)
                {
                    holders[new TopicPartition(held.Name, partition)] = member.MemberId;
                }
            }
        }

        return holders.Keys
            .Union(group.Offsets.Keys.Where(p => offsets.StoredOf(group, p).IsCommitted))
            .OrderBy(p => p.Topic, StringComparer.Ordinal)
            .ThenBy(p => p.Partition)
            .Select(p => (offsets.StoredOf(group, p), holders.GetValueOrDefault(p, "")));
    }

    /// <summary>Publishes new snapshots soon, without waiting for the next regular ones. Any thread.</summary>
    public void RequestPublish() => runtime.Post(Publish);

    /// <summary>Publishes the current snapshots for metrics; empty while not serving.</summary>
    public void Publish() => Volatile.Write(ref _snapshots, runtime.IsServing ? [.. groups.Active.Select(SnapshotOf)] : []);

    /// <summary>Leaves out abandoned offsets, whose lag would grow for ever.</summary>
    private GroupSnapshot SnapshotOf(CoordinatedGroup group)
    {
        HashSet<TopicPartition> abandoned = [.. group.OffsetsUnusedSince(self.WallClockMs - OffsetExpiry.AbandonedAfterMs)];
        IEnumerable<StoredOffset> partitions = PartitionsOf(group, group.DescribeAt(self.MonotonicMs, groups.Topics))
            .Where(p => p.Holder.Length > 0 || !abandoned.Contains(p.Stored.Partition)).Select(p => p.Stored);
        return new GroupSnapshot(group.Id, group.MembersCount, group.Rebalances, [.. partitions]) { Resets = group.Resets };
    }
}
