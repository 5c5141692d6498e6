// Writes three greetings. The optional argument names the servers.
using LogBroker.Client;

await using var client = new LogBrokerClient(args.FirstOrDefault("localhost:7070"));
await client.Topics.EnsureAsync("greetings", topic => topic.Partitions = 3);

await using var producer = client.CreateProducer<string, string>("greetings");
foreach (var (language, greeting) in new[] { ("en", "hello"), ("de", "hallo"), ("fr", "bonjour") })
{
    ProduceReceipt receipt = await producer.ProduceAsync(language, greeting, headers: [TextHeader.Of("source", "sample")]);
    Console.WriteLine($"wrote {greeting} to partition {receipt.Partition} at offset {receipt.Offset}");
}
