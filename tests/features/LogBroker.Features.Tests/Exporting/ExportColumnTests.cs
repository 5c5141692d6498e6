using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests;

/// <summary>The rows of <c>topic export</c> for odd records. tests/integration/export draws the usual ones.</summary>
public sealed class ExportColumnTests(DecodingBroker broker) : IClassFixture<DecodingBroker>, IDisposable
{
    private readonly ExportedDirectory _files = new();
    private readonly string _topic = $"t{Guid.NewGuid():N}";
    private int _subjects;

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Records_without_a_schema_are_text_or_bytes_and_a_tombstone_is_a_row()
    {
        await ExportAsync(
            new ProducerRecord("k"u8.ToArray(), "Köln"u8.ToArray())
            {
                TimestampMs = 1_770_000_000_123,
                Headers = [new("h", "one"u8.ToArray()), new("h", new byte[] { 0xff })],
            },
            new ProducerRecord(new byte[] { 0xfe }, new byte[] { 0xff }),
            new ProducerRecord(Array.Empty<byte>(), Array.Empty<byte>()),
            new ProducerRecord("k"u8.ToArray(), null));

        Assert.Equal(["k", null, "", "k"], _files.Texts("_key"));
        Assert.Equal([null, [0xfe], null, null], _files.Column<byte[]?>("_key_bytes"));
        Assert.Equal(["Köln", null, "", null], _files.Texts("_value"));
        Assert.Equal([null, [0xff], null, null], _files.Column<byte[]?>("_value_bytes"));
        Assert.Equal([false, false, false, true], _files.Column<bool?>("_tombstone"));
        Assert.Equal(DateTime.UnixEpoch.AddMilliseconds(1_770_000_000_123), _files.Column<DateTime?>("_timestamp")[0]);
        Assert.Equal([["one", null], [], [], []], _files.Column<string?[]>("_headers.list.element.value"));
        Assert.Equal([null, [0xff]], _files.Column<byte[]?[]>("_headers.list.element.value_bytes")[0]);
    }

    [Fact]
    public async Task An_undecodable_record_keeps_its_bytes_and_the_reason_and_the_command_exits_with_8()
    {
        int id = await RegisterAsync("""{"type":"record","name":"O","fields":[{"name":"n","type":"long"}]}""");
        byte[] unknown = Framed(589824, 2);
        CliRun run = await ExportAsync(
            "", 8, new(Framed(id, 0xff)), new(unknown), new(unknown, Framed(id, 2)),
            new(Framed(id, 4)) { TimestampMs = long.MaxValue / 2 });

        Assert.Contains("4 records could not be decoded", run.Error);
        Assert.Equal([null, null, 1, 2], _files.Column<long?>("n"));
        Assert.Equal([Framed(id, 0xff), unknown, null, null], _files.Column<byte[]?>("_value_bytes"));
        Assert.Equal(unknown, _files.Column<byte[]?>("_key_bytes")[2]);
        Assert.Collection(
            _files.Texts("_error"),
            error => Assert.StartsWith($"value: not a record of schema {id}: the payload ends", error),
            error => Assert.Equal("value: the registry has no schema 589824", error),
            error => Assert.Equal("key: the registry has no schema 589824", error),
            error => Assert.Equal($"timestamp: {long.MaxValue / 2} ms is outside the years 1 to 9999", error));
    }

    [Fact]
    public async Task Raw_keeps_a_binary_key_that_looks_as_if_it_named_a_schema()
    {
        byte[] key = [0, 0, 9, 0, 0, 0, 0, 1];
        await ExportAsync(" --raw key", 0, new ProducerRecord(key, "v"u8.ToArray()));

        Assert.Equal([key], _files.Column<byte[]?>("_key_bytes"));
        Assert.Equal(["v"], _files.Texts("_value"));
    }

