using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// What <c>--wait</c> does behind a change: it looks at the moves until the controller says that they have ended. It outlasts elections
/// and nodes that go away, and has no limit but <c>--timeout</c>. For one wait.
/// </summary>
internal sealed class MoveWait(CommandContext context, LogBrokerClient client)
{
    private static readonly TimeSpan IntervalFirst = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan IntervalMax = TimeSpan.FromSeconds(1);

    /// <summary>How often a log, which has no progress line, is told how far it is.</summary>
    private static readonly TimeSpan NoteInterval = TimeSpan.FromSeconds(10);

    /// <summary>How long an end must be the wrong one before that is believed: a node may be a moment behind the controller.</summary>
    private static readonly TimeSpan DoubtTime = TimeSpan.FromSeconds(2);

    private volatile string _state = "nobody answered yet";

    /// <summary>The option.</summary>
    public static Option<bool> Option(string until) =>
        Options.Switch("--wait", null, $"Return when {until}. Only --timeout limits the wait.");

    /// <summary>Waits until no partition of a scope moves, and each of the wanted ones is on its nodes.</summary>
    /// <exception cref="CliException">The time is over, or some have ended on other nodes.</exception>
    public Task ForMovesAsync(IReadOnlyCollection<WantedNodes> wanted, Func<PartitionMove, bool> scope, CancellationToken ct) =>
        RunAsync(scope, report => !report.Moves.Any(move => !move.HasEnded && scope(move)), () => AstrayAsync(wanted, ct), ct);

    /// <summary>Waits until a node is removed.</summary>
    /// <exception cref="CliException">The time is over, or the removal was called off.</exception>
    public Task ForRemovalAsync(int node, CancellationToken ct) => RunAsync(
        move => move.FromNodeIds.Contains(node) || move.ToNodeIds.Contains(node),
        report => !report.RemovingNodeIds.Contains(node),
        async () => (await client.Cluster.ListNodesAsync(server: null, ct)).Nodes.Any(n => n.NodeId == node)
            ? $"node {node} stays: its removal was called off"
            : null,
        ct);

    /// <param name="scope">The moves whose progress is shown.</param>
    /// <param name="isOver">True when a report of the controller leaves nothing to wait for.</param>
    /// <param name="fault">Says then what is not as it was asked for, or null.</param>
    /// <param name="ct">Ends it.</param>
    private async Task RunAsync(
        Func<PartitionMove, bool> scope, Func<MovesReport, bool> isOver, Func<Task<string?>> fault, CancellationToken ct)
    {
        TimeProvider time = context.Host.Time;
        long begin = time.GetTimestamp();
        long noted = begin;
        long? wrongSince = null;
        using ProgressLine? progress = ProgressLine.Start(context, () => (null, _state));
        try
        {
            for (TimeSpan interval = IntervalFirst; ; interval = interval * 1.25 < IntervalMax ? interval * 1.25 : IntervalMax)
            {
                (bool hasEnded, string? wrong) = await LookAsync(scope, isOver, fault, ct);
                if (hasEnded && wrong is null)
                {
                    return;
                }

                wrongSince = hasEnded ? wrongSince ?? time.GetTimestamp() : null;
                if (wrongSince is { } since && time.GetElapsedTime(since) >= DoubtTime)
                {
                    throw new CliException(ExitCode.Conflict, wrong!, "see: logbroker cluster moves");
                }

                if (time.GetElapsedTime(begin) + interval >= context.Timeout)
                {
                    string after = $"not done after {HumanSize.Duration(context.Timeout.Value)}: {_state}";
                    throw new CliException(ExitCode.Timeout, after, "the moves go on; " + MoveWords.WatchHint);
                }

                if (progress is null && time.GetElapsedTime(noted) >= NoteInterval)
                {
                    noted = time.GetTimestamp();
                    context.Note(_state);
                }

                await Task.Delay(interval, time, ct);
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            context.Note("the moves go on; " + MoveWords.WatchHint);
            throw;
        }
    }

    private async Task<(bool HasEnded, string? Wrong)> LookAsync(
        Func<PartitionMove, bool> scope, Func<MovesReport, bool> isOver, Func<Task<string?>> fault, CancellationToken ct)
    {
        try
        {
            MovesReport report = await client.Cluster.ListMovesAsync(ct);
            _state = MoveWords.Summary(report with { Moves = [.. report.Moves.Where(scope)] });
            return report.IsFromController && isOver(report) ? (true, await fault()) : (false, null);
        }
        catch (LogBrokerException e) when (e is ServerUnreachableException || e.IsRetriable)
        {
            _state = ErrorText.Of(e, context);
            return (false, null);
        }
    }

    /// <summary>The partitions that are not on their wanted nodes, in a sentence; null for none. Deleted ones do not count.</summary>
    private async Task<string?> AstrayAsync(IReadOnlyCollection<WantedNodes> wanted, CancellationToken ct)
    {
        // All at once need a right on all topics, which who names a few may lack.
        const int SinglyMax = 20;
        string?[] topics = [.. wanted.Select(w => w.Topic).Distinct()];
        var places = new Dictionary<(string, int), IReadOnlyList<int>>();
        foreach (string? topic in topics.Length <= SinglyMax ? topics : [null])
        {
            try
            {
                foreach (ClusterPartition partition in await client.Cluster.ListPartitionsAsync(topic, server: null, ct))
                {
                    places[(partition.Topic, partition.Partition)] = partition.ReplicaNodeIds;
                }
            }
            catch (LogBrokerException e) when (e.Reason == ErrorCode.NotAuthorized)
            {
                context.Note($"the moves have ended; where, cannot be checked: {e.Message}");
            }
        }

        string[] astray =
        [
            .. wanted
                .Where(w => places.TryGetValue((w.Topic, w.Partition), out var nodes) && !nodes.Order().SequenceEqual(w.NodeIds.Order()))
                .Select(w => $"{w.Topic}/{w.Partition}"),
        ];
        return astray.Length == 0 ? null : $"somebody cancelled or changed the move of {ClusterHealth.Names(astray)}";
    }
}
