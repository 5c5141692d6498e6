using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The <c>topic</c> command, with <c>list</c>, <c>describe</c> and <c>create</c>.</summary>
internal static class TopicCommands
{
    /// <summary>Creates the command group.</summary>
    public static CliCommand Create() => new("topic", "Create, inspect and change topics.")
    {
        CreateTopic(),
        List(),
        Describe(),
        TopicClientsCommand.Create(),
        TopicAlterCommands.Alter(),
        TopicAlterCommands.AddPartitions(),
        TopicCopyCommand.Create(),
        TopicExportCommand.Create(),
        TopicDeleteCommands.Trim(),
        TopicDeleteCommands.Delete(),
    };

    private static CliCommand CreateTopic()
    {
        Argument<string> name = Options.Topic();
        Option<long?> partitions = Options.Number(
            "--partitions", "-p", "N", "The number of partitions; default: the broker's default.", 1, int.MaxValue);
        Option<long?> replicas = Options.Number(
            "--replication-factor", "-r", "N", "Replicas of each partition; default: 3, or the number of nodes if there are fewer.", 1,
                int.MaxValue);
        Option<string[]> config = Options.Repeatable("--config", "-c", "KEY=VALUE", "Configuration, such as retention.ms=86400000.");
        Option<bool> ifNotExists = Options.Switch("--if-not-exists", null, "Leave a topic that exists as it is, and warn if it differs.");
        Option<bool> dryRun = new ChangeConfirmation().DryRun;
        return new CliCommand("create", "Create a topic.")
        {
            Arguments = { name },
            Options = { partitions, replicas, config, ifNotExists, dryRun },
            Examples =
            [
                ("topic create orders", "with the broker's defaults"),
                ("topic create orders -p 6 -c retention.ms=86400000", "six partitions, records kept for a day"),
                ("topic create orders -r 3", "three replicas: tolerates the loss of one node"),
                ("topic create orders --if-not-exists", "for scripts"),
            ],
            Run = async (context, ct) =>
            {
                string topic = context.Arguments.GetRequiredValue(name);
                Dictionary<string, string> pairs = KeyValuePairs.Parse(context.Arguments.GetRequiredValue(config), config.Name);
                bool isDry = context.Arguments.GetValue(dryRun);
                await using LogBrokerClient client = context.CreateClient();
                TopicDescription created;
                try
                {
                    created = await client.Topics.CreateAsync(
                        topic,
                        spec =>
                        {
                            spec.Partitions = (int)(context.Arguments.GetValue(partitions) ?? 0);
                            spec.ReplicationFactor = (int)(context.Arguments.GetValue(replicas) ?? 0);
                            foreach ((string key, string value) in pairs)
                            {
                                spec.Config[key] = value;
                            }
                        },
                        isDry,
                        ct);
                }
                catch (LogBrokerException e) when (
                    e.Reason is ErrorCode.TopicAlreadyExists or ErrorCode.NotAuthorized && context.Arguments.GetValue(ifNotExists))
                {
                    TopicDescription existing = await ExistingAsync(client, topic, e, ct);
                    context.ReportResult(TopicRecords.Details(existing), $"topic {topic} exists, with {DescribeLayout(existing)}");
                    WarnOfDifferences(
                        context, existing, context.Arguments.GetValue(partitions), context.Arguments.GetValue(replicas), pairs);
                    return ExitCode.Ok;
                }

                context.ReportResult(
                    TopicRecords.Details(created),
                    isDry ? $"topic {topic} can be created; nothing changed (dry run)"
                        : $"created topic {topic} with {DescribeLayout(created)}");
                ExplainReplicas(context, (int)(context.Arguments.GetValue(replicas) ?? 0), created.ReplicationFactor);
                await MessageSizeWarning.WriteAsync(context, client, pairs, ct);
                return ExitCode.Ok;
            },
        };
    }

    private static void WarnOfDifferences(
        CommandContext context, TopicDescription topic, long? partitions, long? replicas, Dictionary<string, string> config)
    {
        if (TopicComparison.Differences(topic, partitions, replicas, config).ToArray() is [_, ..] differences)
        {
            context.Info($"warning: topic {topic.Name} differs, and was not changed: {string.Join("; ", differences)}");
        }

        if (config.Count > 0 && topic.Config.Count == 0)
        {
            context.Info($"warning: the configuration of topic {topic.Name} was not compared, without the permission to describe it");
        }
    }

