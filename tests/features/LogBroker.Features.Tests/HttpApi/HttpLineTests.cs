using System.IO.Compression;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>The route for log collectors, and gzip bodies.</summary>
[Collection(ServerDefinition.Name)]
public sealed class HttpLineTests(ServerFixture fixture) : HttpScenario(fixture)
{
    private const int MiB = 1024 * 1024;
    private const string Json = "application/json";

    [Theory]
    [InlineData("text/plain", "a\nb", "a|b")]
    [InlineData("text/plain; charset=utf-8", "\ufeffa\r\n\r\n \t\n  b \r\n", "a|  b ")]
    [InlineData("Text/Plain", "[1,2]", "[1,2]")]
    [InlineData("application/x-ndjson", "[1,2]\n", "[1,2]")]
    [InlineData("application/x-ndjson", "{\"a\":1}\n{\"a\":\n{\"a\":3}", "{\"a\":1}|{\"a\":|{\"a\":3}")]
    [InlineData(Json, "\ufeff [ {\"a\": [1]} ,\n\"]\",null,2 ]\n", "{\"a\": [1]}|\"]\"|null|2")]
    [InlineData(Json, "[[],1]", "[]|1")]
    [InlineData(Json, "[ ]", "")]
    [InlineData(Json, "", "")]
    [InlineData(Json, "{\"a\":1}\r\n{\"a\":2}\r\n", "{\"a\":1}|{\"a\":2}")]
    [InlineData(Json, "{\"a\":1}{\"a\":2} {\n\"a\":3\n}", "{\"a\":1}|{\"a\":2}|{\n\"a\":3\n}")]
    [InlineData(Json, "{\"a\":1}\n12 13\n{\"a\":2}", "{\"a\":1}|12 13|{\"a\":2}")]
    [InlineData(Json, "[1]\n[2]", "[1]|[2]")]
    [InlineData("application/x-www-form-urlencoded", "[2027-01-08] up\n[INFO] a=b&c", "[2027-01-08] up|[INFO] a=b&c")]
    [InlineData(null, "[12", "[12")]
    public async Task A_body_is_split_into_its_lines_or_elements(string? type, string body, string values)
    {
        string topic = await TopicAsync();
        HttpResult result = await PostAsync(topic, Encoding.UTF8.GetBytes(body), type);

        string[] expected = values.Split('|', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal($$"""{"stored":{{expected.Length}},"refused":0}""", result.Ok().Body.TrimEnd());
        Assert.Equal(expected, (await ReadAsync(topic)).Select(record => record.Value));
    }

    [Fact]
    public async Task A_line_that_is_not_UTF8_keeps_its_bytes()
    {
        string topic = await TopicAsync();
        byte[] line = Encoding.Latin1.GetBytes("""{"k":"Müller"}""");
        (await PostAsync(topic, line, Json, "keyField=k")).Ok();
        ConsumedRecord stored = await Client.ReadAsync(topic, Position.Start, Position.End).Select(r => r.Copy()).SingleAsync();
        Assert.Equal(line, stored.Value!.Value.ToArray());
    }

    [Fact]
    public async Task The_key_comes_from_its_field_and_a_line_without_it_is_stored_as_it_is()
    {
        string topic = await TopicAsync();
        string[] lines =
        [
            """{"pod":{"name":"M\u00fcller"}}""", """{"pod.name":7}""", """{"pod":{"name":null}}""", """{"pod":{"name":{}}}""",
            """{"pod":{"name":""}}""", """{"other":1}""", """{"pod":{"name":"a"},}""", "text",
        ];
        (await PostAsync(topic, lines, "keyField=pod.name&header=source:web")).Ok();

        List<Record<string?, string>> stored = await ReadAsync(topic);
        Assert.Equal(lines, stored.Select(record => record.Value));
        Assert.Equal(["Müller", "7", null, null, null, null, null, null], stored.Select(record => record.Key));
        Assert.All(stored, record => Assert.Equal("source", Assert.Single(record.Headers).Key));
    }

    [Fact]
    public async Task Ten_megabytes_of_short_lines_are_stored_in_order()
    {
        string topic = await TopicAsync();
        string[] lines = [.. Enumerable.Range(0, 250_000).Select(i => $"{i,39}")];
        Assert.Equal("250000", (await PostAsync(topic, lines)).Ok()["stored"]);
        Assert.Equal(lines, (await ReadAsync(topic)).Select(record => record.Value));
    }

    [Theory]
    [InlineData("max.message.bytes=1024", "", "RECORD_TOO_LARGE")]
    [InlineData("cleanup.policy=compact", "keyField=n", "RECORD_WITHOUT_KEY")]
    [InlineData("schema.content.validation=true", "", "INVALID_RECORD")]
    [InlineData("confluent.value.schema.validation=true", "schema=T-value", "INVALID_RECORD")]
    public async Task A_refused_line_costs_no_other(string setting, string query, string code)
    {
        string topic = await TopicAsync(1, setting);
        await Client.Schemas.RegisterAsync(topic + "-value", new(Protocol.SchemaFormat.Json, """{"type":"object","required":["n"]}"""));
        query = query.Replace("T-", topic + "-");
        string bad = new('x', 1024);
        string[] lines = [.. Enumerable.Range(0, 600).Select(i => i % 2 == 0 ? $$"""{"n":{{i}}}""" : bad)];

        HttpResult some = (await PostAsync(topic, lines, query)).Ok();
        Assert.Equal(("300", "300"), (some["stored"], some["refused"]));
        JsonElement[] refusals = [.. some.Json.GetProperty("refusals").EnumerateArray()];
        Assert.Equal(Enumerable.Range(1, 10).Select(i => 2 * i), refusals.Select(r => r.GetProperty("record").GetInt32()));
        Assert.All(refusals, r => Assert.Equal(code, r.GetProperty("code").GetString()));
        HttpResult read = await Http.GetAsync($"topics/{topic}/records?decode");
        Assert.Equal(string.Join(' ', lines.Where(line => line != bad)), read.Values);

        HttpResult all = await PostAsync(topic, ["", bad], query);
        all.Fails(422, "all records were refused, first record 2");
        Assert.Equal((code, "none"), (all["code"], all["written"]));
    }

    [Theory]
    [InlineData("application/msgpack", "a", "", 415, "format to JSON")]
    [InlineData("text/plain", "\u001f\u008b\u0008", "", 415, "Content-Encoding: gzip")]
    [InlineData("text/plain", "\u00ff\u00fea\0", "", 415, "UTF-16")]
    [InlineData(Json, "[{\"a\":1},\n{\"a\":", "", 400, "cut off")]
    [InlineData(Json, "{}", "keyField=tags[*]", 400, "names every element")]
    [InlineData(Json, "{}", "partition=1", 404, "has no partition 1")]
    [InlineData(Json, "{}", "key=k", 400, "keyField")]
    public async Task A_bad_request_writes_nothing(string type, string bytes, string query, int status, string text)
    {
        string topic = await TopicAsync();
        HttpResult refused = await PostAsync(topic, Encoding.Latin1.GetBytes(bytes), type, query);
        refused.Fails(status, text);
        Assert.Equal("none", refused["written"]);
        Assert.Empty(await ReadAsync(topic));
    }

    [Theory]
    [InlineData(CompressionLevel.NoCompression)]
    [InlineData(CompressionLevel.Optimal)]
    public async Task Gzip_may_have_several_members_and_writes_nothing_if_one_is_cut_off(CompressionLevel level)
    {
        string topic = await TopicAsync();
        byte[] first = Gzip("first\nsec"u8, level);
        byte[] body = [.. first, .. Gzip(Encoding.UTF8.GetBytes("ond\n" + new string('x', 120)), level)];
        foreach (int length in Enumerable.Range(2, body.Length - 2).Where(length => length != first.Length))
        {
            (await PostAsync(topic, body[..length], encoding: "gzip")).Fails(400, "cut off");
        }

        (await PostAsync(topic, [.. body, .. "more"u8], encoding: "gzip")).Fails(400, "other data");
        (await PostAsync(topic, [.. body[..^8], (byte)~body[^8], .. body[^7..]], encoding: "gzip")).Fails(400, "damaged");
        (await PostAsync(topic, body, encoding: "zstd")).Fails(415, "send it with gzip");
        (await PostAsync(topic, body, encoding: "GZIP")).Ok();
        Assert.Equal(["first", "second", new string('x', 120)], (await ReadAsync(topic)).Select(record => record.Value));
    }

    [Theory]
    [InlineData("records/lines", 16 * MiB)]
    [InlineData("records", 4 * MiB)]
    public async Task The_limit_counts_decompressed_bytes(string route, int limit)
    {
        string topic = await TopicAsync();
        Task<HttpResult> SendAsync(int bytes) => Http.PostAsync(
            $"topics/{topic}/{route}",
            new ByteArrayContent(Gzip(Encoding.UTF8.GetBytes("""{"value":1}""".PadRight(bytes, '\n'))))
            {
                Headers = { ContentEncoding = { "gzip" } },
            });

        (await SendAsync(limit + 1)).Fails(413, $"more than {limit} bytes");
        (await SendAsync(limit)).Ok();
        Assert.Single(await ReadAsync(topic));
    }

    [Theory]
    [InlineData("Content-Length: 100\r\n\r\ncut\noff\n")]
    [InlineData("Transfer-Encoding: chunked\r\n\r\n8\r\ncut\noff\n\r\n")]
    public async Task A_body_whose_connection_ends_writes_nothing(string rest)
    {
        string topic = await TopicAsync();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(System.Net.IPEndPoint.Parse(Server.HttpAddress));
        await socket.SendAsync(Encoding.ASCII.GetBytes($"POST /v1/topics/{topic}/records/lines HTTP/1.1\r\nHost: localhost\r\n{rest}"));
        await using var response = new NetworkStream(socket);
        socket.Shutdown(SocketShutdown.Send);
        await Xunit.Record.ExceptionAsync(() => response.CopyToAsync(Stream.Null)); // the node closes or resets the connection

        Http.Http.DefaultRequestHeaders.TransferEncodingChunked = true;
        (await PostAsync(topic, ["whole"])).Ok();
        Assert.Equal("whole", Assert.Single(await ReadAsync(topic)).Value);
    }

    [HeavyFact]
    public async Task A_failure_that_may_pass_has_status_503_beside_refused_lines()
    {
        await using ServerProcess server = await ServerProcess.StartAsync();
        using var http = new HttpCaller(server.HttpAddress);
        async Task RunAsync(string command) => (await CliRun.Of([.. command.Split(' '), "-s", server.GrpcAddress])).MustSucceed();
        await RunAsync("topic create t -p 1 -c max.message.bytes=1024");
        await http.WriteAsync("t", "fills");
        await RunAsync("limit set t bytes=0");

        HttpResult result = null!;
        string body = new string('x', 1024) + "\nshort";
        await Wait.UntilAsync(async () => (result = await http.PostAsync("topics/t/records/lines", body)).Status != 200);
        result.Fails(503, "PREFIX_FULL");
        Assert.Equal(("none", "1"), (result["written"], result["refused"]));
    }

    private static byte[] Gzip(ReadOnlySpan<byte> bytes, CompressionLevel level = CompressionLevel.Fastest)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, level))
        {
            gzip.Write(bytes);
        }

        return compressed.ToArray();
    }

    private Task<HttpResult> PostAsync(string topic, string[] lines, string query = "") =>
        PostAsync(topic, Encoding.UTF8.GetBytes(string.Join('\n', lines)), Json, query);

    private Task<HttpResult> PostAsync(string topic, byte[] body, string? type = null, string query = "", string? encoding = null)
    {
        var content = new ByteArrayContent(body);
        content.Headers.ContentType = type is null ? null : System.Net.Http.Headers.MediaTypeHeaderValue.Parse(type);
        if (encoding is not null)
        {
            content.Headers.ContentEncoding.Add(encoding);
        }

        return Http.PostAsync($"topics/{topic}/records/lines?{query}", content);
    }

    private async Task<List<Record<string?, string>>> ReadAsync(string topic) =>
        await Client.ReadAsync<string?, string>(topic, Position.Start, Position.End).ToListAsync();
}
