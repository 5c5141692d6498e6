using System.Net;
using LogBroker.Cluster;
using LogBroker.Server.Configuration;
using LogBroker.Server.Kafka;
using LogBroker.Server.Listeners;
using LogBroker.Server.Metrics;
using LogBroker.Server.Security;
using LogBroker.Server.Settings;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Wiring;

/// <summary>
/// A node's Kafka listeners: binds their ports, handles port conflicts, and keeps the addresses on reopening. Not thread-safe.
/// </summary>
internal sealed class KafkaListeners(
    BrokerOptions options, Authenticator auth, ServerMetrics metrics, ILoggerFactory loggers) : IAsyncDisposable
{
    private readonly ILogger _log = loggers.CreateLogger("LogBroker.Server.KafkaListeners");
    private readonly KafkaMetrics _metrics = new(metrics.Meter);
    private readonly KafkaCapacity _capacity = new(options.Config.Number(ConfigTable.MaxBytesInFlightTotal));
    private readonly ListenerPort[] _named = [.. options.ListenerPorts.Where(port => port.Kind == ListenerKind.Kafka)];
    private readonly List<KafkaServer> _namedServers = [];
    private IReadOnlyList<IPEndPoint> _endPoints = options.KafkaEndPoints;
    private IReadOnlyList<IKafkaHandler>? _handlers;
    private KafkaHandlerSettings? _settings;
    private KafkaServer? _server;
    private volatile string _advertised = "";

    /// <summary>The ports of the named listeners. Any thread.</summary>
    public IReadOnlyList<ListenerPort> Named => _named;

    /// <summary>The addresses of the default listener; empty while it is closed.</summary>
    public IReadOnlyList<IPEndPoint> BoundEndPoints => _server?.BoundEndPoints ?? [];

    /// <summary>The advertised HOST:PORT; "" before the listener is opened, or if there is none. Any thread.</summary>
    public string Advertised => _advertised;

    /// <summary>Opens the listeners that are enabled and not yet open.</summary>
    /// <returns>Null, or why an explicitly configured address cannot be bound.</returns>
    public async Task<string?> OpenAsync(IBroker broker)
    {
        var settings = _settings ??= new KafkaHandlerSettings
        {
            Broker = broker,
            Config = options.Config,
            Authenticator = auth,
            Log = _log,
        };
        for (int i = _namedServers.Count; i < _named.Length; i++)
        {
            ListenerPort port = _named[i];
            try
            {
                var handlers = KafkaHandlers.Of(settings with { ListenerName = port.Listener.Name });
                _namedServers.Add(await StartAsync(handlers, port.EndPoints, port.Listener));
                Volatile.Write(ref _named[i], port.BoundTo(_namedServers[i].BoundEndPoints));
            }
            catch (IOException e)
            {
                return PortProbe.BindError(options, port.Key, e).ToString();
            }
        }

        return await OpenAsync(_handlers ??= KafkaHandlers.Of(settings));
    }

    /// <summary>Opens only the default listener, with these handlers.</summary>
    internal async Task<string?> OpenAsync(IReadOnlyList<IKafkaHandler> handlers)
    {
        if (_server is not null || _endPoints.Count == 0)
        {
            return null;
        }

        try
        {
            _server = await StartAsync(handlers, _endPoints);
        }
        catch (IOException e) when (options.IsKafkaExplicit)
        {
            return PortProbe.BindError(options, ConfigTable.ListenKafka, e).ToString();
        }
        catch (IOException) when (options.Cluster is null)
        {
            KafkaLog.PortTaken(_log, _endPoints[0].ToString());
            return null;
        }
        catch (IOException)
        {
            string taken = _endPoints[0].ToString();
            _server = await StartAsync(handlers, [.. _endPoints.Select(endPoint => new IPEndPoint(endPoint.Address, 0))]);
            KafkaLog.PortReplaced(_log, taken, BoundEndPoints[0].ToString());
        }

        _endPoints = BoundEndPoints;
        _advertised = options.AddressOf(options.AdvertisedKafka, _endPoints[0]);
        KafkaLog.Serving(_log, string.Join(", ", _endPoints), _advertised);
        return null;
    }

    /// <summary>Stops accepting connections, and gives requests in flight the grace period to finish.</summary>
    public async Task CloseAsync(TimeSpan grace)
    {
        KafkaServer[] servers = [.. _namedServers.Append(_server).OfType<KafkaServer>()];
        _server = null;
        _namedServers.Clear();
        await Task.WhenAll(servers.Select(async server =>
        {
            await server.StopAsync(grace);
            await server.DisposeAsync();
        }));
    }

    public async ValueTask DisposeAsync() => await CloseAsync(TimeSpan.Zero);

    private async Task<KafkaServer> StartAsync(
        IReadOnlyList<IKafkaHandler> handlers, IReadOnlyList<IPEndPoint> endPoints, Listener? listener = null)
    {
        var limits = new KafkaServerOptions
        {
            EndPoints = endPoints,
            Authenticator = auth,
            Listener = listener ?? auth.Options.DefaultListener,
            ConnectionsMax = (int)options.Config.Number(ConfigTable.MaxConnections),
            Capacity = _capacity,
            ReadTimeout = options.Config.Duration(ConfigTable.MessageReadTimeout),
        };
        var server = new KafkaServer(limits, handlers, _metrics, loggers);
        try
        {
            await server.StartAsync();
        }
        catch (IOException)
        {
            await server.DisposeAsync();
            throw;
        }

        return server;
    }
}
