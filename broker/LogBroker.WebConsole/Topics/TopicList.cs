using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>The list of all topics, with their rates. Sizes and offsets come from the partitions' leaders.</summary>
internal static class TopicList
{
    public static async Task<object> ListAsync(ApiCall call)
    {
        bool hasInternal = call.Text("internal") is not null;
        var sampling = LatestSamples.TopicsAsync(call);
        NodeResponses<List<TopicDescription>> nodes = await EveryNode.QueryAsync(call, (client, server) =>
            client.Topics.ListBrieflyAsync(server, hasInternal, call.Cancellation).ToListAsync(call.Cancellation).AsTask());
        (Dictionary<string, RecordRates> rates, IEnumerable<string> gaps) = await sampling;

        // The client with the short timeouts does not retry, for example while the node starts.
        IEnumerable<TopicDescription> topics = nodes.Responses.Length > 0
            ? nodes.Responses[0].Response
            : await call.Client.Topics.ListAsync(hasInternal, call.Cancellation).ToListAsync(call.Cancellation);
        var reports = nodes.Responses.SelectMany(node => node.Response.Select(topic => (node.NodeId, Topic: (TopicDescription?)topic)))
            .ToLookup(report => report.Topic!.TopicId);
        return new
        {
            Topics = topics.Select(topic => new
            {
                Summary = TopicSummary.Of(TopicSurvey.Merge(topic, reports[topic.TopicId])),
                Rates = rates.TryGetValue(topic.Name, out RecordRates known) ? known : (RecordRates?)null,
            }),
            Gaps = gaps,
        };
    }
}
