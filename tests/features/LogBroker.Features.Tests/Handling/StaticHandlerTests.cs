using LogBroker.Client;
using LogBroker.Client.Extensions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace LogBroker.Features.Tests.Handling;

/// <summary>The configuration that the guide gives for two static handlers of one group.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class StaticHandlerTests(HandlerBroker broker)
{
    [Fact]
    public async Task Two_handlers_with_their_own_entries_and_ids_share_a_group()
    {
        const string Group = "static-billing";
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddLogBrokerClient("log", settings => settings.Servers = broker.Server.Servers);
        foreach (string entry in (string[])["orders", "refunds"])
        {
            builder.Configuration[$"LogBrokerClient:log:Consumers:{entry}:GroupId"] = Group;
            builder.Configuration[$"LogBrokerClient:log:Consumers:{entry}:GroupInstanceId"] = $"pod-0-{entry}";
            builder.Configuration[$"LogBrokerClient:log:Consumers:{entry}:CommitInterval"] = "00:00:00.020";
            builder.Services.AddLogBrokerHandler<Accepting>(await broker.TopicAsync(1, "a"), entry);
        }

        using IHost host = builder.Build();
        await host.StartAsync();
        await broker.UntilCommittedAsync(Group, 2);
        Assert.False(host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested);
        await host.StopAsync();
    }

    private sealed class Accepting : IRecordHandler<string, string>
    {
        public Task HandleAsync(Record<string, string> record, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
