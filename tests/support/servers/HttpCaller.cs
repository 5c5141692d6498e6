using System.Net;
using System.Net.Security;
using System.Net.ServerSentEvents;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace LogBroker.TestTools;

/// <summary>A response of the routes under /v1.</summary>
internal sealed record HttpResult(int Status, string Body)
{
    public JsonElement Json => JsonElement.Parse(Body);

    public JsonElement[] Lines => [.. Body.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line))];

    /// <summary>The values of the records, joined by spaces.</summary>
    public string Values => string.Join(' ', Ok().Lines.Select(line => line.GetProperty("value")));

    public string this[string field] => Json.GetProperty(field).ToString();

    public HttpResult Ok()
    {
        Assert.True(Status == 200, $"{Status}: {Body}");
        return this;
    }

    public void Fails(int status, string text)
    {
        Assert.True(Status == status, $"{Status}: {Body}");
        Assert.Contains(text, Body, StringComparison.Ordinal);
    }
}

/// <summary>Calls the routes under /v1 of one node, from a loopback address of the test's choice.</summary>
internal sealed class HttpCaller(string address, SslClientAuthenticationOptions? tls = null, string from = "127.0.0.1") : IDisposable
{
    public HttpClient Http { get; } = new(new SocketsHttpHandler
    {
        UseProxy = false,
        SslOptions = tls ?? new(),
        MaxResponseDrainSize = 0,
        ConnectCallback = async (_, cancellation) =>
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 64 * 1024 };
            socket.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
            await socket.ConnectAsync(IPEndPoint.Parse(address), cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        },
    })
    { BaseAddress = new Uri($"{(tls is null ? "http" : "https")}://{address}/v1/") };

    public HttpCaller With(string header, string value)
    {
        Http.DefaultRequestHeaders.TryAddWithoutValidation(header, value);
        return this;
    }

    public async Task<HttpResult> GetAsync(string path) => await ResultOf(await Http.GetAsync(path));

    public Task<HttpResult> PostAsync(string path, string body = "") => PostAsync(path, new ByteArrayContent(Encoding.UTF8.GetBytes(body)));

    public async Task<HttpResult> PostAsync(string path, HttpContent body) => await ResultOf(await Http.PostAsync(path, body));

    /// <summary>Writes a record for each word.</summary>
    public async Task WriteAsync(string topic, string words, string query = "") => (await PostAsync(
        $"topics/{topic}/records{query}", string.Join('\n', words.Split(' ').Select(word => $$"""{"value":"{{word}}"}""")))).Ok();

    public async Task<EventReader> FollowAsync(string path, string? lastEventId = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        request.Headers.Add("Last-Event-ID", lastEventId ?? "");
        HttpResponseMessage response = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        if (!response.IsSuccessStatusCode)
        {
            (await ResultOf(response)).Ok();
        }

        return new EventReader(response, await response.Content.ReadAsStreamAsync());
    }

    public void Dispose() => Http.Dispose();

    private static async Task<HttpResult> ResultOf(HttpResponseMessage response)
    {
        using (response)
        {
            return new HttpResult((int)response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    /// <summary>Reads server-sent events with the parser of .NET.</summary>
    internal sealed class EventReader : IDisposable
    {
        private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(1));
        private readonly HttpResponseMessage _response;
        private readonly IAsyncEnumerator<SseItem<string>> _events;

        public EventReader(HttpResponseMessage response, Stream body)
        {
            _response = response;
            _events = SseParser.Create(body).EnumerateAsync(_deadline.Token).GetAsyncEnumerator();
        }

        public string? LastEventId { get; private set; }

        public async Task<SseItem<string>> NextAsync()
        {
            Assert.True(await _events.MoveNextAsync(), "the stream has ended");
            LastEventId = _events.Current.EventId ?? LastEventId;
            return _events.Current;
        }

        /// <summary>The values of the next records, joined by spaces.</summary>
        public async Task<string> ValuesAsync(int count)
        {
            List<string> values = [];
            while (values.Count < count)
            {
                SseItem<string> next = await NextAsync();
                Assert.True(next.EventType == "message", next.Data);
                values.Add(JsonElement.Parse(next.Data).GetProperty("value").ToString());
            }

            return string.Join(' ', values);
        }

        public void Dispose()
        {
            _response.Dispose();
            _deadline.Dispose();
        }
    }
}
