using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>Consumer groups, their lag, and resets of their offsets.</summary>
internal static class GroupsApi
{
    private const int PlanBytesMax = 4 * 1024 * 1024;

    public static async Task<object> DescribeAsync(ApiCall call)
    {
        string id = call.Required("group");
        Task<GroupLag?> lag = LagAsync(call, id);
        GroupDescription group = await DescriptionAsync(call, id);
        return new
        {
            Group = group,
            Transactions = await BlockersAsync(call, group),
            Lag = await lag,
            DeletedUnread = group.Partitions.Where(p => p.Committed >= 0 && p.Committed < p.LogStart)
                .Select(p => new { p.Topic, p.Partition, Records = p.Gaps.RecordsBetween(p.Committed, p.LogStart) })
                .Where(p => p.Records > 0),
        };
    }

    public static async Task<object> DeleteAsync(ApiCall call)
    {
        await call.Client.Groups.DeleteAsync(call.Required("group"), cancellationToken: call.Cancellation);
        return new { };
    }

    /// <summary>Plans a reset without changing anything.</summary>
    public static async Task<object> PlanAsync(ApiCall call)
    {
        Position to = call.PositionOf("to") ?? throw new ArgumentException("the parameter to is missing");
        string[]? topics = call.Text("topic") is { } topic ? [topic] : null;
        OffsetPlan plan = await call.Client.Groups.PlanResetAsync(call.Required("group"), to, topics, call.Partitions, call.Cancellation);
        if (ResetNotices.Refusal(to, plan.Changes.Count, plan.Clamps) is { } refusal)
        {
            throw new ArgumentException($"{refusal}; {ResetNotices.TimeHint(to)}");
        }

        return new { plan.Changes, Notices = ResetNotices.Of(plan.Clamps) };
    }

    /// <summary>Sets the offsets that the user saw in the plan, instead of resolving the position again.</summary>
    public static async Task<object> ResetAsync(ApiCall call)
    {
        Target[] targets = await call.Exchange.ReadAsync<Target[]>(PlanBytesMax);
        var offsets = targets.Select(t => t ?? throw new ArgumentException("an entry of the plan is null"))
            .ToDictionary(t => new TopicPartition(t.Topic, t.Partition), t => t.After);
        OffsetPlan plan = await call.Client.Groups.PlanResetAsync(call.Required("group"), offsets, call.Cancellation);
        return await plan.ApplyAsync(cancellationToken: call.Cancellation);
    }

    /// <summary>A client waits for the leader of an offline partition until its timeout, so the fast one goes first.</summary>
    private static async Task<GroupDescription> DescriptionAsync(ApiCall call, string group)
    {
        try
        {
            return await call.Session.FastClient.Groups.DescribeAsync(group, call.Cancellation);
        }
        catch (LogBrokerException e) when (e.IsRetriable)
        {
            return await call.Client.Groups.DescribeAsync(group, call.Cancellation);
        }
    }

    /// <summary>
    /// Lists the transactions that have blocked the group's reads for over a second; null if the query fails or times out.
    /// </summary>
    private static async Task<BlockingTransaction[]?> BlockersAsync(ApiCall call, GroupDescription group)
    {
        if (group.Partitions.All(p => p.HeldBack is null or 0))
        {
            return [];
        }

        try
        {
            return await BlockingTransaction.ListAsync(call.Session.FastClient, group, call.Time, call.Cancellation);
        }
        catch (LogBrokerException)
        {
            return null;
        }
    }

    /// <summary>Returns null when the lag cannot be fetched in time.</summary>
    private static async Task<GroupLag?> LagAsync(ApiCall call, string group)
    {
        try
        {
            return await call.Session.FastClient.Groups.GetLagAsync(group, withTime: true, call.Cancellation);
        }
        catch (LogBrokerException)
        {
            return null;
        }
    }

    private sealed record Target(string Topic, int Partition, long After);
}
