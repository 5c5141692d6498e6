using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.WebConsole;

/// <summary>
/// The flow of records from producers through topics to groups and queues. It picks a few of each: the topics of the most urgent lags, and
/// then the busiest ones.
/// </summary>
internal static class FlowApi
{
    private const int RowsMax = 7;
    private const int BehindMax = 3;

    public static async Task<object> DescribeAsync(ApiCall call)
    {
        var groups = LatestSamples.LagsAsync(call, SampleKind.Group);
        var queues = LatestSamples.LagsAsync(call, SampleKind.Queue);
        var connections = ConnectionsApi.QueryAsync(call, new ListConnectionsRequest { IncludeClosed = true });
        (Dictionary<string, RecordRates> rates, IEnumerable<string> gaps) = await LatestSamples.TopicsAsync(call);
        Reader[] readers =
        [
            .. ReadersOf("group", (await groups).Lags.Where(lag => !IsIdleReplay(lag))).Concat(ReadersOf("queue", (await queues).Lags))
                .OrderByDescending(reader => (reader.Lag.Urgency(), reader.Lag.Rate ?? 0)),
        ];
        Write[] writes = WritesOf((await connections).Responses.SelectMany(node => node.Response.Connections));
        string[] allTopics = [.. rates.Keys.Where(topic => !TopicName.IsInternal(topic))];
        Reader[] behind = [.. readers.TakeWhile(reader => reader.Lag.IsBehind()).Take(BehindMax)];
        Reader[] unknown = [.. readers.Where(reader => reader.Lag.Records is null)];
        HashSet<string> used = [.. writes.Select(write => write.Topic), .. readers.SelectMany(r => r.Topics).Select(read => read.Topic)];
        HashSet<string> topics =
        [
            .. behind.Select(reader => reader.Topics.MaxBy(read => read.Lag.Records)!.Topic)
                .Union(allTopics.OrderByDescending(topic => (rates[topic].In + rates[topic].Out, used.Contains(topic)))
                    .ThenBy(topic => topic, StringComparer.Ordinal))
                .Take(RowsMax),
        ];
        return new
        {
            Producers = writes.Where(write => topics.Contains(write.Topic)).GroupBy(write => write.ClientId)
                .OrderByDescending(producer => producer.Sum(write => write.Rate)).ThenBy(producer => producer.Key, StringComparer.Ordinal)
                .Take(RowsMax)
                .Select(producer => new { Name = producer.Key, Topics = producer.Select(write => new { write.Topic, write.Rate }) }),
            Topics = topics.Order(StringComparer.Ordinal)
                .Select(topic => new { Name = topic, Rate = rates.TryGetValue(topic, out RecordRates known) ? known.In : (double?)null }),
            Readers = Pick(behind, readers, topics)
                .Select(reader => reader with { Topics = reader.Topics.Where(read => topics.Contains(read.Topic)) }),
            Behind = behind.Select(reader => reader with { Topics = [] }),
            Unknown = unknown.Take(BehindMax).Select(reader => new { reader.Kind, reader.Name }),
            Totals = new
            {
                Producers = writes.DistinctBy(write => write.ClientId).Count(),
                Topics = allTopics.Length,
                Readers = readers.Length,
                Behind = readers.TakeWhile(reader => reader.Lag.IsBehind()).Count(),
                Unknown = unknown.Length,
            },
            OnlyOwn = (await connections).Responses.Any(node => node.Response.OnlyOwn),
            Gaps = gaps,
        };
    }

    /// <summary>Takes the most urgent readers, then the busiest of each topic, so that abandoned groups do not fill the column.</summary>
    private static IEnumerable<Reader> Pick(Reader[] behind, Reader[] readers, HashSet<string> topics)
    {
        ILookup<string, Reader> byTopic = readers
            .SelectMany(reader => reader.Topics.Where(read => topics.Contains(read.Topic)).Select(read => (read.Topic, Reader: reader)))
            .ToLookup(read => read.Topic, read => read.Reader);
        IEnumerable<Reader> busiest = byTopic.Select(topic => topic.MaxBy(reader => reader.Lag.Rate ?? 0)!);
        IEnumerable<Reader> others = byTopic.SelectMany(topic => topic);
        return behind.Concat(busiest).Concat(others.OrderByDescending(reader => reader.Lag.Rate ?? 0)).Distinct().Take(RowsMax);
    }

    /// <summary>The group of a replay has no members between replays, and lags by the dead letters of all groups.</summary>
    private static bool IsIdleReplay(TopicLag lag) => lag.Lag.IsEmpty && lag.Name.Contains(":replay:", StringComparison.Ordinal);

    private static IEnumerable<Reader> ReadersOf(string kind, IEnumerable<TopicLag> lags) =>
        lags.GroupBy(lag => lag.Name).Select(topics => new Reader(kind, topics.Key, topics.Total()!, topics));

    private static Write[] WritesOf(IEnumerable<ConnectionInfo> connections) =>
    [
        .. from connection in connections
           from topic in connection.Topics
           where topic.Produces
           group topic.RecordsIn by (connection.ClientId, topic.Topic) into same
           select new Write(same.Key.ClientId, same.Key.Topic, same.Sum()),
    ];

    /// <summary>A group or a queue.</summary>
    private sealed record Reader(string Kind, string Name, Lag Lag, IEnumerable<TopicLag> Topics);

    /// <summary>The records per second that all connections with a client id write to a topic.</summary>
    private sealed record Write(string ClientId, string Topic, double Rate);
}
