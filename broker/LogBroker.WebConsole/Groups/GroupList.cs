using LogBroker.Protocol.V1;

namespace LogBroker.WebConsole;

/// <summary>The list of all consumer groups. Their lag comes from the samples, so it costs one call for each node.</summary>
internal static class GroupList
{
    public static async Task<object> ListAsync(ApiCall call)
    {
        var listing = call.Client.Groups.ListAsync(call.Cancellation);
        (ICollection<TopicLag> lags, IEnumerable<string> gaps) = await LatestSamples.LagsAsync(call, SampleKind.Group);
        ILookup<string, TopicLag> byGroup = lags.ToLookup(lag => lag.Name);
        return new
        {
            Groups = (await listing).Select(group => new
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
