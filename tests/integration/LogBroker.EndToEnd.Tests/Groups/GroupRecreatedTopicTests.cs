using System.Collections.Concurrent;
using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests.Groups;

/// <summary>A topic is deleted and recreated with the same name while a group reads it.</summary>
[Collection(Cli.CliBrokerDefinition.Name)]
public sealed class GroupRecreatedTopicTests(Cli.CliBroker broker)
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The member used to claim the new topic's partitions before they were assigned. It was fenced and lost all partitions.
    /// </summary>
    [Fact]
    public async Task A_member_reads_a_recreated_topic_from_its_start_and_loses_nothing()
    {
        string topic = await broker.NewTopic();
        string other = await broker.NewTopic();
        await using var client = new LogBrokerClient(broker.Server.GrpcAddress);
        var lostEvents = new ConcurrentQueue<string>();
        var seen = new ConcurrentQueue<string>();
        await using Consumer<Nothing, string> consumer = client.CreateConsumer<Nothing, string>(new ConsumerOptions
        {
            GroupId = "remade-" + topic,
            Topics = [topic, other],
            OnLost = (_, partitions, _) =>
            {
                lostEvents.Enqueue("lost " + string.Join(' ', partitions));
                return ValueTask.CompletedTask;
            },
        });
        using var stop = new CancellationTokenSource(WaitLimit);
        Task reading = ReadAsync(consumer, seen, stop.Token);
        await ProduceAsync(client, topic, "old 1", "old 2");
        await ProduceAsync(client, other, "other 1");
        await Wait.UntilAsync(() => seen.Count == 3, WaitLimit);
        await client.Topics.DeleteAsync(topic);
        await client.Topics.EnsureAsync(topic, static t => t.Partitions = 1);
        await ProduceAsync(client, topic, "new 1", "new 2", "new 3");
        await Wait.UntilAsync(() => New(seen).Count() == 3, WaitLimit);
        await ProduceAsync(client, other, "other 2");
        await Wait.UntilAsync(() => seen.Contains("other 2"), WaitLimit);
        Assert.Empty(lostEvents);
        Assert.Equal(["new 1", "new 2", "new 3"], New(seen).Order());
        Assert.Single(seen, "other 1");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
    }

    /// <summary>Removes duplicates, because the member may briefly read the new topic at its position in the old one.</summary>
    private static IEnumerable<string> New(ConcurrentQueue<string> seen) =>
        seen.Where(static s => s.StartsWith("new", StringComparison.Ordinal)).Distinct();

    private static async Task ReadAsync(Consumer<Nothing, string> consumer, ConcurrentQueue<string> seen, CancellationToken stop)
    {
        await foreach (Record<Nothing, string> record in consumer.ConsumeAsync(stop))
        {
            seen.Enqueue(record.Value);
        }
    }

    private static async Task ProduceAsync(LogBrokerClient client, string topic, params string[] values)
    {
        await using Producer<Nothing, string> producer = client.CreateProducer<Nothing, string>(topic);
        foreach (string value in values)
        {
            await producer.ProduceAsync(default, value);
        }
    }
}
