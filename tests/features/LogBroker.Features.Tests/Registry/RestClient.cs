using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace LogBroker.Features.Tests.Registry;

/// <summary>Sends requests to one node's REST API of the schema registry.</summary>
internal sealed class RestClient(HttpClient http) : IDisposable
{
    public RestClient(string url)
        : this(new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(url) })
    {
    }

    public HttpClient Http => http;

    /// <summary>An Avro record with these fields, each as <c>name:type</c> or <c>name:type=default</c>.</summary>
    public static string Record(string name, params string[] fields) =>
        $$"""{"type":"record","name":"{{name}}","fields":[{{string.Join(',', fields.Select(Field))}}]}""";

    public static object Reference(string name, string subject, int version) => new { name, subject, version };

    /// <summary>Sends "METHOD PATH". Checks that an error has Confluent's form, and that only an error has a code.</summary>
    public async Task<JsonNode> SendAsync(string route, object? body = null)
    {
        string[] words = route.Split(' ');
        using var request = new HttpRequestMessage(new HttpMethod(words[0]), words[1]);
        request.Content = body as HttpContent ?? (body is null ? null : JsonContent.Create(body));
        using HttpResponseMessage response = await http.SendAsync(request);
        JsonNode json = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
        Assert.Equal("application/vnd.schemaregistry.v1+json", response.Content.Headers.ContentType?.MediaType);
        Assert.StartsWith($"{(int)response.StatusCode}", $"{CodeOf(json)}", StringComparison.Ordinal);
        return json;
    }

    /// <summary>The error code of a response, or 200.</summary>
    public async Task<int> CodeAsync(string route, object? body = null) => CodeOf(await SendAsync(route, body));

    /// <summary>A response as JSON with single quotes.</summary>
    public async Task<string> TextAsync(string route, object? body = null) =>
        (await SendAsync(route, body)).ToJsonString().Replace('"', '\'');

    public async Task<(int Id, int Version)> RegisterAsync(
        string subject, string schema, string? schemaType = null, object[]? references = null)
    {
        JsonNode response =
            await SendAsync($"POST /subjects/{Uri.EscapeDataString(subject)}/versions", new { schema, schemaType, references });
        Assert.True(CodeOf(response) == 200, response.ToJsonString());
        return ((int)response["id"]!, (int)response["version"]!);
    }

    public void Dispose() => http.Dispose();

    public static int CodeOf(JsonNode response) => (int?)(response as JsonObject)?["error_code"] ?? 200;

    private static string Field(string field) => field.Split(':', '=') switch
    {
        [var name, var type] => $$"""{"name":"{{name}}","type":"{{type}}"}""",
        var parts => $$"""{"name":"{{parts[0]}}","type":"{{parts[1]}}","default":{{parts[2]}}}""",
    };
}
