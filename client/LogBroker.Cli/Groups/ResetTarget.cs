using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The options of <c>group reset</c> that choose the new offsets.</summary>
internal sealed class ResetTarget
{
    public Option<string?> To { get; } =
        Options.Text("--to", null, "POSITION", "A position as in consume --from, or offsets by partition: 0=120,1=98.");

    public Option<string?> ToGroup { get; } = Options.Text("--to-group", null, "GROUP", "Copy another group's committed offsets.");

    public Option<string?> ToFile { get; } = Options.Text("--to-file", null, "FILE", "The output of group export; - is stdin.");

    public Option<string[]> Partitions { get; } = Options.Repeatable("--partition", "-p", "N", "Only these partitions: 0, 0,2 or 0-5.");

    /// <summary>Builds the plan without changing anything.</summary>
    public async Task<OffsetPlan> PlanAsync(
        CommandContext context, LogBrokerClient client, string group, string[]? topics, CancellationToken ct)
    {
        HashSet<int>? chosen = ConsumePlan.ParsePartitions(context.Arguments.GetRequiredValue(Partitions))?.ToHashSet();
        OffsetPlan plan = await PlanAllAsync(context, client, group, topics, ct);
        if (chosen is null)
        {
            return plan;
        }

        string topic = SingleTopic(plan);
        return chosen.Except(plan.Changes.Select(c => c.Partition)).ToArray() is [var missing, ..]
            ? throw new CliException(
                ExitCode.NotFound,
                $"--partition: the plan for topic {topic} has no partition {missing}",
                "see the whole plan without --partition and --apply")
            : plan.Where(c => chosen.Contains(c.Partition));
    }

    private async Task<OffsetPlan> PlanAllAsync(
        CommandContext context, LogBrokerClient client, string group, string[]? topics, CancellationToken ct)
    {
        string? to = context.Arguments.GetValue(To);
        string? toGroup = context.Arguments.GetValue(ToGroup);
        string? toFile = context.Arguments.GetValue(ToFile);
        if (new[] { to, toGroup, toFile }.Count(t => t is not null) != 1)
        {
            throw CliException.Usage("give exactly one of --to, --to-group and --to-file");
        }

        if (to is not null && to.Contains('='))
        {
            return await PlanOffsetsAsync(client, group, topics, ConsumePlan.ParseOffsets(new(), to, To.Name, context.Host.Time), ct);
        }

        if (to is not null)
        {
            TimeZoneNotice.Write(context, To.Name, to);
            return await client.Groups.PlanResetAsync(group, ConsumePlan.ParsePosition(to, To.Name, context.Host.Time), topics, ct);
        }

        if (toGroup is not null)
        {
            return await PlanToGroupAsync(client, group, GroupCommands.CheckedGroup(toGroup), topics, ct);
        }

        Dictionary<TopicPartition, long> offsets = await OffsetFile.ReadAsync(context, toFile!, ct);
        Dictionary<TopicPartition, long> wanted = offsets.Where(o => topics is null || topics.Contains(o.Key.Topic)).ToDictionary();
        return wanted.Count > 0
            ? await client.Groups.PlanResetAsync(group, wanted, ct)
            : throw new CliException(ExitCode.NotFound, $"--to-file: there are no offsets of {string.Join(", ", topics!)} in {toFile}");
    }

    /// <summary>Fails if the other group has no committed offsets, because its name is probably misspelled.</summary>
    private static async Task<OffsetPlan> PlanToGroupAsync(
        LogBrokerClient client, string group, string other, string[]? topics, CancellationToken ct)
    {
        if ((await client.Groups.GetCommittedAsync(other, ct)).Any(o => topics is null || topics.Contains(o.Topic)))
        {
            return await client.Groups.PlanResetToGroupAsync(group, other, topics, ct);
        }

        throw new CliException(
            ExitCode.NotFound,
            $"--to-group: group {other} has committed nothing{(topics is null ? "" : " for " + string.Join(", ", topics))}",
            "see: logbroker group list");
    }

    private static async Task<OffsetPlan> PlanOffsetsAsync(
        LogBrokerClient client, string group, string[]? topics, ConsumePlan wanted, CancellationToken ct)
    {
        string topic = topics is [var one] ? one : SingleTopic(await client.Groups.PlanResetAsync(group, wanted.From, topics, ct));
        var offsets = wanted.Offsets.ToDictionary(o => new TopicPartition(topic, o.Key), o => o.Value);
        if (wanted.ReadsUnlistedPartitions)
        {
            foreach (OffsetChange other in (await client.Groups.PlanResetAsync(group, wanted.From, [topic], ct)).Changes)
            {
                offsets.TryAdd(new TopicPartition(topic, other.Partition), other.After);
            }
        }

        return await client.Groups.PlanResetAsync(group, offsets, ct);
    }

    /// <summary>
    /// Returns the plan's only topic, or fails: a partition number meant for one topic must not reset offsets in another.
    /// </summary>
    private static string SingleTopic(OffsetPlan plan)
    {
        string[] topics = [.. plan.Changes.Select(c => c.Topic).Distinct()];
        return topics is [var topic] ? topic : throw CliException.Usage(
            $"partition numbers need one topic, and there are {topics.Length}: {string.Join(", ", topics)}",
            "name one topic after the group");
    }
}
