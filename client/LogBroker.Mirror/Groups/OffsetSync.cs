using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Groups;

/// <summary>The result of copying one group's offsets.</summary>
/// <param name="Group">The group in the source.</param>
/// <param name="Ahead">Names an offset after the target's end, or is null.</param>
/// <param name="Note">Why some or all offsets were not copied, or null.</param>
internal sealed record SyncedGroup(SourceGroup Group, MirrorNote? Ahead, MirrorNote? Note)
{
    /// <summary>Describes each offset that was left alone, although the source's is ahead of it or the target has none.</summary>
    public IReadOnlyList<string> Behind { get; init; } = [];
}

/// <summary>
/// Copies committed offsets. An offset after the target's end is stored as that end until its records arrive: if the source is lost, the
/// group then resumes there, instead of at an older offset or by its reset policy.
/// </summary>
internal sealed class OffsetSync(MirrorClusters clusters)
{
    private const int TopicsShownMax = 5;

    /// <summary>An unchanged offset is stored again at this age, so that it does not expire in the target.</summary>
    private static readonly TimeSpan RenewalAge = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<string, string> _copiedFilters = [];

    public static MirrorNote Note(string group, string text, bool isError = false) => new("group " + ShownValue.Of(group), text, isError);

    /// <summary>Reads the selected groups, with their offsets in some partitions.</summary>
    public async Task<(SourceGroup Group, MirroredOffset[] Offsets, MirrorNote? Note)[]> ReadAsync(
        Func<TopicPartition, bool> includes, CancellationToken ct)
    {
        var groups = (await clusters.Source.ListGroupsAsync(ct))
            .Where(g => clusters.Options.IncludesGroup(g.Id) && g.ProtocolType != "share" && ProgressGroup.QueueOf(g.Id) is null)
            .DistinctBy(g => g.Id).ToDictionary(g => g.Id);
        List<(SourceGroup, MirroredOffset[], MirrorNote?)> read = [];
        foreach (SourceGroupOffsets group in await clusters.Source.GetCommittedOffsetsAsync(groups.Keys, ct))
        {
            MirroredOffset[] offsets =
            [
                .. group.Offsets.Select(o => new MirroredOffset(new(o.Partition.Topic, o.Partition.Index), o.Offset, o.Metadata))
                    .Where(o => o.Offset >= 0 && includes(o.Partition)),
            ];
            if (group.Error is not (KafkaError.None or KafkaError.GroupIdNotFound))
            {
                read.Add((groups[group.Group], [], Note(group.Group, $"the source does not return its offsets ({group.Error})", true)));
            }
            else if (offsets.Length > 0)
            {
                read.Add((groups[group.Group], offsets, null));
            }
        }

        return [.. read];
    }

    /// <summary>Copies the offsets in the partitions for which <paramref name="endOf"/> returns the target's end.</summary>
    public async Task<SyncedGroup[]> RunAsync(Func<TopicPartition, long?> endOf, CancellationToken ct)
    {
        var results = new ConcurrentBag<SyncedGroup>();
        await MirrorClusters.ForEachAsync(await ReadAsync(p => endOf(p) is not null, ct), async (read, token) =>
        {
            results.Add(read.Note is null
                ? await CopyAsync(read.Group, read.Offsets, endOf, token)
                : new SyncedGroup(read.Group, Ahead: null, read.Note));
        }, ct);
        return [.. results.OrderBy(g => g.Group.Id, StringComparer.Ordinal)];
    }

    /// <summary>Stores the offsets that have changed or are due for renewal. False if the group has moved for one of the topics.</summary>
    public async Task<bool> StoreAsync(
        string group, IEnumerable<MirroredOffset> offsets, IReadOnlyList<GroupOffset> stored, CancellationToken ct)
    {
        IEnumerable<MirroredOffset> recent = stored.Where(o => clusters.Time.GetUtcNow() - o.CommittedAt < RenewalAge)
            .Select(o => new MirroredOffset(new(o.Topic, o.Partition), o.Offset, o.Metadata));
        MirroredOffset[] changed = [.. offsets.Except(recent)];
        return changed.Length == 0 || await clusters.Target.Mirrors.CommitOffsetsAsync(group, changed, ct) == MirrorCommitResult.Stored;
    }

