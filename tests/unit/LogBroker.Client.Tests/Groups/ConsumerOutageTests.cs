using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary>A consumer while no broker is reachable, and a consumer that another process has replaced.</summary>
public sealed class ConsumerOutageTests
{
    /// <summary>Regression: a service exited with code 0 because its broker started a little later.</summary>
    [Fact]
    public async Task AConsumerWaitsForItsBrokerAndReportsTheOutage()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using (LogBrokerClient first = Clients.Of(broker))
        {
            await ConsumerRun.ProduceAsync(first, 0, 3);
        }

        await broker.KillAsync();
        var lines = new LogLines();
        await using LogBrokerClient client = Impatient(broker, lines);
        await using var run = new ConsumerRun(client, ConsumerRun.Options());
        await Wait.UntilAsync(() => lines.All.Any(static l => l.StartsWith("409 Warning group g: no broker has responded for")));
        Assert.False(run.HasFailed);
        await broker.StartAsync();
        await run.HasSeenAsync(3);
        Assert.False(run.HasFailed);
        Assert.Contains(lines.All, static l => l.StartsWith("410 Information"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TheOutageTimeoutIsConfigurable(bool hadJoined)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Impatient(broker, new LogLines());
        await ConnectAsync(client);
        await ConsumerRun.ProduceAsync(client, 0, 1);
        await using Consumer consumer = client.CreateConsumer(
            ConsumerRun.Options() with { UnreachableTimeout = TimeSpan.FromMilliseconds(200), GroupInstanceId = "pod-0" });
        if (hadJoined)
        {
            Assert.Equal(["0"], await ConsumerRun.TakeAsync(consumer, 1));
        }

        await broker.KillAsync();
        await Assert.ThrowsAsync<ServerUnreachableException>(async () =>
        {
            while (true)
            {
                await ConsumerRun.TakeAsync(consumer, 1); // prefetched records come first
            }
        });
        await broker.StartAsync();
        await ConnectAsync(client);
        Assert.Equal(["0"], await ConsumerRun.TakeAsync(consumer, 1)); // its old membership, still in the group, does not block it
    }

    /// <summary>A host gives all its services together 30 s.</summary>
    [Fact]
    public async Task DisposingWithADeadBrokerTakesTenSecondsAndReportsUncommittedOffsets()
    {
        var clock = new CallClock();
        var lines = new LogLines();
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using var client = new LogBrokerClient(new LogBrokerClientOptions
        {
            Servers = broker.Address,
            TimeProvider = clock,
            LoggerFactory = lines,
            ConnectTimeout = Clients.ConnectTimeMax,
            NodeConnectTimeout = Clients.ConnectTimeMax,
        });
        await ConsumerRun.ProduceAsync(client, 0, 3);
        var run = new ConsumerRun(client, ConsumerRun.Options());
        await run.HasSeenAsync(3);
        await broker.KillAsync();
        TimeSpan taken = await clock.MeasureAsync(() => run.DisposeAsync().AsTask());
        Assert.InRange(taken.TotalSeconds, 0, 15);
        Assert.Contains(lines.All, static l => l.StartsWith("411 Warning group g: offset 3 of t/0 were released without being committed"));
        Assert.Contains(lines.All, static l => l.StartsWith("403 Warning group g: leaving failed"));
    }

    /// <summary>Regression: two processes with the same instance id fenced each other forever.</summary>
    [Fact]
    public async Task AConsumerReplacedByANewerInstanceFailsEachPollAndDoesNotRejoin()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 3);
        ConsumerOptions options = ConsumerRun.Options() with { GroupInstanceId = "pod-0" };
        await using Consumer older = client.CreateConsumer(options);
        Assert.Equal(["0", "1"], await ConsumerRun.TakeAsync(older, 2));
        await using var newer = new ConsumerRun(client, options);
        await newer.HasSeenAsync(3);
        for (int poll = 0; poll < 3; poll++)
        {
            LogBrokerException replaced = await Assert.ThrowsAsync<LogBrokerException>(async () =>
            {
                while (true)
                {
                    await ConsumerRun.TakeAsync(older, 1); // prefetched records may come first
                }
            });
            Assert.Equal(ErrorCode.UnreleasedInstanceId, replaced.Reason);
        }

        await ConsumerRun.ProduceAsync(client, 3, 1);
        await newer.HasSeenAsync(4);
        Assert.False(newer.HasFailed);
        Assert.Equal(newer.Consumer.MemberId, broker.Groups.Inspect("g", static g => Assert.Single(g.Members).Key));
    }

    /// <summary>On a busy machine, connecting can take longer than an impatient client allows.</summary>
    private static Task ConnectAsync(LogBrokerClient client) =>
        Wait.UntilAsync(async () => await Xunit.Record.ExceptionAsync(() => client.Cluster.GetMetadataAsync(["t"])) is null);

    private static LogBrokerClient Impatient(FakeBroker broker, LogLines lines) => new(new LogBrokerClientOptions
    {
        Servers = broker.Address,
        ConnectTimeout = TimeSpan.FromMilliseconds(100),
        RetryBackoff = TimeSpan.FromMilliseconds(2),
        RetryBackoffMax = TimeSpan.FromMilliseconds(50),
        LoggerFactory = lines,
    });
}
