using LogBroker.Client;

namespace LogBroker.WebConsole.Tests;

/// <summary>A broker with the steady traffic of a shop. The group "billing" reads orders more slowly than they are written.</summary>
internal sealed class BusyShop : IAsyncDisposable
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _closing = new();
    private readonly List<LogBrokerClient> _clients = [];
    private readonly List<Task> _work = [];
    private readonly ServerProcess _server;

    private BusyShop(ServerProcess server) => _server = server;

    public string Site => "http://" + _server.HttpAddress;

    public static async Task<BusyShop> OpenAsync(string sampleInterval)
    {
        var shop = new BusyShop(await ServerProcess.StartAsync(arguments:
        [
            "--console:sampleinterval", sampleInterval, "--groups:offsetspartitions", "1", "--groups:initialrebalancedelay", "0",
            "--queues:partitions", "1",
        ]));
        try
        {
            await shop.StartAsync();
            return shop;
        }
        catch
        {
            await shop.DisposeAsync();
            throw;
        }
    }

    public LogBrokerClient Connect(string clientId)
    {
        _clients.Add(new LogBrokerClient(new LogBrokerClientOptions { Servers = _server.GrpcAddress, ClientId = clientId }));
        return _clients[^1];
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        await Task.WhenAny(Task.WhenAll(_work));
        await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));
        await _server.DisposeAsync();
        _closing.Dispose();
    }

    private async Task StartAsync()
    {
        LogBrokerClient checkout = Connect("checkout");
        foreach ((string topic, int partitions) in ((string, int)[])[("orders", 6), ("payments", 2), ("page-views", 2), ("emails", 1)])
        {
            await checkout.Topics.CreateAsync(topic, spec => spec.Partitions = partitions);
        }

        await checkout.Queues.CreateAsync("send-email", ["emails"]);
        _work.AddRange(
            ProduceAsync(checkout, "orders", perTick: 40),
            ProduceAsync(checkout, "emails", perTick: 2),
            ProduceAsync(Connect("payment-gateway"), "payments", perTick: 18),
            ProduceAsync(Connect("storefront"), "page-views", perTick: 160),
            ConsumeAsync("billing", ["orders"], perTick: 8),
            ConsumeAsync("billing", ["orders"], perTick: 8),
            ConsumeAsync("shipping", ["orders"]),
            ConsumeAsync("fraud-check", ["orders", "payments"]),
            ConsumeAsync("analytics", ["page-views"]),
            Connect("mailer").HandleQueueAsync<string, string>(
                "send-email", (_, _) => Task.CompletedTask, cancellationToken: _closing.Token));
    }

    private async Task ProduceAsync(LogBrokerClient client, string topic, int perTick)
    {
        await using Producer producer = client.CreateProducer();
        using var timer = new PeriodicTimer(Tick);
        for (int tick = 0, number = 0; await timer.WaitForNextTickAsync(_closing.Token); tick++)
        {
            double wave = 1 + (0.2 * Math.Sin((tick / 130.0) + perTick)) + (0.1 * Math.Sin(tick / 37.0));
            for (int i = 0; i < perTick * wave; i++)
            {
                await producer.EnqueueAsync(topic, Shop.Order(number++ % 1_000) with { Timestamp = null });
            }
        }
    }

    private async Task ConsumeAsync(string group, string[] topics, int perTick = int.MaxValue)
    {
        await using Consumer consumer = Connect($"{group}-service").CreateConsumer(
            new ConsumerOptions { GroupId = group, Topics = topics, CommitInterval = TimeSpan.FromMilliseconds(200) });
        using var timer = new PeriodicTimer(Tick);
        long read = 0;
        await foreach (var _ in consumer.ConsumeAsync(_closing.Token))
        {
            if (++read % perTick == 0)
            {
                await timer.WaitForNextTickAsync(_closing.Token);
            }
        }
    }
}
