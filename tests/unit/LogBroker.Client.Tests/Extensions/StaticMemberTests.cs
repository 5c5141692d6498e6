using LogBroker.Client.Extensions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace LogBroker.Client.Tests;

/// <summary>Registered handlers and consumers that would fence each other with one <c>GroupInstanceId</c>.</summary>
public sealed class StaticMemberTests
{
    private static readonly ConsumerOptions Static = new() { GroupId = "billing", GroupInstanceId = "pod-0" };
    private readonly IServiceCollection _services = new ServiceCollection().AddLogBroker(s => s.Consumers["billing"] = Static);

    [Fact]
    public void TwoHandlersAreRefusedWithTheOptionItsValueAndTheWayOut()
    {
        _services.AddLogBrokerHandler<Billing>("orders", "billing").AddLogBrokerHandler<Billing>("refunds", "billing");
        string message = AssertRefused();
        Assert.Contains("Consumers:billing: GroupInstanceId is \"pod-0\" for the handler of orders and the handler of refunds", message);
        Assert.Contains("give each a group of its own", message);
    }

    [Fact]
    public void AConsumerBesideAHandlerIsRefused()
    {
        _services.AddLogBrokerConsumer<string, string>("orders", "billing").AddLogBrokerHandler<Billing>("orders", "billing");
        Assert.Contains("the consumer of orders and the handler of orders", AssertRefused());
    }

    [Theory]
    [InlineData("orders")]
    [InlineData("refunds")]
    public void TwoConsumersAreRefused(string topic)
    {
        _services.AddLogBrokerConsumer<string, string>("orders", "billing").AddLogBrokerConsumer<string, long>(topic, "billing");
        AssertRefused();
    }

    [Fact]
    public void TwoEntriesWithOneGroupAndOneIdAreRefused()
    {
        _services.AddLogBroker(s => s.Consumers["refunds"] = Static)
            .AddLogBrokerHandler<Billing>("orders", "billing").AddLogBrokerHandler<Billing>("refunds", "refunds");
        Assert.Contains("Consumers:billing and Consumers:refunds", AssertRefused());
    }

    [Fact]
    public void TwoHandlersOfAKeyedClientAreRefused()
    {
        _services.AddKeyedLogBroker("audit", null, s => s.Consumers["billing"] = Static)
            .AddLogBrokerHandler<Billing>("orders", "billing", serviceKey: "audit")
            .AddLogBrokerHandler<Billing>("refunds", "billing", serviceKey: "audit")
            .AddLogBrokerReplay<Billing>("orders", "billing");
        AssertRefused();
    }

    [Theory]
    [InlineData("billing", "pod-0-refunds")]
    [InlineData("billing", null)]
    [InlineData("refunds", "pod-0")]
    public void AnotherIdOrGroupIsAccepted(string group, string? id)
    {
        _services.AddLogBroker(s => s.Consumers["refunds"] = new() { GroupId = group, GroupInstanceId = id })
            .AddLogBrokerHandler<Billing>("orders", "billing").AddLogBrokerHandler<Billing>("refunds", "refunds");
        Validate();
    }

    [Fact]
    public void ReplaysQueuesOtherClustersAndARepeatedRegistrationAreAccepted()
    {
        _services.AddKeyedLogBroker("audit", null, s => s.Consumers["billing"] = Static)
            .AddLogBrokerConsumer<string, string>("orders", "billing").AddLogBrokerConsumer<string, string>("orders", "billing")
            .AddLogBrokerReplay<Billing>("orders", "billing")
            .AddLogBrokerQueueHandler<Billing>("orders", "billing")
            .AddLogBrokerHandler<Billing>("orders", "billing", serviceKey: "audit");
        Validate();
    }

    private string AssertRefused()
    {
        string message = Assert.Throws<OptionsValidationException>(Validate).Message;
        Assert.Contains("GroupInstanceId", message);
        return message;
    }

    /// <summary>Runs the checks that a host runs at its start.</summary>
    private void Validate()
    {
        using ServiceProvider provider = _services.BuildServiceProvider();
        provider.GetRequiredService<IStartupValidator>().Validate();
    }

    private sealed class Billing : IRecordHandler<string, string>
    {
        public Task HandleAsync(Record<string, string> record, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
