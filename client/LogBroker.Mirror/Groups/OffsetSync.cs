using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Groups;

/// <summary>The result of copying one group's offsets.</summary>
/// <param name="Group">The group in the source.</param>
/// <param name="Ahead">Names an offset after the target's end, or is null.</param>
/// <param name="Note">Why nothing was copied, or null.</param>
internal sealed record SyncedGroup(SourceGroup Group, MirrorNote? Ahead, MirrorNote? Note);

/// <summary>
/// Copies committed offsets. An offset after the target's end is stored as that end until its records arrive: if the source is lost, the
/// group then resumes there, instead of at an older offset or by its reset policy.
/// </summary>
internal sealed class OffsetSync(MirrorClusters clusters)
{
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
            MirrorNote? ahead = null;
            List<MirroredOffset> offsets = [];
            foreach (MirroredOffset offset in read.Offsets)
            {
                if (endOf(offset.Partition) is { } end)
                {
                    offsets.Add(offset with { Offset = Math.Min(offset.Offset, end) });
                    ahead ??= offset.Offset <= end ? null
                        : Note(read.Group.Id, $"it is at offset {offset.Offset} of {offset.Partition}, but the copy ends at {end}");
                }
            }

            MirrorNote? note = read.Note ?? await CommitAsync(read.Group.Id, offsets, token) ?? await CopyFilterAsync(read.Group, token);
            results.Add(new SyncedGroup(read.Group, note is null ? ahead : null, note));
        }, ct);
        return [.. results.OrderBy(g => g.Group.Id, StringComparer.Ordinal)];
    }

    /// <summary>Stores the offsets that have changed or are due for renewal. False if the group has moved to the target.</summary>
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

    private async Task<MirrorNote?> CommitAsync(string group, List<MirroredOffset> offsets, CancellationToken ct)
    {
        try
        {
            return await StoreAsync(group, offsets, await clusters.Target.Groups.GetCommittedAsync(group, ct), ct)
                ? null
                : Note(group, "it has members or commits of its own in the target, so its offsets are no longer copied");
        }
        catch (Exception e) when (e.IsRefusedInput())
        {
            return Note(group, "the target refuses its offsets: " + e.Message, isError: true);
        }
    }
}
