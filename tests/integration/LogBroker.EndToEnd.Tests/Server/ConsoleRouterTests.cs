using System.Net;
using System.Net.Http.Json;
using LogBroker.Client;
using LogBroker.Server.Configuration;
using LogBroker.Server.Http;
using LogBroker.Server.Settings;
using LogBroker.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Access to the web console. Its pages are tested in tests/integration/LogBroker.WebConsole.Tests.</summary>
[Collection(ServerDefinition.Name)]
public sealed class ConsoleRouterTests(ServerFixture fixture)
{
    private const string Browser = "Accept: text/html,application/xhtml+xml,*/*;q=0.8";

    [Theory]
    [InlineData("/", Browser, 200, "<!doctype html>")]
    [InlineData("/", "Accept: */*", 200, "/healthz/live")]
    [InlineData("/", "Accept: text/html, image/gif, image/jpeg, */*; q=0.2", 200, "/healthz/live")]
    [InlineData("/", "Host: shop.example", 200, "/healthz/live")]
    [InlineData("/healthz/live", Browser + "|Host: shop.example|Origin: https://shop.example", 200, "")]
    [InlineData("/metrics", Browser + "|Host: shop.example", 200, "logbroker_")]
    [InlineData("/", Browser + "|Host: shop.example", 403, "Console:AllowedHosts")]
    [InlineData("/console/api/topics", "Host: shop.example:80|Origin: http://shop.example:80", 403, "Console:AllowedHosts")]
    [InlineData("/console/api/topics", "Host: localhost.shop.example", 403, "Console:AllowedHosts")]
    [InlineData("/console/api/topics", "Origin: https://shop.example", 403, "rejects requests from pages of")]
    [InlineData("/console/api/topics", "Origin: null", 403, "rejects requests from pages of")]
    [InlineData("/console/api/topics", "Host: localhost:1|Origin: http://localhost:2", 403, "rejects requests from pages of")]
    [InlineData("/console/api/topics", "Sec-Fetch-Site: same-site|Sec-Fetch-Dest: document", 403, "other sites")]
    [InlineData("/console/topics", "Sec-Fetch-Site: cross-site|Sec-Fetch-Dest: iframe", 403, "other sites")]
    [InlineData("/console/topics", "Sec-Fetch-Site: cross-site|Sec-Fetch-Dest: document", 200, "<!doctype html>")]
    [InlineData("/console/api/topics", "Host: localhost:1|Origin: https://localhost:1|Sec-Fetch-Site: same-origin", 200, "[")]
    [InlineData("/console/api/topics", "Host: [::1]:1", 200, "[")]
    [InlineData("/console/api/record?topic=t&partition=-1&offset=0", "", 400, "must be a whole number from 0")]
    [InlineData("/console/assets/missing.js", "", 404, "")]
    public async Task A_request_is_allowed_or_refused_by_its_headers(string path, string headers, int status, string text)
    {
        (int returned, string body) = await GetAsync(fixture.Server, path, headers);
        Assert.Equal(status, returned);
        Assert.Contains(text, body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_post_from_another_page_or_from_a_form_changes_nothing()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        using var http = new HttpClient();
        Uri create = fixture.Server.HttpUri("/console/api/topic?topic=made-by-a-stranger");
        using HttpResponseMessage form = await http.PostAsync(create, new StringContent("{}"), cancellation);
        http.DefaultRequestHeaders.Add("Origin", "https://shop.example");
        using HttpResponseMessage foreign = await http.PostAsJsonAsync(create, new { }, cancellation);

        Assert.Equal((HttpStatusCode.BadRequest, HttpStatusCode.Forbidden), (form.StatusCode, foreign.StatusCode));
        await using var client = new LogBrokerClient(fixture.Server.GrpcAddress);
        Assert.False(await client.Topics.ListAsync(false, cancellation).AnyAsync(t => t.Name == "made-by-a-stranger", cancellation));
    }

    [Fact]
    public async Task A_record_without_a_value_is_no_tombstone()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        await using var client = new LogBrokerClient(fixture.Server.GrpcAddress);
        await client.Topics.CreateAsync("needs-values", cancellationToken: cancellation);
        using var http = new HttpClient();
        async Task<HttpStatusCode> PostAsync(string value)
        {
            using var body = new StringContent($$"""{"key":"aw==",{{value}}"partition":0,"headers":[]}""", null, "application/json");
            Uri write = fixture.Server.HttpUri("/console/api/record?topic=needs-values");
            using HttpResponseMessage response = await http.PostAsync(write, body, cancellation);
            return response.StatusCode;
        }

        Assert.Equal((HttpStatusCode.BadRequest, HttpStatusCode.OK), (await PostAsync(""), await PostAsync("\"value\":null,")));
    }

