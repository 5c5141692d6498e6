using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json;
using LogBroker.Server.Configuration;
using LogBroker.Server.Http;
using LogBroker.Server.Security;
using LogBroker.Server.Settings;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>Adds an HTTP listener to a running node, because the test server has none.</summary>
internal sealed class SiteHttp : IAsyncDisposable
{
    private readonly Authenticator _auth = new(new SecurityOptions(), TimeProvider.System, NullLoggerFactory.Instance);
    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 });
    private readonly HttpServer _server;

    private SiteHttp()
    {
        RawConfigValue[] flags = [new("Listen:Http", "127.0.0.1:0", ConfigOrigin.Flag, "the test")];
        EffectiveConfig config = ConfigLoader.Load(null, new Dictionary<string, string>(), flags, out _)!;
        _server = new HttpServer(BrokerOptions.From(config, null, out _)!, _auth, NullLoggerFactory.Instance);
    }

    public static async Task<SiteHttp> StartAsync(Site site)
    {
        var http = new SiteHttp();
        await http._server.StartAsync();
        string grpc = site.Server.Nodes.First(node => node.IsRunning).Server;
        http._server.ConsoleRouter.Open(new GrpcPort(grpc, IPEndPoint.Parse(grpc), Kafka: "", InProcess: null));
        http._client.BaseAddress = new Uri($"http://{http._server.BoundEndPoints[0]}/v1/");
        return http;
    }

    public async Task<string> PostAsync(string path, string body = "")
    {
        using var content = new StringContent(body);
        using HttpResponseMessage response = await _client.PostAsync(path, content);
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>Reads some events of the topic "t". Returns them as OFFSET=VALUE, and the id of the last.</summary>
    public async Task<(string Records, string Id)> FollowAsync(string query, int count)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await using Stream body = await _client.GetStreamAsync("topics/t/events?" + query, deadline.Token);
        List<SseItem<string>> events = await SseParser.Create(body).EnumerateAsync(deadline.Token).Take(count).ToListAsync();
        IEnumerable<JsonElement> records = events.Select(e => JsonElement.Parse(e.Data));
        return (string.Join(' ', records.Select(r => $"{r.GetProperty("offset")}={r.GetProperty("value")}")), events[^1].EventId!);
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _server.DisposeAsync();
        _auth.Dispose();
    }
}
