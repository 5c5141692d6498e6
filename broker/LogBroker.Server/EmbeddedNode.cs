using System.Net;
using Grpc.HealthCheck;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Rpc.Server;
using LogBroker.Server.Configuration;
using LogBroker.Server.GrpcApi;
using LogBroker.Server.Listeners;
using LogBroker.Server.Metrics;
using LogBroker.Server.Peers;
using LogBroker.Server.Process;
using LogBroker.Server.Registry;
using LogBroker.Server.Security;
using LogBroker.Server.Settings;
using LogBroker.Server.Stopping;
using LogBroker.Server.Wiring;
using LogBroker.Storage;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server;

/// <summary>The settings of an <see cref="EmbeddedNode"/>. Immutable.</summary>
public sealed record EmbeddedNodeSettings
{
    /// <summary>Configuration by the names of <see cref="ConfigTable"/>; nothing is read from files and the environment.</summary>
    public required IReadOnlyDictionary<string, string> Configuration { get; init; }

    /// <summary>Where logs are written.</summary>
    public required IDisk Disk { get; init; }

    /// <summary>Votes, log starts and checkpoints; owned by the caller.</summary>
    public required IStateStore State { get; init; }

    /// <summary>Receives failed writes and fsyncs.</summary>
    public required IFatalFailure Fatal { get; init; }

    /// <summary>The clock for record timestamps, retention and the broker's waits.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public required ILoggerFactory Loggers { get; init; }

    /// <summary>The tick interval of a cluster node, in milliseconds.</summary>
    public int TickMs { get; init; } = 20;

    /// <summary>Called when the node learns that it was removed from its cluster. Another thread must then stop it.</summary>
    public Action<string> Removed { get; init; } = static _ => { };
}

/// <summary>
/// Runs a broker, with its gRPC, Kafka, registry and peer ports, inside another program. It is wired like <see cref="ServerNode"/>, but
/// without signals, console, HTTP and telemetry. Call the methods that start and stop it one at a time.
/// </summary>
public sealed class EmbeddedNode : IAsyncDisposable
{
    private readonly BrokerOptions _options;
    private readonly ILoggerFactory _loggers;
    private readonly ServerMetrics _metrics = new(TimeProvider.System, ServerCommit.Text);
    private readonly HealthServiceImpl _grpcHealth = new();
    private readonly NodeHealth _health;
    private readonly Authenticator _authenticator;
    private readonly KafkaListeners _kafka;
    private readonly RegistryListener _registry;
    private readonly GrpcPorts _ports;
    private GrpcPeerTransport? _peers;
    private GrpcServer? _grpc;
    private NodeSampler? _sampler;
    private string _advertised = "";
    private bool _isStopped;

    private EmbeddedNode(BrokerOptions options, ILoggerFactory loggers)
    {
        _options = options;
        _loggers = loggers;
        _health = new NodeHealth(_grpcHealth);
        _authenticator = new Authenticator(options.Security, TimeProvider.System, loggers);
        _kafka = new KafkaListeners(options, _authenticator, _metrics, loggers);
        _registry = new RegistryListener(options, _authenticator, _metrics, loggers);
        _ports = new GrpcPorts(options.GrpcEndPoints, options.ListenerPorts, _authenticator);
    }

    public Broker Broker { get; private set; } = null!;

    /// <summary>Where gRPC listens, or listened last.</summary>
    internal IPEndPoint EndPoint { get; private set; } = null!;

    /// <summary>Starts a node. A single node is serving when this returns.</summary>
    /// <returns>The node, or the startup error after everything has been released.</returns>
    public static async Task<Result<EmbeddedNode>> StartAsync(EmbeddedNodeSettings settings, CancellationToken cancellation)
    {
        var rawValues = settings.Configuration.Select(c => new RawConfigValue(c.Key, c.Value, ConfigOrigin.Flag, "the embedding program"));
        if (ConfigLoader.Load(null, new Dictionary<string, string>(), rawValues, out var errors) is not { } config
            || BrokerOptions.From(config, null, out errors) is not { } options)
        {
            return new BrokerError(ErrorCode.InvalidConfig, string.Join("; ", errors));
        }

        var node = new EmbeddedNode(options, settings.Loggers);
        bool isStarted = false;
        try
        {
            var error = await node.OpenAsync(settings, cancellation);
            isStarted = error is null;
            return error is null ? node : error;
        }
        finally
        {
            if (!isStarted)
            {
                await node.KillAsync();
            }
        }
    }