    /// <summary>The offsets pass records that the filter has left out, so a member without it must not get them.</summary>
    private async Task<MirrorNote?> CopyFilterAsync(SourceGroup group, CancellationToken ct)
    {
        if (group.Filter is not { } filter || _copiedFilters.GetValueOrDefault(group.Id) == filter)
        {
            return null;
        }

        try
        {
            if (((await clusters.Target.Groups.DescribeAsync(group.Id, ct)).Filter ?? "") != filter)
            {
                await clusters.Target.Groups.SetFilterAsync(group.Id, filter, ct);
            }

            _copiedFilters[group.Id] = filter;
            return null;
        }
        catch (LogBrokerException e) when (e.IsRefusal() || e.Reason == ErrorCode.GroupNotEmpty)
        {
            return Note(group.Id, "its filter is not copied: " + e.Message, isError: e.Reason != ErrorCode.GroupNotEmpty);
        }
    }

    private async Task<SyncedGroup> CopyAsync(
        SourceGroup group, MirroredOffset[] read, Func<TopicPartition, long?> endOf, CancellationToken ct)
    {
        List<MirroredOffset> offsets = [];
        List<(MirroredOffset Offset, long End)> capped = [];
        foreach (MirroredOffset offset in read)
        {
            if (endOf(offset.Partition) is not { } end)
            {
                continue;
            }

            offsets.Add(offset with { Offset = Math.Min(offset.Offset, end) });
            if (offset.Offset > end)
            {
                capped.Add((offset, end));
            }
        }

        IReadOnlyList<GroupOffset> stored;
        SortedSet<string> moved;
        try
        {
            stored = await clusters.Target.Groups.GetCommittedAsync(group.Id, ct);
            moved = await StoreByTopicAsync(group.Id, offsets, stored, ct);
        }
        catch (Exception e) when (e.IsRefusedInput())
        {
            return new SyncedGroup(group, Ahead: null, Note(group.Id, "the target refuses its offsets: " + e.Message, isError: true));
        }

        MirrorNote? ahead = capped.Where(c => !moved.Contains(c.Offset.Partition.Topic))
            .Select(c => Note(group.Id, $"it is at offset {c.Offset.Offset} of {c.Offset.Partition}, but the copy ends at {c.End}"))
            .FirstOrDefault();
        if (moved.Count == 0)
        {
            return new SyncedGroup(group, ahead, await CopyFilterAsync(group, ct));
        }

        string shown = string.Join(", ", moved.Take(TopicsShownMax)) + (moved.Count > TopicsShownMax ? " and others" : "");
        MirrorNote note = Note(group.Id, $"it reads or has committed {shown} in the target, so its offsets there are no longer copied");
        string[] behind = [.. FindBehind(offsets.Where(o => moved.Contains(o.Partition.Topic)), stored)];
        return new SyncedGroup(group, ahead, note) { Behind = behind };
    }

    /// <summary>Returns the topics for which the group has moved to the target, which refuses a request that has one of them.</summary>
    private async Task<SortedSet<string>> StoreByTopicAsync(
        string group, List<MirroredOffset> offsets, IReadOnlyList<GroupOffset> stored, CancellationToken ct)
    {
        var moved = new SortedSet<string>(StringComparer.Ordinal);
        if (await StoreAsync(group, offsets, stored, ct))
        {
            return moved;
        }

        ILookup<string, GroupOffset> storedByTopic = stored.ToLookup(o => o.Topic);
        foreach (IGrouping<string, MirroredOffset> topic in offsets.GroupBy(o => o.Partition.Topic))
        {
            if (!await StoreAsync(group, topic, [.. storedByTopic[topic.Key]], ct))
            {
                moved.Add(topic.Key);
            }
        }

        return moved;
    }

    private static IEnumerable<string> FindBehind(IEnumerable<MirroredOffset> offsets, IReadOnlyList<GroupOffset> stored)
    {
        Dictionary<TopicPartition, long> targets = stored.ToDictionary(o => new TopicPartition(o.Topic, o.Partition), o => o.Offset);
        foreach (MirroredOffset offset in offsets)
        {
            long target = targets.GetValueOrDefault(offset.Partition, -1);
            if (target < offset.Offset)
            {
                string inTarget = target < 0 ? "has none" : $"at {target}";
                yield return $"it is at offset {offset.Offset} of {offset.Partition} in the source, but {inTarget} in the target";
            }
        }
    }
}
