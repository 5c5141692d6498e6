using System.CommandLine;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cli;

/// <summary><c>storage recover</c>: recovers partitions whose majority is permanently lost.</summary>
internal sealed class StorageRecoverCommand
{
    private readonly Argument<string> _directory = StoredPartition.Argument("The data directory of a surviving node.");
    private readonly Option<string?> _lost = Options.Text("--lost", null, "NODES", "The permanently lost nodes, such as 2,3.");
    private readonly Option<string?> _survivors = Options.Text(
        "--survivors", null, "NODES", "All surviving nodes, if the directory's list of members is out of date.");
    private readonly Option<bool> _apply = Options.Switch("--apply", null, "Recover at the next start. Without it nothing changes.");

    /// <summary>The command.</summary>
    public static CliCommand Create()
    {
        var it = new StorageRecoverCommand();
        return new CliCommand("recover", "Serve the last copy of partitions whose majority is permanently lost.")
        {
            Arguments = { it._directory },
            Options = { it._lost, it._survivors, it._apply },
            Examples =
            [
                ("storage recover data --lost 2,3", "where each partition ends, and what may be lost"),
                ("storage recover data --lost 2,3 --apply", "on each survivor, while it is stopped"),
            ],
            Details =
                "Acknowledged records that only the lost nodes had are lost, and new records get their offsets. Stop all survivors, run\n"
                + "this on each, and start them. Each partition continues from its most advanced surviving replica.",
            Run = (context, ct) => Task.FromResult(it.Run(context, ct)),
        };
    }

    private static NodeId[]? NodesOf(ParseResult given, Option<string?> option) =>
        given.GetValue(option) is { } list ? [.. NodeIdArguments.ParseList(list, option.Name).Select(id => new NodeId(id))] : null;

    private static OutputRecord ToRecord(PartitionPreview partition, bool isOnlySurvivor)
    {
        string from = isOnlySurvivor ? $"from offset {partition.End?.Offset ?? Offset.Zero} on" : "that no survivor has";
        (string outlook, string description) = partition.Outlook switch
        {
            RecoveryOutlook.Complete => ("complete", "keeps its majority; nothing is lost"),
            RecoveryOutlook.TailAtRisk => ("tail-at-risk", $"loses any records {from}"),
            RecoveryOutlook.Empty => ("empty", "has no surviving replica; ALL its records are lost"),
            _ => ("unknown", "is not in the metadata here; its files are kept"),
        };
        return new OutputRecord
        {
            { "topic", partition.Name.Topic },
            { "partition", partition.Name.Partition },
            { "voters", string.Join(',', partition.Voters) },
            { "epoch", partition.End?.Epoch.Value, partition.End is null ? "-" : null },
            { "end", partition.End?.Offset.Value, partition.End is null ? "-" : null },
            { "lastTimestampMs", partition.LastTimestampMs, TimestampText.Of(partition.LastTimestampMs) },
            { "outlook", outlook, description },
        };
    }

    private static void Show(CommandContext context, RecoveryPreview plan)
    {
        context.Output.List("partitions", plan.Partitions.Select(partition => ToRecord(partition, plan.Survivors.Count == 1)));
        context.Host.Stdout.Flush();
        int Count(RecoveryOutlook outlook) => plan.Partitions.Count(partition => partition.Outlook == outlook);
        context.Info(
            $"partitions that lose nothing: {Count(RecoveryOutlook.Complete)}; that may lose their newest records: "
            + $"{Count(RecoveryOutlook.TailAtRisk)}; that lose all: {Count(RecoveryOutlook.Empty)}");
        if (plan.Partitions[0].Outlook != RecoveryOutlook.Complete)
        {
            context.Info(
                "warning: the metadata may be older than it was. Deleted users, ACLs and topics may return, and so may old passwords and "
                + "retention settings. Check them after the start");
        }
    }

    private ExitCode Run(CommandContext context, CancellationToken ct)
    {
        ParseResult given = context.Arguments;
        NodeId[] lost = NodesOf(given, _lost)
            ?? throw CliException.Usage("--lost is missing", "name the nodes whose data is permanently lost, for example --lost 2,3");
        var recovery = new OfflineRecovery(HostSystem.Disk, Path.TrimEndingDirectorySeparator(given.GetRequiredValue(_directory)));
        Result<RecoveryPreview> preview = recovery.Preview(lost, NodesOf(given, _survivors), ct);
        bool applies = given.GetValue(_apply);
        if ((preview.Error ?? (applies ? recovery.Request(preview.Value, Guid.NewGuid()) : null)) is { } refusal)
        {
            throw CliException.Usage(refusal.Message);
        }

        RecoveryPreview plan = preview.Value;
        Show(context, plan);
        string others = string.Join(',', plan.Survivors.Where(node => node != plan.Node));
        context.Info(!applies ? "nothing was changed; add --apply to recover"
            : $"node {plan.Node} recovers at its next start."
                + (others.Length > 0 ? $" It waits for the other survivors ({others}): run the same command there." : "")
                + $" Then start the lost nodes ({string.Join(',', lost)}) with EMPTY data directories, never with their old ones");
        return ExitCode.Ok;
    }
}
