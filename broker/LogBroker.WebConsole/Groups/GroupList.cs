using LogBroker.Client;
using LogBroker.Protocol.V1;

namespace LogBroker.WebConsole;

/// <summary>The list of all consumer groups. Their lag comes from the samples, so it costs one call for each node.</summary>
internal static class GroupList
{
    private const int GroupsMax = 10_000;

    public static async Task<object> ListAsync(ApiCall call)
    {
        var listing = call.Client.Groups.ListAsync(call.Cancellation);
        (ICollection<TopicLag> lags, IEnumerable<string> gaps) = await LatestSamples.LagsAsync(call, SampleKind.Group);
        ILookup<string, TopicLag> byGroup = lags.ToLookup(lag => lag.Name);
        IReadOnlyList<GroupSummary> all = await listing;
        IEnumerable<GroupSummary> shown = all;
        if (all.Count > GroupsMax)
        {
            // The browser filters the rows that it has, so matches of its filter come first.
            string filter = call.Text("filter")?.Trim() ?? "";
            shown = all.OrderByDescending(group => (
                group.Group.Contains(filter, StringComparison.OrdinalIgnoreCase),
                group.Members > 0,
                byGroup[group.Group].Total()?.Records ?? -1)).Take(GroupsMax);
            gaps = gaps.Append($"The list has {HumanSize.Count(GroupsMax)} of {HumanSize.Count(all.Count)} groups: those with members, "
                + "and then the largest lags. Filter by name to find another.");
        }

        return new
        {
            Groups = shown.Select(group => new
            {
                group.Group,
                group.State,
                group.Members,
                Topics = byGroup[group.Group].Select(lag => lag.Topic),
                Lag = byGroup[group.Group].Total(),
            }),
            Gaps = gaps,
        };
    }
}
