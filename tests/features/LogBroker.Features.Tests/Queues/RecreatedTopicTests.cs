using LogBroker.Client;
using LogBroker.Features.Tests.Handling;

namespace LogBroker.Features.Tests.Queues;

/// <summary>A worker that reads all topics of its queue, while a topic leaves the queue.</summary>
[Collection(nameof(TestQueues))]
public sealed class RecreatedTopicTests(HandlerBroker broker)
{
    private LogBrokerClient Client => broker.Client;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_recreated_topic_is_added_to_the_queue_again(bool waitsForWarning)
    {
        string queue = await broker.QueueAsync("first");
        await using var worker = new RunningHandler(broker.Server, queue, RunningHandler.Succeed, readsAllTopics: true);
        await Client.UntilAsync(queue, c => c.Accepted == 1);
        await Client.Topics.DeleteAsync(queue);
        if (waitsForWarning)
        {
            await Wait.UntilAsync(() => worker.Logged.Any(line => line.Text.Contains($"its topic {queue} was deleted")));
        }

        await Client.Topics.CreateAsync(queue, topic => topic.Partitions = 1);
        await using LogBrokerClient fresh = broker.Server.CreateClient();
        await using var producer = fresh.CreateProducer<string, string>(queue);
        await producer.ProduceAsync("k", "second");
        await Wait.UntilAsync(() => worker.Done.Contains("second/1"));
    }

    [Fact]
    public async Task A_topic_that_an_operator_has_removed_stays_removed_and_the_worker_logs_it()
    {
        string queue = await broker.QueueAsync("first");
        await using var worker = new RunningHandler(broker.Server, queue, RunningHandler.Succeed, readsAllTopics: true);
        await Client.UntilAsync(queue, c => c.Accepted == 1);
        await Client.Queues.UpdateAsync(queue, new() { RemoveTopics = [queue] });
        await Wait.UntilAsync(() => worker.Logged.Any(line => line.Text.Contains("it reads no topic")));
        Assert.Empty((await Client.Queues.GetAsync(queue)).Topics);
    }
}
