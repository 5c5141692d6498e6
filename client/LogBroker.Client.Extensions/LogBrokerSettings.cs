using System.Text.Json;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client.Extensions;

/// <summary>
/// The settings of an application's client: those options of <see cref="LogBrokerClientOptions"/> that text can express, with the same
/// names, defaults and ranges, and the options of its consumers and producers. In configuration a time is written <c>00:00:10</c>.
/// </summary>
public sealed class LogBrokerSettings
{
    private static readonly LogBrokerClientOptions Defaults = new();

    /// <summary>See <see cref="LogBrokerClientOptions.Servers"/>.</summary>
    public string Servers { get; set; } = Defaults.Servers;

    /// <summary>
    /// See <see cref="LogBrokerClientOptions.Tls"/>. In configuration: true, or a section with <c>Directory</c> or the files of
    /// <see cref="TlsOptions"/>.
    /// </summary>
    public TlsOptions? Tls { get; set; }

    /// <summary>
    /// See <see cref="LogBrokerClientOptions.Credentials"/>. In configuration: a section with <c>User</c> and <c>Password</c> or
    /// <c>PasswordFile</c>, or with <c>Token</c> or <c>TokenFile</c>.
    /// </summary>
    public Credentials? Credentials { get; set; }

    /// <summary>See <see cref="LogBrokerClientOptions.SaslPlaintext"/>.</summary>
    public bool SaslPlaintext { get; set; }

    /// <summary>See <see cref="LogBrokerClientOptions.ClientId"/>.</summary>
    public string ClientId { get; set; } = Defaults.ClientId;

    /// <summary>See <see cref="LogBrokerClientOptions.Rack"/>.</summary>
    public string Rack { get; set; } = Defaults.Rack;

    /// <summary>See <see cref="LogBrokerClientOptions.ConnectTimeout"/>.</summary>
    public TimeSpan ConnectTimeout { get; set; } = Defaults.ConnectTimeout;

    /// <summary>See <see cref="LogBrokerClientOptions.NodeConnectTimeout"/>.</summary>
    public TimeSpan NodeConnectTimeout { get; set; } = Defaults.NodeConnectTimeout;

    /// <summary>See <see cref="LogBrokerClientOptions.RequestTimeout"/>.</summary>
    public TimeSpan RequestTimeout { get; set; } = Defaults.RequestTimeout;

    /// <summary>See <see cref="LogBrokerClientOptions.MetadataMaxAge"/>.</summary>
    public TimeSpan MetadataMaxAge { get; set; } = Defaults.MetadataMaxAge;

    /// <summary>See <see cref="LogBrokerClientOptions.RetryBackoff"/>.</summary>
    public TimeSpan RetryBackoff { get; set; } = Defaults.RetryBackoff;

    /// <summary>See <see cref="LogBrokerClientOptions.RetryBackoffMax"/>.</summary>
    public TimeSpan RetryBackoffMax { get; set; } = Defaults.RetryBackoffMax;

    /// <summary>
    /// Options of consumers by name, for <see cref="LogBrokerClient.CreateConsumer(ConsumerOptions)"/>; names ignore case. In configuration
    /// the name is also the group, unless <see cref="ConsumerOptions.GroupId"/> is set.
    /// </summary>
    public IDictionary<string, ConsumerOptions> Consumers { get; } =
        new Dictionary<string, ConsumerOptions>(StringComparer.OrdinalIgnoreCase);

    /// <summary>Options of handlers by the name of their group, for <see cref="LogBrokerHandlers.AddLogBrokerHandler"/>.</summary>
    public IDictionary<string, HandlerOptions> Handlers { get; } = new Dictionary<string, HandlerOptions>(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// How registered producers, tables, consumers and handlers write and read JSON. Default: as ASP.NET Core does, but <c>$type</c>
    /// need not be first. A trimmed or native program adds its <c>JsonSerializerContext</c> to
    /// <see cref="JsonSerializerOptions.TypeInfoResolverChain"/>.
    /// </summary>
    public JsonSerializerOptions Json { get; } = new(JsonSerializerDefaults.Web) { AllowOutOfOrderMetadataProperties = true };

    /// <summary>
    /// Options of producers by name, for <see cref="LogBrokerClient.CreateProducer(ProducerOptions?)"/>. Those named <c>Default</c> are for
    /// the application's one <see cref="Producer"/>.
    /// </summary>
    public IDictionary<string, ProducerOptions> Producers { get; } =
        new Dictionary<string, ProducerOptions>(StringComparer.OrdinalIgnoreCase);

    /// <summary>The options of this cluster's health check, unless its registration overrides them.</summary>
    public LogBrokerHealthOptions Health { get; } = new();

    internal LogBrokerClientOptions ToOptions(ILoggerFactory? logs, TimeProvider? time) => new()
    {
        Servers = Servers,
        ClientId = ClientId,
        Tls = Tls,
        Credentials = Credentials,
        SaslPlaintext = SaslPlaintext,
        Rack = Rack,
        ConnectTimeout = ConnectTimeout,
        NodeConnectTimeout = NodeConnectTimeout,
        RequestTimeout = RequestTimeout,
        MetadataMaxAge = MetadataMaxAge,
        RetryBackoff = RetryBackoff,
        RetryBackoffMax = RetryBackoffMax,
        LoggerFactory = logs ?? Defaults.LoggerFactory,
        TimeProvider = time is null ? Defaults.TimeProvider : new ApplicationClock(time),
    };
}
