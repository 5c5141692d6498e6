using System.Net;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Configuration;
using LogBroker.Server.Listeners;
using LogBroker.Server.Security;
using LogBroker.Storage;

namespace LogBroker.Server.Settings;

/// <summary>
/// The typed, validated configuration. Only the environment (a port in use, an unwritable directory) can still fail. Immutable.
/// </summary>
internal sealed record BrokerOptions
{
    /// <summary>Every value with its origin, for ListConfig.</summary>
    public required EffectiveConfig Config { get; init; }

    /// <summary>Where gRPC listens.</summary>
    public required IReadOnlyList<IPEndPoint> GrpcEndPoints { get; init; }

    /// <summary>Where the Kafka listener binds; empty if it is disabled.</summary>
    public required IReadOnlyList<IPEndPoint> KafkaEndPoints { get; init; }

    /// <summary>True when the Kafka address was set explicitly, so there is no fallback port.</summary>
    public bool IsKafkaExplicit => IsExplicit(Config, ConfigTable.ListenKafka);

    /// <summary>The advertised Kafka address, or null for the bound address.</summary>
    public HostPort? AdvertisedKafka { get; init; }

    /// <summary>The gRPC and Kafka ports of the named listeners.</summary>
    public IReadOnlyList<ListenerPort> ListenerPorts { get; init; } = [];

    /// <summary>Where HTTP listens.</summary>
    public required IReadOnlyList<IPEndPoint> HttpEndPoints { get; init; }

    /// <summary>Where the schema registry's REST API listens; empty if it is disabled.</summary>
    public IReadOnlyList<IPEndPoint> RegistryEndPoints { get; init; } = [];

    /// <summary>The advertised gRPC address, or null for the bound address.</summary>
    public HostPort? Advertised { get; init; }

    /// <summary>Absolute path of the data directory.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>The cluster's defaults as this node's configuration has them.</summary>
    public required DefaultValues Defaults { get; init; }

    /// <summary>The cluster, or null for a single node.</summary>
    public ClusterOptions? Cluster { get; init; }

    /// <summary>The store of the archive.</summary>
    public required ArchiveOptions Archive { get; init; }

    /// <summary>TLS and identities.</summary>
    public required SecurityOptions Security { get; init; }

    /// <summary>One sentence for each port that other machines can reach without encryption or authentication.</summary>
    public IReadOnlyList<string> InsecurePorts =>
    [
        .. InsecurePortsOf(ListenerKind.Grpc, Security.DefaultListener, GrpcEndPoints),
        .. InsecurePortsOf(ListenerKind.Kafka, Security.DefaultListener, KafkaEndPoints),
        .. InsecurePortsOf(ListenerKind.Http, Security.DefaultListener, HttpEndPoints),
        .. InsecurePortsOf(ListenerKind.Registry, Security.DefaultListener, RegistryEndPoints),
        .. ListenerPorts.SelectMany(named => InsecurePortsOf(named.Kind, named.Listener, named.EndPoints)),
        .. InsecurePeerPorts(Cluster?.EndPoints ?? []),
    ];

    /// <summary><see cref="InsecurePorts"/>, plus the peer port that a joining node binds later. Evaluated on each enumeration.</summary>
    public IEnumerable<string> InsecurePortsWith(Func<IReadOnlyList<IPEndPoint>> boundForPeers)
    {
        foreach (string sentence in InsecurePorts.Concat(Cluster is { EndPoints: [] } ? InsecurePeerPorts(boundForPeers()) : []))
        {
            yield return sentence;
        }
    }

    /// <summary>Where traces and metrics go.</summary>
    public required OtlpSettings Otlp { get; init; }

    /// <summary>Returns the advertised HOST:PORT of a port: the configured one, else Node:Host, else the bound address.</summary>
    public string AddressOf(HostPort? configured, IPEndPoint bound)
    {
        string host = Config.Text(ConfigTable.NodeHost);
        return (configured ?? new HostPort(host.Length > 0 ? host : bound.Address.ToString(), bound.Port)).ToString();
    }