    /// <summary>The connection used to close unannounced after such a response, so the client's next request on it failed.</summary>
    [Theory]
    [InlineData("/console/api/topic?topic=t", "text/plain", 2)]
    [InlineData("/console/api/topic?topic=t", "application/json", 200_000)]
    [InlineData("/console/api/nothing", "application/json", 2)]
    [InlineData("/metrics", "application/json", 2)]
    public async Task The_response_to_an_unread_body_announces_that_the_connection_closes(string path, string type, int bytes)
    {
        using var http = new HttpClient();
        using var body = new StringContent("{}".PadRight(bytes), null, type);
        using HttpResponseMessage response = await http.PostAsync(
            fixture.Server.HttpUri(path), body, TestContext.Current.CancellationToken);

        Assert.InRange((int)response.StatusCode, 400, 499);
        Assert.True(response.Headers.ConnectionClose);
    }

    /// <summary>Nothing listens at the advertised address, as in a container with a published port.</summary>
    [Fact]
    public async Task The_console_is_loaded_by_the_first_browser_and_reaches_its_node_whatever_address_is_advertised()
    {
        using var unused = new HeldPorts(1);
        await using ServerProcess server = await ServerProcess.StartAsync(
            arguments: ["--console:allowedhosts", "a.example, B.example", "--advertise", $"127.0.0.1:{unused.Numbers[0]}"]);
        await GetAsync(server, "/", "");
        await GetAsync(server, "/metrics", Browser);
        await GetAsync(server, "/", Browser + "|Host: c.example");
        Assert.DoesNotMatch(@"LogBroker\.(WebConsole|Client)\.dll", File.ReadAllText($"/proc/{server.ProcessId}/maps"));

        Assert.Contains("\"presence\":\"online\"", (await GetAsync(server, "/console/api/cluster", "Host: b.example:443")).Body);
        Assert.Contains("LogBroker.WebConsole.dll", File.ReadAllText($"/proc/{server.ProcessId}/maps"));
        Assert.Equal(0, await server.StopAsync());
    }

    [HeavyFact]
    public async Task The_console_can_be_switched_off_and_a_wrong_host_name_is_refused_at_the_start()
    {
        await using ServerProcess server = await ServerProcess.StartAsync(arguments: ["--console:enabled", "false"]);
        Assert.Contains("/healthz/live", (await GetAsync(server, "/", Browser)).Body);
        Assert.Equal(404, (await GetAsync(server, "/console/api/topics", "")).Status);

        ProgramResult refused = await ServerProcess.RunAsync(
        [
            "--data-dir", server.DataDirectory, "--grpc", "127.0.0.1:0", "--http", "127.0.0.1:0", "--kafka", "127.0.0.1:0",
            "--console:allowedhosts", "a.example:80",
        ]);
        Assert.Contains("without scheme, port or wildcard", refused.Error);
    }

    /// <summary>A node whose HTTP port was open for its metrics would have let everybody delete topics after an upgrade.</summary>
    [Theory]
    [InlineData("127.0.0.1:7080", null, "at http://127.0.0.1:7080")]
    [InlineData("0.0.0.0:7080", null, "off, because")]
    [InlineData("0.0.0.0:7080", "true", "at http://broker.example:7080")]
    public void Beyond_loopback_a_console_without_authentication_must_be_enabled_explicitly(string http, string? enabled, string expected)
    {
        RawConfigValue Flag(string key, string text) => new(key, text, LogBroker.Server.Configuration.ConfigOrigin.Flag, "a flag");
        RawConfigValue[] requested = enabled is null ? [] : [Flag("Console:Enabled", enabled)];
        RawConfigValue[] flags = [Flag("Listen:Http", http), Flag("Listen:Insecure", "true"), .. requested];
        BrokerOptions options = BrokerOptions.From(ConfigLoader.Load(null, new Dictionary<string, string>(), flags, out _)!, null, out _)!;

        Assert.Equal(expected.StartsWith("at", StringComparison.Ordinal), ConsoleRouter.IsOn(options));
        Assert.StartsWith(
            expected, ConsoleRouter.DescribeUrl(options, "broker.example:7070", options.HttpEndPoints[0]), StringComparison.Ordinal);
    }

    private static async Task<(int Status, string Body)> GetAsync(ServerProcess server, string path, string headers)
    {
        using var http = new HttpClient();
        foreach (string[] header in headers.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(": ", 2)))
        {
            http.DefaultRequestHeaders.TryAddWithoutValidation(header[0], header[1]);
        }

        using HttpResponseMessage response = await http.GetAsync(server.HttpUri(path));
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