    /// <summary>Warns of an even replication factor, or reports that the broker raised the requested one.</summary>
    private static void ExplainReplicas(CommandContext context, int requested, int actual)
    {
        if (actual > 0 && actual % 2 == 0)
        {
            context.Info($"warning: {ClusterHealth.DescribeFaultTolerance(actual)}; add a node, and raise the replicas to {actual + 1}");
        }
        else if (requested > 0 && requested < actual)
        {
            context.Info(
                $"the replication factor is raised from {requested} to {actual}: {ClusterHealth.DescribeFaultTolerance(requested)}");
        }
    }

    /// <summary>Describes the topic after its creation was refused. If it does not exist, throws the refusal, which says more.</summary>
    private static async Task<TopicDescription> ExistingAsync(
        LogBrokerClient client, string topic, LogBrokerException refusal, CancellationToken ct)
    {
        try
        {
            return await client.Topics.GetAsync(topic, ct);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition && refusal.Reason == ErrorCode.NotAuthorized)
        {
            throw refusal;
        }
    }

    private static CliCommand List()
    {
        Option<bool> all = Options.Switch("--internal", null, "Include internal topics, whose names begin with __.");
        return new CliCommand("list", "List topics.")
        {
            Options = { all },
            Examples =
            [
                ("topic list", "name, partitions, replicas, records and bytes"),
                ("topic list | cut -f1", "names only"),
                ("topic list -o json | jq '.topics[].name'", "the same, from JSON"),
            ],
            Run = async (context, ct) =>
            {
                await using LogBrokerClient client = context.CreateClient();
                OutputWriter output = context.Output;
                long count = 0;
                await using var survey = new TopicSurvey(client, context.CreateQuickClient());
                await foreach (TopicDescription topic in survey.ListAsync(context.Arguments.GetValue(all), ct))
                {
                    if (count++ == 0)
                    {
                        output.BeginList("topics");
                    }

                    output.Item(TopicRecords.Summary(topic));
                }

                if (count == 0)
                {
                    output.BeginList("topics");
                    if (context.Format == OutputFormat.Table)
                    {
                        context.Info("no topics yet; create one with: logbroker topic create NAME");
                    }
                }

                output.EndList();
                return ExitCode.Ok;
            },
        };
    }

    private static CliCommand Describe()
    {
        Argument<string[]> names = Options.Topics();
        return new CliCommand("describe", "Show a topic's partitions, offsets, sizes and configuration.")
        {
            Arguments = { names },
            Examples =
            [
                ("topic describe orders", "everything about it: leaders and replicas, offsets, configuration"),
                ("topic describe orders -o json | jq '.partitions[].highWatermark'", "where each partition ends"),
            ],
            Details = "With -o json one topic is one object, several are {\"topics\": […]}. For replica lag, see:\n"
                + "logbroker cluster partitions --topic TOPIC",
            Run = async (context, ct) =>
            {
                await using LogBrokerClient client = context.CreateClient();
                string[] topics = context.Arguments.GetRequiredValue(names);
                var described = new List<TopicDescription>();
                await using var survey = new TopicSurvey(client, context.CreateQuickClient());
                foreach (string topic in topics)
                {
                    described.Add(await survey.GetAsync(topic, ct));
                }

                if (described.Count > 1 && context.Format is OutputFormat.Json or OutputFormat.Jsonl)
                {
                    context.Output.List("topics", described.Select(TopicRecords.Details));
                    return ExitCode.Ok;
                }

                foreach (TopicDescription topic in described)
                {
                    context.Output.Single(TopicRecords.Details(topic));
                }

                return ExitCode.Ok;
            },
        };
    }

    private static string DescribeLayout(TopicDescription topic) =>
        $"{HumanSize.Counted(topic.Partitions.Count, "partition")}, {HumanSize.Counted(topic.ReplicationFactor, "replica")} each";
}
