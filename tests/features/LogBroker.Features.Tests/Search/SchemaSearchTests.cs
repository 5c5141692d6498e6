using System.Buffers;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Schemas;
using static LogBroker.Features.Tests.SearchTopics;
using static LogBroker.Features.Tests.TestMatcher;

namespace LogBroker.Features.Tests;

/// <summary>Search in records that have a schema, against a real broker. Rules: docs/internals/search.md.</summary>
public sealed class SchemaSearchTests(SearchedBroker broker) : IClassFixture<SearchedBroker>
{
    private const string Avro =
        """
        {"type": "record", "name": "NAME", "fields": [{"name": "id", "type": "long"}, {"name": "city", "type": "string"},
          {"name": "total", "type": "double"}, {"name": "state", "type": {"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]}}]}
        """;

    private const string Protobuf =
        """
        syntax = "proto3";
        message NAME { int64 id = 1; string city = 2; double total = 3; State state = 4; enum State { NEW = 0; PAID = 1; } }
        """;

    private LogBrokerClient Client => broker.Client;

    [Theory]
    [InlineData(SchemaFormat.Avro, false)]
    [InlineData(SchemaFormat.Avro, true)]
    [InlineData(SchemaFormat.Protobuf, false)]
    [InlineData(SchemaFormat.Protobuf, true)]
    public async Task I12_An_order_is_found_by_its_fields_and_words(SchemaFormat format, bool isIndexed)
    {
        string topic = await Client.CreateAsync($"Orders{format}{isIndexed}", 1, $"search.index={isIndexed}");
        SchemaDefinition schema = Definition(format, topic);
        int id = (await Client.Schemas.RegisterAsync(topic + "-value", schema)).Version.Id;
        ProducerRecord[] orders = Orders(schema, id);
        await Client.WriteAsync(
            topic, [.. orders, Text("""{"city":"Berlin","total":101}"""), new((byte[])[0, 0, 0, 0, (byte)id, .. "\u00ff Berlin"u8])]);
        await (isIndexed ? Client.UntilIndexedAsync(topic) : Task.CompletedTask);

        var found = await Client.FindAsync(topic, "value.total > 100 and berlin");
        Assert.Equal([(0, 700), (0, 3_000)], found.Matches);
        Assert.Equal(isIndexed, found.Progress.RecordsSkipped > 2_000);
        Assert.Equal([(0, 50), (0, 700), (0, 3_000), (0, 3_001)], (await Client.FindAsync(topic, "berlin")).Matches);
        ConsumedRecord paid = await Client.SearchAsync(topic, new() { Query = "paid value.id:47110700", NewestFirst = true }).SingleAsync();
        Assert.Equal(orders[700].Value!.Value.ToArray(), paid.Value!.Value.ToArray());

        var byField = await Client.FindAsync(topic, new SearchQuery { Where = ["value.city = Berlin"] });
        Assert.Equal([(0, 50), (0, 700), (0, 3_000)], byField.Matches);

        // Text sees the stored bytes, also where the index has the decoded words.
        var byText = await Client.FindAsync(topic, new SearchQuery { Text = "PAID" });
        Assert.Empty(byText.Matches);
        Assert.Contains("--decode", byText.Progress.NoMatchNote);
        Assert.Equal([(0, 700)], (await Client.FindAsync(topic, new SearchQuery { Text = "PAID", Decode = true })).Matches);
        var stored = await Client.FindAsync(
            topic, new SearchQuery { Where = [$"value = hex:{Convert.ToHexString(orders[700].Value!.Value.Span)}"] });
        Assert.Equal([(0, 700)], stored.Matches);
        Assert.Contains("stored bytes", (await Client.FindAsync(topic, "value = hex:00")).Progress.NoMatchNote);
    }

    [Fact]
    public async Task A_timestamp_is_compared_with_a_time_and_a_number_gets_a_note()
    {
        const string Text =
            """{"type":"record","name":"Due","fields":[{"name":"due","type":{"type":"long","logicalType":"timestamp-millis"}}]}""";
        string topic = await Client.CreateAsync("due", 1);
        int id = (await Client.Schemas.RegisterAsync("due-value", new SchemaDefinition(SchemaFormat.Avro, Text))).Version.Id;

        // Avro writes 1 as 2, and 63 as 126.
        await Client.WriteAsync(topic, [Framed(id, [2]), Framed(id, [126])]);
        Assert.Equal([(0, 1)], (await Client.FindAsync(topic, "value.due > 1970-01-01T00:00:00.001Z")).Matches);
        Assert.Equal([(0, 0)], (await Client.FindAsync(topic, "value.due = 1970-01-01T01:00:00.001+01:00")).Matches);
        Assert.Contains("if it holds a time", (await Client.FindAsync(topic, "value.due > 1")).Progress.NoMatchNote);
        Assert.Contains("if it holds a time", (await Client.FindAsync(topic, "value.due = 63")).Progress.NoMatchNote);
    }

