using LogBroker.Client.Extensions;
using LogBroker.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace LogBroker.Client.Tests;

/// <summary>A refusal fails the refused operation at once, and nothing else.</summary>
public sealed class RefusedCallerTests
{
    [Theory]
    [InlineData("GetMetadata", ErrorCode.NotAuthorized)]
    [InlineData("InitProducer", ErrorCode.NotAuthorized)]
    [InlineData("Produce", ErrorCode.Unauthenticated)]
    public async Task ARefusedProducerFailsAtOnceAndResumesWhenAccessIsGranted(string method, ErrorCode code)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        broker.Forbidden[method] = code;
        var record = new ProducerRecord("x"u8.ToArray());
        var e = await Assert.ThrowsAsync<LogBrokerException>(async () => await producer.ProduceAsync("t", record));
        Assert.Equal(code, e.Reason);
        Assert.True(e.Elapsed < new ProducerOptions().DeliveryTimeout);
        broker.Forbidden.Clear();

        // The refusal of a stream holds until its back-off is over.
        await Wait.UntilAsync(async () => await Xunit.Record.ExceptionAsync(async () => await producer.ProduceAsync("t", record)) is null);
        Assert.Equal(1, broker.Partition("t").End);
    }

    [Theory]
    [InlineData("Fetch", "consume t --follow")]
    [InlineData("Fetch", "consume t -g g")]
    [InlineData("ListOffsets", "consume t -g g")]
    [InlineData("Produce", "produce t")]
    [InlineData("CreateTopic", "topic create missing --if-not-exists")]
    public async Task ARefusedCommandExitsWithCode5(string method, string line)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.Forbidden[method] = ErrorCode.NotAuthorized;
        Assert.Equal(5, (await CliCall.RunAsync(broker, line.Split(' '), input: "x\n")).ExitCode);
    }

    [Fact]
    public void AnAuthorizationErrorCarriesTheTopicFromTheErrorDetails()
    {
        var details = new Dictionary<string, string> { ["resource"] = "Topic", ["name"] = "second" };
        var error = new BrokerError(ErrorCode.NotAuthorized, "no") { Metadata = details };
        Assert.Equal("second", CallErrors.ToException(StatusDetails.ToStatus(error), new CallInfo(Topic: "first")).Topic);
    }

    [Fact]
    public async Task AnApplicationStartsWithoutCreateOrClusterPermissions()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.Forbidden["CreateTopic"] = broker.Forbidden["GetStatus"] = ErrorCode.NotAuthorized;
        var services = new ServiceCollection();
        services.AddLogging().AddLogBroker(s => s.Servers = broker.Address).AddHealthChecks().AddLogBroker();
        await using ServiceProvider provider = services.BuildServiceProvider();
        TopicsAdmin topics = provider.GetRequiredService<LogBrokerClient>().Topics;
        Assert.Equal("t", (await topics.EnsureAsync("t")).Name);
        Assert.Equal(ErrorCode.NotAuthorized, (await Assert.ThrowsAsync<LogBrokerException>(() => topics.EnsureAsync("u"))).Reason);

        HealthCheckService health = provider.GetRequiredService<HealthCheckService>();
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);
        broker.Forbidden["GetStatus"] = ErrorCode.Unauthenticated;
        Assert.Equal(HealthStatus.Unhealthy, (await health.CheckHealthAsync()).Status);
    }
}
