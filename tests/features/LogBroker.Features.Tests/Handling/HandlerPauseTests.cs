using LogBroker.Client;

namespace LogBroker.Features.Tests.Handling;

public sealed class HandlerPauseTests(HandlerBroker broker) : IClassFixture<HandlerBroker>
{
    private readonly HandlerControl _control = new();

    private HandlerOptions Controlled => RunningHandler.Quick with { Control = _control, Concurrency = 1 };

    /// <summary>In Confluent.Kafka, partitions that are assigned later are not paused (confluentinc/confluent-kafka-dotnet#1920).</summary>
    [Fact]
    public async Task A_paused_member_commits_and_stays_paused_through_rebalances()
    {
        string topic = await broker.TopicAsync(2, [.. "abcdefghij".Select(key => $"{key}")]);
        int assignments = 0;
        ValueTask OnAssigned(Consumer consumer, object partitions, CancellationToken cancellation)
        {
            Interlocked.Increment(ref assignments);
            return default;
        }

        await using var paused = new RunningHandler(broker, topic, PauseOnce(), Controlled, o => o with { OnAssigned = OnAssigned });
        await Wait.UntilAsync(() => _control.IsPaused);
        await using var other = new RunningHandler(broker, topic, RunningHandler.Succeed);
        await Wait.UntilAsync(() => !other.Done.IsEmpty);
        await other.StopAsync();
        await broker.WriteAsync(topic, [.. "abcdefghij".Select(key => $"{key}2")]);
        await Wait.UntilAsync(() => assignments >= 2);
        Assert.Single(paused.Begun);

        _control.Resume();
        await broker.UntilCommittedAsync(topic, 20);
        Assert.Equal(20, paused.Done.Count + other.Done.Count);
    }

    [Fact]
    public async Task A_paused_worker_leaves_its_records_to_others()
    {
        string topic = await broker.TopicAsync(1, "a", "b", "c");
        await using var paused = new RunningHandler(broker.Server, topic, PauseOnce(), Controlled);
        await Wait.UntilAsync(() => _control.IsPaused);
        await using (var other = new RunningHandler(broker.Server, topic, RunningHandler.Succeed))
        {
            await Wait.UntilAsync(() => other.Done.Count == 2);
            Assert.Equal(["b/1", "c/1"], other.Done.Order());
        }

        await broker.WriteAsync(topic, "d");
        _control.Resume();
        await Wait.UntilAsync(() => paused.Done.Count == 2);
        Assert.Equal(["a/1", "d/1"], paused.Done);
    }

    private Func<string, CancellationToken, Task> PauseOnce()
    {
        int calls = 0;
        return (_, _) =>
        {
            if (++calls == 1)
            {
                _control.Pause();
            }

            return Task.CompletedTask;
        };
    }
}
