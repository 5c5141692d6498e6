using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

public sealed class HeldBackCommitTests
{
    [Fact]
    public async Task AnUnmarkedRecordBeforeAMarkedOneIsLogged()
    {
        var clock = new FakeTimeProvider();
        var lines = new LogLines();
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient plain = Clients.Of(broker, clock);
        await using var client = new LogBrokerClient(plain.Options with { LoggerFactory = lines });
        await ConsumerRun.ProduceAsync(client, 0, 2);
        var halfAnHour = TimeSpan.FromMinutes(30);
        await using Consumer consumer = client.CreateConsumer(ConsumerRun.Options() with
        {
            CommitMode = CommitMode.WhenDone,
            CommitInterval = TimeSpan.FromSeconds(1),
            SessionTimeout = halfAnHour,
            MaxPollInterval = halfAnHour,
        });
        consumer.MarkDone((await consumer.ConsumeAsync().Take(2).ToListAsync())[1]);
        string[] Warnings() => [.. lines.All.Where(line => line.StartsWith("413 Warning", StringComparison.Ordinal))];
        await Wait.UntilAsync(() =>
        {
            clock.Advance(TimeSpan.FromSeconds(1));
            return Warnings().Length > 0;
        });
        Assert.Contains("offset 0 of t/0", Assert.Single(Warnings()), StringComparison.Ordinal);
    }
}
