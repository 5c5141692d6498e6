using System.Net;
using System.Runtime.InteropServices;
using Grpc.HealthCheck;
using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Hosting;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Rpc.Server;
using LogBroker.Server.Configuration;
using LogBroker.Server.GrpcApi;
using LogBroker.Server.Http;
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

/// <summary>
/// Wires up the process: probe the ports, serve health, open the broker, serve gRPC, wait for a signal, drain, close. Nothing is created on
/// disk until the ports are known to be free. In a cluster the peer port is bound before the broker opens and dials, so a refused
/// connection tells a peer that no process is running.
/// </summary>
internal static class ServerNode
{
    // The share of the stop timeout in which streams may finish on their own. The rest is for cancelling the remaining calls.
    private const double DrainFraction = 0.4;

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(60);

    // .NET itself holds about 220 descriptors, mostly for assemblies. With a lower limit than this, the process crashes later.
    private const int DescriptorsMin = 320;

    private const int OpenFilesCap = 65_536;

    // Used where the limit is not queried. macOS gives a .NET process 10,240 descriptors.
    private const int OpenFilesPortable = 2_048;

    /// <summary>Runs until a signal arrives, and returns the exit code.</summary>
    public static Task<int> RunAsync(BrokerOptions options)
    {
        RocksLibrary.LoadInBackground();
        HostSystem.SetPortable(isPortable: options.Config.Text(ConfigTable.Disk) == HostSystem.Portable);
        DescriptorBudget.ReadsLimit = HostSystem.UsesLinuxCalls;
        return ServeAsync(options);
    }

    private static async Task<int> ServeAsync(BrokerOptions options)
    {
        using var signals = new StopSignals();
        var logging = new ServerLogging(options.Config);
        using var loggers = logging.CreateFactory();
        var log = loggers.CreateLogger("LogBroker.Server");
        if (CheckStartup(options, log) is { } code)
        {
            return code;
        }

        using var metrics = new ServerMetrics(TimeProvider.System, ServerCommit.Text);
        using var collector = new MetricsCollector();
        using var telemetry = new Telemetry(options.Otlp, (int)options.Config.Number(ConfigTable.NodeId), collector, log);
        var grpcHealth = new HealthServiceImpl();
        var health = new NodeHealth(grpcHealth);
        health.Starting();
        using var progress = new StartProgress(health);
        using var auth = new Authenticator(options.Security, TimeProvider.System, loggers);
        await using var http = new HttpServer(options, auth, loggers);
        AddPages(http, health, new MetricsPages(collector));
        if (await BindAsync(() => http.StartAsync(), options, ConfigTable.ListenHttp) is { } httpError)
        {
            return ExitWithError(ServerExit.Failed, httpError);
        }

        var preStops = new PreStopWaits();
        using var control = new ServerControl(options.Config, logging, preStops, log).TryListen(http.BoundEndPoints[0].Port);
        string advertised = "";
        var removed = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var cluster = PeerWiring.ClusterOf(options, () => Volatile.Read(ref advertised), why => removed.TrySetResult(why));
        var (peers, peersError) = await PeerWiring.ListenAsync(options, cluster, auth, loggers, log);
        await using var ownedPeers = peers;
        if (peersError is not null)
        {
            return ExitWithError(ServerExit.Failed, peersError.ToString());
        }

        var fatal = new ServerFatalFailure(options.Config.Duration(ConfigTable.FailureBackoff), signals.Requested, log);
        await using var kafka = new KafkaListeners(options, auth, metrics, loggers);
        await using var registry = new RegistryListener(options, auth, metrics, loggers);
        var ports = new GrpcPorts(options.GrpcEndPoints, options.ListenerPorts, auth);
        var settings = SettingsOf(options, cluster, () => Volatile.Read(ref advertised).Length > 0, HostSystem.Disk);
        var opened = await OpenAsync(options, WithAddresses(settings, ports, kafka), peers, loggers, fatal, progress, signals.Requested);
        if (!opened.IsOk)
        {
            return ExitWithError(opened.Error, signals.Requested);
        }

        await using var broker = opened.Value;
        preStops.Attach(broker);
        metrics.Observe(broker);
        collector.KeepOnly(
            hasTopic: topic => topic == TopicName.ClusterMetadata || broker.Topics.Find(topic) is not null,
            hasQueue: queue => broker.Queues.Find(queue) is not null);
        fatal.OnStartupComplete();
        using var sampler = new NodeSampler(broker, auth.Traffic, options.Config.Duration(ConsoleKeys.SampleInterval), log);
        var facts =
            new LocalNodeInfo(options.Config, () => Volatile.Read(ref advertised), () => metrics.Uptime, SharedSettings.Differences);
        facts = facts with { InsecurePorts = options.InsecurePortsWith(() => peers?.BoundEndPoints ?? []) };
        await using var grpc = new GrpcServer(
            GrpcOptions(options, broker, ports, metrics), Services(broker, facts, sampler, options, grpcHealth), loggers);
        auth.Join(broker, SharedSettings.FindPeerWithoutGroupsClaim);
        if ((auth.Open(broker.Access) ?? await OpenListenersAsync(options, broker, grpc, ports, kafka, registry)) is { } listenerError)
        {
            return ExitWithError(ServerExit.Failed, listenerError);
        }

        Volatile.Write(ref advertised, options.AddressOf(options.Advertised, grpc.BoundEndPoints[0]));
        var inProcess = new InProcessNode(grpc, broker, facts.MessageBytesMaxOf);
        http.ConsoleRouter.Open(new GrpcPort(advertised, grpc.BoundEndPoints[0], kafka.Advertised, inProcess));
        health.Serving(broker);
        LogReady(options, log, broker, ports, kafka, http, registry, peers, advertised);
        progress.Ready($"serving gRPC on {grpc.BoundEndPoints[0]}");
        StartBackgroundWork(cluster, sampler);
        await UntilStoppedAsync(options, log, signals, removed.Task);
        health.Draining();
        await StopAsync(options, broker, sampler, http, grpc, kafka, registry, log);
        return removed.Task.IsCompleted ? ExitWithError(ServerExit.Configuration, await removed.Task) : ServerExit.Ok;
    }

