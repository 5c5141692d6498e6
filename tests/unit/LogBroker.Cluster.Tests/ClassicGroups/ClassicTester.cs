using LogBroker.Kafka;

namespace LogBroker.Cluster.Tests;

/// <summary>A broker with a topic "t" of four partitions, ten records in the first, whose groups start their rebalances at once.</summary>
internal static class ClassicTester
{
    public static async Task<TestBroker> Open(string group)
    {
        TestBroker broker = await TestBroker.Open(with: s =>
        {
            BrokerSettings few = GroupTester.FewPartitions(s);
            return few with { Groups = few.Groups with { InitialRebalanceDelayMs = 0 } };
        });
        await broker.Create("t", 4);
        await broker.ProduceOk("t", 0, GroupTester.Records(10));
        await broker.Broker.Groups.Coordinate(group);
        return broker;
    }

    /// <summary>Runs a call to completion, allowing some milliseconds for a target assignment that is due.</summary>
    public static async Task<KafkaError> Run(TestBroker broker, Task<KafkaError> call)
    {
        for (int step = 0; !call.IsCompleted; step++)
        {
            broker.Pump();
            await Task.Yield();
            if (step is > 0 and < 10)
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(20));
            }
        }

        return await call;
    }
}
