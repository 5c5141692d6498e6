using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The <c>archive</c> command group, with <c>status</c>.</summary>
internal static class ArchiveCommands
{
    public static CliCommand Create() =>
        new("archive", "Inspect and check the records and backups in the object store.")
        {
            Status(),
            ArchiveVerifyCommand.Create(),
            ArchiveResolveCommand.Create(),
        };

    /// <summary>The optional topics of a command.</summary>
    public static Argument<string[]> Topics(string description) =>
        new("topic") { HelpName = "TOPIC", Description = description, Arity = ArgumentArity.ZeroOrMore };

    private static CliCommand Status()
    {
        Argument<string[]> names = Topics("Show the partitions of these topics.");
        return new CliCommand("status", "Show each node's store, and how much of each topic is in it.")
        {
            Arguments = { names },
            Examples =
            [
                ("archive status", "the store, its problems, and a line for each topic"),
                ("archive status orders", "the offsets of each partition"),
            ],
            Details = "Kinds: tiered (remote.storage.enable=true), backup (a compacted or internal topic), restoring.\n"
                + "Exits with 0 even if the store fails; in scripts, use logbroker cluster health.",
            Run = async (context, ct) =>
            {
                string[] topics = context.Arguments.GetValue(names) ?? [];
                await using LogBrokerClient client = context.CreateClient();
                foreach (string topic in topics)
                {
                    await client.Topics.GetAsync(topic, ct); // fails for a mistyped name
                }

                ArchiveStatus status = await client.Archive.GetStatusAsync(ct);
                ArchivedPartition[] shown = [.. status.Partitions.Where(p => topics.Length == 0 || topics.Contains(p.Topic))];
                OutputRecord[] problems = Problems(status.Nodes, shown);
                context.Output.Single(new OutputRecord
                {
                    { "url", string.Join(", ", status.Nodes.Select(n => n.Url).Where(url => url.Length > 0).Distinct()) },
                    { "nodes", status.Nodes.Select(node => Node(node, status)).ToArray() },
                    { "topics", shown.GroupBy(p => p.Topic).Select(Topic).ToArray() },
                    { "partitions", shown.Where(_ => topics.Length > 0).Select(Partition).ToArray() },
                    { "problems", problems },
                });
                if (context.Format == OutputFormat.Table && problems.Length == 0
                    && !shown.Any(p => p.Kind == ArchiveKind.Tiered || topics.Length > 0))
                {
                    context.Info(status.Nodes.Any(n => n.Url.Length > 0)
                        ? $"to archive a topic: logbroker topic alter {topics.FirstOrDefault("TOPIC")} --set {ArchiveAdmin.EnableKey}=true"
                        : "the nodes have no store: start them with --archive s3://BUCKET/PREFIX");
                }

                return ExitCode.Ok;
            },
        };
    }

    private static string StateOf(ArchiveNode node, ArchiveStatus status)
    {
        if (!node.HasResponded)
        {
            return "unknown";
        }

        if (node.Problem.Length > 0 || status.Partitions.Any(p => p.LeaderNodeId == node.NodeId && p.Problem.Length > 0))
        {
            return "failing";
        }

        return node.Url.Length == 0 ? "no-store" : "ok";
    }

    private static OutputRecord Node(ArchiveNode node, ArchiveStatus status) => new()
    {
        { "nodeId", node.NodeId },
        { "state", StateOf(node, status) },
        { "storesBackups", node.HasResponded ? node.StoresBackups : null },
        { "url", node.Url, null, false },
    };

    private static OutputRecord Topic(IGrouping<string, ArchivedPartition> topic)
    {
        var record = new OutputRecord
        {
            { "topic", topic.Key },
            { "kind", RuleOptions.KebabCaseName(topic.Max(p => p.Kind)) },
            { "partitions", topic.Count() },
        };
        return WithSizes(record, [.. topic]);
    }

    private static OutputRecord Partition(ArchivedPartition partition)
    {
        var record = new OutputRecord
        {
            { "topic", partition.Topic },
            { "partition", partition.Partition },
            { "leaderNodeId", partition.LeaderNodeId, null, false },
            { "startOffset", partition.IsListed ? partition.StartOffset : null, partition.IsListed ? null : "?" },
            { "localStartOffset", partition.LocalStartOffset },
            { "archivedEndOffset", partition.IsListed ? partition.ArchivedEndOffset : null, partition.IsListed ? null : "?" },
            { "highWatermark", partition.HighWatermark },
        };
        return WithSizes(record, [partition], areAllInTable: false);
    }

    private static OutputRecord WithSizes(OutputRecord record, ArchivedPartition[] partitions, bool areAllInTable = true)
    {
        bool isKnown = partitions.All(p => p.IsListed);
        long archived = partitions.Sum(p => p.ArchivedBytes);
        long unarchived = partitions.Sum(p => p.UnarchivedBytes);
        TimeSpan age = partitions.Max(p => p.UnarchivedAge);
        record.Add("objects", isKnown ? partitions.Sum(p => (long)p.Objects) : null, isKnown ? null : "?", areAllInTable);
        record.Add("archivedBytes", isKnown ? archived : null, isKnown ? HumanSize.Bytes(archived) : "?");
        record.Add("unarchivedBytes", unarchived, HumanSize.Bytes(unarchived), areAllInTable);
        record.Add("unarchivedAgeMs", (long)age.TotalMilliseconds, age == TimeSpan.Zero ? "-" : HumanSize.Duration(age));
        return record;
    }

    /// <summary>One row for each distinct problem, because an outage gives the same one to every node and partition.</summary>
    private static OutputRecord[] Problems(IEnumerable<ArchiveNode> nodes, IEnumerable<ArchivedPartition> partitions) =>
    [
        .. nodes.Select(n => (Where: $"node {n.NodeId}", n.Problem))
            .Concat(partitions.Select(p => (Where: $"{p.Topic}/{p.Partition}", p.Problem)))
            .Where(found => found.Problem.Length > 0)
            .GroupBy(found => found.Problem, found => found.Where)
            .Select(same => new OutputRecord { { "where", same.ToArray(), ClusterHealth.Names([.. same]) }, { "problem", same.Key } }),
    ];
}
