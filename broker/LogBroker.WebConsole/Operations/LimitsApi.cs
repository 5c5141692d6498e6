using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary><c>limit list</c>, <c>set</c> and <c>delete</c>. A plan fails if the user lacks the permission.</summary>
internal static class LimitsApi
{
    public static async Task<object> ListAsync(ApiCall call) =>
        (await call.Client.Cluster.ListLimitsAsync(call.Cancellation))
            .Select(usage => new { Usage = usage, Exceeded = PrefixUse.Exceeded(usage) });

    /// <summary>Returns the limits that the new ones replace, and the use that these would meet.</summary>
    public static async Task<object> PlanAsync(ApiCall call)
    {
        PrefixLimits wanted = await call.Exchange.ReadAsync<PrefixLimits>();
        await call.Client.Cluster.SetLimitsAsync(wanted, validateOnly: true, call.Cancellation);
        PrefixUsageDescription? known =
            (await call.Client.Cluster.ListLimitsAsync(call.Cancellation)).FirstOrDefault(usage => usage.Limits.Prefix == wanted.Prefix);
        Lookup<PrefixUsageDescription> use = known is null
            ? await new PlanLookups(call.Client, call.Cancellation).RunAsync(ct => CountAsync(call, wanted, ct))
            : new(known with { Limits = wanted }, null);
        return new
        {
            Before = known?.Limits ?? new PrefixLimits(wanted.Prefix),
            Usage = use.Value,
            Warning = use.Value is { } usage ? PrefixUse.WarningOf(usage) : $"the use of the prefix is unknown: {use.Failure}",
        };
    }

    /// <summary>Replaces all limits of a prefix.</summary>
    public static async Task<object> SetAsync(ApiCall call)
    {
        await call.Client.Cluster.SetLimitsAsync(await call.Exchange.ReadAsync<PrefixLimits>(), validateOnly: false, call.Cancellation);
        return new { };
    }

    /// <summary>The controller counts only prefixes that have limits. This counts the topics that the user may describe.</summary>
    private static async Task<PrefixUsageDescription> CountAsync(ApiCall call, PrefixLimits limits, CancellationToken ct)
    {
        List<SurveyedTopic> surveyed = await call.Session.Topics.SurveyAllAsync(includeInternal: false, ct)
            .Where(one => limits.Matches(one.Topic.Name)).ToListAsync(ct);
        List<TopicDescription> topics = [.. surveyed.Select(one => one.Topic)];
        PartitionDescription[] partitions = [.. topics.SelectMany(topic => topic.Partitions)];
        int uncounted = surveyed.Sum(one => one.Topic.Partitions.Count(partition => !one.HasFigures(partition)));
        if (uncounted > 0)
        {
            throw new LogBrokerException(ErrorCode.Busy, $"it has {HumanSize.Counted(uncounted, "offline partition")}");
        }

        return new PrefixUsageDescription(
            limits,
            topics.Count,
            partitions.Length,
            partitions.Sum(partition => partition.SizeBytes),
            partitions.Select(partition => partition.ReplicaNodeIds.Count).DefaultIfEmpty().Min(),
            topics.Count(topic => new TopicSettings(topic.Config).ValueOf("durability") == "memory"));
    }
}
