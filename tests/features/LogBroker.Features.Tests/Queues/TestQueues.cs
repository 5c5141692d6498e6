using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Features.Tests.Handling;

namespace LogBroker.Features.Tests.Queues;

/// <summary>The tests of queues share a broker of their own. Each has a topic, and a queue of the same name.</summary>
[CollectionDefinition(nameof(TestQueues))]
public sealed class QueueCollection : ICollectionFixture<HandlerBroker>;

internal static class TestQueues
{
    /// <summary>Longer than any test, so that a redelivery is never caused by an expired lock.</summary>
    public const int LongLockMs = 600_000;

    /// <summary>Creates a queue with the settings of <see cref="RunningHandler.Quick"/>.</summary>
    public static async Task<string> QueueAsync(this LogBrokerClient client, string topic, int lockMs = LongLockMs, string order = "key")
    {
        await client.Queues.CreateAsync(topic, [topic], new Dictionary<string, string>
        {
            [QueueSetting.LockMs] = $"{lockMs}",
            [QueueSetting.Order] = order,
            [QueueSetting.Attempts] = "3",
            [QueueSetting.BackoffMs] = "1",
            [QueueSetting.BackoffMaxMs] = "10",
        });
        return topic;
    }

    /// <summary>Creates a topic of one partition with these records, and its queue.</summary>
    public static async Task<string> QueueAsync(this HandlerBroker broker, params string[] values) =>
        await broker.Client.QueueAsync(await broker.TopicAsync(1, values));

    public static Task UntilAsync(this LogBrokerClient client, string queue, Func<QueueRecordCounts, bool> condition)
    {
        QueueDescription? last = null;
        return Wait.UntilAsync(
            async () => await client.Queues.ListAsync().AnyAsync(q => q.Name == queue)
                && (last = await client.Queues.DescribeAsync(queue)).IsComplete && condition(last.Total),
            what: () => $"the counts, which are {string.Join('\n', last?.Partitions ?? [])}");
    }

    public static async Task FailsAsync(ErrorCode reason, string text, Task call)
    {
        var e = await Assert.ThrowsAsync<LogBrokerException>(() => call.WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.True(e.Reason == reason && e.Message.Contains(text, StringComparison.Ordinal), $"{e.Reason}: {e.Message}");
    }
}
