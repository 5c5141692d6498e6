using LogBroker.Client;
using LogBroker.Client.Extensions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace LogBroker.Chaos;

/// <summary>A service in a generic host. Concurrent requests share its producer, and one customer has every third order.</summary>
internal static class OrderService
{
    public const string Topic = "orders";

    private const int Callers = 4;

    /// <param name="bootstrap">Its only address.</param>
    /// <param name="history">Receives what happens.</param>
    /// <param name="takesOrders">False for an instance that only works off the backlog, without pauses.</param>
    public static async Task<IHost> StartAsync(string bootstrap, OrderHistory history, bool takesOrders = true)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLogBroker(settings =>
        {
            settings.Servers = bootstrap;
            settings.Producers["Default"] = new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(2) };

            // A member whose session expires while all nodes restart cannot commit, so its last records would rightly be handled again.
            settings.Consumers["billing"] = new ConsumerOptions { GroupId = "billing", SessionTimeout = TimeSpan.FromMinutes(5) };
        });
        builder.Services.AddSingleton(history).AddSingleton(new Billing(history, TimeSpan.FromMilliseconds(takesOrders ? 200 : 0)));
        builder.Services.AddLogBrokerHandler<Billing>(Topic, "billing", options => options with { DrainTimeout = TimeSpan.FromSeconds(6) });
        if (takesOrders)
        {
            builder.Services.AddLogBrokerProducer<string, long>(Topic).AddHostedService<Requests>();
        }

        IHost host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private sealed class Billing(OrderHistory history, TimeSpan callTime) : IRecordHandler<string, long>
    {
        public async Task HandleAsync(Record<string, long> record, CancellationToken cancellationToken)
        {
            await Wait.ForAsync(callTime, CancellationToken.None);
            history.Handled.Enqueue(record);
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