    /// <summary>Starts sampling, and warms up the JIT for leader changes, which a single node does not have.</summary>
    private static void StartBackgroundWork(ClusterSettings? cluster, NodeSampler sampler)
    {
        sampler.Start();
        if (cluster is not null)
        {
            ProduceWarmUp.Run();
        }
    }

    /// <summary>Returns an exit code if a port is unavailable or file descriptors are too few, else null.</summary>
    private static int? CheckStartup(BrokerOptions options, ILogger log)
    {
        if (PortProbe.Check(options) is { } error)
        {
            return ExitWithError(ServerExit.Failed, error.ToString());
        }

        return LogStart(options, log) is { } tooFew ? ExitWithError(ServerExit.Configuration, tooFew) : null;
    }

    private static async Task<string?> OpenListenersAsync(
        BrokerOptions options, Broker broker, GrpcServer grpc, GrpcPorts ports, KafkaListeners kafka, RegistryListener registry) =>
        await BindAsync(() => ports.StartAsync(grpc), options, ConfigTable.ListenGrpc)
        ?? await kafka.OpenAsync(broker)
        ?? await registry.OpenAsync(broker.Schemas);

    /// <summary>Starts a listener. Returns the bind error, or null.</summary>
    private static async Task<string?> BindAsync(Func<Task> start, BrokerOptions options, ConfigKey address)
    {
        try
        {
            await start();
            return null;
        }
        catch (IOException e)
        {
            return PortProbe.BindError(options, address, e).ToString();
        }
    }

    /// <summary>
    /// Transfers leadership and lets HTTP requests finish, which are clients of the gRPC port. Then lets the calls of the other ports
    /// finish, and flushes the logs.
    /// </summary>
    private static async Task StopAsync(
        BrokerOptions options, Broker broker, NodeSampler sampler, HttpServer http, GrpcServer grpc, KafkaListeners kafka,
        RegistryListener registry, ILogger log)
    {
        long stoppedAt = TimeProvider.System.GetTimestamp();
        var stopTimeout = options.Config.Duration(ConfigTable.NodeStopTimeout);
        await Task.WhenAll(http.ConsoleRouter.DrainAsync(stopTimeout), TransferLeadershipAsync(broker, stopTimeout, log));
        await Task.WhenAll(grpc.StopAsync(stopTimeout), kafka.CloseAsync(stopTimeout), registry.CloseAsync(stopTimeout));
        sampler.Dispose();
        await broker.StopAsync(CancellationToken.None);
        ServerLog.Stopped(log, TimeProvider.System.GetElapsedTime(stoppedAt).TotalSeconds);
    }

