using System.Data.Common;
using System.Text.Json;
using LogBroker.Client;
using Microsoft.EntityFrameworkCore;

internal sealed class OrderDatabase(DbContextOptions<OrderDatabase> options) : DbContext(options)
{
    public DbSet<StoredOrder> Orders => Set<StoredOrder>();

    public DbSet<OutboxEvent> Outbox => Set<OutboxEvent>();

    public async Task<string> PlaceAsync(Order order)
    {
        string id = Guid.CreateVersion7().ToString();
        Orders.Add(new StoredOrder(id, order.Item, order.Price));
        Outbox.Add(new OutboxEvent(id, JsonSerializer.Serialize(order, JsonSerializerOptions.Web)));
        await SaveChangesAsync();    // one transaction: both rows or neither
        return id;
    }
}

internal sealed record StoredOrder(string Id, string Item, decimal Price);

// The database assigns ascending ids.
internal sealed record OutboxEvent(string Key, string Json, long Id = 0);

// Deletes an event only after the broker has acknowledged it. A crash between the two steps publishes the event twice.
// Run one publisher for each database.
internal sealed class OutboxPublisher(
    IDbContextFactory<OrderDatabase> databases, IProducer<string, string> orders, ILogger<OutboxPublisher> log) : BackgroundService
{
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await using OrderDatabase database = await databases.CreateDbContextAsync(cancellationToken);
        await database.Database.EnsureCreatedAsync(CancellationToken.None);    // in place of migrations
        await base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await poll.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                await PublishAsync(stoppingToken);
            }
            catch (Exception e) when (e is LogBrokerException or DbException)
            {
                log.LogWarning("the outbox keeps its events and tries again: {Message}", e.Message);
            }
        }
    }

    private async Task PublishAsync(CancellationToken stop)
    {
        await using OrderDatabase database = await databases.CreateDbContextAsync(stop);
        foreach (OutboxEvent next in await database.Outbox.OrderBy(e => e.Id).Take(1000).ToListAsync(stop))
        {
            await orders.ProduceAsync(next.Key, next.Json, stop);    // fsynced when this returns
            await database.Outbox.Where(e => e.Id == next.Id).ExecuteDeleteAsync(CancellationToken.None);
        }
    }
}