    [Fact]
    public async Task A_key_with_a_schema_is_its_string_or_its_JSON_and_a_value_that_is_no_record_is_a_column()
    {
        int text = await RegisterAsync("\"string\"");
        int pair = await RegisterAsync("""{"type":"record","name":"K","fields":[{"name":"n","type":"long"}]}""");
        await ExportAsync(new(Framed(text, 2, (byte)'a'), Framed(text, 2, (byte)'b')), new ProducerRecord(Framed(pair, 6), null));

        Assert.Equal(["a", """{"n":3}"""], _files.Texts("_key"));
        Assert.Equal(Framed(pair, 6), _files.Column<byte[]?>("_key_bytes")[1]);
        Assert.Equal(["b", null], _files.Texts("value"));
    }

    [Fact]
    public async Task No_field_takes_the_name_of_another_column()
    {
        int id = await RegisterAsync(
            """{"properties":{"_offset":{"type":"integer"},"__offset":{},"_KEY":{},"_id":{},"offset":{},"":{},"a\u0000b":{}}}""",
            SchemaFormat.Json);
        await ExportAsync(Json(id, """{"_offset":7}"""), Json(id, """{"":1}"""));

        Assert.Equal(["_key", "__offset", "___offset", "__KEY", "_id", "offset", "_value"], _files.Columns[3..10]);
        Assert.Equal([7, null], _files.Column<long?>("__offset"));
        Assert.Equal([null, """{"":1}"""], _files.Texts("_json"));
    }

    [Theory]
    [InlineData("""{"n":1e2,"s":"\ud83d\ude00","t":"2026-01-01T00:00:00+00:00","m":{}}""", true)]
    [InlineData("""{"n":null}""", true)]
    [InlineData("""{"n":1.5}""", false)]
    [InlineData("""{"n":9223372036854775808}""", false)]
    [InlineData("""{"n":1e999999999999}""", false)]
    [InlineData("""{"n":{"a":[1]}}""", false)]
    [InlineData("""{"n":1,"n":2}""", false)]
    [InlineData("""{"x":1e400}""", false)]
    [InlineData("""{"x":1e-400}""", false)]
    [InlineData("""{"x":"NaN"}""", false)]
    [InlineData("""{"other":{"n":1}}""", false)]
    [InlineData("""{"s":"\ud83d"}""", false)]
    [InlineData("""{"s":5}""", false)]
    [InlineData("""{"t":"2026-02-30T00:00:00Z"}""", false)]
    [InlineData("""{"t":"2026-01-01T00:00:00+01:00"}""", false)]
    [InlineData("""{"m":{"\ud83d":1}}""", false)]
    [InlineData("""{"m":[]}""", false)]
    [InlineData("[]", false)]
    [InlineData("null", false)]
    public async Task A_record_that_its_columns_cannot_hold_keeps_its_JSON_and_spoils_no_other(string json, bool isExact)
    {
        int id = await RegisterAsync(
            """
            {"properties":{"n":{"type":"integer"},"x":{"type":"number"},"s":{"type":"string"},"t":{"type":"string","format":"date-time"},
             "m":{"type":"object","additionalProperties":{"type":"integer"}}}}
            """,
            SchemaFormat.Json);
        await ExportAsync(Json(id, json), Json(id, """{"n":42,"m":{"a":1}}"""));

        Assert.Equal([isExact ? null : json, null], _files.Texts("_json"));
        Assert.Equal(42, _files.Column<long?>("n")[1]);
        Assert.Equal([1], _files.Column<long?[]>("m.key_value.value")[1]);
    }

    [Fact]
    public async Task A_map_keeps_the_last_entry_of_a_key_and_unknown_Protobuf_fields_keep_the_bytes()
    {
        int id = await RegisterAsync("syntax = \"proto3\"; message M { map<int32, int32> m = 1; }", SchemaFormat.Protobuf);
        byte[] withUnknown = Framed(id, 0, 0x10, 1);
        await ExportAsync(new(Framed(id, 0, 0x0a, 4, 8, 1, 0x10, 5, 0x0a, 4, 8, 1, 0x10, 6)), new ProducerRecord(withUnknown));

        Assert.Equal([[6], []], _files.Column<int?[]>("m.key_value.value"));
        Assert.Equal(["""{"m":{"1":5,"1":6}}""", null], _files.Texts("_json"));
        Assert.Equal([null, withUnknown], _files.Column<byte[]?>("_value_bytes"));
    }