    /// <summary>Logs the startup lines. Returns an error that prevents startup, or null.</summary>
    private static string? LogStart(BrokerOptions options, ILogger log)
    {
        ServerLog.Starting(log, ServerVersion.Text, options.DataDirectory, Environment.ProcessId);
        foreach (var overridden in options.Config.Overridden)
        {
            var effective = options.Config[overridden.Key];
            ServerLog.Overridden(log, effective.Key.Name, effective.Text, effective.Source, overridden.Text, overridden.Source);
        }

        foreach (ConfigError mistake in VariableMistakes.InEnvironment(Environment.GetEnvironmentVariables(), options.Config))
        {
            ConfigLog.ConfigWarning(log, mistake.ToString());
        }

        if (HostSystem.UsesLinuxCalls)
        {
            return CheckDescriptors(options, log);
        }

        ServerLog.Portable(log, RuntimeInformation.RuntimeIdentifier);
        return null;
    }

    private static async Task UntilStoppedAsync(BrokerOptions options, ILogger log, StopSignals signals, Task removed)
    {
        if (await Task.WhenAny(WaitAsync(signals.Requested), removed) != removed)
        {
            ServerLog.Stopping(log, signals.Name);
        }

        SystemdNotify.Stopping("finishing what is in flight");
        // Leadership transfer and draining may each take this long, and the logs are flushed after them.
        SystemdNotify.ExtendTimeout((2 * options.Config.Duration(ConfigTable.NodeStopTimeout)) + FlushTimeout);
    }

    /// <summary>
    /// The limit on open segment files: half of the descriptors that .NET leaves free. It is only half because .NET keeps loading
    /// assemblies after the partitions open.
    /// </summary>
    private static int OpenFilesMax => HostSystem.UsesLinuxCalls
        ? (int)Math.Clamp((DescriptorBudget.ForClients.Limit - DescriptorsMin) / 2, 8, OpenFilesCap)
        : OpenFilesPortable;

    /// <summary>Logs the file descriptor limit. Returns an error if it is too low to start, else null.</summary>
    private static string? CheckDescriptors(BrokerOptions options, ILogger log)
    {
        long connections = options.Config.Number(ConfigTable.MaxConnections);
        var descriptors = DescriptorBudget.ForClients;
        if (descriptors.Limit < DescriptorsMin)
        {
            return $"the process may have {descriptors.Limit} open files (RLIMIT_NOFILE), and needs at least {DescriptorsMin}: "
                + "raise the limit (ulimit -n, or LimitNOFILE of its unit)";
        }

        ServerLog.Descriptors(log, descriptors.Limit, OpenFilesMax, descriptors.Reserve);
        if (descriptors.Limit - descriptors.Reserve < connections)
        {
            ServerLog.FewDescriptors(log, descriptors.Limit, descriptors.Reserve, connections);
        }

        return null;
    }

    /// <summary>Transfers leadership while the listeners can still redirect clients.</summary>
    private static async Task TransferLeadershipAsync(Broker broker, TimeSpan timeMax, ILogger log)
    {
        using var timeout = new CancellationTokenSource(timeMax);
        try
        {
            await broker.TransferLeadershipsAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            ServerLog.TransferTimedOut(log, timeMax.TotalSeconds);
        }
    }

    private static async Task<Result<Broker>> OpenAsync(
        BrokerOptions options,
        BrokerSettings settings,
        IPeerTransport? peers,
        ILoggerFactory loggers,
        ServerFatalFailure fatal,
        IProgress<RecoveryProgress> progress,
        CancellationToken stopRequested)
    {
        try
        {
            return await Broker.OpenAsync(
                settings, TimeProvider.System, loggers, fatal, peers, progress, stopRequested);
        }
        catch (OperationCanceledException) when (stopRequested.IsCancellationRequested)
        {
            return new BrokerError(ErrorCode.ShuttingDown, "stopped while starting");
        }
        catch (DllNotFoundException)
        {
            // A restart would not find the library either, so use the exit code that supervisors do not restart.
            return new BrokerError(ErrorCode.InvalidConfig, RocksLibrary.Missing);
        }
        catch (DiskException e)
        {
            fatal.Fail($"the data directory {options.DataDirectory} cannot be opened", e);
            throw;
        }
    }

