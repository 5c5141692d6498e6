using System.Globalization;
using Confluent.Kafka.Admin;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Bench.Interfaces;

/// <summary>Describes the cluster, and describes and changes topics.</summary>
internal sealed class Administration(Node node, Samples samples)
{
    public const string Alter = "topic: change a setting";
    public const string List = "topic: list 1,000";

    private const string Describe = "topic: describe";
    private const string Retention = "retention.ms";
    private const long WeekMs = 7 * 24 * 3_600_000;

    private int _created;
    private long _retentionMs = WeekMs;

    public IEnumerable<Operation> All() =>
    [
        Describing(Describe, "one", 1, sibling: null, samples.TopicsAsync),
        Describing("topic: describe, 1,000 partitions", "wide", Samples.Many, Describe, samples.WideTopicAsync),
        new Change("topic: create", 1, async () => await node.Sdk.Topics.ListAsync().CountAsync())
        {
            Sibling = Alter,
            [Interface.Sdk] = () => node.Sdk.Topics.CreateAsync(NewTopic(), spec => spec.Partitions = 1),
            [Interface.Kafka] = () => node.Kafka.Admin.CreateTopicsAsync([new() { Name = NewTopic(), NumPartitions = 1 }]),
            [Interface.Cli] = () => node.Cli.RunAsync($"topic create {NewTopic()} -p 1"),
            [Interface.Console] = () => node.Console.PostAsync($"topic?topic={NewTopic()}", new { partitions = 1 }),
        },
        new Change(Alter, 1, () => RetentionOfAsync(node, "altered"))
        {
            Sibling = Describe,
            Setup = () => node.CreateTopicAsync("altered", 1, (Retention, $"{WeekMs}")),
            [Interface.Sdk] = () => node.Sdk.Topics.UpdateAsync("altered", new Dictionary<string, string> { [Retention] = Raised() }),
            [Interface.Kafka] = () => node.Kafka.Admin.IncrementalAlterConfigsAsync(new()
            {
                [new ConfigResource { Type = ResourceType.Topic, Name = "altered" }] =
                    [new ConfigEntry { Name = Retention, Value = Raised(), IncrementalOperation = AlterConfigOpType.Set }],
            }),
            [Interface.Cli] = () => node.Cli.RunAsync($"topic alter altered --set {Retention}={Raised()} --yes"),
            [Interface.Console] = () => node.Console.PostAsync("topic-setting?topic=altered", new { key = Retention, value = Raised() }),
        },
        new Query(List, Samples.Many)
        {
            Sibling = Describe,
            Setup = samples.ManyTopicsAsync,
            [Interface.Sdk] = async () => await node.Sdk.Topics.ListAsync().CountAsync(topic => Samples.IsOfMany(topic.Name)),
            [Interface.Kafka] = async () => (await node.Kafka.RequestAsync<MetadataResponse>(new MetadataRequest { Topics = null }, 12))
                .Topics.Count(topic => Samples.IsOfMany(topic.Name)),
            [Interface.Cli] = () => node.Cli.LinesAsync("topic list | grep ^many-"),
            [Interface.Console] = async () => (await node.Console.GetAsync("topics")).GetProperty("topics").EnumerateArray()
                .Count(topic => Samples.IsOfMany(topic.GetProperty("summary").GetProperty("name").GetString())),
        },
        new Query("cluster: health, 1,000 topics", 1)
        {
            Sibling = List,
            Setup = samples.ManyTopicsAsync,
            [Interface.Cli] = () => node.Cli.LinesAsync("cluster health -o jsonl"),
            [Interface.Console] = async () => (await node.Console.GetAsync("cluster")).GetProperty("nodes").GetArrayLength(),
        },

        // Kafka's protocol lists no ACLs on a node without authentication.
        new Query("ACL: list 1,000", Samples.Many)
        {
            Sibling = List,
            Setup = () => node.Sdk.Access.CreateRulesAsync(Enumerable.Range(0, Samples.Many)
                .Select(number => new AccessRule($"User:{number}", AccessOperation.Read, AccessResource.Topic, $"many-{number}"))),
            [Interface.Sdk] = async () => (await node.Sdk.Access.ListRulesAsync()).Count,
            [Interface.Cli] = () => node.Cli.LinesAsync("acl list"),
            [Interface.Console] = async () => (await node.Console.GetAsync("acls")).GetArrayLength(),
        },
    ];

    public static async Task<long> RetentionOfAsync(Node node, string topic)
    {
        var description = await node.Sdk.Topics.GetAsync(topic);
        return long.Parse(description.Config.Single(entry => entry.Key == Retention).Value, CultureInfo.InvariantCulture);
    }

    private string NewTopic() => $"created-{++_created}";

    private string Raised() => $"{++_retentionMs}";

    private Query Describing(string name, string topic, int partitions, string? sibling, Func<Task> setup) => new(name, partitions)
    {
        Sibling = sibling,
        Setup = setup,
        [Interface.Sdk] = async () => (await node.Sdk.Topics.GetAsync(topic)).Partitions.Count,
        [Interface.Kafka] = async () =>
            (await node.Kafka.RequestAsync<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = topic }] }, 12))
                .Topics[0].Partitions.Length,
        [Interface.Cli] = () => node.Cli.LinesAsync($"topic describe {topic} | grep ^partitions"),
        [Interface.Console] = async () => (await node.Console.GetAsync($"partitions?topic={topic}")).GetArrayLength(),
    };
}