    /// <summary>Runs the checks that involve several keys or name resolution. Returns null if any fails.</summary>
    /// <param name="config">The loaded configuration values.</param>
    /// <param name="environment">Reads the standard OTEL_* environment variables; null to ignore them.</param>
    /// <param name="errors">All errors found.</param>
    public static BrokerOptions? From(
        EffectiveConfig config, Func<string, string?>? environment, out IReadOnlyList<ConfigError> errors)
    {
        var found = new List<ConfigError>();
        errors = found;
        var grpc = Listen(config, ConfigTable.ListenGrpc, found);
        var http = Listen(config, ConfigTable.ListenHttp, found);
        if (grpc.Any(g => g.Port != 0 && http.Contains(g)))
        {
            found.Add(config.Error(ConfigTable.ListenHttp, "has the same address as Listen:Grpc", "give each a port of its own"));
        }

        var cluster = ClusterOptions.From(config, found);
        if (cluster is not null && cluster.EndPoints.Any(p => p.Port != 0 && (grpc.Contains(p) || http.Contains(p))))
        {
            found.Add(config.Error(cluster.EndPointsKey, "gives the peer port the same address as Listen:Grpc or Listen:Http",
                "give each a port of its own"));
        }

        var others = grpc.Concat(http).Concat(cluster?.EndPoints ?? []);
        var kafka = ListenIfSet(config, ConfigTable.ListenKafka, others, found);
        var registry = ListenIfSet(config, ConfigTable.ListenRegistry, others.Concat(kafka), found);
        var advertised = AdvertisedAddressOf(config, ConfigTable.NodeAdvertisedGrpc, ConfigTable.ListenGrpc, grpc, found);
        var advertisedKafka = AdvertisedAddressOf(config, ConfigTable.NodeAdvertisedKafka, ConfigTable.ListenKafka, kafka, found);
        var topics = TopicConfigKeys.Resolve(
            new TopicConfig(), ConfigTable.All.Where(key => key.TopicKey is not null).ToDictionary(key => key.TopicKey!, config.Text));
        if (!topics.IsOk)
        {
            found.Add(config.Error(ConfigTable.TopicMaxBatchBytes, topics.Error.Message, "change one of them"));
        }
        else if (config.Number(ConfigTable.MaxRequestBytes) < topics.Value.BatchBytesMax + (64L << 10))
        {
            found.Add(config.Error(ConfigTable.MaxRequestBytes, "is too small for a batch of TopicDefaults:MaxBatchBytes",
                "give at least 64KiB more than that"));
        }

        if (config.Number(ConfigTable.ScrubPeriod) is > 0 and < TimeSpan.MillisecondsPerSecond)
        {
            found.Add(config.Error(ConfigTable.ScrubPeriod, "is shorter than 1s", "give a period such as 7d, or 0 to turn the cycle off"));
        }

        found.AddRange(ValidateGroupTimeouts(config));
        found.AddRange(ConsoleKeys.Validate(config));
        var ports = ListenerPort.From(config, others.Concat(kafka).Concat(registry), found);
        string kafkaHost = advertisedKafka?.Host ?? config.Text(ConfigTable.NodeHost);
        found.AddRange(cluster is null ? [] : ListenerPort.CheckSize(config, ports, kafkaHost));
        var tlsHosts = ports.Where(port => port.Listener.Security.UsesTls).Select(port => port.Advertised.Host);
        var security = SecurityOptions.From(config, NodeOf(config, cluster), tlsHosts.Where(host => host.Length > 0), found);
        found.AddRange(ListenerSecurity.Check(config, security.Methods));
        var archive = ArchiveOptions.From(config, isCluster: cluster is not null, found);
        if (config.Number(ConfigTable.TopicArchive) != 0 && config.Text(ArchiveConfigKeys.Url).Length == 0)
        {
            found.Add(config.Error(ConfigTable.TopicArchive, "needs a store for the archive", "set Archive:Url too"));
        }

        return found.Count > 0 ? null : new BrokerOptions
        {
            Config = config,
            GrpcEndPoints = grpc,
            KafkaEndPoints = kafka,
            ListenerPorts = ports,
            HttpEndPoints = http,
            RegistryEndPoints = registry,
            Advertised = advertised,
            AdvertisedKafka = advertisedKafka,
            DataDirectory = Path.GetFullPath(config.Text(ConfigTable.DataDirectory)),
            Defaults = new DefaultValues
            {
                Topic = topics.Value,
                Partitions = (int)config.Number(ConfigTable.TopicPartitions),
                ArchivesNewTopics = config.Number(ConfigTable.TopicArchive) != 0,
                OffsetsRetentionMs = config.Number(ConfigTable.GroupsOffsetsRetention),
                TransactionalIdExpiryMs = config.Number(TransactionKeys.IdExpiry),
                ReplaceAfterMs = config.Number(ClusterKeys.ReplaceAfter),
            },
            Cluster = cluster,
            Archive = archive,
            Security = security,
            Otlp = OtlpSettings.From(config, environment ?? (_ => null)),
        };
    }

