using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The plan of <c>group reset</c>, and its position if all partitions have the same.</summary>
internal sealed record PlannedReset(OffsetPlan Plan, Position? Position = null)
{
    public IReadOnlyList<OffsetClamp> Clamps { get; init; } = Plan.Clamps;
}

/// <summary>The options of <c>group reset</c> that choose the new offsets.</summary>
internal sealed class ResetTarget
{
    public Option<string?> To { get; } =
        Options.Text("--to", null, "POSITION", "A position as in consume --from, or offsets by partition: 0=120,1=98.");

    public Option<string?> ToGroup { get; } = Options.Text("--to-group", null, "GROUP", "Copy another group's committed offsets.");

    public Option<string?> ToFile { get; } =
        Options.Text("--to-file", null, "FILE", "The output of group export, a saved plan, or Kafka's CSV; - is stdin.");

    public Option<string[]> Partitions { get; } = Options.Repeatable("--partition", "-p", "N", "Only these partitions: 0, 0,2 or 0-5.");

    /// <summary>Builds the plan without changing anything.</summary>
    public async Task<PlannedReset> PlanAsync(
        CommandContext context, LogBrokerClient client, string group, string[]? topics, CancellationToken ct)
    {
        HashSet<int>? chosen = ConsumePlan.ParsePartitions(context.Arguments.GetRequiredValue(Partitions))?.ToHashSet();
        PlannedReset planned = await PlanAllAsync(context, client, group, topics, ct);
        if (chosen is not null)
        {
            planned = Only(planned, chosen);
        }

        if (planned.Position is { } to && ResetNotices.Refusal(to, planned.Plan.Changes.Count, planned.Clamps) is { } refusal)
        {
            throw BeyondEnd(refusal, to);
        }

        return planned;
    }

    private static CliException BeyondEnd(string refusal, Position to) =>
        new(ErrorCatalogue.Get(ErrorCode.OffsetOutOfRange).Exit, $"--to: {refusal}", ResetNotices.TimeHint(to));

    private static PlannedReset Only(PlannedReset planned, HashSet<int> chosen)
    {
        string topic = SingleTopic(planned.Plan);
        if (chosen.Except(planned.Plan.Changes.Select(c => c.Partition)).ToArray() is [var missing, ..])
        {
            throw new CliException(
                ExitCode.NotFound,
                $"--partition: the plan for topic {topic} has no partition {missing}",
                "see the whole plan without --partition and --apply");
        }

        return new PlannedReset(planned.Plan.Where(c => chosen.Contains(c.Partition)), planned.Position)
        {
            Clamps = [.. planned.Clamps.Where(c => chosen.Contains(c.Partition))],
        };
    }

    private async Task<PlannedReset> PlanAllAsync(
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
            Position position = ConsumePlan.ParsePosition(to, To.Name, context.Host.Time);
            return new PlannedReset(await client.Groups.PlanResetAsync(group, position, topics, ct), position);
        }

        if (toGroup is not null)
        {
            return new PlannedReset(await PlanToGroupAsync(client, group, GroupCommands.CheckedGroup(toGroup), topics, ct));
        }

        Dictionary<TopicPartition, long> offsets = await OffsetFile.ReadAsync(context, toFile!, group, ct);
        Dictionary<TopicPartition, long> wanted = offsets.Where(o => topics is null || topics.Contains(o.Key.Topic)).ToDictionary();
        return wanted.Count > 0
            ? new PlannedReset(await client.Groups.PlanResetAsync(group, wanted, ct))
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

    private static async Task<PlannedReset> PlanOffsetsAsync(
        LogBrokerClient client, string group, string[]? topics, ConsumePlan wanted, CancellationToken ct)
    {
        string topic = topics is [var one] ? one : SingleTopic(await client.Groups.PlanResetAsync(group, wanted.From, topics, ct));
        var offsets = wanted.Offsets.ToDictionary(o => new TopicPartition(topic, o.Key), o => o.Value);
        IReadOnlyList<OffsetClamp> clampsOfOthers = [];
        if (wanted.ReadsUnlistedPartitions)
        {
            OffsetPlan all = await client.Groups.PlanResetAsync(group, wanted.From, [topic], ct);
            OffsetPlan others = all.Where(c => !wanted.Offsets.ContainsKey(c.Partition));
            if (ResetNotices.Refusal(wanted.From, all.Changes.Count, all.Clamps) is { } refusal)
            {
                throw BeyondEnd(refusal, wanted.From);
            }

            clampsOfOthers = others.Clamps;
            foreach (OffsetChange other in others.Changes)
            {
                offsets.Add(new TopicPartition(topic, other.Partition), other.After);
            }
        }

        OffsetPlan plan = await client.Groups.PlanResetAsync(group, offsets, ct);
        return new PlannedReset(plan) { Clamps = [.. plan.Clamps, .. clampsOfOthers] };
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
