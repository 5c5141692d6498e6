using System.CommandLine;
using LogBroker.Archive;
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
    private readonly Option<bool> _withoutArchive = Options.Switch(
        "--without-archive", null, "Do not wait for the archive's store, and continue without what only it has.");
    private readonly StoreOptions _store = new();

    /// <summary>What a plan knows of the archive's store.</summary>
    private enum StoreUse
    {
        /// <summary>The recovery will read it, but this command has not.</summary>
        NotRead,
        Read,
        Ignored,
    }

    /// <summary>The command.</summary>
    public static CliCommand Create()
    {
        var it = new StorageRecoverCommand();
        return new CliCommand("recover", "Serve the last copy of partitions whose majority is permanently lost.")
        {
            Arguments = { it._directory },
            Options = { it._lost, it._survivors, it._store.Url, it._store.Endpoint, it._store.Region, it._withoutArchive, it._apply },
            Examples =
            [
                ("storage recover data --lost 2,3", "where each partition ends, and what may be lost"),
                ("storage recover data --lost 2,3 --archive s3://logs/prod", "the same with what the archive has"),
                ("storage recover data --lost 2,3 --apply", "on each survivor, while it is stopped"),
            ],
            Details =
                "Acknowledged records that only the lost nodes had are lost, and new records get their offsets. Stop all survivors, run\n"
                + "this on each, and start them. Each partition continues from its most advanced surviving replica, or from the\n"
                + "archive if that has more. A node reads its own Archive:Url at the start, with or without --archive.",
            Run = it.RunAsync,
        };
    }

    private static NodeId[]? NodesOf(ParseResult given, Option<string?> option) =>
        given.GetValue(option) is { } list ? [.. NodeIdArguments.ParseList(list, option.Name).Select(id => new NodeId(id))] : null;

    private static OutputRecord ToRecord(PartitionPreview partition, bool isOnlySurvivor, StoreUse store)
    {
        string from = isOnlySurvivor ? $"from offset {partition.End?.Offset ?? Offset.Zero} on" : "that no survivor has";
        bool mayBeInStore = store == StoreUse.NotRead && partition.IsArchived;
        (string outlook, string description) = partition.Outlook switch
        {
            RecoveryOutlook.Complete => ("complete", "keeps its majority; nothing is lost"),
            RecoveryOutlook.FromArchive => ("from-archive", $"continues at offset {partition.StoredEnd} or later, after the archive"),
            RecoveryOutlook.TailAtRisk when mayBeInStore => ("tail-at-risk", $"loses any records {from}, unless they are archived"),
            RecoveryOutlook.TailAtRisk => ("tail-at-risk", $"loses any records {from}"),
            RecoveryOutlook.Empty when mayBeInStore => ("empty", "has no surviving replica; keeps only what the archive has"),
            RecoveryOutlook.Empty => ("empty", "has no surviving replica; ALL its records are lost"),
            _ => ("unknown", "is not in the metadata here; its files are kept"),
        };
        var record = new OutputRecord
        {
            { "topic", partition.Name.Topic },
            { "partition", partition.Name.Partition },
            { "voters", string.Join(',', partition.Voters) },
            { "epoch", partition.End?.Epoch.Value, partition.End is null ? "-" : null },
            { "end", partition.End?.Offset.Value, partition.End is null ? "-" : null },
            { "lastTimestampMs", partition.LastTimestampMs, TimestampText.Of(partition.LastTimestampMs) },
            { "outlook", outlook, description },
        };
        if (store == StoreUse.Read)
        {
            record.Add("archivedEnd", partition.StoredEnd?.Value, partition.StoredEnd is null ? "-" : null);
        }

        return record;
    }

    private static void Show(CommandContext context, RecoveryPreview plan, StoreUse store)
    {
        context.Output.List("partitions", plan.Partitions.Select(partition => ToRecord(partition, plan.Survivors.Count == 1, store)));
        context.Host.Stdout.Flush();
        int Count(RecoveryOutlook outlook) => plan.Partitions.Count(partition => partition.Outlook == outlook);
        context.Info(
            $"partitions that lose nothing: {Count(RecoveryOutlook.Complete)}; that may lose their newest records: "
            + $"{Count(RecoveryOutlook.TailAtRisk) + Count(RecoveryOutlook.FromArchive)}; that lose all: {Count(RecoveryOutlook.Empty)}");
        if (store == StoreUse.NotRead && Count(RecoveryOutlook.Complete) < plan.Partitions.Count)
        {
            context.Info("if the cluster has an archive, the recovery keeps what that has too; add --archive URL to see it in this plan");
        }

        if (Count(RecoveryOutlook.TailAtRisk) + Count(RecoveryOutlook.FromArchive) > 0)
        {
            context.Info(
                "warning: where the newest records may be lost, open transactions are aborted although they may have been committed; the "
                + "node logs each (event 3213)");
            context.Info("warning: this plan cannot know of a trim that only the lost nodes have stored; repeat it afterwards");
        }

        if (plan.Partitions[0].Outlook == RecoveryOutlook.FromArchive)
        {
            context.Info("the archive has newer metadata than this node, so topics that are not listed here may come back too");
        }

        if (plan.Partitions[0].Outlook != RecoveryOutlook.Complete)
        {
            context.Info(
                "warning: the metadata may be older than it was. Deleted users, ACLs and topics may return, and so may old passwords and "
                + "retention settings. Check them after the start");
        }
    }

    private static RecoveryPreview Require(Result<RecoveryPreview> preview) => preview.Error switch
    {
        null => preview.Value,
        { Code: ErrorCode.OffsetNotAvailable } => throw new CliException(
            ExitCode.Unavailable, preview.Error.Message, "repair the store, or leave out --archive; nothing was changed"),
        _ => throw CliException.Usage(preview.Error.Message),
    };

    private async Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        ParseResult given = context.Arguments;
        NodeId[] lost = NodesOf(given, _lost)
            ?? throw CliException.Usage("--lost is missing", "name the nodes whose data is permanently lost, for example --lost 2,3");
        bool withoutArchive = given.GetValue(_withoutArchive);
        using IObjectStore? store = _store.Open(given);
        if (withoutArchive && store is not null)
        {
            throw CliException.Usage("--archive and --without-archive contradict each other", "give one of them");
        }

        string directory = Path.TrimEndingDirectorySeparator(given.GetRequiredValue(_directory));
        using var disk = new ReplayedDisk(HostSystem.Disk, directory);
        var recovery = new OfflineRecovery(disk, directory);
        RecoveryPreview plan = Require(recovery.Preview(lost, NodesOf(given, _survivors), ct));
        StoreUse use = withoutArchive ? StoreUse.Ignored : StoreUse.NotRead;
        if (store is not null)
        {
            plan = Require(await plan.WithStore(store, ct));
            use = StoreUse.Read;
        }

        bool applies = given.GetValue(_apply);
        if (applies && recovery.Request(plan, Guid.NewGuid(), withoutArchive) is { } refusal)
        {
            throw CliException.Usage(refusal.Message);
        }

        Show(context, plan, use);
        StoredPartition.WarnOfDamage(context, disk);
        string others = string.Join(',', plan.Survivors.Where(node => node != plan.Node));
        context.Info(!applies ? "nothing was changed; add --apply to recover"
            : $"node {plan.Node} recovers at its next start."
                + (others.Length > 0 ? $" It waits for the other survivors ({others}): run the same command there." : "")
                + $" Then start the lost nodes ({string.Join(',', lost)}) with EMPTY data directories, never with their old ones");
        return ExitCode.Ok;
    }
}
