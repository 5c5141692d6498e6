using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>
/// The client's part of a restore. It waits until the leaders have reached the partitions' next offsets, because a coordinator refuses a
/// commit beyond the end, and then stores the groups' offsets.
/// </summary>
internal sealed class RestoreCompletion(BrokerCalls calls, MetadataCache metadata, ArchiveAdmin archive, RestoreClusterResponse report)
{
    private const int GroupsAtATimeMax = 16;

    /// <summary>With up to 4 KiB of metadata each, this many fit into a request and a batch.</summary>
    private const int OffsetsPerCommitMax = 200;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<string, string> _filters =
        report.Groups.DistinctBy(static g => g.Group).ToDictionary(static g => g.Group, static g => g.Filter);

    public async Task<GroupRestore[]> RunAsync(RestoreOptions options, CancellationToken cancellation)
    {
        IGrouping<string, RestoredGroup.Types.Offset>[] groups =
            [.. from part in report.Groups from offset in part.Offsets group offset by part.Group];
        GroupRestore[] results = [.. groups.Select(static g => new GroupRestore(g.Key, g.Count(), 0, ""))];
        if (options.ValidateOnly)
        {
            return results;
        }

        await WaitForLeadersAsync(options.OnProgress, cancellation).ConfigureAwait(false);
        var parallelism = new ParallelOptions { MaxDegreeOfParallelism = GroupsAtATimeMax, CancellationToken = cancellation };
        await Parallel.ForAsync(
            0,
            groups.Length,
            parallelism,
            async (i, ct) => results[i] = await StoreAsync(results[i], groups[i], ct).ConfigureAwait(false)).ConfigureAwait(false);
        return results;
    }

    private static CommittedOffset ToCommit(RestoredGroup.Types.Offset o) =>
        new() { Topic = o.Topic, Partition = o.Partition, Offset = o.Offset_, LeaderEpoch = -1, Metadata = o.Metadata };

    private async Task WaitForLeadersAsync(Action<RestoreProgress>? onProgress, CancellationToken cancellation)
    {
        Dictionary<TopicPartition, long> pending = report.Topics
            .SelectMany(static t => t.Partitions.Select(p => (Id: new TopicPartition(t.Name, p.Partition_), p.NextOffset)))
            .Where(static p => p.NextOffset > 0)
            .ToDictionary();
        for (int total = pending.Count; pending.Count > 0;)
        {
            string problem;
            try
            {
                problem = await RemoveReadyAsync(pending, cancellation).ConfigureAwait(false);
            }
            catch (LogBrokerException e) when (e.IsRetriable)
            {
                problem = e.Message;
            }

            onProgress?.Invoke(new RestoreProgress(total - pending.Count, total, problem));
            TimeSpan pause = pending.Count > 0 ? PollInterval : TimeSpan.Zero;
            await Task.Delay(pause, calls.Options.TimeProvider, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Removes the partitions that are ready. Returns why one of the others is not, or "".</summary>
    private async Task<string> RemoveReadyAsync(Dictionary<TopicPartition, long> pending, CancellationToken cancellation)
    {
        ArchiveStatus status = await archive.GetStatusAsync(cancellation).ConfigureAwait(false);
        var loading = status.Partitions.Where(static p => p.Kind == ArchiveKind.Restoring)
            .Select(static p => new TopicPartition(p.Topic, p.Partition)).ToHashSet();
        IReadOnlyList<ListedOffset?> ends = await new OffsetFinder(calls, metadata)
            .ListKnownAsync([.. pending.Keys.Except(loading).Select(static p => (p, Position.End))], cancellation).ConfigureAwait(false);
        foreach (ListedOffset end in ends.OfType<ListedOffset>())
        {
            var partition = new TopicPartition(end.Topic, end.Partition);
            if (end.Offset >= pending[partition])
            {
                pending.Remove(partition);
            }
        }

        return status.Partitions.Where(p => p.Problem.Length > 0 && pending.ContainsKey(new TopicPartition(p.Topic, p.Partition)))
            .Select(static p => $"{p.Topic}/{p.Partition}: {p.Problem}")
            .Concat(status.Nodes.Where(static n => n.Problem.Length > 0).Select(static n => $"node {n.NodeId}: {n.Problem}"))
            .FirstOrDefault("");
    }

    private async Task<GroupRestore> StoreAsync(
        GroupRestore group, IEnumerable<RestoredGroup.Types.Offset> offsets, CancellationToken cancellation)
    {
        var coordinator = new CoordinatorCalls(calls, group.Group);
        try
        {
            HashSet<(string, int)> present = await CommittedAsync(coordinator, group.Group, cancellation).ConfigureAwait(false);
            if (present.Count == 0 && _filters[group.Group] is { Length: > 0 } filter)
            {
                // Before the offsets, which show a repeated restore that this was done.
                var set = new SetGroupFilterRequest { Group = group.Group, Filter = filter };
                await coordinator.CallAsync(GroupMethods.SetGroupFilter, () => set, calls.Options.RequestTimeout, cancellation)
                    .ConfigureAwait(false);
            }

            IEnumerable<CommittedOffset> missing = offsets.Where(o => !present.Contains((o.Topic, o.Partition))).Select(ToCommit);
            foreach (CommittedOffset[] some in missing.Chunk(OffsetsPerCommitMax))
            {
                var request = new CommitOffsetsRequest { Group = group.Group, Offsets = { some } };
                CommitOffsetsResponse response = await coordinator.CallAsync(
                    GroupMethods.CommitOffsets, () => request, calls.Options.RequestTimeout, cancellation).ConfigureAwait(false);
                string[] refusals = [.. response.Offsets.Where(static o => o.Error is { Code: not 0 }).Select(static o => o.Error.Message)];
                int stored = some.Length - refusals.Length;
                group = group with { Stored = group.Stored + stored, Problem = refusals.FirstOrDefault(group.Problem) };
            }

            return group;
        }
        catch (LogBrokerException e) when (!CoordinatorCalls.MayRetry(e) && e.Reason != ErrorCode.Unauthenticated)
        {
            return group with { Problem = e.Message };
        }
    }

    private async Task<HashSet<(string, int)>> CommittedAsync(CoordinatorCalls coordinator, string group, CancellationToken cancellation)
    {
        try
        {
            FetchCommittedResponse committed = await coordinator.ReadAsync(
                GroupMethods.FetchCommitted, () => new FetchCommittedRequest { Group = group }, calls.Options.RequestTimeout, cancellation)
                .ConfigureAwait(false);
            return [.. committed.Offsets.Select(static o => (o.Topic, o.Partition))];
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownGroup)
        {
            return [];
        }
    }
}
