// Takes orders over HTTP, bills them in a consumer group, and keeps the newest state of each in a table.
using LogBroker.Client;
using LogBroker.Client.Extensions;

var builder = WebApplication.CreateBuilder(args);
builder.Configuration["ConnectionStrings:log"] ??= "localhost:7070";
builder.AddLogBrokerClient("log");
builder.Services.AddLogBrokerProducer<string, Order>("orders");
builder.Services.AddLogBrokerTable<string, OrderState>("order-states", new TableReadOptions { Linearizable = true });
builder.Services.AddLogBrokerHandler<Billing>("orders", "billing", options => options with
{
    Attempts = 12,
    RetryBackoff = TimeSpan.FromMilliseconds(50),
    IsRetriable = error => error is not PaymentDeclinedException,
});

await using var app = builder.Build();
var client = app.Services.GetRequiredService<LogBrokerClient>();
await client.Topics.EnsureAsync("orders", topic => topic.Partitions = 4);
await client.Topics.EnsureAsync("order-states", topic => topic.Config["cleanup.policy"] = "compact");

app.MapPost("/orders", async (Order order, IProducer<string, Order> orders, ITable<string, OrderState> states) =>
{
    if (string.IsNullOrWhiteSpace(order.Item) || order.Price <= 0)
    {
        return Results.BadRequest("an order needs an item and a price above 0");
    }

    string id = Guid.CreateVersion7().ToString();
    var placed = new OrderState(order, "placed");
    await states.PutAsync(id, placed);
    await orders.ProduceAsync(id, order);    // fsynced when this returns
    return Results.Accepted($"/orders/{id}", placed);
});

app.MapGet("/orders/{id}", async (string id, ITable<string, OrderState> states) =>
    await states.GetAsync(id) is { HasValue: true } found ? Results.Ok(found.Value) : Results.NotFound());

app.MapHealthChecks("/health");
await app.RunAsync();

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
