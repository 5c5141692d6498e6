using Avro;
using Avro.Generic;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Newtonsoft.Json;

namespace LogBroker.RegistryClients;

/// <summary>
/// Encodes orders with serializers that register their schemas, as they do by default. An Avro schema gains a field in every round. A JSON
/// Schema is generated from a class, and gains a property in round 2.
/// </summary>
internal sealed class OrderSerializers(ISchemaRegistryClient registry)
{
    private readonly AvroDeserializer<GenericRecord> _avro = new(registry);
    private readonly JsonDeserializer<Order> _json = new(registry);

    public Task<byte[]> EncodeAsync(string topic, int round, string city) => IsAvro(topic) ? AvroAsync(topic, round, "int", round, city)
        : round == 1 ? JsonAsync(topic, new Order(round, city))
        : JsonAsync(topic, new OrderWithNote(round, city, "fragile"));

    /// <summary>Tries a schema whose id is a string.</summary>
    public Task EncodeBreakingAsync(string topic) =>
        IsAvro(topic) ? AvroAsync(topic, round: 1, "string", "1", "") : JsonAsync(topic, new BreakingOrder("1"));

    public async Task<(int Id, string? City)> DecodeAsync(string topic, byte[] value)
    {
        if (IsAvro(topic))
        {
            GenericRecord record = await _avro.DeserializeAsync(value, isNull: false, ValueOf(topic));
            return ((int)record["id"], (string)record["city"]);
        }

        Order order = await _json.DeserializeAsync(value, isNull: false, ValueOf(topic));
        return (order.Id, order.City);
    }

    private static bool IsAvro(string topic) => topic.EndsWith("-avro", StringComparison.Ordinal);

    private static SerializationContext ValueOf(string topic) => new(MessageComponentType.Value, topic, []);

    private Task<byte[]> AvroAsync(string topic, int round, string idType, object id, string city)
    {
        string[] added = [.. Enumerable.Range(0, round - 1).Select(at => $"added{at}")];
        string fields = string.Concat(added.Select(name => $$""", {"name": "{{name}}", "type": ["null", "string"], "default": null}"""));
        var record = new GenericRecord((RecordSchema)Avro.Schema.Parse($$"""
            {"type": "record", "name": "Order", "namespace": "shop",
             "fields": [{"name": "id", "type": "{{idType}}"}, {"name": "city", "type": "string"}{{fields}}]}
            """));
        record.Add("id", id);
        record.Add("city", city);
        Array.ForEach(added, name => record.Add(name, null));
        return new AvroSerializer<GenericRecord>(registry).SerializeAsync(record, ValueOf(topic));
    }

    private Task<byte[]> JsonAsync<T>(string topic, T order)
        where T : class => new JsonSerializer<T>(registry).SerializeAsync(order, ValueOf(topic));

    private sealed record Order([property: JsonProperty("id")] int Id, [property: JsonProperty("city")] string City);

    private sealed record OrderWithNote(
        [property: JsonProperty("id")] int Id, [property: JsonProperty("city")] string City, [property: JsonProperty("note")] string? Note);

    private sealed record BreakingOrder([property: JsonProperty("id")] string Id);
}
