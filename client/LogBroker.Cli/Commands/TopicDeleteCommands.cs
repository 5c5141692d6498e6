using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>topic trim</c> and <c>topic delete</c>. Neither can be undone.</summary>
internal static class TopicDeleteCommands
{
    /// <summary>Deletes the oldest records.</summary>
    public static CliCommand Trim()
    {
        Argument<string> name = Options.Topic();
        Option<string?> before =
            Options.Text("--before", "-b", "POSITION", "Delete the records before this: end, an offset, -1000, @-1h or 2026-02-14.");
        before.Required = true;
        Option<string[]> partitions = Options.Repeatable("--partition", "-p", "N", "Only this partition.");
        var change = new ChangeConfirmation();
        return new CliCommand("trim", "Delete a topic's oldest records.")
        {
            Arguments = { name },
            Options = { before, partitions, change.Yes, change.DryRun },
            Examples =
            [
                ("topic trim orders --before @-7d", "records older than a week"),
                ("topic trim orders --before end --yes", "everything that is there now"),
                ("topic trim orders -p 3 --before 12345", "one partition, up to an offset"),
            ],
            Run = async (context, ct) =>
            {
                string topic = context.Arguments.GetRequiredValue(name);
                Position position = ConsumePlan.ParsePosition(context.Arguments.GetValue(before)!, before.Name, context.Host.Time);
                TimeZoneNotice.Write(context, before.Name, context.Arguments.GetValue(before));
                int[]? chosen = ConsumePlan.ParsePartitions(context.Arguments.GetRequiredValue(partitions));
                await using LogBrokerClient client = context.CreateClient();
                await using var survey = new TopicSurvey(client, context.CreateQuickClient());
                TopicDescription described = await survey.GetAsync(topic, ct);
                if (chosen?.FirstOrDefault(p => p >= described.Partitions.Count, -1) is int missing and >= 0)
                {
                    throw new CliException(ExitCode.NotFound, ErrorText.NoPartition(topic, missing, described.Partitions.Count));
                }

                TrimmedRange[] ranges = await TrimmedRange.PlanAsync(client, described, position, chosen, ct);
                foreach (TrimmedRange range in ranges)
                {
                    ChangeConfirmation.DiffLine(context, '-', $"partition {range.Partition}: offsets {range.Start} to {range.Before - 1}");
                }

                Dictionary<int, long> plan = ranges.ToDictionary(range => range.Partition, range => range.Before);
                long records = ranges.Sum(range => range.Records);
                if (plan.Count == 0)
                {
                    WriteTrimmed(context, topic, plan, "nothing to delete");
                    return ExitCode.Ok;
                }

                ChangeConfirmation.Warn(context, await TrimmedRange.WarningsAsync(client, described, ranges, ct));
                if (context.Arguments.GetValue(change.DryRun))
                {
                    WriteTrimmed(
                        context, topic, await client.Topics.DeleteRecordsAsync(topic, plan, true, ct), "nothing was deleted (dry run)");
                    return ExitCode.Ok;
                }

                await context.ConfirmAsync(
                    context.Arguments.GetValue(change.Yes), $"delete {HumanSize.Counted(records, "record")} of topic {topic} permanently?",
                    ct);
                WriteTrimmed(
                    context,
                    topic,
                    await client.Topics.DeleteRecordsAsync(topic, plan, false, ct),
                    $"deleted {HumanSize.Counted(records, "record")} of topic {topic}");
                return ExitCode.Ok;
            },
        };
    }

    /// <summary>Removes whole topics.</summary>
    public static CliCommand Delete()
    {
        Argument<string[]> names = Options.Topics();
        Option<bool> ifExists = Options.Switch("--if-exists", null, "Do not fail if a topic does not exist.");
        var change = new ChangeConfirmation();
        return new CliCommand("delete", "Delete topics with all their records.")
        {
            Arguments = { names },
            Options = { ifExists, change.Yes, change.DryRun },
            Examples =
            [
                ("topic delete orders", "shows what would be deleted, and prompts"),
                ("topic delete orders payments --yes", "without a prompt"),
            ],
            Run = async (context, ct) =>
            {
                await using LogBrokerClient client = context.CreateClient();
                var surveyed = new List<SurveyedTopic>();
                await using var survey = new TopicSurvey(client, context.CreateQuickClient());
                foreach (string topic in context.Arguments.GetRequiredValue(names).Distinct())
                {
                    try
                    {
                        surveyed.Add(await survey.SurveyAsync(topic, ct));
                    }
                    catch (LogBrokerException e)
                        when (e.Reason == ErrorCode.UnknownTopicOrPartition && context.Arguments.GetValue(ifExists))
                    {
                        context.Info($"there is no topic {topic}");
                    }
                }

                bool isDry = context.Arguments.GetValue(change.DryRun);
                List<TopicDescription> found = surveyed.ConvertAll(one => one.Topic);
                foreach (SurveyedTopic topic in surveyed)
                {
                    ChangeConfirmation.DiffLine(context, '-', DeletionPlan.ContentsOf(topic));
                }

                ChangeConfirmation.Warn(context, await DeletionPlan.WarningsAsync(client, found, ct));
                if (!isDry && found.Count > 0)
                {
                    string what = found.Count == 1 ? $"topic {found[0].Name}" : $"{found.Count} topics";
                    await context.ConfirmAsync(context.Arguments.GetValue(change.Yes), $"delete {what} permanently?", ct);
                }

                var deleted = new List<OutputRecord>();
                foreach (TopicDescription topic in found)
                {
                    // Delete by id, so that a topic recreated under the same name in the meantime is not deleted.
                    string id = await client.Topics.DeleteAsync(topic.Name, topic.TopicId, isDry, ct);
                    deleted.Add(new OutputRecord { { "name", topic.Name }, { "topicId", id } });
                }

                if (context.HasOutputFormat)
                {
                    context.Output.List("topics", deleted);
                }
                else if (found.Count > 0)
                {
                    context.Info(isDry ? "nothing was deleted (dry run)" : $"deleted {HumanSize.Counted(found.Count, "topic")}");
                }

                return ExitCode.Ok;
            },
        };
    }

    private static void WriteTrimmed(CommandContext context, string topic, IReadOnlyDictionary<int, long> logStarts, string message)
    {
        OutputRecord[] partitions =
        [
            .. logStarts.OrderBy(p => p.Key).Select(p => new OutputRecord { { "partition", p.Key }, { "logStartOffset", p.Value } }),
        ];
        context.ReportResult(new OutputRecord { { "topic", topic }, { "partitions", partitions } }, message);
    }
}
