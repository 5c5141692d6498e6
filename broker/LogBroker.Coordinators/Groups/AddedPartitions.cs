using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Gives a group offset 0 in the partitions that are added to a topic on which it has offsets or members, so that no client skips their
/// first records. See docs/internals/groups.md. Used only from the partition's loop.
/// </summary>
internal sealed class AddedPartitions(LocalNode self, ServedGroups groups, OffsetWriter writer)
{
    private const int OffsetsPerWrite = 100;

    /// <summary>Finds the partitions that were added while no coordinator served. Call it before any other write.</summary>
    public void OnLoaded()
    {
        foreach (CoordinatedGroup group in groups.All.ToArray())
        {
            Dictionary<TopicId, int> counts = group.StoredTopics.ToDictionary(topic => topic.Id, topic => topic.PartitionCount);
            foreach (var offsets in group.Offsets.ToArray().GroupBy(offset => offset.Value.Topic))
            {
                (TopicPartition partition, CommittedEntry newest) = offsets.MaxBy(offset => offset.Value.PartitionCount);
                if (newest.PartitionCount > 0)
                {
                    counts[offsets.Key] = newest.PartitionCount;
                }
                else if (groups.Topics.Find(offsets.Key) is not null)
                {
                    writer.Write(group, [(partition, newest)], removed: [], response: null); // 0.6.0 stored no count
                }
            }

            foreach (PendingOffset pending in group.PendingOffsets.All.Where(pending => pending.Entry.PartitionCount > 0))
            {
                counts.TryAdd(pending.Entry.Topic, pending.Entry.PartitionCount);
            }

            foreach ((TopicId id, int count) in counts)
            {
                if (groups.Topics.Find(id) is { } topic && topic.PartitionCount > count)
                {
                    AddStarts(group, topic, count);
                }
            }
        }
    }

    /// <summary>Call it before the groups see the new topics.</summary>
    public void OnTopicsChanged(GroupTopics before)
    {
        foreach (GroupTopic topic in groups.Topics.All)
        {
            if (before.Find(topic.Id) is not { } smaller || smaller.PartitionCount >= topic.PartitionCount)
            {
                continue;
            }

            foreach (CoordinatedGroup group in groups.All.Where(group => Reads(group, topic)).ToArray())
            {
                // A node whose metadata was behind may replay a growth from before the group's first commit.
                int count = EntriesOf(group, topic).Select(entry => entry.PartitionCount).Append(smaller.PartitionCount).Max();
                AddStarts(group, topic, count);
            }
        }
    }

    private static IEnumerable<CommittedEntry> EntriesOf(CoordinatedGroup group, GroupTopic topic) =>
        group.Offsets.Values.Concat(group.PendingOffsets.All.Select(pending => pending.Entry)).Where(entry => entry.Topic == topic.Id);

    private static bool Reads(CoordinatedGroup group, GroupTopic topic) => EntriesOf(group, topic).Any()
        || (group.MembersCount > 0 && (group.Classic is { } classic
            ? classic.SubscribedTopics()?.Contains(topic.Name) == true
            : group.Machine.IsSubscribedTo(topic.Name)));

    /// <summary>The starts are served before their commit, because the next coordinator would find the same ones.</summary>
    private void AddStarts(CoordinatedGroup group, GroupTopic topic, int from)
    {
        // With the time of the last commit, a start neither delays an expiry nor brings an abandoned group back into the metrics.
        long timeMs = EntriesOf(group, topic).Max(entry => (long?)entry.CommittedAtMs) ?? self.WallClockMs;
        var start = new CommittedEntry(0, -1, "", timeMs, topic.Id) { IsImported = true };
        IEnumerable<TopicPartition> added = Enumerable.Range(from, Math.Max(0, topic.PartitionCount - from))
            .Select(index => new TopicPartition(topic.Name, index))
            .Where(partition => group.Offsets.GetValueOrDefault(partition)?.Topic != topic.Id);
        TopicPartition[][] writes = [.. added.Chunk(OffsetsPerWrite)];
        foreach (TopicPartition[] partitions in writes)
        {
            // Until the last write, the stored count stays the old one, so that a new coordinator adds the rest.
            CommittedEntry entry = start with { PartitionCount = partitions == writes[^1] ? topic.PartitionCount : from };
            writer.Write(group, [.. partitions.Select(partition => (partition, (CommittedEntry?)entry))], removed: [], response: null);
            foreach (TopicPartition partition in partitions)
            {
                group.Offsets[partition] = entry;
            }
        }
    }
}
