using System.Globalization;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using LogBroker.Server.Configuration;
using LogBroker.Server.Http;
using LogBroker.Server.Settings;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The access checks and resource limits of the record routes on a broker without authentication.</summary>
[Collection(ServerDefinition.Name)]
public sealed class HttpGuardTests(ServerFixture fixture) : HttpScenario(fixture)
{
    private const int MiB = 1024 * 1024;

    [Theory]
    [InlineData("Origin: https://shop.example", "pages of")]
    [InlineData("Origin: null", "pages of")]
    [InlineData("Host: localhost:1|Origin: http://localhost:2", "pages of")]
    [InlineData("Sec-Fetch-Site: cross-site|Sec-Fetch-Dest: script", "other sites")]
    [InlineData("Sec-Fetch-Site: same-site|Sec-Fetch-Dest: document", "other sites")]
    [InlineData("Host: shop.example|Origin: http://shop.example", "Console:AllowedHosts")]
    [InlineData("Host: localhost.shop.example", "Console:AllowedHosts")]
    public async Task A_page_of_another_origin_can_neither_write_nor_read(string headers, string text)
    {
        string topic = await TopicAsync();
        await Http.WriteAsync(topic, "secret");
        using var page = new HttpCaller(Server.HttpAddress);
        foreach (string[] header in headers.Split('|').Select(line => line.Split(": ")))
        {
            page.With(header[0], header[1]);
        }

        HttpResult written = await page.PostAsync($"topics/{topic}/records/raw", "planted");
        written.Fails(403, text);
        Assert.Equal("none", written["written"]);
        (await page.GetAsync($"topics/{topic}/records")).Fails(403, text);
        (await page.GetAsync($"topics/{topic}/events")).Fails(403, text);
        Assert.Equal("secret", (await Http.GetAsync($"topics/{topic}/records")).Values);
    }

    [Theory]
    [InlineData("127.0.0.1:7080", "Console:Enabled", "false", true)]
    [InlineData("127.0.0.1:7080", "Http:Records", "false", false)]
    [InlineData("0.0.0.0:7080", "Console:Enabled", "true", false)]
    [InlineData("0.0.0.0:7080", "Http:Records", "true", true)]
    public void Beyond_loopback_records_without_authentication_must_be_enabled(string http, string key, string value, bool isServed)
    {
        static RawConfigValue Flag(string key, string text) => new(key, text, ConfigOrigin.Flag, "a flag");
        RawConfigValue[] flags = [Flag("Listen:Http", http), Flag("Listen:Insecure", "true"), Flag(key, value)];
        BrokerOptions options = BrokerOptions.From(ConfigLoader.Load(null, new Dictionary<string, string>(), flags, out _)!, null, out _)!;

        Assert.Equal(isServed, ConsoleRouter.ServesRecords(options));
    }

    [HeavyFact]
    public async Task A_node_with_record_routes_disabled_explains_how_to_enable_them()
    {
        await using ServerProcess server = await ServerProcess.StartAsync(arguments: ["--http:records", "false"]);
        using var http = new HttpCaller(server.HttpAddress);
        (await http.GetAsync("topics/t/records")).Fails(403, "Http:Records");
        (await http.PostAsync("topics/t/records", "{}")).Fails(403, "Http:Records");
    }

    [HeavyFact]
    public async Task Streams_leave_half_of_the_connections_to_others()
    {
        await using ServerProcess server = await ServerProcess.StartAsync(arguments: ["--limits:maxhttpconnections", "4"]);
        await using var client = new LogBroker.Client.LogBrokerClient(server.GrpcAddress);
        await client.Topics.CreateAsync("t");
        using var http = new HttpCaller(server.HttpAddress);
        using HttpCaller.EventReader first = await http.FollowAsync("topics/t/events");
        using (await http.FollowAsync("topics/t/events"))
        {
            (await http.GetAsync("topics/t/events")).Fails(503, "limit of 2");
            await http.WriteAsync("t", "passes");
        }

        await Wait.UntilAsync(async () => (await http.GetAsync("topics/t/records")).Status == 200);
        Assert.Equal(0, await server.StopAsync());
    }

