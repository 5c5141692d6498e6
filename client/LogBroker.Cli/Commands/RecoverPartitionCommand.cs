using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>cluster recover-partition</c>: brings offline partitions back while the cluster runs.</summary>
internal sealed class RecoverPartitionCommand
{
    private readonly Argument<string?> _partition = new("partition")
    {
        HelpName = "TOPIC/PARTITION",
        Description = "The partition, such as orders/0.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<bool> _all = Options.Switch("--all", null, "Every partition that has no majority.");
    private readonly Option<string?> _lost = Options.Text("--lost", null, "NODES", "Give up the replicas on these unreachable nodes.");
    private readonly Option<bool> _apply = Options.Switch("--apply", null, "Recover. Without it nothing changes.");

    public static CliCommand Create()
    {
        var it = new RecoverPartitionCommand();
        return new CliCommand("recover-partition", "Let a partition that has lost its majority continue from its best replica.")
        {
            Arguments = { it._partition },
            Options = { it._all, it._lost, it._apply },
            Examples =
            [
                ("cluster recover-partition orders/0", "what each replica has, and what may be lost"),
                ("cluster recover-partition orders/0 --apply", "recover it"),
                ("cluster recover-partition --all --lost 3", "the plan for all that node 3 has taken offline"),
            ],
            Details = "Acknowledged records that the best replica lacks are lost, and new records get their offsets. No file with other\n"
                + "records is deleted. The other replicas then copy the log. Without a controller, use: logbroker storage recover\n"
                + "A damaged batch without any copy is emptied, on a single node too. A large partition needs a longer --timeout.",
            Run = it.RunAsync,
        };
    }

    private static OutputRecord ToRecord(string topic, int partition, PartitionRecovery plan, bool applies)
    {
        string emptied = HumanSize.Counted(plan.Emptied.Sum(offsets => offsets.Until - offsets.From), "damaged offset");
        string loses = plan.Emptied.Count > 0 ? $"loses {emptied}, and" : "loses";
        (string outlook, string description) = plan switch
        {
            { SourceNodeId: 0 } => ("online", "has its majority; needs no recovery"),
            { IsComplete: true } => ("complete", "nothing is lost"),
            { Emptied: [_, ..], KeepsEnd: true } => ("batches-lost", $"loses {emptied}"),
            _ when plan.EndOffset == plan.StartOffset => ("empty", "ALL its records are lost"),
            _ when plan.CommittedEndOffset > plan.EndOffset =>
                ("tail-lost", $"{loses} the offsets {plan.EndOffset} to {plan.CommittedEndOffset - 1}, and any later ones"),
            _ => ("tail-at-risk", $"{loses} any records from offset {plan.EndOffset} on"),
        };
        return new OutputRecord
        {
            { "topic", topic },
            { "partition", partition },
            { "source", plan.SourceNodeId, plan.SourceNodeId == 0 ? "-" : null },
            { "start", plan.StartOffset },
            { "end", plan.EndOffset },
            { "recovered", applies && plan.SourceNodeId != 0 },
            { "outlook", outlook, description },
            { "abortedTransactions", plan.AbortedTransactions.Select(ToRecord).ToList(), null, false },
            { "emptied", plan.Emptied.Select(ToRecord).ToList(), null, false },
            { "emptiedTransactions", plan.EmptiedTransactions.Select(ToRecord).ToList(), null, false },
        };
    }

    private static OutputRecord ToRecord(OffsetGap offsets) => new() { { "from", offsets.From }, { "until", offsets.Until } };

    private static OutputRecord ToRecord(PartitionRecoveryTransaction transaction) => new()
    {
        { "producerId", transaction.ProducerId },
        { "producerEpoch", transaction.ProducerEpoch },
        { "firstOffset", transaction.FirstOffset },
    };

    private static void Explain(CommandContext context, string name, PartitionRecovery plan)
    {
        foreach (PartitionRecoveryReplica replica in plan.Replicas)
        {
            string has = replica.EndOffset > replica.StartOffset
                ? $"offsets {replica.StartOffset} to {replica.EndOffset - 1}"
                : "no record";
            string state = replica switch
            {
                { CanVote: true } => "intact",
                { Damage: "" } => "without full voting rights",
                _ => $"with damage: {OutputText.EscapeControlChars(replica.Damage)}",
            };
            context.Info($"{name} on node {replica.NodeId}: {has}, {state}");
        }

        if (plan.Emptied.Count > 0)
        {
            ExplainEmptied(context, name, plan);
        }

        if (!plan.IsComplete && plan.Replicas.Any(replica => replica.NodeId == plan.SourceNodeId && replica.Damage.Length > 0))
        {
            context.Info("all other records keep their offsets; the bytes that the partition loses are kept in .cut files");
        }

        if (plan.Replicas.Any(replica => replica.StartOffset < Math.Min(plan.StartOffset, replica.EndOffset)))
        {
            ExplainStart(context, name, plan);
        }

        foreach (PartitionRecoveryTransaction transaction in plan.AbortedTransactions)
        {
            context.Info(
                $"warning: {name} aborts the transaction of producer id {transaction.ProducerId} from offset {transaction.FirstOffset}, "
                + "and fences that producer. The transaction may have been committed");
        }

        if (plan is { MayBeArchived: true, IsComplete: false, KeepsEnd: false })
        {
            context.Info($"warning: the archive may have more of {name}. Only logbroker storage recover continues from there");
        }
    }

    private static void ExplainEmptied(CommandContext context, string name, PartitionRecovery plan)
    {
        foreach (OffsetGap offsets in plan.Emptied)
        {
            string lost = offsets.Until - offsets.From == 1 ? $"offset {offsets.From}" : $"offsets {offsets.From} to {offsets.Until - 1}";
            context.Info($"warning: {name} loses {lost}");
        }

        foreach (PartitionRecoveryTransaction transaction in plan.EmptiedTransactions)
        {
            context.Info(
                $"warning: {name} loses the transaction of producer id {transaction.ProducerId} from offset {transaction.FirstOffset} up "
                + "to the next damage, which may hide its abort");
        }

        if (plan.IsCompacted)
        {
            context.Info($"warning: {name} is compacted, so the key of a lost record can get an older value back");
        }
    }

    private static void ExplainStart(CommandContext context, string name, PartitionRecovery plan)
    {
        if (plan.Replicas.FirstOrDefault(replica => replica.DeletedBeforeOffset == plan.StartOffset) is { } deleted)
        {
            context.Info($"{name} starts at offset {plan.StartOffset}: a trim or retention stored that on node {deleted.NodeId}");
        }
        else if (!plan.IsComplete)
        {
            context.Info($"warning: {name} also loses its records before offset {plan.StartOffset}, which node {plan.SourceNodeId} lacks");
        }
    }

    private async Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        bool applies = context.Arguments.GetValue(_apply);
        int[] lost = context.Arguments.GetValue(_lost) is { } list ? NodeIdArguments.ParseList(list, _lost.Name) : [];
        (string Topic, int Partition)[] partitions = await FindPartitionsAsync(context, lost, ct);
        await using LogBrokerClient client = context.CreateClient();
        var records = new List<OutputRecord>();
        bool isNeeded = false;
        LogBrokerException? failure = null;
        foreach ((string topic, int partition) in partitions)
        {
            try
            {
                PartitionRecovery plan = await client.Cluster.RecoverPartitionAsync(topic, partition, !applies, lost, ct);
                records.Add(ToRecord(topic, partition, plan, applies));
                if (plan.SourceNodeId != 0)
                {
                    isNeeded = true;
                    Explain(context, $"{topic}/{partition}", plan);
                }
            }
            catch (LogBrokerException e) when (partitions.Length > 1)
            {
                context.Info($"{topic}/{partition} failed: {e.Message}");
                failure = e;
                if (e.Reason != ErrorCode.InvalidArgument)
                {
                    break; // the others would fail alike
                }
            }
        }

        context.Output.List("partitions", records);
        context.Host.Stdout.Flush();
        if (isNeeded && lost.Length > 0)
        {
            context.Info("warning: this plan cannot know of a trim that only the lost nodes have stored; repeat it afterwards");
            context.Info("warning: one node alone acknowledges writes until the lost ones are back, or: logbroker cluster reassign");
        }

        if (failure is not null)
        {
            throw failure;
        }

        context.Info((isNeeded, applies) switch
        {
            (false, _) => "nothing needs a recovery; see: logbroker cluster status",
            (true, false) => "nothing was changed; to recover, repeat this with --apply",
            (true, true) => "recovered; any other replicas now copy the log: logbroker cluster moves --wait",
        });
        return ExitCode.Ok;
    }

    private async Task<(string Topic, int Partition)[]> FindPartitionsAsync(CommandContext context, int[] lost, CancellationToken ct)
    {
        string? named = context.Arguments.GetValue(_partition);
        if (context.Arguments.GetValue(_all) == (named is not null))
        {
            throw CliException.Usage("give either TOPIC/PARTITION or --all", "logbroker cluster status names the offline partitions");
        }

        if (named is not null)
        {
            return [ClusterLeaderCommands.ParsePartition(named)];
        }

        SurveyView view = await ClusterQuery.RunAsync(context, topic: null, ct);
        return [.. OfflinePartitions.Without(view, lost).Select(p => (p.Topic, p.Partition))];
    }
}
