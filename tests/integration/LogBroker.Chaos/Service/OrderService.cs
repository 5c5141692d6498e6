using LogBroker.Client;
using LogBroker.Client.Extensions;
using LogBroker.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace LogBroker.Chaos;

/// <summary>A service in a generic host. Concurrent requests share its producer, and one customer has every third order.</summary>
internal static class OrderService
{
    public const string Topic = "orders";

    private const int Callers = 4;

    /// <param name="bootstrap">Its only address.</param>
    /// <param name="history">Receives what happens.</param>
    /// <param name="log">Receives the log of the host and of the SDK, and the handler's calls.</param>
    /// <param name="takesOrders">False for an instance that only works off the backlog, without pauses.</param>
    public static async Task<IHost> StartAsync(string bootstrap, OrderHistory history, MemberLog log, bool takesOrders)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(log).SetMinimumLevel(LogLevel.Debug);
        builder.Services.AddLogBroker(settings =>
        {
            settings.Servers = bootstrap;
            settings.Producers["Default"] = new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(2) };
        });
        builder.Services.AddSingleton(history).AddSingleton(new Billing(history, log, TimeSpan.FromMilliseconds(takesOrders ? 200 : 0)));
        builder.Services.AddLogBrokerHandler<Billing>(Topic, "billing", options => options with { DrainTimeout = TimeSpan.FromSeconds(6) });
        if (takesOrders)
        {
            builder.Services.AddLogBrokerProducer<string, long>(Topic).AddHostedService<Requests>();
        }

        IHost host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private sealed class Billing(OrderHistory history, MemberLog log, TimeSpan callTime) : IRecordHandler<string, long>
    {
        public async Task HandleAsync(Record<string, long> record, CancellationToken cancellationToken)
        {
            var partition = new TopicPartition(record.Topic, record.Partition);
            Ownership ownership = log.OwnershipOf(partition);
            await Wait.ForAsync(callTime, CancellationToken.None);
            history.Handled.Enqueue(new HandledOrder(record.Value, record.Key, record.Offset, ownership));
            log.Write($"handled order {record.Value} at offset {record.Offset} of {partition}");
        }
    }

    private sealed class Requests(IProducer<string, long> orders, OrderHistory history) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAll(Enumerable.Range(0, Callers).Select(async _ =>
        {
            while (!stoppingToken.IsCancellationRequested)
            {
                await ServeAsync(history.NextOrder());
            }
        }));

        private async Task ServeAsync(long order)
        {
            IProducer<string, long> request = orders.CreateFlushScope();
            try
            {
                await request.EnqueueAsync(order % 3 == 0 ? "wholesale" : $"customer-{order % 100}", order);
                await Wait.ForAsync(TimeSpan.FromMilliseconds(Random.Shared.Next(300))); // other callers flush meanwhile
                await request.FlushAsync();
                history.Flushed.Enqueue(order);
            }
            catch (LogBrokerException)
            {
                history.Failed.Enqueue(order);
            }
        }
    }
}