    [Fact]
    public async Task A_batch_that_decodes_beyond_the_scan_limit_is_fully_searched_in_both_directions()
    {
        string topic = await Client.CreateAsync("Expanding", 1, "search.index=true");
        string name = new('n', 500);
        var item = new SchemaDefinition(
            SchemaFormat.Avro, $$"""{"type":"record","name":"Item","fields":[{"name":"{{name}}","type":"null"}]}""");
        await Client.Schemas.RegisterAsync("Item", item);
        var list = new SchemaDefinition(SchemaFormat.Avro, """{"type":"array","items":"Item"}""", [new("Item", "Item", 1)]);
        int id = (await Client.Schemas.RegisterAsync(topic + "-value", list)).Version.Id;

        // 448 items of no bytes each are 228 KB of JSON.
        await Client.WriteAsync(topic, [.. Enumerable.Repeat(Framed(id, [0x80, 7, 0]), 400)]);
        var query = new SearchQuery { Query = "nnn*" };
        IEnumerable<long> all = Enumerable.Range(0, 400).Select(offset => (long)offset);
        Assert.Equal(all, await Client.SearchAsync(topic, query).Select(r => r.Offset).ToListAsync());
        Assert.Equal(all.Reverse(), await Client.SearchAsync(topic, query with { NewestFirst = true }).Select(r => r.Offset).ToListAsync());
    }

    [Fact]
    public async Task A_key_is_decoded_and_an_id_in_a_header_is_followed()
    {
        string topic = await Client.CreateAsync("Keyed", 1);
        SchemaDefinition schema = Definition(SchemaFormat.Avro, topic);
        int id = (await Client.Schemas.RegisterAsync(topic + "-key", schema)).Version.Id;
        byte[] framed = Orders(schema, id)[700].Value!.Value.ToArray();
        var header = new ArrayBufferWriter<byte>();
        SchemaFrame.WriteId(new SchemaId((await Client.Schemas.GetAsync(id)).Schema.Guid), header);
        await Client.WriteAsync(
            topic, [new(framed, null), new(framed[5..]) { Headers = [new(SchemaFrame.ValueHeader, header.WrittenMemory)] }]);

        Assert.Equal([(0, 0)], (await Client.FindAsync(topic, "key.state = PAID and value missing")).Matches);
        Assert.Equal([(0, 1)], (await Client.FindAsync(topic, "value.state = PAID")).Matches);
    }

    [HeavyFact]
    public async Task I12_A_schema_that_is_imported_or_deleted_after_indexing_changes_the_results_as_it_does_without_an_index()
    {
        const int Id = 90_001;
        string topic = await Client.CreateAsync("Imported", 1, "search.index=true");
        SchemaDefinition schema = Definition(SchemaFormat.Avro, topic);
        await Client.WriteAsync(topic, Orders(schema, Id));
        await Client.UntilIndexedAsync(topic);
        Assert.Empty((await Client.FindAsync(topic, "paid")).Matches);

        await Client.Schemas.SetModeAsync(topic, SchemaMode.Import);
        await Client.Schemas.ImportAsync(new SchemaVersion(topic, 1, Id, IsDeleted: false), schema);
        Assert.Equal([(0, 700)], (await Client.FindAsync(topic, "paid")).Matches);
        await Client.UntilIndexedAsync(topic);
        Assert.Equal([(0, 700)], (await Client.FindAsync(topic, "paid")).Matches);

        // Stored, the city of this order follows a length byte that is a letter.
        string storedWord = $"B{new string('x', 33)}";
        await Client.Schemas.SetModeAsync(topic, null);
        await Client.Schemas.DeleteAsync(topic);
        await Client.Schemas.DeleteAsync(topic, permanent: true);
        Assert.Equal([(0, 0)], (await Client.FindAsync(topic, storedWord)).Matches);
    }

    private static SchemaDefinition Definition(SchemaFormat format, string name) =>
        new(format, (format == SchemaFormat.Avro ? Avro : Protobuf).Replace("NAME", name));

    private static ProducerRecord Framed(int id, ReadOnlySpan<byte> payload)
    {
        var bytes = new ArrayBufferWriter<byte>();
        SchemaFrame.WriteId(new SchemaId(id), bytes);
        bytes.Write(payload);
        return new ProducerRecord(bytes.WrittenMemory);
    }

    private static ProducerRecord[] Orders(SchemaDefinition schema, int id)
    {
        var parsed = ParsedSchema.Parse(schema.Format == SchemaFormat.Avro ? SchemaFormat.Avro : SchemaFormat.Protobuf, schema.Text);
        return [.. Enumerable.Range(0, 3_000).Select(i =>
        {
            string city = i is 50 or 700 ? "Berlin" : i == 0 ? new string('x', 33) : "Lyon";
            var bytes = new ArrayBufferWriter<byte>();
            SchemaFrame.WriteId(new SchemaId(id), bytes);
            string state = i == 700 ? "PAID" : "NEW";
            string json = $$"""{"id": {{47_110_000 + i}}, "city": "{{city}}", "total": {{i}}, "state": "{{state}}"}""";
            parsed.Encode(Bytes(json), null, bytes);
            return new ProducerRecord(bytes.WrittenMemory);
        })];
    }
}
