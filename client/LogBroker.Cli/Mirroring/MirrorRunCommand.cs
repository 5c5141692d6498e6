using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using LogBroker.Mirror;
using LogBroker.Mirror.Copying;
using LogBroker.Mirror.Running;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>mirror run</c>: its options and its result; <see cref="MirrorRun"/> does the work.</summary>
internal sealed class MirrorRunCommand
{
    private const int RateMin = 1024;

    private readonly MirrorArguments _shared = new();
    private readonly Option<bool> _untilCaughtUp = Options.Switch("--until-caught-up", null, "Exit when the existing records are copied.");
    private readonly Option<string?> _rate = Options.Text("--rate-limit", null, "BYTES", "Copy at most this much per second: 50MiB.");
    private readonly Option<string?> _metrics = Options.Text("--metrics", null, "[IP:]PORT", "Serve /metrics. Default IP: 127.0.0.1.");
    private readonly Option<bool> _allowGaps =
        Options.Switch("--allow-gaps", null, "Continue when the source has deleted records that were not yet copied.");

    /// <summary>The command.</summary>
    public static CliCommand Create()
    {
        var it = new MirrorRunCommand();
        MirrorArguments shared = it._shared;
        return new CliCommand("run", "Copy records, schemas, settings, and the progress of groups and queues, until stopped.")
        {
            Arguments = { shared.Source },
            Options =
            {
                shared.Config, shared.Topics, shared.ExcludedTopics, shared.Groups, shared.Access, shared.Replicas, it._untilCaughtUp,
                it._rate, it._metrics, it._allowGaps, shared.Convert, shared.Registry, shared.RegistryAuthority, shared.NoSchemas,
            },
            Examples =
            [
                ("mirror run kafka1:9092", "everything, until Ctrl-C"),
                ("mirror run kafka1:9092 --topics 'orders.*' --rate-limit 50MiB", "some topics, sparing the source"),
                ("mirror run primary:9092 -s standby:7070 --metrics 9404", "keep a standby"),
            ],
            Details = "Every record keeps its offset. The same command resumes the copy, also after a crash or on another machine.",
            Run = MirrorArguments.WithExitCodes(it.RunAsync),
        };
    }

    private static long ParseRate(string text) =>
        HumanUnits.TryParseBytes(text.EndsWith("/s", StringComparison.Ordinal) ? text[..^2] : text, out long bytes) && bytes >= RateMin
            ? bytes
            : throw CliException.Usage($"--rate-limit: {ShownValue.Of(text)} is not a size of at least 1KiB, such as 50MiB");

    private static MetricsEndpoint ServeMetrics(CommandContext context, string text, MirrorRun run)
    {
        int colon = text.LastIndexOf(':');
        string named = text[..Math.Max(0, colon)];
        string host = named is "" or "localhost" ? "127.0.0.1" : named;
        if (!IPAddress.TryParse(host, out IPAddress? ip) || !ushort.TryParse(text[(colon + 1)..], out ushort port))
        {
            throw CliException.Usage($"--metrics: {ShownValue.Of(text)} is neither a port nor IP:PORT, such as 9404 or 10.0.0.5:9404");
        }

        try
        {
            var endpoint = new MetricsEndpoint(new IPEndPoint(ip, port), () => run.Status);
            context.Info("metrics: " + endpoint.Url);
            return endpoint;
        }
        catch (SocketException e)
        {
            throw new CliException(ExitCode.Conflict, $"--metrics: cannot listen on {host}:{port}: {e.Message}", "choose another port");
        }
    }

    private static void Report(CommandContext context, RunStatus status, bool isInterrupted) => context.ReportResult(
        new OutputRecord
        {
            { "records", status.Records },
            { "bytes", status.Bytes },
            { "lag", status.Lag },
            { "partitions", status.Partitions.Count },
            { "partitionsStopped", status.Count(CopyPhase.Stopped) },
        },
        $"copied {HumanSize.Counted(status.Records, "record")} ({HumanSize.Bytes(status.Bytes)}) and the offsets of "
        + $"{HumanSize.Counted(status.Groups.Count(g => g.Note is null), "group")}; lag {HumanSize.Count(status.Lag)}"
        + (isInterrupted ? "; the same command resumes the copy" : ""));

    private static ExitCode CheckComplete(RunStatus status)
    {
        string[] problems =
        [
            .. status.Partitions.Where(p => p.Phase == CopyPhase.Stopped || p.IsDenied).Select(p => p.Problem!).Distinct(),
            .. status.Errors.Select(e => $"{e.Subject}: {e.Text}"),
        ];
        string more = problems.Length > 1 ? $" (and {HumanSize.Counted(problems.Length - 1, "other problem")})" : "";
        return problems.Length == 0
            ? ExitCode.Ok
            : throw new CliException(ExitCode.Partial, $"the copy is incomplete: {OutputText.EscapeControlChars(problems[0])}{more}");
    }

    private Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        ParseResult given = context.Arguments;
        bool untilCaughtUp = given.GetValue(_untilCaughtUp);
        if (!untilCaughtUp)
        {
            Options.RejectIfGiven(given, [_shared.Convert], "needs --until-caught-up, so that a restarted mirror cannot undo a promotion");
        }

        MirrorOptions options = _shared.Read(context) with
        {
            AllowsGaps = given.GetValue(_allowGaps),
            BytesPerSecondMax = given.GetValue(_rate) is { } rate ? ParseRate(rate) : null,
        };
        return _shared.ConnectAsync(context, options, async clusters =>
        {
            await using var run = new MirrorRun(clusters);
            await using MetricsEndpoint? metrics = given.GetValue(_metrics) is { } address ? ServeMetrics(context, address, run) : null;
            try
            {
                using var progress = new MirrorProgress(context, () => run.Status);
                await run.RunAsync(untilCaughtUp, ct);
            }
            catch (OperationCanceledException) when (ct.IsCancellationRequested)
            {
                Report(context, run.Status, isInterrupted: true);
                return untilCaughtUp ? ExitCode.Interrupted : ExitCode.Ok;
            }

            Report(context, run.Status, isInterrupted: false);
            if (run.IsPromoted)
            {
                context.Info("the mirror ends, because its topics were promoted; to copy others, leave these out with --exclude-topics");
                return ExitCode.Ok;
            }

            return CheckComplete(run.Status);
        }, ct);
    }
}
