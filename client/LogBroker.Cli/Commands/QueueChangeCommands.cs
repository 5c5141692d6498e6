using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>queue alter</c>, <c>queue reset</c> and <c>queue delete</c>.</summary>
internal static class QueueChangeCommands
{
    public static CliCommand Alter()
    {
        var args = new QueueArguments();
        var settings = new QueueSettingOptions("--set");
        Option<string[]> unset = Options.Repeatable("--unset", null, "KEY", "Give a setting the value that a new queue has.");
        Option<string[]> add = Options.Repeatable("--add-topic", null, "TOPIC", "Read this topic too.");
        Option<string[]> remove = Options.Repeatable("--remove-topic", null, "TOPIC", "Stop reading this topic, and forget its state.");
        var change = new ChangeConfirmation();
        var command = new CliCommand("alter", "Change a queue's settings or topics.")
        {
            Arguments = { args.Queue },
            Examples =
            [
                ("queue alter mail --attempts 10", "shows the change and prompts"),
                ("queue alter mail --add-topic newsletters --yes", "a second topic, without a prompt"),
            ],
            Run = (context, ct) =>
            {
                var update = new QueueUpdate
                {
                    Set = settings.Read(context.Arguments),
                    Unset = context.Arguments.GetRequiredValue(unset),
                    AddTopics = context.Arguments.GetRequiredValue(add),
                    RemoveTopics = context.Arguments.GetRequiredValue(remove),
                };
                return update is { Set.Count: 0, Unset.Count: 0, AddTopics.Count: 0, RemoveTopics.Count: 0 }
                    ? throw CliException.Usage("nothing to change", "add for example --attempts N, --set KEY=VALUE or --add-topic TOPIC")
                    : AlterAsync(context, args.NameIn(context), update, change, ct);
            },
        };
        foreach (Option option in (Option[])[.. settings.All, unset, add, remove, change.Yes, change.DryRun])
        {
            command.Options.Add(option);
        }

        return command;
    }

    public static CliCommand Reset()
    {
        var args = new QueueArguments();
        Option<string?> to = Options.Text("--to", null, "POSITION", "The first record to deliver, as in consume --from. Required.");
        Option<bool> apply = Options.Switch("--apply", null, "Reset the queue. Without this, only show the plan.");
        Option<bool> yes = Options.Switch("--yes", "-y", "Accepted for consistency; this command never prompts.");
        return new CliCommand("reset", "Show where a queue would restart; --apply restarts it there.")
        {
            Arguments = { args.Queue },
            Options = { to, args.Topic, args.Partitions, apply, yes },
            Examples =
            [
                ("queue reset mail --to @-1h", "the plan to deliver the last hour again; changes nothing"),
                ("queue reset mail --to end --apply", "skips all unfinished records, scheduled ones too"),
            ],
            Details = "A reset forgets locks, attempts and totals. Workers may keep running.",
            Run = async (context, ct) =>
            {
                string text = context.Arguments.GetValue(to) ?? throw CliException.Usage("--to is missing", "for example --to start");
                Position position = ConsumePlan.ParsePosition(text, to.Name, context.Host.Time);
                TimeZoneNotice.Write(context, to.Name, text);
                await using LogBrokerClient client = context.CreateClient();
                QueueDescription queue = await client.Queues.DescribeAsync(args.NameIn(context), ct);
                QueuePartitionDescription[] chosen = args.Choose(context, queue);
                bool isAll = chosen.Length == queue.Partitions.Count;
                bool applies = context.Arguments.GetValue(apply);
                int[]? numbers = isAll ? null : [.. chosen.Select(p => p.Partition)];
                IReadOnlyList<QueueStartOffset> starts;
                try
                {
                    starts = await client.Queues.ResetAsync(queue.Name, position, isAll ? null : chosen[0].Topic, numbers, !applies, ct);
                }
                catch (LogBrokerException e) when (e.Reason == ErrorCode.OffsetOutOfRange && chosen.All(p => position.Value > p.End))
                {
                    throw new CliException(ErrorCatalogue.Get(e.Reason).Exit, $"--to: {e.Message}", ResetNotices.TimeHint(position));
                }

                Dictionary<(string, int), IReadOnlyList<OffsetGap>> gaps = await GapsOfAsync(client, starts, ct);
                context.Output.List("changes", chosen.Join(
                    starts,
                    p => (p.Topic, p.Partition),
                    s => (s.Topic, s.Partition),
                    (p, s) => ResetLine(p, s, gaps.GetValueOrDefault((s.Topic, s.Partition)) ?? [])));
                context.Host.Stdout.Flush();
                context.Info(applies
                    ? $"reset {HumanSize.Counted(starts.Count, "partition")} of queue {queue.Name}"
                    : "nothing was changed; add --apply to do it");
                if (position == Position.End)
                {
                    WarnOfOpenTransactions(context, chosen, starts);
                }

                foreach (string notice in ResetNotices.Of(await ResetNotices.OfQueueAsync(client, position, starts, ct)))
                {
                    context.Info("warning: " + notice);
                }

                return ExitCode.Ok;
            },
        };
    }