    /// <summary>Serves clients again after <see cref="CloseListenersAsync"/>, on the same port.</summary>
    /// <exception cref="IOException">The port was taken meanwhile.</exception>
    public async Task OpenListenersAsync()
    {
        if (_grpc is not null)
        {
            return;
        }

        var facts = new LocalNodeInfo(
            _options.Config, () => Volatile.Read(ref _advertised), () => _metrics.Uptime, SharedSettings.Differences)
        {
            InsecurePorts = _options.InsecurePortsWith(() => _peers?.BoundEndPoints ?? []),
        };
        _sampler ??= new NodeSampler(
            Broker, _authenticator.Traffic, _options.Config.Duration(ConsoleKeys.SampleInterval),
            _loggers.CreateLogger("LogBroker.Server"));
        var services = ServerNode.Services(Broker, facts, _sampler, _options, _grpcHealth);
        var grpc = new GrpcServer(ServerNode.GrpcOptions(_options, Broker, _ports, _metrics), services, _loggers);
        try
        {
            await _ports.StartAsync(grpc);
        }
        catch (IOException)
        {
            await grpc.DisposeAsync();
            throw;
        }

        _grpc = grpc;
        if ((await _kafka.OpenAsync(Broker) ?? await _registry.OpenAsync(Broker.Schemas)) is { } fault)
        {
            throw new IOException(fault);
        }

        EndPoint = grpc.BoundEndPoints[0];
        Volatile.Write(ref _advertised, EndPoint.ToString());
    }

    /// <summary>Drops all client connections and accepts no new ones; the broker and its peer connections keep running.</summary>
    public async Task CloseListenersAsync()
    {
        if (_grpc is { } grpc)
        {
            _grpc = null;
            await Task.WhenAll(grpc.StopAsync(TimeSpan.Zero), _kafka.CloseAsync(TimeSpan.Zero), _registry.CloseAsync(TimeSpan.Zero));
        }
    }

    /// <summary>Shuts down gracefully, as on SIGTERM.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isStopped)
        {
            return;
        }

        _isStopped = true;
        _health.Draining();
        var stopTimeout = _options.Config.Duration(ConfigTable.NodeStopTimeout);
        using (var timeout = new CancellationTokenSource(stopTimeout))
        {
            try
            {
                await Broker.TransferLeadershipsAsync(timeout.Token);
            }
            catch (OperationCanceledException)
            {
                // The other nodes elect a leader after their election timeout.
            }
        }

        if (_grpc is { } grpc)
        {
            await Task.WhenAll(grpc.StopAsync(stopTimeout), _kafka.CloseAsync(stopTimeout), _registry.CloseAsync(stopTimeout));
        }

        _sampler?.Dispose();
        await Broker.StopAsync(CancellationToken.None);
        await ReleaseResourcesAsync();
    }

    /// <summary>Stops abruptly, like a crash. The disk and the state store must reject any further calls.</summary>
    public async Task KillAsync()
    {
        if (_isStopped)
        {
            return;
        }

        _isStopped = true;
        await CloseListenersAsync();
        _sampler?.Dispose();
        try
        {
            if (Broker is not null)
            {
                await Broker.StopAsync(new CancellationToken(canceled: true));
            }
        }
        catch (Exception e) when (e is IOException or AggregateException)
        {
            // The disk is gone, so its files could not be closed.
        }

        await ReleaseResourcesAsync();
    }

    private async Task<BrokerError?> OpenAsync(EmbeddedNodeSettings settings, CancellationToken cancellation)
    {
        var log = _loggers.CreateLogger("LogBroker.Server");
        _health.Starting();
        var cluster = PeerWiring.ClusterOf(_options, () => Volatile.Read(ref _advertised), settings.Removed);

        // The embedding program knows all nodes, so there is no existing cluster to wait for before bootstrap.
        cluster = cluster is null ? null : cluster with { TickMs = settings.TickMs, BootstrapWaitTicks = 0 };
        var (peers, fault) = await PeerWiring.ListenAsync(_options, cluster, _authenticator, _loggers, log);
        _peers = peers;
        if (fault is not null)
        {
            return new BrokerError(ErrorCode.Internal, fault.ToString());
        }

        var opened = await Broker.OpenAsync(
            ServerNode.WithAddresses(
                ServerNode.SettingsOf(_options, cluster, () => Volatile.Read(ref _advertised).Length > 0, settings.Disk), _ports, _kafka),
            settings.Disk, settings.State, settings.Time, _loggers, settings.Fatal, peers,
            cancellation: cancellation);
        if (!opened.IsOk)
        {
            return opened.Error;
        }

        Broker = opened.Value;
        _authenticator.Join(Broker, SharedSettings.FindPeerWithoutGroupsClaim);
        if (_authenticator.Open(Broker.Access) is { } unusable)
        {
            return new BrokerError(ErrorCode.InvalidConfig, unusable);
        }

        _metrics.Observe(Broker);
        await OpenListenersAsync();
        _health.Serving(Broker);
        return null;
    }

    private async Task ReleaseResourcesAsync()
    {
        if (_peers is { } peers)
        {
            await peers.DisposeAsync();
        }

        _authenticator.Dispose();
        _metrics.Dispose();
    }
}
