using System.Buffers;
using System.Net.Http.Headers;
using System.Text.Json;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Interfaces;

/// <summary>Calls the routes below one address, over connections that stay open. A status other than 2xx throws.</summary>
internal sealed class HttpCalls(string root) : IDisposable
{
    private const int BufferBytes = 64 * 1024;

    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 })
    {
        BaseAddress = new Uri(root),
    };

    public Task<JsonElement> GetAsync(string path) => JsonAsync(HttpMethod.Get, path, null);

    /// <summary>Posts bytes as they are, and any other body as JSON.</summary>
    public Task<JsonElement> PostAsync(string path, object body, string? encoding = null) =>
        JsonAsync(HttpMethod.Post, path, ContentOf(body, encoding));

    /// <summary>Posts two bodies at a time, so that the node can read one while the other waits for the disk.</summary>
    public Task PostAllAsync(string path, IEnumerable<byte[]> bodies, string? encoding = null) => Parallel.ForEachAsync(
        bodies, new ParallelOptions { MaxDegreeOfParallelism = 2 }, async (body, _) => await PostAsync(path, body, encoding));

    /// <summary>Posts a body, and returns the JSON lines of the response.</summary>
    public async Task<JsonElement[]> PostForLinesAsync(string path, object body)
    {
        using HttpResponseMessage response = await SendAsync(HttpMethod.Post, path, ContentOf(body, null));
        string lines = await response.Content.ReadAsStringAsync();
        return [.. lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line))];
    }

    /// <summary>Counts the lines of a response.</summary>
    public Task<long> LinesAsync(string path) => CountAsync(path, (byte)'\n', long.MaxValue);

    /// <summary>Counts one byte in a response, until the response ends or has had <paramref name="enough"/>.</summary>
    public async Task<long> CountAsync(string path, byte counted, long enough)
    {
        using HttpResponseMessage response = await SendAsync(HttpMethod.Get, path, null);
        await using Stream body = await response.Content.ReadAsStreamAsync();
        using IMemoryOwner<byte> buffer = MemoryPool<byte>.Shared.Rent(BufferBytes);
        long count = 0;
        while (count < enough && await body.ReadAsync(buffer.Memory) is > 0 and int read)
        {
            count += buffer.Memory.Span[..read].Count(counted);
        }

        return count;
    }

    public void Dispose() => _client.Dispose();

    private static ByteArrayContent ContentOf(object body, string? encoding)
    {
        var content = new ByteArrayContent(body as byte[] ?? JsonSerializer.SerializeToUtf8Bytes(body));
        content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        if (encoding is not null)
        {
            content.Headers.ContentEncoding.Add(encoding);
        }

        return content;
    }

    private async Task<JsonElement> JsonAsync(HttpMethod method, string path, HttpContent? content)
    {
        using HttpResponseMessage response = await SendAsync(method, path, content);
        byte[] body = await response.Content.ReadAsByteArrayAsync();
        return body.Length == 0 ? default : JsonElement.Parse(body);
    }

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, HttpContent? content)
    {
        using var request = new HttpRequestMessage(method, path) { Content = content };
        HttpResponseMessage response = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        if (response.IsSuccessStatusCode)
        {
            return response;
        }

        using (response)
        {
            throw new BenchException($"{method} {path} returned {(int)response.StatusCode}: {await response.Content.ReadAsStringAsync()}");
        }
    }
}