    public static CliCommand Delete()
    {
        var names = new Argument<string[]>("queue") { HelpName = "QUEUE", Description = "The queues.", Arity = ArgumentArity.OneOrMore };
        Option<bool> ifExists = Options.Switch("--if-exists", null, "Do not fail if a queue does not exist.");
        var change = new ChangeConfirmation();
        return new CliCommand("delete", "Delete queues and their state. Topics and dead letters stay.")
        {
            Arguments = { names },
            Options = { ifExists, change.Yes, change.DryRun },
            Examples = [("queue delete mail", "shows what would be deleted, and prompts"), ("queue delete mail --yes", "without a prompt")],
            Run = async (context, ct) =>
            {
                await using LogBrokerClient client = context.CreateClient();
                var found = new List<string>();
                foreach (string name in context.Arguments.GetRequiredValue(names).Distinct().Select(QueueArguments.Checked))
                {
                    try
                    {
                        ChangeConfirmation.DiffLine(context, '-', await DeletionPlan.OfQueueAsync(client, name, ct));
                        found.Add(name);
                    }
                    catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownQueue && context.Arguments.GetValue(ifExists))
                    {
                        context.Info($"there is no queue {name}");
                    }
                }

                string what = found is [var one] ? $"queue {one}" : $"{found.Count} queues";
                bool isDry = context.Arguments.GetValue(change.DryRun);
                if (found.Count > 0 && !isDry)
                {
                    await context.ConfirmAsync(context.Arguments.GetValue(change.Yes), $"delete {what} permanently?", ct);
                    foreach (string name in found)
                    {
                        await client.Queues.DeleteAsync(name, validateOnly: false, ct);
                    }
                }

                if (context.HasOutputFormat)
                {
                    context.Output.List("queues", found.Select(name => new OutputRecord { { "name", name } }));
                }
                else if (found.Count > 0)
                {
                    context.Info(isDry ? "nothing was deleted (dry run)" : $"deleted {what}; topics and dead letters stay");
                }

                return ExitCode.Ok;
            },
        };
    }

    private static async Task<ExitCode> AlterAsync(
        CommandContext context, string name, QueueUpdate update, ChangeConfirmation change, CancellationToken ct)
    {
        if (update.Unset.FirstOrDefault(update.Set.ContainsKey) is { } both)
        {
            throw CliException.Usage($"{both} is both set and unset", "leave out one of them");
        }

        await using LogBrokerClient client = context.CreateClient();
        QueueChangePlan plan = await QueueChangePlan.OfAsync(client, name, update, ct);
        foreach (var line in plan.RemovedLines)
        {
            ChangeConfirmation.DiffLine(context, '-', line);
        }

        foreach (var line in plan.AddedLines)
        {
            ChangeConfirmation.DiffLine(context, '+', line);
        }

        ChangeConfirmation.Warn(context, plan.Warnings);
        if (!plan.Differs || context.Arguments.GetValue(change.DryRun))
        {
            context.ReportResult(QueueRecords.Definition(plan.After), plan.Differs ? "nothing was changed (dry run)" : "nothing to change");
            return ExitCode.Ok;
        }

        await context.ConfirmAsync(context.Arguments.GetValue(change.Yes), $"change queue {name}?", ct);
        QueueDefinition after = await client.Queues.UpdateAsync(name, plan.Update, validateOnly: false, ct);
        context.ReportResult(QueueRecords.Definition(after), $"changed queue {name}");
        return ExitCode.Ok;
    }

    /// <summary>Leaves out a topic that cannot be described now, because the reset may have been applied already.</summary>
    private static async Task<Dictionary<(string, int), IReadOnlyList<OffsetGap>>> GapsOfAsync(
        LogBrokerClient client, IEnumerable<QueueStartOffset> starts, CancellationToken ct)
    {
        Dictionary<(string, int), IReadOnlyList<OffsetGap>> gaps = [];
        foreach (string topic in starts.Select(start => start.Topic).Distinct())
        {
            try
            {
                foreach (PartitionDescription partition in (await client.Topics.GetAsync(topic, ct)).Partitions)
                {
                    gaps[(topic, partition.Partition)] = partition.Gaps;
                }
            }
            catch (LogBrokerException)
            {
                // Its counts include the gaps then.
            }
        }

        return gaps;
    }

    /// <summary>For a queue that reads committed records, a partition ends at its oldest open transaction.</summary>
    private static void WarnOfOpenTransactions(
        CommandContext context, QueuePartitionDescription[] before, IReadOnlyList<QueueStartOffset> starts)
    {
        Dictionary<(string, int), long> ends = before.ToDictionary(p => (p.Topic, p.Partition), p => p.End);
        foreach (QueueStartOffset start in starts)
        {
            long left = ends.GetValueOrDefault((start.Topic, start.Partition)) - start.Offset;
            if (left > 0)
            {
                context.Info($"warning: this leaves up to {HumanSize.Counted(left, "record")} in {start.Topic}/{start.Partition}, because "
                    + $"a transaction is open at offset {start.Offset}; repeat it when that has ended (see: logbroker transaction list)");
            }
        }
    }

    private static OutputRecord ResetLine(QueuePartitionDescription before, QueueStartOffset after, IReadOnlyList<OffsetGap> gaps)
    {
        string? unknown = before.Counts is null ? "?" : null;
        return new OutputRecord
        {
            { "topic", after.Topic },
            { "partition", after.Partition },
            { "before", before.Start, unknown },
            { "after", after.Offset },
            { "unfinishedBefore", before.Counts?.Unfinished, unknown },
            { "unfinishedAfter", before.Counts is null ? null : gaps.RecordsBetween(after.Offset, before.End), unknown },
        };
    }
}
