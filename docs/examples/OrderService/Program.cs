// Takes orders over HTTP, publishes them through an outbox, bills them in a consumer group, and keeps the result of each in a table.
using LogBroker.Client;
using LogBroker.Client.Extensions;
using Microsoft.EntityFrameworkCore;

var builder = WebApplication.CreateBuilder(args);
builder.Configuration["ConnectionStrings:log"] ??= "localhost:7070";
builder.Configuration["ConnectionStrings:database"] ??= "Data Source=orders.db";
builder.Logging.AddFilter("Microsoft.EntityFrameworkCore", LogLevel.Warning);
builder.Services.AddDbContextFactory<OrderDatabase>(options => options.UseSqlite(builder.Configuration.GetConnectionString("database")));
builder.AddLogBrokerClient("log");
builder.Services.AddLogBrokerTopic("orders", topic => topic.Partitions = 4);
builder.Services.AddLogBrokerTopic("order-states", topic => topic.Config["cleanup.policy"] = "compact");
builder.Services.AddLogBrokerProducer<string, string>("orders");
builder.Services.AddHostedService<OutboxPublisher>();
builder.Services.AddLogBrokerTable<string, OrderState>("order-states", new TableReadOptions { Linearizable = true });
builder.Services.AddLogBrokerHandler<Billing>("orders", "billing", options => options with
{
    Attempts = 12,
    RetryBackoff = TimeSpan.FromMilliseconds(50),
    IsRetriable = error => error is not PaymentDeclinedException,
});

await using var app = builder.Build();
app.MapPost("/orders", async (Order order, OrderDatabase database) =>
{
    // An event that is too large for the broker would block the outbox.
    if (string.IsNullOrWhiteSpace(order.Item) || order.Item.Length > 200 || order.Price <= 0)
    {
        return Results.BadRequest("an order needs an item of up to 200 characters and a price above 0");
    }

    string id = await database.PlaceAsync(order);
    return Results.Accepted($"/orders/{id}", new OrderState(order, "placed"));
});

app.MapGet("/orders/{id}", async (string id, OrderDatabase database, ITable<string, OrderState> states) =>
    await states.GetAsync(id) is { HasValue: true } billed ? Results.Ok(billed.Value)
    : await database.Orders.FindAsync(id) is { } stored ? Results.Ok(new OrderState(new Order(stored.Item, stored.Price), "placed"))
    : Results.NotFound());

app.MapHealthChecks("/health");
try
{
    await app.RunAsync();
}
catch (OperationCanceledException)
{
    // Ctrl-C while the start waits for the broker.
}

internal sealed record Order(string Item, decimal Price);

internal sealed record OrderState(Order Order, string Status);

internal sealed class PaymentDeclinedException(string message) : Exception(message);

// A record may come twice. That does no harm here: it sets the same state again.
internal sealed class Billing(ITable<string, OrderState> states) : IRecordHandler<string, Order>
{
    public async Task HandleAsync(Record<string, Order> record, CancellationToken cancellationToken)
    {
        if (Random.Shared.Next(4) == 0)
        {
            throw new TimeoutException("the payment provider did not answer");    // retried
        }

        if (record.Value.Price > 1000)
        {
            await states.PutAsync(record.Key, new OrderState(record.Value, "declined"), cancellationToken);
            throw new PaymentDeclinedException($"{record.Value.Price} is over the limit of 1000");    // goes to orders.dead
        }

        await states.PutAsync(record.Key, new OrderState(record.Value, "paid"), cancellationToken);
    }
}