    [Fact]
    public async Task The_branches_of_a_schema_share_a_file_and_a_branch_that_JSON_hides_keeps_the_bytes()
    {
        int id = await RegisterAsync(
            """
            [{"type":"record","name":"Paid","fields":[{"name":"id","type":"long"},{"name":"n","type":["int","long"]}]},
             {"type":"record","name":"Sent","fields":[{"name":"id","type":"string"}]}]
            """);
        byte[] asLong = Framed(id, 0, 2, 2, 6);
        await ExportAsync(
            new ProducerRecord(Framed(id, 0, 2, 0, 6)), new(Framed(id, 2, 2, (byte)'x')), new ProducerRecord(asLong));

        Assert.Single(_files.Files);
        Assert.Equal(["Paid", "Sent", "Paid"], _files.Texts("_type"));
        Assert.Equal(["1", "x", "1"], _files.Texts("id"));
        Assert.Equal([null, null, asLong], _files.Column<byte[]?>("_value_bytes"));
    }

    /// <summary>
    /// Kafka Connect's S3 sink closes a file at each change of version (confluentinc/kafka-connect-storage-cloud#520), and has crashed on
    /// tombstones among Avro records (#42).
    /// </summary>
    [Fact]
    public async Task Alternating_versions_and_tombstones_share_one_file()
    {
        int first = await RegisterAsync("""{"properties":{"n":{"type":"integer"},"old":{"type":"boolean"}}}""", SchemaFormat.Json);
        int second = await RegisterAsync("""{"properties":{"n":{"type":"number","multipleOf":0.01}}}""", SchemaFormat.Json);
        await ExportAsync(
            Json(first, """{"n":1,"old":true}"""), Json(second, """{"n":2.25}"""), new("k"u8.ToArray(), null), Json(first, """{"n":3}"""));

        Assert.Single(_files.Files);
        Assert.Equal([1m, 2.25m, null, 3m], _files.Column<decimal?>("n"));
        Assert.Equal([true, null, null, null], _files.Column<bool?>("old"));
    }

    [Fact]
    public async Task A_schema_that_doubles_at_each_level_has_a_bounded_number_of_columns()
    {
        string type = "\"long\"";
        for (int level = 0; level < 25; level++)
        {
            string again = level == 0 ? type : $"\"L{level - 1}\"";
            type = $$"""{"type":"record","name":"L{{level}}","fields":[{"name":"a","type":["null",{{type}}]},"""
                + $$"""{"name":"b","type":["null",{{again}}]}]}""";
        }

        await ExportAsync(new ProducerRecord(Framed(await RegisterAsync(type), 0, 2, 0, 0)));

        Assert.InRange(_files.Columns.Length, 500, 2100);
        Assert.Equal(["""{"a":null,"b":null}"""], _files.Texts("b"));
    }

    private static byte[] Framed(int id, params byte[] payload) => [0, 0, (byte)(id >> 16), (byte)(id >> 8), (byte)id, .. payload];

    private static ProducerRecord Json(int id, string json) => new(Framed(id, Encoding.UTF8.GetBytes(json)));

    private async Task<int> RegisterAsync(string schema, SchemaFormat format = SchemaFormat.Avro) =>
        (await broker.Client.Schemas.RegisterAsync($"{_topic}-{_subjects++}", new SchemaDefinition(format, schema))).Version.Id;

    private Task<CliRun> ExportAsync(params ProducerRecord[] records) => ExportAsync("", 0, records);

    private async Task<CliRun> ExportAsync(string options, int exitCode, params ProducerRecord[] records)
    {
        await broker.RunAsync($"topic create {_topic} --partitions 1 --config message.timestamp.after.max.ms={long.MaxValue}");
        await using Producer producer = broker.Client.CreateProducer();
        foreach (ProducerRecord record in records)
        {
            await producer.ProduceAsync(_topic, record);
        }

        return await broker.RunAsync($"topic export {_topic} {_files.Path}{options}", exitCode: exitCode);
    }
}
