using LogBroker.Client;
using LogBroker.Client.Extensions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

/// <summary>A registered producer, batches in a group and single records on a queue, with JSON, a retry and a dead letter.</summary>
internal static partial class Smoke
{
    static partial void StartHosted(string servers, CancellationToken cancellationToken, ref Task hosted) =>
        hosted = Task.WhenAll(
            RunHostedAsync(servers, isQueue: false, cancellationToken), RunHostedAsync(servers, isQueue: true, cancellationToken));

    private static async Task RunHostedAsync(string servers, bool isQueue, CancellationToken cancellationToken)
    {
        var topic = "aot-hosted-" + Guid.NewGuid().ToString("N");
        var billed = new TaskCompletionSource<Order>(TaskCreationOptions.RunContinuationsAsynchronously);
        var registered = new ServiceCollection()
            .AddSingleton(billed)
            .AddLogBroker(settings =>
            {
                settings.Servers = servers;
                settings.Json.TypeInfoResolverChain.Add(OrderJson.Default);
            })
            .AddLogBrokerProducer<string, Order>(topic);
        static HandlerOptions Quick(HandlerOptions o) => o with { Attempts = 2, RetryBackoff = TimeSpan.FromMilliseconds(1) };
        await using var services = (isQueue
            ? registered.AddLogBrokerQueueHandler<Billing>(topic, topic, Quick)
            : registered.AddLogBrokerHandler<BatchBilling>(topic, "billing", Quick)).BuildServiceProvider();
        var client = services.GetRequiredService<LogBrokerClient>();
        await client.Topics.CreateAsync(topic, cancellationToken: cancellationToken);
        var orders = services.GetRequiredService<IProducer<string, Order>>();
        await orders.ProduceAsync("customer", new Order(0, "nothing"), cancellationToken: cancellationToken);
        await orders.ProduceAsync("customer", new Order(1, "coffee"), cancellationToken: cancellationToken);

        var handler = services.GetRequiredService<IHostedService>();
        await handler.StartAsync(cancellationToken);
        Require(await billed.Task.WaitAsync(cancellationToken) == new Order(1, "coffee"), "the order that can be billed");
        await handler.StopAsync(cancellationToken);
        if (isQueue)
        {
            // The broker writes a queue's dead letters, and the key's next record does not wait for that.
            await client.ReadAsync(topic + ".dead", Position.Start, cancellationToken: cancellationToken).FirstAsync(cancellationToken);
        }

        var letters = await client.ReadAsync(topic + ".dead", Position.Start, Position.End, cancellationToken: cancellationToken)
            .Select(record => DeadLetter.From(record.Headers)).ToListAsync(cancellationToken);
        Require(letters is [{ Offset: 0, Attempts: 2 }], "a dead letter of the other one");
    }

    private sealed class Billing(TaskCompletionSource<Order> billed) : IRecordHandler<string, Order>
    {
        public Task HandleAsync(Record<string, Order> record, CancellationToken cancellationToken) =>
            record.Value.Number > 0 ? Task.FromResult(billed.TrySetResult(record.Value)) : throw new InvalidDataException("no number");
    }

    private sealed class BatchBilling(TaskCompletionSource<Order> billed) : IRecordBatchHandler<string, Order>
    {
        public Task HandleAsync(IReadOnlyList<Record<string, Order>> records, CancellationToken cancellationToken) =>
            Task.WhenAll(records.Select(record => new Billing(billed).HandleAsync(record, cancellationToken)));
    }
}
