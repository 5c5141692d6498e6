using LogBroker.Client;
using LogBroker.Kafka;

namespace LogBroker.Bench.Interfaces;

/// <summary>A new group's member joins, reads, commits and leaves; and the groups' administration.</summary>
internal sealed class Groups(Node node, Samples samples)
{
    private const string Lag = "group: lag";

    private int _groups;

    private string Group => $"group-{_groups}";

    public IEnumerable<Operation> All() =>
    [
        Consuming("group: read one", "one", 1, Reading.One),
        Consuming("group: read bulk", "orders", samples.Count, Reading.Bulk),
        LagOf(Lag, "one", 1, sibling: null, samples.TopicsAsync),
        LagOf("group: lag, 1,000 partitions", "wide", Samples.Many, Lag, samples.WideTopicAsync),
        new Query("group: list 1,000", Samples.Many)
        {
            Sibling = Lag,
            Setup = async () =>
            {
                await samples.TopicsAsync();
                await Samples.ForManyAsync(number => CreateAsync($"many-{number}", "one"));
            },
            [Interface.Sdk] = async () => (await node.Sdk.Groups.ListAsync()).Count(group => Samples.IsOfMany(group.Group)),
            [Interface.Kafka] = async () => (await node.Kafka.RequestAsync<ListGroupsResponse>(new ListGroupsRequest(), 4))
                .Groups.Count(group => Samples.IsOfMany(group.GroupId)),
            [Interface.Cli] = () => node.Cli.LinesAsync("group list | grep ^many-"),
            [Interface.Console] = async () => Samples.CountOfMany((await node.Console.GetAsync("groups")).GetProperty("groups"), "group"),
        },
    ];

    private Change Consuming(string name, string topic, int count, string sibling) => new(name, count, CommittedAsync)
    {
        Sibling = sibling,
        Setup = samples.TopicsAsync,
        Prepare = () =>
        {
            _groups++;
            return CreateAsync(Group, topic);
        },
        [Interface.Sdk] = async () =>
        {
            await using Consumer consumer =
                node.Sdk.CreateConsumer(new ConsumerOptions { GroupId = Group, Topics = [topic], CommitMode = CommitMode.Manual });
            int left = count;
            await foreach (ConsumedRecord _ in consumer.ConsumeAsync())
            {
                if (--left == 0)
                {
                    await consumer.CommitAsync();
                    break;
                }
            }
        },
        [Interface.Kafka] = () => Task.Run(() =>
        {
            using var consumer = node.Kafka.CreateConsumer(Group);
            consumer.Subscribe(topic);
            KafkaCalls.Consume(consumer, count);
            consumer.Close();
        }),
        [Interface.Cli] = () => node.Cli.LinesAsync($"consume {topic} -g {Group} -n {count} -o jsonl"),
    };

    /// <summary>The topic has one record in each partition, and the group has read none.</summary>
    private Query LagOf(string name, string topic, int partitions, string? sibling, Func<Task> createTopic) => new(name, partitions)
    {
        Sibling = sibling,
        Setup = async () =>
        {
            await createTopic();
            await CreateAsync($"of-{topic}", topic);
        },
        [Interface.Sdk] = async () => (await node.Sdk.Groups.GetLagAsync($"of-{topic}")).Records ?? 0,
        [Interface.Cli] = () => node.Cli.LinesAsync($"group describe of-{topic} | grep ^partitions"),
        [Interface.Console] = async () =>
            (await node.Console.GetAsync($"group?group=of-{topic}")).GetProperty("lag").GetProperty("partitions").GetArrayLength(),
    };

    private async Task CreateAsync(string group, string topic)
    {
        OffsetPlan plan = await node.Sdk.Groups.PlanResetAsync(group, Position.Start, [topic]);
        await plan.ApplyAsync();
    }

    private async Task<long> CommittedAsync() => (await node.Sdk.Groups.GetCommittedAsync(Group)).Sum(committed => committed.Offset);
}
