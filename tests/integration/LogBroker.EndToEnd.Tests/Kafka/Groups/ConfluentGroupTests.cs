using System.Globalization;
using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Groups of Confluent.Kafka consumers in both of Kafka's group protocols, and with a member of our SDK.</summary>
[Collection(GroupListenerDefinition.Name)]
public sealed class ConfluentGroupTests(GroupListener listener)
{
    private const int Partitions = 6;

    public static TheoryData<string> Protocols => ["classic", "consumer"];

    private ConfluentReader Reader(string protocol, string group, string topic, string? instance = null) =>
        new(listener.Kafka, protocol, group, topic, instance);

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task A_consumer_resumes_at_the_offset_that_its_predecessor_committed(string protocol)
    {
        (string group, string topic) = (await listener.GroupAsync(), await listener.TopicAsync(Partitions));
        await ProduceAsync(topic, 0, 100);
        await using (ConfluentReader first = Reader(protocol, group, topic))
        {
            await UntilReadAsync(100, first);
        }

        await ProduceAsync(topic, 100, 50);
        await using ConfluentReader second = Reader(protocol, group, topic);
        await UntilReadAsync(50, second);
        Assert.Equal(Enumerable.Range(100, 50), second.Numbers.Order());
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task Members_that_join_and_leave_share_the_partitions(string protocol)
    {
        (string group, string topic) = (await listener.GroupAsync(), await listener.TopicAsync(Partitions));
        await using ConfluentReader first = Reader(protocol, group, topic);
        await UntilSharedAsync(first);
        await using (ConfluentReader second = Reader(protocol, group, topic))
        {
            await UntilSharedAsync(first, second);
            await using (ConfluentReader third = Reader(protocol, group, topic))
            {
                await UntilSharedAsync(first, second, third);
                await ProduceAsync(topic, 0, 300);
                await UntilReadAsync(300, first, second, third);
                Assert.Equal(Enumerable.Range(0, 300), Read(first, second, third));
            }

            await UntilSharedAsync(first, second);
        }

        await UntilSharedAsync(first);
        await ProduceAsync(topic, 300, 100);
        await Wait.UntilAsync(() => first.Numbers.Count(n => n >= 300) == 100);
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task A_static_member_restarts_without_affecting_the_others(string protocol)
    {
        (string group, string topic) = (await listener.GroupAsync(), await listener.TopicAsync(Partitions));
        await using ConfluentReader other = Reader(protocol, group, topic, "other");
        int[] before;
        await using (ConfluentReader first = Reader(protocol, group, topic, "first"))
        {
            await UntilSharedAsync(first, other);
            before = first.Holds;
        }

        int assignments = other.Assignments;
        await using ConfluentReader again = Reader(protocol, group, topic, "first");
        await UntilSharedAsync(again, other);
        Assert.Equal(before, again.Holds);
        Assert.Equal(assignments, other.Assignments);
    }

    [Fact]
    public async Task Members_of_our_SDK_and_of_Kafka_read_together()
    {
        (string group, string topic) = (await listener.GroupAsync(), await listener.TopicAsync(Partitions));
        await using LogBrokerClient client = listener.CreateClient();
        using var ends = new CancellationTokenSource();
        var ours = new List<int>();
        await using ConfluentReader kafka = Reader("consumer", group, topic);
        await UntilSharedAsync(kafka);
        Task reading = ReadAsync(client, group, topic, ours, ends.Token);
        await Wait.UntilAsync(() => kafka.Holds.Length == Partitions / 2);
        await ProduceAsync(topic, 0, 300);
        await Wait.UntilAsync(() => Count(ours) + kafka.Numbers.Length >= 300);
        GroupDescription described = await client.Groups.DescribeAsync(group);
        Assert.Equal([GroupMemberProtocol.LogBroker, GroupMemberProtocol.Consumer], described.Members.Select(m => m.Protocol).Order());
        Assert.Equal(GroupKind.Consumer, described.Kind);
        await ends.CancelAsync();
        await reading;
        lock (ours)
        {
            Assert.Equal(Enumerable.Range(0, 300), ours.Concat(kafka.Numbers).Order());
        }

        await UntilSharedAsync(kafka);
    }

    private static async Task ReadAsync(LogBrokerClient client, string group, string topic, List<int> numbers, CancellationToken ends)
    {
        await using Consumer<string, string> consumer = client.CreateConsumer<string, string>(group, topic);
        try
        {
            await foreach (var record in consumer.ConsumeAsync(ends))
            {
                lock (numbers)
                {
                    numbers.Add(int.Parse(record.Value!, CultureInfo.InvariantCulture));
                }
            }
        }
        catch (OperationCanceledException)
        {
            // the test has stopped the consumer
        }
    }

    private static int Count(List<int> numbers)
    {
        lock (numbers)
        {
            return numbers.Count;
        }
    }

    private async Task ProduceAsync(string topic, int from, int count)
    {
        await using LogBrokerClient client = listener.CreateClient();
        await using Producer<string, string> producer = client.CreateProducer<string, string>(topic);
        await Task.WhenAll(Enumerable.Range(from, count).Select(i =>
        {
            string text = i.ToString(CultureInfo.InvariantCulture);
            return producer.ProduceAsync(text, text).AsTask();
        }));
    }

    /// <summary>Every partition has one of these members, and each member has as many as the others.</summary>
    private static Task UntilSharedAsync(params ConfluentReader[] members) => Wait.UntilAsync(
        () => members.SelectMany(m => m.Holds).Order().SequenceEqual(Enumerable.Range(0, Partitions))
            && members.All(m => m.Holds.Length == Partitions / members.Length),
        TimeSpan.FromSeconds(60),
        () => string.Join("; ", members.Select(m => $"[{string.Join(',', m.Holds)}] {m.LastError}")));

    private static Task UntilReadAsync(int count, params ConfluentReader[] members) => Wait.UntilAsync(
        () => members.Sum(m => m.Numbers.Length) >= count,
        TimeSpan.FromSeconds(60),
        () => string.Join("; ", members.Select(m => $"{m.Numbers.Length} of {count} {m.LastError}")));

    private static IEnumerable<int> Read(params ConfluentReader[] members) => members.SelectMany(m => m.Numbers).Order();
}
