using LogBroker.Client;

if (args is not [string servers, string from, string to])
{
    Console.Error.WriteLine("usage: ExactlyOnce SERVERS FROM TO   copies each record of a topic once, until it is stopped");
    return 2;
}

await using var client = new LogBrokerClient(servers);
await client.TransformAsync(
    new ConsumerOptions { GroupId = to, Topics = [from] },
    new TransactionOptions { TransactionalId = to },
    (record, transaction, cancellation) => transaction.EnqueueAsync(to, new ProducerRecord(record.Key, record.Value), cancellation));
return 0;
