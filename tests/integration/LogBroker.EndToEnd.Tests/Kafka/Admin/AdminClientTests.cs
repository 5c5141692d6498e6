using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The administrative client of Confluent.Kafka against a real logbrokerd.</summary>
public sealed class AdminClientTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_topic_is_created_described_changed_grown_and_deleted()
    {
        await using ServerProcess server = await ServerProcess.StartAsync();
        using IAdminClient admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = server.Ready.Kafka }).Build();
        await admin.CreateTopicsAsync(
        [
            new TopicSpecification
            {
                Name = "orders",
                NumPartitions = 2,
                Configs = new Dictionary<string, string> { ["cleanup.policy"] = "compact", ["min.insync.replicas"] = "1" },
            },
            new TopicSpecification { Name = "__canary" },
        ]);
        CreateTopicsException exists = await Assert.ThrowsAsync<CreateTopicsException>(
            () => admin.CreateTopicsAsync([new TopicSpecification { Name = "orders" }]));
        Assert.Equal(ErrorCode.TopicAlreadyExists, exists.Results[0].Error.Code);

        Confluent.Kafka.Metadata metadata = admin.GetMetadata(WaitLimit);
        Assert.Equal(["__canary", "orders"], metadata.Topics.Select(t => t.Topic).Order(StringComparer.Ordinal));
        Assert.Equal(server.Ready.Kafka, $"{metadata.Brokers[0].Host}:{metadata.Brokers[0].Port}");
        DescribeTopicsResult described = await admin.DescribeTopicsAsync(TopicCollection.OfTopicNames(["orders"]));
        Assert.Equal(2, described.TopicDescriptions[0].Partitions.Count);
        Assert.Equal(1, (await admin.DescribeClusterAsync()).Nodes[0].Id);

        var topic = new ConfigResource { Type = ResourceType.Topic, Name = "orders" };
        await admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, List<ConfigEntry>>
        {
            [topic] =
            [
                new ConfigEntry { Name = "retention.ms", Value = "5000", IncrementalOperation = AlterConfigOpType.Set },
                new ConfigEntry { Name = "cleanup.policy", Value = "delete", IncrementalOperation = AlterConfigOpType.Append },
            ],
        });
        Dictionary<string, ConfigEntryResult> config = (await admin.DescribeConfigsAsync([topic]))[0].Entries;
        Assert.Equal(("5000", ConfigSource.DynamicTopicConfig), (config["retention.ms"].Value, config["retention.ms"].Source));
        Assert.Equal("compact,delete", config["cleanup.policy"].Value);
        Assert.True(config["segment.bytes"].IsDefault);

        await admin.CreatePartitionsAsync([new PartitionsSpecification { Topic = "orders", IncreaseTo = 5 }]);
        Assert.Equal(5, admin.GetMetadata("orders", WaitLimit).Topics[0].Partitions.Count);
        await admin.DeleteTopicsAsync(["orders", "__canary"]);
        Assert.Empty(admin.GetMetadata(WaitLimit).Topics);
    }
}
