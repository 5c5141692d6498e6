using System.CommandLine;
using System.Globalization;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>cluster restore</c>.</summary>
internal static class RestoreCommand
{
    private const string Repeat = "repeat the command to wait again and to store the groups' offsets; start no consumer before that";

    public static CliCommand Create()
    {
        var url = new Argument<string>("url") { HelpName = "URL", Description = "The nodes' Archive:Url, optionally with /CLUSTER-ID." };
        Option<bool> takeOver =
            Options.Switch("--take-over", null, "Let this cluster delete the source's objects. Only if the source is gone for good.");
        Option<long?> gap = Options.Number(
            "--gap", null, "N", "Offsets to skip in each partition; default: a billion, or a trillion in a topic without objects.", 0);
        Option<bool> dryRun = Options.Switch("--dry-run", null, "Show what would be restored, but change nothing.");
        return new CliCommand("restore", "Fill an empty cluster from the archive of another.")
        {
            Arguments = { url },
            Options = { takeOver, gap, dryRun },
            Examples =
            [
                ("cluster restore s3://logs/prod --dry-run", "what is there, and how old it is"),
                ("cluster restore s3://logs/prod", "only reads the source's objects: safe beside the running cluster"),
                ("cluster restore s3://logs/prod --take-over", "the source is lost: retention may now delete its objects"),
            ],
            Details = "Restores topics, archived records, compacted topics, schemas, users, ACLs, quotas and groups' offsets. Waits until\n"
                + "the compacted topics are loaded, without a limit unless --timeout is given. Safe to repeat.\n"
                + "Exits with 8 if a group's offsets could not be stored.",
            Run = (context, ct) => RunAsync(
                context,
                context.Arguments.GetRequiredValue(url),
                new RestoreOptions
                {
                    TakeOver = context.Arguments.GetValue(takeOver),
                    Gap = context.Arguments.GetValue(gap),
                    ValidateOnly = context.Arguments.GetValue(dryRun),
                },
                ct),
        };
    }

    private static async Task<ExitCode> RunAsync(CommandContext context, string url, RestoreOptions options, CancellationToken ct)
    {
        if (url.Length == 0)
        {
            throw CliException.Usage("URL is empty", "logbroker archive status shows the nodes' Archive:Url");
        }

        RestoreReport report = await RestoreAsync(context, url, options, ct);
        context.Output.Single(RecordOf(report, options.ValidateOnly));
        context.Info(
            $"{(options.ValidateOnly ? "dry run: would restore" : "restored")} {HumanSize.Counted(report.Topics.Count, "topic")} and "
            + $"{HumanSize.Counted(report.Groups.Count, "group")} of cluster {report.SourceClusterId}");
        if (options.Gap is null && report.Topics.Count > 0)
        {
            context.Info(
                "new records skip a billion offsets, or a trillion where the store had none of the records (--gap); Kafka's "
                + "tools count them as lag until readers have passed them");
        }

        int failed = report.Groups.Count(group => group.Problem.Length > 0);
        if (failed > 0)
        {
            context.Error(
                $"offsets of {HumanSize.Counted(failed, "group")} were not stored", "stop their members, and repeat the command");
            return ExitCode.Partial;
        }

        if (!options.ValidateOnly && !report.IsTakenOver)
        {
            context.Info("the source's objects are only read; if the source is gone for good, repeat the command with --take-over");
        }

        return ExitCode.Ok;
    }

    private static async Task<RestoreReport> RestoreAsync(CommandContext context, string url, RestoreOptions options, CancellationToken ct)
    {
        await using LogBrokerClient client = context.CreateClient();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(context.Timeout is { TotalDays: < 40 } timeout ? timeout : Timeout.InfiniteTimeSpan);
        RestoreProgress? last = null;
        void OnProgress(RestoreProgress progress)
        {
            if (progress.Problem.Length > 0 && progress.Problem != last?.Problem)
            {
                context.Info("waiting: " + OutputText.EscapeControlChars(progress.Problem));
            }

            last = progress;
        }

        try
        {
            using var line = ProgressLine.Start(context, () => last is { } now
                ? ((double)now.PartitionsReady / now.Partitions, $"{now.PartitionsReady} of {now.Partitions} partitions are ready")
                : (null, "reading the backups"));
            return await client.Archive.RestoreAsync(url, options with { OnProgress = OnProgress }, limit.Token);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.OffsetNotAvailable)
        {
            throw new CliException(ExitCode.Unavailable, e.Message, "repeat the command when the nodes can use the store");
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new CliException(ExitCode.Timeout, "the restore did not finish within --timeout", options.ValidateOnly ? null : Repeat);
        }
        catch (OperationCanceledException) when (!options.ValidateOnly)
        {
            context.Info("the restore is not complete: " + Repeat);
            throw;
        }
    }

    private static OutputRecord RecordOf(RestoreReport report, bool isDryRun) => new()
    {
        { "sourceClusterId", report.SourceClusterId },
        { "metadataChangedMs", report.MetadataChanged.ToUnixTimeMilliseconds(), TextOf(report.MetadataChanged) },
        { "subjects", report.Subjects },
        { "users", report.Users },
        { "acls", report.Acls },
        { "quotas", report.Quotas },
        { "takenOver", report.IsTakenOver },
        { "dryRun", isDryRun, null, false },
        { "partitions", report.Topics.SelectMany(topic => topic.Partitions.Select(partition => RecordOf(topic, partition))).ToArray() },
        { "groups", report.Groups.Select(RecordOf).ToArray() },
        { "notRestored", report.Losses.Select(loss => new OutputRecord { { "what", loss } }).ToArray() },
    };

    private static OutputRecord RecordOf(TopicRestore topic, PartitionRestore partition) => new()
    {
        { "topic", topic.Name },
        { "partition", partition.Partition },
        { "records", RuleOptions.KebabCaseName(topic.Records) },
        { "startOffset", partition.StartOffset },
        { "endOffset", partition.EndOffset },
        { "nextOffset", partition.NextOffset },
        { "lastRecordMs", partition.LastRecord?.ToUnixTimeMilliseconds(), partition.LastRecord is { } time ? TextOf(time) : "-" },
    };

    private static OutputRecord RecordOf(GroupRestore group) =>
        new() { { "group", group.Group }, { "offsets", group.Offsets }, { "stored", group.Stored }, { "problem", group.Problem } };

    private static string TextOf(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
