using LogBroker.Client;

if (args is not [string servers, string from, string to])
{
    Console.Error.WriteLine("usage: ExactlyOnce SERVERS FROM TO   copies each record of a topic once, until it is stopped");
    return 2;
}

await using var client = new LogBrokerClient(servers);
await client.Topics.EnsureAsync(to);
await using Producer producer = client.CreateProducer();
Producer<byte[], byte[]> copies = producer.For<byte[], byte[]>(to);
await client.HandleAsync<byte[], byte[]>(
    new ConsumerOptions { GroupId = to, Topics = [from] },
    async (record, stop) => await copies.ProduceAsync(record.Key, record.Value, cancellationToken: stop),
    new HandlerOptions { ExactlyOnce = true });
return 0;
