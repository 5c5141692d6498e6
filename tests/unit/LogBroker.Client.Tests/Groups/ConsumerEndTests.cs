namespace LogBroker.Client.Tests;

/// <summary>A consumer shuts down however its callbacks behave.</summary>
public sealed class ConsumerEndTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    /// <summary>Regression: DisposeAsync waited for OnAssigned without cancelling it.</summary>
    [Fact]
    public async Task DisposingCancelsARunningCallback()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        var wasCancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var run = new ConsumerRun(client, ConsumerRun.Options() with
        {
            OnAssigned = async (_, _, ct) =>
            {
                await using CancellationTokenRegistration registration = ct.Register(wasCancelled.SetResult);
                await wasCancelled.Task;
            },
        });
        await run.HoldsAsync(1);
        await run.DisposeAsync().AsTask().WaitAsync(WaitLimit);
        Assert.True(wasCancelled.Task.IsCompleted);
        Assert.Equal(0, broker.Groups.Inspect("g", static g => g.Members.Count));
    }

    /// <summary>Regression: DisposeAsync did not return until the callback did.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task DisposingAbandonsACallbackThatHangs(bool blocksItsThread)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        var never = new TaskCompletionSource();
        var run = new ConsumerRun(client, ConsumerRun.Options() with
        {
            OnAssigned = (_, _, _) =>
            {
                if (blocksItsThread)
                {
                    never.Task.Wait();
                }

                return new ValueTask(never.Task);
            },
        });
        await run.HoldsAsync(1);
        await run.DisposeAsync().AsTask().WaitAsync(WaitLimit);
        Assert.Equal(0, broker.Groups.Inspect("g", static g => g.Members.Count));
        never.SetResult();
    }

    /// <summary>Processed records are committed although OnRevoking hangs.</summary>
    [Fact]
    public async Task ACallbackThatHangsDoesNotBlockTheFinalCommit()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        var never = new TaskCompletionSource();
        var run = new ConsumerRun(client, ConsumerRun.Options() with { OnRevoking = (_, _, _) => new ValueTask(never.Task) });
        await ConsumerRun.ProduceAsync(client, 0, 3);
        await run.HasSeenAsync(3);
        await run.DisposeAsync().AsTask().WaitAsync(WaitLimit);
        Assert.Equal(3, broker.Groups.CommittedOf("g", "t"));
        never.SetResult();
    }

    /// <summary>Regression: the memory of the fetched data that was being read was never released.</summary>
    [Fact]
    public async Task AConsumerDisposedInsideItsOwnLoopReleasesItsMemoryAfterTheLoop()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 3);
        Consumer consumer = client.CreateConsumer("g", "t");
        await foreach (ConsumedRecord record in consumer.ConsumeAsync())
        {
            await consumer.DisposeAsync();
            Assert.Equal("0"u8, record.Value!.Value.Span);
            Assert.True(consumer.Core.Pump.HasPart);
            break;
        }

        Assert.False(consumer.Core.Pump.HasPart);
        Assert.Throws<ObjectDisposedException>(() => consumer.ConsumeAsync().GetAsyncEnumerator());
    }
}
