using System.Net;
using LogBroker.Metadata;
using LogBroker.Rpc.Server;
using LogBroker.Server.Configuration;
using LogBroker.Server.Http;
using LogBroker.Server.Metrics;
using LogBroker.Server.Process;
using LogBroker.Server.Security;
using LogBroker.Server.Settings;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace LogBroker.Server.Registry;

/// <summary>
/// The port of the schema registry's REST API, if Listen:Registry is set. It names no type of the registry's assembly, which is loaded with
/// the first request. Open and close it from one thread at a time.
/// </summary>
internal sealed class RegistryListener(BrokerOptions options, Authenticator auth, ServerMetrics metrics, ILoggerFactory loggers)
    : IAsyncDisposable
{
    private readonly RegistryMetrics _metrics = new(metrics.Meter);
    private KestrelServer? _kestrel;

    /// <summary>The bound addresses; empty if the API is off.</summary>
    public IReadOnlyList<IPEndPoint> BoundEndPoints { get; private set; } = [];

    /// <summary>Binds and serves, unless the API is off. Returns the bind error, or null.</summary>
    public Task<string?> OpenAsync(ISchemas schemas) =>
        options.RegistryEndPoints.Count == 0 || _kestrel is not null ? Task.FromResult<string?>(null) : ListenAsync(schemas);

    /// <summary>Accepts no more connections, and aborts the requests that do not finish in time.</summary>
    public async Task CloseAsync(TimeSpan timeMax)
    {
        using KestrelServer? kestrel = _kestrel;
        _kestrel = null;
        using var timeout = new CancellationTokenSource(timeMax);
        await (kestrel?.StopAsync(timeout.Token) ?? Task.CompletedTask);
    }

    public async ValueTask DisposeAsync() => await CloseAsync(TimeSpan.Zero);

    private async Task<string?> ListenAsync(ISchemas schemas)
    {
        ILogger log = loggers.CreateLogger("LogBroker.Registry");
        KestrelServerOptions kestrel = HttpPort.OptionsOf(options);
        kestrel.Limits.MaxConcurrentConnections = options.Config.Number(ConfigTable.MaxConnections);
        List<ListenOptions> listens = [];
        foreach (IPEndPoint endPoint in options.RegistryEndPoints)
        {
            kestrel.Listen(endPoint, listen =>
            {
                HttpPort.Secure(listen, ListenerKind.Registry, auth, log);
                listens.Add(listen);
            });
        }

        var transport = new SocketListeners(DescriptorBudget.ForClients, null, TimeProvider.System, loggers);
        _kestrel = new KestrelServer(Options.Create(kestrel), transport, loggers);
        try
        {
            var application = new Application(new(() => RegistryAdmission.Start(options, schemas, _metrics, log)));
            await _kestrel.StartAsync(application, CancellationToken.None);
        }
        catch (IOException e)
        {
            await CloseAsync(TimeSpan.Zero);
            return PortProbe.BindError(options, ConfigTable.ListenRegistry, e).ToString();
        }

        BoundEndPoints = [.. listens.Select(listen => listen.IPEndPoint!)];
        ServerLog.ServingRegistry(log, string.Join(", ", BoundEndPoints));
        return null;
    }

    private sealed class Application(Lazy<RequestDelegate> serve) : IHttpApplication<HttpContext>
    {
        public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

        public Task ProcessRequestAsync(HttpContext context) => serve.Value(context);

        public void DisposeContext(HttpContext context, Exception? exception)
        {
        }
    }
}
