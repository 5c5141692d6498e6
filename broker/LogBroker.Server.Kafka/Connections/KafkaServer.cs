using System.Net;
using LogBroker.Protocol;
using LogBroker.Rpc.Server;
using LogBroker.Server.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace LogBroker.Server.Kafka;

/// <summary>Serves Kafka clients. Kestrel manages the connections; <see cref="KafkaClientConnection"/> does the rest. Single use.</summary>
public sealed class KafkaServer : IAsyncDisposable
{
    private const int NamesMax = 10_000;

    private readonly KafkaServerState _state;
    private readonly KestrelServer _kestrel;
    private readonly List<ListenOptions> _listens = [];
    private readonly NameCache _names = new(NamesMax);

    /// <summary>Prepares a server; nothing listens yet.</summary>
    public KafkaServer(
        KafkaServerOptions options, IReadOnlyList<IKafkaHandler> handlers, KafkaMetrics metrics, ILoggerFactory loggers)
    {
        _state = new KafkaServerState(options, handlers, metrics, loggers.CreateLogger("LogBroker.Server.KafkaServer"));
        var kestrel = new KestrelServerOptions();
        foreach (var endPoint in options.EndPoints)
        {
            kestrel.Listen(endPoint, listen =>
            {
                options.Authenticator.SecurePort(listen, ListenerKind.Kafka, options.Listener);
                listen.Run(ServeAsync);
                _listens.Add(listen);
            });
        }

        var transport = new SocketListeners(DescriptorBudget.ForClients, memory: null, options.Time, loggers) { DefersPipes = true };
        _kestrel = new KestrelServer(Options.Create(kestrel), transport, loggers);
    }

    /// <summary>The addresses that the server is bound to; empty before the start.</summary>
    public IReadOnlyList<IPEndPoint> BoundEndPoints { get; private set; } = [];

    /// <summary>Binds and serves.</summary>
    /// <exception cref="IOException">An address cannot be bound.</exception>
    public async Task StartAsync()
    {
        await _kestrel.StartAsync(new NoHttp(), CancellationToken.None);
        BoundEndPoints = [.. _listens.Select(listen => listen.IPEndPoint!)];
    }

    /// <summary>Stops accepting connections and reading requests. Requests in flight get the grace period to finish.</summary>
    public async Task StopAsync(TimeSpan grace)
    {
        using var deadline = new CancellationTokenSource(grace);
        await _kestrel.StopAsync(deadline.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync(TimeSpan.Zero);
        _kestrel.Dispose();
    }

    private async Task ServeAsync(ConnectionContext context)
    {
        var client = new KafkaClient(context.Features.GetRequiredFeature<ClientConnection>(), context.Features.Get<TlsPeer>(), _names);
        try
        {
            if (_state.Capacity.Connect() > _state.Options.ConnectionsMax)
            {
                _state.LogRefused(client.Host, $"there are {_state.Options.ConnectionsMax} already, the limit of Limits:MaxConnections");
                return;
            }

            var stopping = context.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested;
            using var connection = new KafkaClientConnection(KafkaTransport.Of(context), client, _state, stopping);
            context.Features.GetRequiredFeature<IConnectionHeartbeatFeature>().OnHeartbeat(
                static state => ((KafkaClientConnection)state).CheckTimeouts(), connection);
            await using (context.ConnectionClosed.Register(connection.Abort))
            {
                await connection.RunAsync();
            }
        }
        finally
        {
            _state.Capacity.Disconnect();
        }
    }

    /// <summary>Kestrel requires an application, which no connection ever reaches.</summary>
    private sealed class NoHttp : IHttpApplication<IFeatureCollection>
    {
        public IFeatureCollection CreateContext(IFeatureCollection contextFeatures) => contextFeatures;

        public void DisposeContext(IFeatureCollection context, Exception? exception)
        {
        }

        public Task ProcessRequestAsync(IFeatureCollection context) => Task.CompletedTask;
    }
}
