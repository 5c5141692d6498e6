using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>cluster export</c>. It writes nothing unless it could read every section.</summary>
internal sealed class ClusterExport(CommandContext context, LogBrokerClient client)
{
    public static CliCommand Create() => new("export", "Write the defaults, topics, queues, ACLs, quotas and limits as YAML.")
    {
        Examples = [("cluster export > cluster.yaml", "a file for cluster apply")],
        Details = "The file has no users, passwords, schemas, offsets or records.",
        Run = async (context, ct) =>
        {
            Options.RejectIfGiven(context.Arguments, [context.Globals.Output], "does not apply: this command writes YAML");
            await using LogBrokerClient client = context.CreateClient();
            ClusterFile file = await new ClusterExport(context, client).ReadAsync(ct);
            await using var writer = new StreamWriter(context.Host.Stdout, leaveOpen: true);
            new ClusterFileWriter(writer).Write(file);
            return ExitCode.Ok;
        },
    };

    private static FileTopic Export(TopicDescription topic, bool archivesNewTopics)
    {
        Dictionary<string, string> config = TopicComparison.OwnConfig(topic);
        if (archivesNewTopics)
        {
            config.TryAdd(SettingValues.ArchiveKey, "false"); // or else it would be archived when it is created from the file
        }

        return new FileTopic(topic.Name, topic.Partitions.Count, topic.ReplicationFactor, new FileSettings(config));
    }

    /// <summary>Has the settings in which the queue differs from a new one, and always its dead-letter topic.</summary>
    private static FileQueue Export(QueueDefinition queue)
    {
        Dictionary<string, string> config = QueuePlanner.SettingsUnlikeNewQueue(queue);
        config[QueueSetting.DeadLetterTopic] = queue.ValueOf(QueueSetting.DeadLetterTopic) ?? throw new CliException(
            ExitCode.Auth,
            $"queue {ShownValue.Of(queue.Name)} cannot be exported without the permission to describe its dead-letter topic");
        return new FileQueue(queue.Name, queue.Topics, new FileSettings(config));
    }

    private static FileLimits Export(PrefixLimits limits) => new(limits.Prefix, new FileSettings(LimitCommands.ValuesOf(limits)));

    private async Task<ClusterFile> ReadAsync(CancellationToken ct)
    {
        Dictionary<string, string> defaults = (await client.Cluster.ListDefaultsAsync(ct))
            .Where(entry => entry.Origin != ConfigOrigin.Default).ToDictionary(entry => entry.Key, entry => entry.Value);
        bool archivesNewTopics = defaults.GetValueOrDefault(SettingValues.ArchiveKey) == "true";
        var file = new ClusterFile
        {
            Defaults = new FileSettings(defaults),
            Topics = await client.Topics.ListAsync(includeInternal: false, ct)
                .Select(topic => Export(topic, archivesNewTopics)).ToListAsync(ct),
            Queues = await client.Queues.ListAsync(ct).Where(CanExport).Select(Export).ToListAsync(ct),
            Acls = [.. (await client.Access.ListRulesAsync(filter: null, ct)).Where(CanExport)],
            Quotas = [.. (await client.Access.ListQuotasAsync(ct)).Where(CanExport).Select(q => new FileQuota(q.Entity, q.Values))],
            Limits = [.. (await client.Cluster.ListLimitsAsync(ct)).Select(usage => Export(usage.Limits))],
        };
        if (await client.Access.WhoAmIAsync(ct) is { IsUnrestricted: false } caller)
        {
            context.Info($"the file has only the topics and queues that {OutputText.EscapeControlChars(caller.Principal)} may describe");
        }

        return file;
    }

    private bool CanExport(QueueDefinition queue) =>
        Include($"queue {ShownValue.Of(queue.Name)}", queue.Topics.Count == 0 ? "it reads no topic" : null);

    private bool CanExport(AccessRule rule) => Include($"the rule '{AclRules.TextOf(rule)}'", AccessSectionReader.ProblemOf(rule));

    private bool CanExport(QuotaDescription quota) => Include(
        $"the quota for {quota.Entity}", quota.Entity.ClientId == QuotaArguments.Default ? "* stands for the default in a file" : null);

    private bool Include(string what, string? problem)
    {
        if (problem is not null)
        {
            context.Info(OutputText.EscapeControlChars($"warning: {what} is left out: {problem}"));
        }

        return problem is null;
    }
}
