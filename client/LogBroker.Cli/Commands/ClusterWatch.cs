using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Prints the cluster's state and returns the exit code. <paramref name="at"/> is the poll time, set only in watch mode.</summary>
internal delegate ExitCode ShowCluster(SurveyView view, ClusterHealth health, string? at);

/// <summary>Shows a cluster once, until it is healthy, or continuously: <c>--watch</c> and <c>--wait-healthy</c>.</summary>
internal sealed class ClusterWatch
{
    /// <summary>The default of <c>--timeout</c> when waiting for a cluster.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan WaitInterval = TimeSpan.FromMilliseconds(250);

    public Option<bool> Watch { get; } = Options.Switch("--watch", "-w", "Keep polling and print every change, until Ctrl-C.");

    public Option<bool> WaitHealthy { get; } =
        Options.Switch("--wait-healthy", null, "Wait until the cluster is healthy, at most --timeout (default 60s).");

    /// <summary>Queries and prints the cluster's state in the mode that the options select.</summary>
    public async Task<ExitCode> RunAsync(CommandContext context, ShowCluster show, CancellationToken ct)
    {
        bool isWaiting = context.Arguments.GetValue(WaitHealthy);
        if (context.Arguments.GetValue(Watch))
        {
            if (isWaiting)
            {
                throw CliException.Usage("--watch and --wait-healthy cannot be combined");
            }

            WatchLoop.RejectJsonFormat(context);
            return await WatchAsync(context, show, ct);
        }

        if (!isWaiting)
        {
            SurveyView view = await ClusterQuery.RunAsync(context, topic: null, ct);
            return show(view, ClusterHealth.Of(view), null);
        }

        (SurveyView healthy, ClusterHealth health) =
            await UntilAsync(context, "is not healthy", (_, h) => h.AllowsRollingRestart, (_, h) => h.Summary, ct);
        show(healthy, health, null);
        return ExitCode.Ok;
    }

    /// <summary>Polls until a condition holds, at most for <c>--timeout</c>. Keeps waiting while no node responds.</summary>
    /// <param name="context">The command's context.</param>
    /// <param name="what">Completes "the cluster still …" in the timeout message.</param>
    /// <param name="isDone">The condition.</param>
    /// <param name="describe">Returns the status to show while waiting.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <param name="check">Called repeatedly; throws when waiting is pointless.</param>
    /// <exception cref="CliException">With <see cref="ExitCode.Timeout"/>: the condition did not hold in time.</exception>
    public static async Task<(SurveyView View, ClusterHealth Health)> UntilAsync(
        CommandContext context,
        string what,
        Func<SurveyView, ClusterHealth, bool> isDone,
        Func<SurveyView, ClusterHealth, string> describe,
        CancellationToken ct,
        Action? check = null)
    {
        TimeProvider time = context.Host.Time;
        TimeSpan limit = context.Timeout ?? DefaultTimeout;
        long begin = time.GetTimestamp();
        string last = "no node has responded yet";
        using ProgressLine? progress = ProgressLine.Start(context, () => (null, "waiting: " + last));
        while (true)
        {
            try
            {
                SurveyView view = await QueryAsync(context, check, ct);
                var health = ClusterHealth.Of(view);
                if (isDone(view, health))
                {
                    return (view, health);
                }

                last = describe(view, health);
            }
            catch (LogBrokerException e) when (e is ServerUnreachableException || e.IsRetriable)
            {
                last = ErrorText.Of(e, context);
            }

            if (time.GetElapsedTime(begin) + WaitInterval >= limit)
            {
                throw new CliException(ExitCode.Timeout, $"after {HumanSize.Duration(limit)} the cluster still {what}: {last}");
            }

            await Task.Delay(WaitInterval, time, ct);
        }
    }

    /// <summary>Queries the cluster and keeps running the check meanwhile, because the query is slow if no node responds.</summary>
    private static async Task<SurveyView> QueryAsync(CommandContext context, Action? check, CancellationToken ct)
    {
        check?.Invoke();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task<SurveyView> query = ClusterQuery.RunAsync(context, topic: null, stop.Token);
        try
        {
            while (check is not null && await Task.WhenAny(query, Task.Delay(WaitInterval, context.Host.Time)) != query)
            {
                check();
            }

            return await query;
        }
        finally
        {
            await stop.CancelAsync();
        }
    }

    private static Task<ExitCode> WatchAsync(CommandContext context, ShowCluster show, CancellationToken ct)
    {
        SurveyView? last = null;
        return WatchLoop.RunAsync(context, PollAsync, ct);

        async Task<(string Shape, Func<string, Task> Show)> PollAsync(CancellationToken cancellation)
        {
            SurveyView view = last = await ClusterQuery.RunAsync(context, topic: null, cancellation, last);
            var health = ClusterHealth.Of(view);
            return (Fingerprint(view, health), at => Task.FromResult(show(view, health, at)));
        }
    }

    /// <summary>The state whose changes trigger new output. It excludes how long a node has been down, and replica lag.</summary>
    private static string Fingerprint(SurveyView view, ClusterHealth health) => string.Join(
        '\n',
        view.Nodes.Select(n => $"{n.NodeId} {n.Presence} {n.Description.IsDraining} {n.LeaderCount} {n.HasJoined}")
            .Concat(view.Partitions.Where(p => p.IsLeaderless || p.IsUnderReplicated || p.QuarantinedOn.Count > 0 || p.Claims.Count > 1)
                .Select(p => $"{p.Name} {p.State}"))
            .Append($"{view.ControllerNodeId} {health.Worst} {health.Findings.Count}"));
}
