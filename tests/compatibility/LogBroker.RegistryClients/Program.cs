// write|read REGISTRY_URLS KAFKA_SERVERS TOPIC...; tests/compatibility/registry/run.sh describes the rounds and the output.
using System.Buffers.Binary;
using System.Net;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using LogBroker.RegistryClients;

if (args is not [("write" or "read") and var command, var urls, var servers, .. var topics])
{
    Console.Error.WriteLine("usage: write|read REGISTRY_URLS KAFKA_SERVERS TOPIC...");
    return 2;
}

Console.OutputEncoding = new System.Text.UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
using var registry = new CachedSchemaRegistryClient(
    new SchemaRegistryConfig { Url = urls, RetriesWaitMs = 20, RetriesMaxWaitMs = 100 });
var orders = new OrderSerializers(registry);
await (command == "write" ? WriteAsync() : ReadAsync());
return 0;

async Task WriteAsync()
{
    using IProducer<Null, byte[]> producer = new ProducerBuilder<Null, byte[]>(new ProducerConfig { BootstrapServers = servers }).Build();
    for (int round = 1; !File.Exists("stop"); round++)
    {
        foreach (string topic in topics)
        {
            byte[] value = await orders.EncodeAsync(topic, round, "Köln");
            await RequireRefusalAsync(topic);
            await producer.ProduceAsync(topic, new Message<Null, byte[]> { Value = value });
            Print(topic, value, (round, "Köln"));
        }

        await Task.Delay(100); // because it paces the load
    }
}

async Task RequireRefusalAsync(string topic)
{
    try
    {
        await orders.EncodeBreakingAsync(topic);
    }
    catch (SchemaRegistryException e) when (e.Status == HttpStatusCode.Conflict)
    {
        return;
    }

    throw new InvalidOperationException($"{topic}: an incompatible schema was accepted");
}

async Task ReadAsync()
{
    var config = new ConsumerConfig { BootstrapServers = servers, GroupId = "dotnet", EnablePartitionEof = true };
    using IConsumer<Ignore, byte[]> consumer = new ConsumerBuilder<Ignore, byte[]>(config).Build();
    consumer.Assign(topics.Select(topic => new TopicPartitionOffset(topic, 0, Offset.Beginning)));
    for (HashSet<string> unfinished = [.. topics]; unfinished.Count > 0;)
    {
        ConsumeResult<Ignore, byte[]> next = consumer.Consume();
        if (next.IsPartitionEOF)
        {
            unfinished.Remove(next.Topic);
        }
        else
        {
            Print(next.Topic, next.Message.Value, await orders.DecodeAsync(next.Topic, next.Message.Value));
        }
    }
}

static void Print(string topic, byte[] value, (int Id, string? City) order) =>
    Console.WriteLine($"{topic} {BinaryPrimitives.ReadInt32BigEndian(value.AsSpan(1))} {order.Id} {order.City}");