    /// <summary>Builds the broker's settings. A setting that is just the number of a key is declared with that key.</summary>
    internal static BrokerSettings SettingsOf(BrokerOptions options, ClusterSettings? cluster, Func<bool> isReachable, IDisk disk)
    {
        var settings = new BrokerSettings
        {
            DataDirectory = options.DataDirectory,
            Defaults = options.Defaults,
            ExplicitDefaults =
                [.. options.Config.Values.Where(v => v.Origin != ConfigOrigin.Default).Select(v => v.Key.DefaultKey).OfType<string>()],
            OpenFilesMax = OpenFilesMax,
            Journal = disk is OsDisk ? new JournalSettings { BytesMax = options.Config.Number(ConfigTable.JournalSize) } : null,
            Archive = options.Archive.SettingsOf(disk),
            Groups = new GroupSettings
            {
                OffsetsSegmentBytes = Math.Clamp(options.Defaults.Topic.SegmentBytesMax, OffsetsSegmentBytesMin, OffsetsSegmentBytesMax),
                IsReachable = isReachable,
            },
            Cluster = cluster,
            CreateRecordChecks = broker => new SchemaEnforcement(broker),
        };
        foreach (ConfigValue value in options.Config.Values)
        {
            if (value.Key.Sets is { } set)
            {
                settings = set(settings, value.Number);
            }
        }

        return options.Config.Text(ConfigTable.Reads) == "copied" ? settings with { MappingsMax = 0 } : settings;
    }

    /// <summary>Lets the broker look up the addresses that this node advertises.</summary>
    internal static BrokerSettings WithAddresses(BrokerSettings settings, GrpcPorts grpc, KafkaListeners kafka) => settings with
    {
        KafkaAddress = () => kafka.Advertised,
        Listeners = grpc.Named.Count + kafka.Named.Count == 0
            ? settings.Listeners
            : () => ListenerPort.AddressesOf(grpc.Named.Concat(kafka.Named)),
    };

    // One state change of a large group must fit into a segment of __consumer_offsets, however small other topics' segments are.
    private const int OffsetsSegmentBytesMin = 32 * 1024 * 1024;
    private const int OffsetsSegmentBytesMax = 100 * 1024 * 1024;

    /// <summary>The options and limits of the gRPC server for clients.</summary>
    internal static GrpcServerOptions GrpcOptions(BrokerOptions options, IBroker broker, GrpcPorts ports, ServerMetrics metrics) => new()
    {
        EndPoints = ports.EndPoints,
        ReceiveBytesMax = (int)options.Config.Number(ConfigTable.MaxRequestBytes),
        HeaderBytesMax = (16 * 1024) + options.Security.TokenBytesMax,
        HeadersBytesMax = (32 * 1024) + options.Security.TokenBytesMax,
        CallsMax = (int)options.Config.Number(ConfigTable.MaxCalls),
        ConnectionsMax = (int)options.Config.Number(ConfigTable.MaxConnections),
        StreamsPerConnectionMax = (int)options.Config.Number(ConfigTable.MaxStreamsPerConnection),
        HandshakeTimeout = options.Config.Duration(ConfigTable.HandshakeTimeout),
        MessageReadTimeout = options.Config.Duration(ConfigTable.MessageReadTimeout),
        MessageWriteTimeout = options.Config.Duration(ConfigTable.MessageWriteTimeout),
        StreamIdleTimeout = options.Config.Duration(ConfigTable.StreamIdleTimeout),
        OffersDirectConnections = true,
        Observer = metrics,
        ConfigureListener = ports.SecurePort,
        Admit = (context, method) => AuthorizedCall.AdmitAsync(context, method, broker),
    };

