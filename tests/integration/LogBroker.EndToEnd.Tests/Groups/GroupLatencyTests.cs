using System.Diagnostics;
using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests.Groups;

/// <summary>No step between joining a group and its first record waits for a timer.</summary>
public sealed class GroupLatencyTests
{
    [Fact]
    public async Task The_first_record_arrives_without_waiting_for_a_timer()
    {
        await using ServerProcess server = await ServerProcess.StartAsync();
        await using var client = new LogBrokerClient(server.GrpcAddress);
        await client.Topics.CreateAsync("t", static t => t.Partitions = 3);
        await using (Producer<Nothing, string> producer = client.CreateProducer<Nothing, string>("t"))
        {
            await producer.ProduceAsync(default, "hello");
        }

        // Only the first group of a broker has to create the internal topic.
        await FirstAsync(client, "g0");

        // 100 ms on a quiet machine; a wait for an interval of heartbeats, commits or polls would be seconds, each time.
        long startedAt = Stopwatch.GetTimestamp();
        var times = new List<TimeSpan>();
        do
        {
            times.Add(await FirstAsync(client, $"g{times.Count + 1}"));
        }
        while (times[^1] >= TimeSpan.FromSeconds(1) && Stopwatch.GetElapsedTime(startedAt) < TimeSpan.FromMinutes(1));
        Assert.True(times[^1] < TimeSpan.FromSeconds(1), string.Join(' ', times));
    }

    private static async Task<TimeSpan> FirstAsync(LogBrokerClient client, string group)
    {
        long begin = Stopwatch.GetTimestamp();
        await using Consumer consumer = client.CreateConsumer(group, "t");
        await foreach (ConsumedRecord _ in consumer.ConsumeAsync())
        {
            return Stopwatch.GetElapsedTime(begin);
        }

        throw new InvalidOperationException("a consumer ends only by cancellation");
    }
}
