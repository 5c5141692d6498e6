// Prints greetings until Ctrl-C, and continues there at its next start. The optional argument names the servers.
using LogBroker.Client;

using var stop = new CancellationTokenSource();
Console.CancelKeyPress += (_, press) =>
{
    press.Cancel = true;
    stop.Cancel();
};

await using var client = new LogBrokerClient(args.FirstOrDefault("localhost:7070"));
await using var consumer = client.CreateConsumer<string, string>(group: "greeter", "greetings");
Console.WriteLine($"waiting for greetings from {client.Options.Servers}");
try
{
    await foreach (var record in consumer.ConsumeAsync(stop.Token))
    {
        Console.WriteLine($"{record.Key}: {record.Value}, from {record.Headers.GetText("source") ?? "an unknown source"}");
    }
}
catch (OperationCanceledException)
{
    // Disposing of the consumer commits its offsets, and leaves the group.
}