    [Fact]
    public async Task A_body_has_a_limit_with_and_without_a_length()
    {
        string topic = await TopicAsync(1, "max.message.bytes=8388608");
        string raw = $"topics/{topic}/records/raw";
        Http.Http.DefaultRequestHeaders.ExpectContinue = true;
        (await Http.PostAsync(raw, new string('x', (4 * MiB) + 1))).Fails(413, "Limits:MaxHttpBodyBytes");
        (await Http.PostAsync(raw, JsonContent.Create(new string('x', 4 * MiB)))).Fails(413, "Limits:MaxHttpBodyBytes");
        string tooMany = string.Concat(Enumerable.Repeat("""{"value":1}""", 10_001));
        (await Http.PostAsync($"topics/{topic}/records", tooMany)).Fails(400, "10000 records");
        (await Http.PostAsync(raw, new StringContent("x") { Headers = { ContentEncoding = { "gzip" } } })).Fails(415, "uncompressed");

        HttpResult largest = await Http.PostAsync(raw, new string('x', 4 * MiB));
        Assert.Equal(0, largest.Ok().Json.GetProperty("records")[0].GetProperty("offset").GetInt32());
    }

    [HeavyFact]
    public async Task Unfinished_bodies_are_bounded_and_free_their_memory_when_their_clients_leave()
    {
        await using ServerProcess server = await ServerProcess.StartAsync(arguments: ["--limits:maxhttpbodybytes", "1KiB"]);
        using var http = new HttpCaller(server.HttpAddress);
        async Task<int> StatusAsync() => (await http.PostAsync("topics/t/records/raw", new string('x', 1024))).Status;
        byte[] unfinished = Encoding.ASCII.GetBytes(
            "POST /v1/topics/t/records/raw HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1024\r\n\r\n" + new string('x', 1023));
        List<NetworkStream> senders = [];
        await Wait.UntilAsync(async () =>
        {
            senders.Add(await SecuredServer.ConnectAsync(server.HttpAddress));
            await senders[^1].WriteAsync(unfinished);
            return await StatusAsync() == 503;
        });

        Assert.True(senders.Count >= 16);
        await Task.WhenAll(senders.Select(sender => sender.DisposeAsync().AsTask()));
        await Wait.UntilAsync(async () => await StatusAsync() == 404);
    }

    [Fact]
    public async Task A_range_that_fails_halfway_does_not_look_complete()
    {
        string topic = await TopicAsync();
        for (int i = 0; i < 12; i++)
        {
            await Http.WriteAsync(topic, string.Join(' ', Enumerable.Repeat(new string('x', MiB / 4), 8)));
        }

        await using Stream body = await Http.Http.GetStreamAsync($"topics/{topic}/records");
        await Client.Topics.DeleteAsync(topic);
        await Assert.ThrowsAnyAsync<IOException>(() => body.CopyToAsync(Stream.Null));
    }

    /// <summary>strimzi/strimzi-kafka-bridge#379: reading a large topic ran the bridge out of memory.</summary>
    [Theory]
    [InlineData("records")]
    [InlineData("events")]
    public async Task The_node_fetches_little_ahead_of_a_slow_reader_and_serves_others_meanwhile(string route)
    {
        const int Records = 192;
        const int RecordBytes = MiB / 4;
        string topic = await TopicAsync();
        for (int i = 0; i < Records; i += 8)
        {
            await Http.WriteAsync(topic, string.Join(' ', Enumerable.Repeat(new string('x', RecordBytes), 8)));
        }

        using var slow = new StreamReader(await Http.Http.GetStreamAsync($"topics/{topic}/{route}?from=start"));
        Assert.Equal(Records, (await Http.GetAsync($"topics/{topic}/records")).Body.Count('\n'));

        string series = $"logbroker_fetch_bytes_total{{topic=\"{topic}\"}} ";
        string line = (await Http.GetAsync("/metrics/detail")).Body.Split('\n').Single(l => l.StartsWith(series, StringComparison.Ordinal));
        Assert.InRange(double.Parse(line[series.Length..], CultureInfo.InvariantCulture) - (Records * RecordBytes), 0, 16 * MiB);
        for (int read = 0; read < Records;)
        {
            read += (await slow.ReadLineAsync())!.Length > RecordBytes ? 1 : 0;
        }
    }
}
