using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>archive resolve</c>: sets aside the objects that the logs contradict, so that uploads continue.</summary>
internal static class ArchiveResolveCommand
{
    public static CliCommand Create()
    {
        Option<bool> dryRun = Options.Switch("--dry-run", null, "Show the partitions, but change nothing.");
        Option<bool> yes = Options.Switch("--yes", "-y", "Do not ask for confirmation.");
        return new CliCommand("resolve", "Set aside archived records that the logs contradict, and resume uploads.")
        {
            Options = { dryRun, yes },
            Examples =
            [
                ("archive resolve --dry-run", "the partitions of which the store has another history"),
                ("archive resolve --yes", "keeps both histories"),
            ],
            Details = "After a start from an old copy, or a recovery without the archive, the store has records that the logs lack. This\n"
                + "moves their objects to a new cluster id in the same store, and deletes no record. To read them, restore that id\n"
                + "into a spare node. Safe to repeat.",
            Run = (context, ct) => RunAsync(context, context.Arguments.GetValue(dryRun), context.Arguments.GetValue(yes), ct),
        };
    }

    private static async Task<ExitCode> RunAsync(CommandContext context, bool isDryRun, bool isYes, CancellationToken ct)
    {
        await using LogBrokerClient client = context.CreateClient();
        ArchiveStatus status = await client.Archive.GetStatusAsync(ct);
        ArchivedPartition[] found = [.. status.Partitions.Where(partition => partition.HasOtherHistory)];
        if (isDryRun || found.Length == 0)
        {
            context.Output.List("partitions", found.Select(RecordOf));
            context.Info(found.Length > 0
                ? $"dry run: would set aside another history of {HumanSize.Counted(found.Length, "partition")}"
                : "no partition reports another history");
            return ReportUnchecked(context, status);
        }

        await context.ConfirmAsync(isYes, $"set aside another history of {HumanSize.Counted(found.Length, "partition")}?", ct);
        SetAsideHistory kept;
        using (ProgressLine.Start(context, () => (null, "moving objects")))
        {
            kept = await client.Archive.SetAsideHistoryAsync(ct);
        }

        string url = $"{status.Nodes.First(node => node.Url.Length > 0).Url}/{kept.ClusterId}";
        context.Output.Single(new OutputRecord
        {
            { "url", url },
            { "partitions", kept.Partitions.Count },
            { "objects", kept.Objects },
            { "bytes", kept.Bytes, HumanSize.Bytes(kept.Bytes) },
        });
        context.Info(kept.CanBeRestored
            ? $"uploads resume. To read the other history, start a spare node with this archive, and run: logbroker cluster restore {url}"
            : "uploads resume. The objects are kept, but no restore reads them, because the cluster has Archive:Backups=false");
        return ReportUnchecked(context, status);
    }

    /// <summary>A partition that its leader has not listed may have another history too.</summary>
    private static ExitCode ReportUnchecked(CommandContext context, ArchiveStatus status)
    {
        IEnumerable<string> nodes = status.Nodes.Where(node => node.Problem.Length > 0).Select(node => $"node {node.NodeId}");
        IEnumerable<string> partitions = status.Partitions.Where(partition => partition is { IsListed: false, HasOtherHistory: false })
            .Select(partition => $"{partition.Topic}/{partition.Partition}");
        string[] names = [.. nodes, .. partitions];
        if (names.Length == 0)
        {
            return ExitCode.Ok;
        }

        context.Error(
            $"not compared with the store yet: {ClusterHealth.Names(names)}", "see logbroker archive status, and repeat the command");
        return ExitCode.Partial;
    }

    private static OutputRecord RecordOf(ArchivedPartition partition) => new()
    {
        { "topic", partition.Topic },
        { "partition", partition.Partition },
        { "problem", partition.Problem },
    };
}
