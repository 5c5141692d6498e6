using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Implements <c>--wait</c> after a reassignment: polls the moves until the controller reports that they have ended. It survives
/// elections and node failures, and only <c>--timeout</c> limits it. Single use.
/// </summary>
internal sealed class MoveWait(CommandContext context, LogBrokerClient client)
{
    private static readonly TimeSpan IntervalFirst = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan IntervalMax = TimeSpan.FromSeconds(1);

    /// <summary>Interval of progress messages when there is no progress line, such as in a log.</summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(10);

    /// <summary>How long a wrong result must persist before it is reported, because a node may briefly lag the controller.</summary>
    private static readonly TimeSpan MismatchGrace = TimeSpan.FromSeconds(2);

    private volatile string _state = "no response yet";

    /// <summary>Creates the <c>--wait</c> option; <paramref name="until"/> completes its help text, "Return when …".</summary>
    public static Option<bool> Option(string until) =>
        Options.Switch("--wait", null, $"Return when {until}. Only --timeout limits the wait.");

    /// <summary>Waits until no partition in scope is moving, and each reassigned partition is on its target nodes.</summary>
    /// <exception cref="CliException">The wait timed out, or some partitions ended up on other nodes.</exception>
    public Task ForMovesAsync(IReadOnlyCollection<WantedNodes> wanted, Func<PartitionMove, bool> scope, CancellationToken ct) =>
        RunAsync(scope, report => !report.Moves.Any(move => !move.HasEnded && scope(move)), () => MisplacedAsync(wanted, ct), ct);

    /// <summary>Waits until a node is removed.</summary>
    /// <exception cref="CliException">The wait timed out, or the removal was cancelled.</exception>
    public Task ForRemovalAsync(int node, CancellationToken ct) => RunAsync(
        move => move.FromNodeIds.Contains(node) || move.ToNodeIds.Contains(node),
        report => !report.RemovingNodeIds.Contains(node),
        async () => (await client.Cluster.ListNodesAsync(server: null, ct)).Nodes.Any(n => n.NodeId == node)
            ? $"node {node} stays: its removal was cancelled"
            : null,
        ct);

    /// <param name="scope">The moves whose progress is shown.</param>
    /// <param name="isDone">True when a report of the controller leaves nothing to wait for.</param>
    /// <param name="findMismatch">Called once done. Describes how the result differs from the request, or returns null.</param>
    /// <param name="ct">Cancels the wait.</param>
    private async Task RunAsync(
        Func<PartitionMove, bool> scope, Func<MovesReport, bool> isDone, Func<Task<string?>> findMismatch, CancellationToken ct)
    {
        TimeProvider time = context.Host.Time;
        long begin = time.GetTimestamp();
        long reportedAt = begin;
        long? mismatchSince = null;
        using ProgressLine? progress = ProgressLine.Start(context, () => (null, _state));
        try
        {
            for (TimeSpan interval = IntervalFirst; ; interval = interval * 1.25 < IntervalMax ? interval * 1.25 : IntervalMax)
            {
                (bool hasEnded, string? mismatch) = await PollAsync(scope, isDone, findMismatch, ct);
                if (hasEnded && mismatch is null)
                {
                    return;
                }

                mismatchSince = hasEnded ? mismatchSince ?? time.GetTimestamp() : null;
                if (mismatchSince is { } since && time.GetElapsedTime(since) >= MismatchGrace)
                {
                    throw new CliException(ExitCode.Conflict, mismatch!, "see: logbroker cluster moves");
                }

                if (time.GetElapsedTime(begin) + interval >= context.Timeout)
                {
                    string after = $"not done after {HumanSize.Duration(context.Timeout.Value)}: {_state}";
                    throw new CliException(ExitCode.Timeout, after, "the moves continue; " + MoveText.WatchHint);
                }

                if (progress is null && time.GetElapsedTime(reportedAt) >= ReportInterval)
                {
                    reportedAt = time.GetTimestamp();
                    context.Info(_state);
                }

                await Task.Delay(interval, time, ct);
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            context.Info("the moves continue; " + MoveText.WatchHint);
            throw;
        }
    }

    private async Task<(bool HasEnded, string? Wrong)> PollAsync(
        Func<PartitionMove, bool> scope, Func<MovesReport, bool> isDone, Func<Task<string?>> findMismatch, CancellationToken ct)
    {
        try
        {
            MovesReport report = await client.Cluster.ListMovesAsync(ct);
            _state = MoveText.Summary(report with { Moves = [.. report.Moves.Where(scope)] });
            return report.IsFromController && isDone(report) ? (true, await findMismatch()) : (false, null);
        }
        catch (LogBrokerException e) when (e is ServerUnreachableException || e.IsRetriable)
        {
            _state = ErrorText.Of(e, context);
            return (false, null);
        }
    }

    /// <summary>Describes the partitions that are not on their target nodes, or returns null. Ignores deleted partitions.</summary>
    private async Task<string?> MisplacedAsync(IReadOnlyCollection<WantedNodes> wanted, CancellationToken ct)
    {
        // Listing all topics at once needs a permission on all of them, which a user who names only a few may lack.
        const int TopicsListedSeparatelyMax = 20;
        string?[] topics = [.. wanted.Select(w => w.Topic).Distinct()];
        var replicas = new Dictionary<(string, int), IReadOnlyList<int>>();
        foreach (string? topic in topics.Length <= TopicsListedSeparatelyMax ? topics : [null])
        {
            try
            {
                foreach (ClusterPartition partition in await client.Cluster.ListPartitionsAsync(topic, server: null, ct))
                {
                    replicas[(partition.Topic, partition.Partition)] = partition.ReplicaNodeIds;
                }
            }
            catch (LogBrokerException e) when (e.Reason == ErrorCode.NotAuthorized)
            {
                context.Info($"the moves have ended, but their result cannot be checked: {e.Message}");
            }
        }

        string[] misplaced =
        [
            .. wanted
                .Where(w => replicas.TryGetValue((w.Topic, w.Partition), out var nodes) && !nodes.Order().SequenceEqual(w.NodeIds.Order()))
                .Select(w => $"{w.Topic}/{w.Partition}"),
        ];
        return misplaced.Length == 0 ? null : $"another request cancelled or changed the move of {ClusterHealth.Names(misplaced)}";
    }
}