    private static IEnumerable<string> InsecurePortsOf(ListenerKind kind, Listener listener, IReadOnlyList<IPEndPoint> endPoints)
    {
        string? missing = listener.Security switch
        {
            { UsesTls: false, AllowsAnonymous: true } => "TLS and no authentication",
            { UsesTls: false } => "TLS",
            { AllowsAnonymous: true } => "authentication",
            _ => null,
        };
        return missing is null
            ? []
            : endPoints.Where(at => !IPAddress.IsLoopback(at.Address)).Select(at => $"the {kind.Name} port {at} has no {missing}");
    }

    private IEnumerable<string> InsecurePeerPorts(IReadOnlyList<IPEndPoint> endPoints) =>
        from at in endPoints
        where Cluster is { Tls: not PeerTlsMode.Require } && !IPAddress.IsLoopback(at.Address)
        select $"the peer port {at} accepts connections without TLS";

    private static (NodeId, string?)? NodeOf(EffectiveConfig config, ClusterOptions? cluster) => cluster is null
        ? null
        : (new NodeId((int)config.Number(ConfigTable.NodeId)), cluster.OwnAddress is { } own ? HostPort.HostOf(own) : null);

    private static bool IsExplicit(EffectiveConfig config, ConfigKey key) => config[key].Origin != ConfigOrigin.Default;

    private static IReadOnlyList<IPEndPoint> Listen(EffectiveConfig config, ConfigKey key, List<ConfigError> errors)
    {
        HostPort.TryParse(config.Text(key), out var at);
        return ListenerPort.Resolve(config, key, Listener.DefaultName, at, errors);
    }

    /// <summary>Resolves the address of a port that can be disabled, and checks that no other port was given the same.</summary>
    private static IReadOnlyList<IPEndPoint> ListenIfSet(
        EffectiveConfig config, ConfigKey key, IEnumerable<IPEndPoint> others, List<ConfigError> errors)
    {
        var endPoints = config.Text(key).Length > 0 ? Listen(config, key, errors) : [];
        if (IsExplicit(config, key) && endPoints.Any(at => at.Port != 0 && others.Contains(at)))
        {
            errors.Add(config.Error(key, "has the same address as another port of this node", "give each a port of its own"));
        }

        return endPoints;
    }

    private static HostPort? AdvertisedAddressOf(
        EffectiveConfig config, ConfigKey key, ConfigKey listen, IReadOnlyList<IPEndPoint> bound, List<ConfigError> errors)
    {
        string text = config.Text(key);
        if (text.Length > 0)
        {
            HostPort.TryParse(text, out var advertised);
            if (advertised.IsWildcard)
            {
                errors.Add(config.Error(key, "is a wildcard: clients cannot connect to it", "give HOST:PORT"));
            }

            if (advertised.Port == 0)
            {
                errors.Add(config.Error(key, "has port 0: clients cannot connect to it", "give HOST:PORT"));
            }

            return advertised;
        }

        if (config.Text(ConfigTable.NodeHost).Length == 0
            && bound.Any(e => HostPort.IsEveryInterface(e.Address)))
        {
            errors.Add(config.Error(listen, "is a wildcard, which cannot be advertised to clients",
                $"set the advertised address with {key.ShortFlag} HOST:PORT"));
        }

        return null;
    }

    private static IEnumerable<ConfigError> ValidateGroupTimeouts(EffectiveConfig config)
    {
        long min = config.Number(ConfigTable.GroupsMinTimeout);
        long max = config.Number(ConfigTable.GroupsMaxTimeout);
        return ((ConfigKey[])[ConfigTable.GroupsMaxTimeout, ConfigTable.GroupsSessionTimeout, ConfigTable.GroupsRebalanceTimeout])
            .Where(key => config.Number(key) < min || config.Number(key) > max)
            .Select(key => config.Error(key, "is not between Groups:MinTimeout and Groups:MaxTimeout", "change one of them"));
    }
}
