using System.Text.Json;
using LogBroker.Client;
using LogBroker.Inspection;
using LogBroker.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Features.Tests;

/// <summary><c>--decode</c> and <c>produce --schema</c>.</summary>
public sealed class DecodeCommandTests(DecodingBroker broker) : IClassFixture<DecodingBroker>
{
    private const string Avro = """{"type":"record","name":"O","fields":[{"name":"id","type":"long"},{"name":"city","type":"string"}]}""";
    private const string Record = """{"id":9007199254740993,"city":"Köln"}""";

    [Theory]
    [InlineData(SchemaFormat.Avro, Avro)]
    [InlineData(SchemaFormat.Protobuf, "syntax = \"proto3\"; message O { int64 id = 1; string city = 2; }")]
    [InlineData(SchemaFormat.Json, """{"properties":{"id":{"type":"integer"}}}""")]
    public async Task Every_output_format_shows_the_JSON_that_was_produced(SchemaFormat format, string schema)
    {
        string topic = $"formats{format}";
        int id = await CreateAsync(topic, schema, format);
        await broker.RunAsync($"produce {topic} --schema {topic}-value --key-field city", $"\ufeff{Record}\r\n\r\n");
        async Task<string> ConsumeAsync(string options) => (await broker.RunAsync($"consume {topic} --decode{options}")).Output;

        Assert.Equal(Record + "\n", await ConsumeAsync(""));
        Assert.Equal(Record + "\n", await ConsumeAsync($" -g {topic} -n 1"));
        Assert.Equal($"Köln={Record}\n", await ConsumeAsync(" -K ="));
        Assert.EndsWith($"\"key\":\"Köln\",\"valueSchemaId\":{id},\"value\":{Record}}}\n", await ConsumeAsync(" -o jsonl"));
        Assert.Equal(
            id, JsonElement.Parse(await ConsumeAsync(" -o json")).GetProperty("records")[0].GetProperty("valueSchemaId").GetInt32());
        Assert.EndsWith($"\t{Record}\n", await ConsumeAsync(" -o tsv"));
        Assert.EndsWith($"  {Record}\n", await ConsumeAsync(" -o table"));
        Assert.Equal("city,id\nKöln,9007199254740993\n", (await ConsumeAsync(" -o csv --columns city,id")).ReplaceLineEndings("\n"));
        Assert.Equal(Record + "\n", await ConsumeAsync(" -f %v{json}"));
        Assert.Equal(Record + "\n", (await broker.RunAsync($"search {topic} -w value.city=Köln --decode")).Output);

        // The stored bytes are the same with and without the option.
        string stored = (await broker.RunAsync($"consume {topic} -f %v{{hex}}:%s")).Output;
        Assert.StartsWith($"00{id:x8}", stored);
        Assert.Equal(stored, await ConsumeAsync(" -f %v{hex}:%s"));
        Assert.DoesNotContain("SchemaId", (await broker.RunAsync($"consume {topic} -o jsonl")).Output);
    }

    [Fact]
    public async Task G17_an_undecodable_record_is_shown_as_bytes_with_the_reason()
    {
        int id = await CreateAsync("mixed", Avro);
        await using Producer producer = broker.Client.CreateProducer();
        foreach (byte[]? value in new[] { [0, 0, 9, 0, 0, 0xff], [0, 0, 9, 0, 0], [0, 0, 0, 0, (byte)id, 0xff], "text"u8.ToArray(), null })
        {
            await producer.ProduceAsync("mixed", new ProducerRecord(null, value is null ? default(ReadOnlyMemory<byte>?) : value));
        }

        CliRun run = await broker.RunAsync("consume mixed --decode -o jsonl");
        string[] lines = run.Output.Split('\n');
        Assert.EndsWith("\"valueError\":\"the registry has no schema 589824\",\"valueBase64\":\"AAAJAAD/\"}", lines[0]);
        Assert.Contains($"\"valueError\":\"not a record of schema {id}: the payload ends", lines[2]);
        Assert.EndsWith("\"key\":null,\"value\":\"text\"}", lines[3]);
        Assert.EndsWith("\"key\":null,\"value\":null}", lines[4]);
        Assert.Equal(2, run.Error.Split("is shown as bytes").Length - 1);
        Assert.Contains(
            "0x0000090000ff  (the registry has no schema 589824)", (await broker.RunAsync("consume mixed --decode -o table")).Output);

        await broker.RunAsync("produce mixed -i jsonl", run.Output);
        Assert.Equal("0000090000ff\n", (await broker.RunAsync("consume mixed --from 5 -n 1 -f %v{hex}")).Output);
    }