    /// <summary>The public API.</summary>
    internal static GrpcServices Services(
        IBroker broker, LocalNodeInfo facts, NodeSampler sampler, BrokerOptions options, HealthServiceImpl health)
    {
        var stop = options.Config.Duration(ConfigTable.NodeStopTimeout);
        var limits = new StreamLimits(
            (int)options.Config.Number(ConfigTable.MaxBatchesInFlight),
            options.Config.Number(ConfigTable.MaxBytesInFlight),
            options.Config.Duration(ConfigTable.HeartbeatInterval),
            stop * DrainFraction,
            TimeProvider.System);
        var services = new GrpcServices { Health = health, ReflectedServices = ServiceTable.Descriptors };
        new ProducerService(broker, limits).AddTo(services);
        new ConsumerService(broker, limits).AddTo(services);
        new TopicsService(broker).AddTo(services);
        new TablesService(broker).AddTo(services);
        new ClusterService(broker, facts).AddTo(services);
        new SampleMethods(broker, sampler).AddTo(services);
        new GroupsService(broker, facts).AddTo(services);
        new QueuesService(broker, limits.Time).AddTo(services);
        new TransactionsService(broker, facts).AddTo(services);
        new MirrorsService(broker, limits).AddTo(services);
        new ArchiveService(broker).AddTo(services);
        new SchemasService(broker).AddTo(services);
        new AccessService(broker).AddTo(services);
        return services;
    }

    /// <summary>The pages of the HTTP port.</summary>
    internal static void AddPages(HttpServer http, NodeHealth health, MetricsPages pages)
    {
        http.AddProbe("/healthz/live", health.Live);
        http.AddProbe("/healthz/ready", health.Ready);
        http.AddProbe("/healthz/startup", health.Startup);
        http.AddProbe("/healthz/" + SafeToStop.Name, health.SafeToStopProbe);
        http.Add("/metrics", pages.Overview);
        http.Add("/metrics/detail", pages.Detail);
    }

    private static void LogReady(
        BrokerOptions options,
        ILogger log,
        IBroker broker,
        GrpcPorts grpc,
        KafkaListeners kafka,
        HttpServer http,
        RegistryListener registry,
        GrpcPeerTransport? peers,
        string advertised)
    {
        var endPoints = grpc.EndPoints.Concat(http.BoundEndPoints).Concat(kafka.BoundEndPoints)
            .Concat(registry.BoundEndPoints).Concat(kafka.Named.SelectMany(port => port.EndPoints));
        foreach (var endPoint in endPoints.Where(e => !options.Security.Authenticates && !IPAddress.IsLoopback(e.Address)))
        {
            ServerLog.Insecure(log, endPoint.ToString());
        }

        string console = ConsoleRouter.DescribeUrl(options, advertised, http.BoundEndPoints[0]);
        ServerLog.Serving(log, string.Join(", ", grpc.Default), advertised, string.Join(", ", http.BoundEndPoints), console);
        string peer = peers?.BoundEndPoints is [var bound, ..] ? $"peer={bound} " : "";
        string kafkaField = kafka.BoundEndPoints.Count == 0 ? "" : $"kafka={kafka.BoundEndPoints[0]} ";
        string named = registry.BoundEndPoints is [var rest, ..] ? $"registry={rest} " : "";
        foreach (var (kind, listener, at, address) in grpc.Named.Concat(kafka.Named))
        {
            ServerLog.Listening(log, listener.Name, kind.Name, listener.Security.Name, string.Join(", ", at), address.ToString());
            named += $"{kind.Name}.{listener.Name}={at[0]} ";
        }

        Console.Out.WriteLine($"LogBroker ready: grpc={grpc.Default[0]} http={http.BoundEndPoints[0]} {peer}{kafkaField}{named}"
            + $"data={options.DataDirectory} node={broker.NodeId} version={ServerVersion.Text}");
        Console.Out.Flush();
    }

    private static async Task WaitAsync(CancellationToken requested)
    {
        var stop = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using (requested.Register(stop.SetResult))
        {
            await stop.Task;
        }
    }

    private static int ExitWithError(BrokerError error, CancellationToken stopRequested)
    {
        if (stopRequested.IsCancellationRequested)
        {
            return ServerExit.Ok;
        }

        return ExitWithError(error.Code is ErrorCode.Internal ? ServerExit.Failed : ServerExit.Configuration, error.Message);
    }

    private static int ExitWithError(int code, string line)
    {
        Console.Error.WriteLine("logbrokerd: " + line.ReplaceLineEndings(" "));
        return code;
    }
}
