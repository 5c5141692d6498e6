using LogBroker.Server.Metrics;

namespace LogBroker.Features.Tests.Daemon;

public sealed class NodeTrafficTests
{
    private readonly NodeTraffic _node = new(TimeProvider.System);

    private int Counters => _node.Clients.Sum(client => client.TopicCount);

    [Fact]
    public void Beyond_the_limit_a_connection_gets_no_counters_but_its_traffic_is_still_sampled()
    {
        ConnectionTraffic[] connections = [.. Enumerable.Range(0, 100).Select(_ => Connect(firstTopic: 0, topics: 1_000))];

        Assert.Equal(NodeTraffic.CountersMax, Counters);
        Assert.Equal(Enumerable.Repeat(100L, 1_000), _node.TakeChanges().Values.Select(change => change.Batches));

        Array.ForEach(connections, connection => connection.Dispose());
        using ConnectionTraffic later = Connect(firstTopic: 0, topics: 1_000);
        Assert.Equal(1_000, later.Of("user", "client").TopicCount);
    }

    [Fact]
    public void Connections_and_topics_that_come_and_go_stay_bounded_without_samples()
    {
        for (int i = 0; i < 1_000; i++)
        {
            Connect(firstTopic: 100 * i, topics: 100).Dispose();
        }

        Assert.InRange(Counters, 100, 5_000);
        Assert.Equal(NodeTraffic.SharedCountersMax, _node.Others.TopicCount);
    }

    private ConnectionTraffic Connect(int firstTopic, int topics)
    {
        var connection = new ConnectionTraffic(_node, "kafka", address: null);
        for (int topic = firstTopic; topic < firstTopic + topics; topic++)
        {
            connection.Of("user", "client").OnProduced($"topic-{topic}", records: 1, bytes: 100, _node.Time.GetTimestamp());
        }

        return connection;
    }
}