    [Fact]
    public async Task A_table_is_read_and_deleted_from_by_keys_with_a_schema()
    {
        await broker.RunAsync("topic create stock --partitions 3 --config cleanup.policy=compact");
        await broker.Client.Schemas.RegisterAsync("stock-key", new SchemaDefinition(SchemaFormat.Avro, "\"string\""));
        await broker.Client.Schemas.RegisterAsync("stock-value", new SchemaDefinition(SchemaFormat.Avro, Avro));
        await broker.RunAsync("produce stock --schema stock-value --key-schema stock-key -K =", $"42={Record}\nb={Record}\n");
        await broker.RunAsync("produce stock --key-schema stock-key -k b --tombstone");

        Assert.StartsWith($"\"42\"\t{Record}\t", (await broker.RunAsync("table get stock 42 --key-schema stock-key --decode -l")).Output);
        JsonElement entry = JsonElement.Parse((await broker.RunAsync("table scan stock --decode -l -o jsonl")).Output);
        Assert.Equal(("42", Record), (entry.GetProperty("key").GetString(), entry.GetProperty("value").GetRawText()));

        string export = (await broker.RunAsync("consume stock --decode -o jsonl")).Output;
        await broker.RunAsync("topic create stock2 --partitions 3");
        Assert.Contains("add --key-schema SUBJECT", (await broker.RunAsync("produce stock2 -i jsonl", export, exitCode: 2)).Error);
        await broker.RunAsync("produce stock2 -i jsonl --schema stock-value --key-schema stock-key", export);
        Assert.Equal(
            (await broker.RunAsync("consume stock -f %p%k{hex}=%v{hex}")).Output.Split('\n').Order(),
            (await broker.RunAsync("consume stock2 -f %p%k{hex}=%v{hex}")).Output.Split('\n').Order());
    }

    [Fact]
    public async Task A_table_finds_the_keys_of_every_version_of_their_schema()
    {
        const string Id = """{"name":"id","type":"long"}""";
        Task RegisterAsync(string fields) => broker.Client.Schemas.RegisterAsync(
            "users-key", new SchemaDefinition(SchemaFormat.Avro, $$"""{"type":"record","name":"K","fields":[{{fields}}]}"""));
        Task WriteAsync(int id, string value, int timestampMs) => broker.RunAsync(
            "produce users --key-schema users-key -i jsonl",
            $$"""{"key":{"id":{{id}}},"value":"{{value}}","timestampMs":{{timestampMs}}}""");
        await broker.RunAsync("topic create users --partitions 3 --config cleanup.policy=compact");
        await RegisterAsync(Id);
        await WriteAsync(1, "old", 1);
        await WriteAsync(2, "replaced", 2);
        await RegisterAsync(Id + """,{"name":"site","type":"int","default":0}""");
        await WriteAsync(2, "new", 3);
        await broker.Client.Schemas.DeleteAsync("users-key", version: 1);

        CliRun run = await broker.RunAsync(
            """table get users {"id":1} {"id":2} {"id":3} --key-schema users-key -l --decode""", exitCode: 3);
        Assert.Equal(["old", "new"], run.Output.TrimEnd().Split('\n').Select(line => line.Split('\t')[1]));
        Assert.Contains("key 1 is stored with version 1 of its schema, and the latest is 2", run.Error);
        Assert.Contains("key 2 is stored with version 2 and 1 ", run.Error);
    }

