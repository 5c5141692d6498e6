using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>Creating a topic with <c>validateOnly</c> describes the topic that would be created.</summary>
public sealed class PlannedTopicTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Validate_only_returns_the_planned_partitions_and_creates_no_topic(int nodes)
    {
        await using LogBrokerTestServer broker = await ServerTests.StartAsync(new LogBrokerTestServerOptions { Nodes = nodes });
        await using LogBrokerClient client = broker.CreateClient();
        TopicDescription planned = await client.Topics.CreateAsync(
            "t", t => t.Partitions = 6, validateOnly: true, cancellationToken: ServerTests.Cancellation);
        Assert.Equal(Enumerable.Range(0, 6), planned.Partitions.Select(p => p.Partition));
        Assert.Equal(Enumerable.Range(1, nodes), planned.Partitions.Select(p => p.LeaderNodeId).Distinct().Order());
        Assert.Equal(
            Protocol.ErrorCode.UnknownTopicOrPartition,
            (await Assert.ThrowsAsync<LogBrokerException>(() => client.Topics.GetAsync("t", ServerTests.Cancellation))).Reason);
    }
}