    [Theory]
    [InlineData(SchemaFormat.Avro, """["int","long"]""", "", """{"long":1}""", """1,"valueBranches":{"":"long"}}""")]
    [InlineData(SchemaFormat.Protobuf, "message A {} message B {}", " --message B", "{}", """{},"valueMessage":"B"}""")]
    public async Task G17_an_export_keeps_its_types(SchemaFormat format, string schema, string option, string value, string end)
    {
        string topic = $"kinds{format}";
        await CreateAsync(topic, schema, format);
        await broker.RunAsync($"produce {topic} --schema {topic}-value{option}", value);
        string export = (await broker.RunAsync($"consume {topic} --decode -o jsonl")).Output;
        Assert.EndsWith($"\"value\":{end}\n", export);

        string asKey = export.Replace("\"key\":null,", "").Replace("\"value", "\"key").Insert(1, "\"value\":null,");
        await broker.RunAsync($"produce {topic} -i jsonl --schema {topic}-value --key-schema {topic}-value", export + asKey);
        string[] stored = (await broker.RunAsync($"consume {topic} -f %k{{hex}}%v{{hex}}")).Output.TrimEnd().Split('\n');
        Assert.Equal([stored[0], stored[0], stored[0]], stored);
    }

    [Fact]
    public async Task A_version_a_message_and_references_select_the_schema()
    {
        const string Head = "syntax = \"proto3\"; import \"city.proto\"; message A {} ";
        SubjectReference[] references = [new("city.proto", "city", 1)];
        await broker.Client.Topics.CreateAsync("events", t => t.Partitions = 1);
        await broker.Client.Schemas.RegisterAsync(
            "city", new(SchemaFormat.Protobuf, "syntax = \"proto3\"; message City { string name = 1; }"));
        await broker.Client.Schemas.RegisterAsync("events", new(SchemaFormat.Protobuf, Head + "message B { City c = 1; }", references));
        await broker.Client.Schemas.RegisterAsync("events", new(SchemaFormat.Protobuf, Head + "message B { int32 n = 2; }", references));

        await broker.RunAsync("produce events --schema events --message B", "{}");
        await broker.RunAsync("produce events --schema events --message B --schema-version 1", """{"c":{"name":"Ulm"}}""");
        Assert.Equal("{\"n\":0}\n{\"c\":{\"name\":\"Ulm\"}}\n", (await broker.RunAsync("consume events --decode")).Output);
        Assert.Contains("no message C; it has A, B", (await broker.RunAsync("produce events --schema events --message C", "{}", 2)).Error);
    }

    [Fact]
    public async Task Bad_input_names_the_record_and_the_field()
    {
        await CreateAsync("strict", Avro);
        const string Input = Record + "\n{\"id\":\"7\",\"city\":\"\"}\n";
        Assert.Contains(
            "record 2 does not fit version 1 of \"strict-value\": id: expected a long, but got \"7\"",
            (await broker.RunAsync("produce strict --schema strict-value --atomic", Input, exitCode: 2)).Error);
        Assert.Contains(
            "there is no subject \"other\"", (await broker.RunAsync("produce strict --schema other", Record, exitCode: 3)).Error);
        Assert.Contains("needs --schema", (await broker.RunAsync("produce strict --message A", Record, exitCode: 2)).Error);
        Assert.Equal("", (await broker.RunAsync("consume strict")).Output);
    }

    [Fact]
    public async Task An_unknown_schema_id_is_requested_again_later_and_a_known_one_is_cached()
    {
        var time = new FakeTimeProvider();
        var decoder = new RecordDecoder(time);
        LogBrokerClient client = broker.Server.CreateClient();
        async Task<Decoding> DecodeAsync() => (await decoder.DecodeAsync(client, new byte[] { 0, 0, 0, 0, 100, 2 }, default, default))!;

        Assert.NotNull((await DecodeAsync()).Failure);
        await client.Schemas.ImportAsync(new SchemaVersion("late", 1, 100), new SchemaDefinition(SchemaFormat.Avro, "\"int\""));
        Assert.NotNull((await DecodeAsync()).Failure);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("1"u8.ToArray(), (await DecodeAsync()).Json);
        await client.DisposeAsync();
        time.Advance(TimeSpan.FromDays(1));
        Assert.Equal("1"u8.ToArray(), (await DecodeAsync()).Json);
    }

    private async Task<int> CreateAsync(string topic, string schema, SchemaFormat format = SchemaFormat.Avro)
    {
        await broker.Client.Topics.CreateAsync(topic, t => t.Partitions = 1);
        return (await broker.Client.Schemas.RegisterAsync($"{topic}-value", new SchemaDefinition(format, schema))).Version.Id;
    }
}
