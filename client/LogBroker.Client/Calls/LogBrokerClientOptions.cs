using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Client;

/// <summary>The connection, security and retry settings of a <see cref="LogBrokerClient"/>.</summary>
public sealed record LogBrokerClientOptions
{
    /// <summary>The port of a server that is named without one.</summary>
    public const int PortDefault = 7070;

    /// <summary>
    /// The bootstrap servers, as comma-separated <c>host:port</c>; the port defaults to <see cref="PortDefault"/>, and the prefix
    /// <c>http://</c> is allowed. One reachable server is enough to discover the others. The client falls back to this list when no known
    /// node is reachable. Default <c>localhost:7070</c>.
    /// </summary>
    public string Servers { get; init; } = "localhost:7070";

    /// <summary>Encrypts the connections to all nodes, and checks their certificates. Default null: no TLS.</summary>
    public TlsOptions? Tls { get; init; }

    /// <summary>A password or token; needs <see cref="Tls"/>. Default null: the client certificate, if any, identifies it.</summary>
    public Credentials? Credentials { get; init; }

    /// <summary>Allows <see cref="Credentials"/> without TLS, for SASL_PLAINTEXT on an encrypted network. Default false.</summary>
    public bool SaslPlaintext { get; init; }

    /// <summary>Names this program in logs and quotas; 1 to 255 bytes of UTF-8. Default: the name of the entry assembly.</summary>
    public string ClientId { get; init; } = AppDomain.CurrentDomain.FriendlyName;

    /// <summary>
    /// How long a call looks for a reachable server before it fails with <see cref="ServerUnreachableException"/>. Each server is tried at
    /// least once. Producers and readers that were connected before wait longer: see
    /// <see cref="ProducerOptions.DeliveryTimeout"/> and <see cref="ReadOptions.UnreachableTimeout"/>. Default 10 seconds, at most 1 hour.
    /// </summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long one server may take to accept a connection before the next one is tried. The slow one is then skipped for up to 10
    /// seconds. Default 2 seconds; 10 ms to 1 minute.
    /// </summary>
    public TimeSpan NodeConnectTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The rack that this program runs in (Kafka's client.rack). Readers that may fetch from followers prefer replicas in this rack.
    /// Default empty: no preference. At most 255 bytes of UTF-8.
    /// </summary>
    public string Rack { get; init; } = string.Empty;

    /// <summary>How long one call may take in total, including retries. Default 30 seconds, at most 1 hour.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long topic and leader metadata is cached before the client refreshes it. Default 5 minutes.</summary>
    public TimeSpan MetadataMaxAge { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The wait before the first retry; it doubles with each further one, with jitter. Default 20 ms.</summary>
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The longest wait between two retries, unless the broker requests a longer one. Default 250 ms.</summary>
    public TimeSpan RetryBackoffMax { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Lets busy producers, readers and tables open a second connection to the same port, which carries their records without HTTP/2.
    /// If that fails, for example through a proxy, they stay on gRPC. Set it to false to skip the attempts. Default true.
    /// </summary>
    public bool DirectConnections { get; init; } = true;

    /// <summary>Receives the log. Event ids are stable. Default: nothing is logged.</summary>
    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    /// <summary>The time source. Default: the system clock.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>Maps an advertised address to the one to dial. A broker in a container may not reach its own advertised address.</summary>
    internal Func<string, string> Route { get; init; } = static address => address;

    /// <summary>For a client inside a node: that node's address after <see cref="Route"/>, and what carries its unary calls.</summary>
    internal (string Address, HttpMessageInvoker Invoker)? OwnNode { get; init; }

    /// <summary>
    /// Returns the look-up of a server's name that has outlasted an attempt to connect, or null. While there is one, a call may
    /// outlast <see cref="ConnectTimeout"/>. The command line sets this, because its timeouts are shorter than a slow look-up.
    /// </summary>
    internal Func<string, Task?> PendingLookup { get; init; } = static _ => null;

    /// <summary>
    /// Loads servers, TLS and credentials as the CLI does: from the environment variables listed in <see cref="ClientProfile"/>, and from
    /// the profile <c>LOGBROKER_PROFILE</c> or the current one. A client reads neither unless its options come from this method.
    /// </summary>
    /// <exception cref="ArgumentException">A setting is missing, conflicts with another or cannot be read.</exception>
    /// <exception cref="InvalidDataException">The profile file cannot be used.</exception>
    public static LogBrokerClientOptions FromEnvironment() => new ClientProfile().Complete().ToOptions();

    /// <summary>Loads servers, TLS and credentials from one profile of the <see cref="ProfileFile"/>.</summary>
    /// <exception cref="ArgumentException">There is no such profile, or a file that it names cannot be read.</exception>
    /// <exception cref="InvalidDataException">The profile file cannot be used.</exception>
    public static LogBrokerClientOptions FromProfile(string name) => ProfileFile.Load().Get(name).ToOptions();

    /// <summary>Throws <see cref="ArgumentException"/> for the first option that is out of its range.</summary>
    /// <exception cref="ArgumentException">It names the option, the value and the range.</exception>
    /// <exception cref="FormatException">The list of servers is empty or an entry is not <c>host:port</c>.</exception>
    public void Validate()
    {
        ServerList.Parse(Servers);
        Check.Text(ClientId, 1, 255, nameof(ClientId));
        Check.Range(ConnectTimeout, TimeSpan.Zero, TimeSpan.FromHours(1), nameof(ConnectTimeout));
        Check.Range(NodeConnectTimeout, TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(1), nameof(NodeConnectTimeout));
        Check.Text(Rack, 0, 255, nameof(Rack));
        Check.Range(RequestTimeout, TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(1), nameof(RequestTimeout));
        Check.Range(MetadataMaxAge, TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(1), nameof(MetadataMaxAge));
        Check.Range(RetryBackoff, TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(1), nameof(RetryBackoff));
        Check.Range(RetryBackoffMax, RetryBackoff, TimeSpan.FromHours(1), nameof(RetryBackoffMax));
        ArgumentNullException.ThrowIfNull(LoggerFactory);
        ArgumentNullException.ThrowIfNull(TimeProvider);
        if (Tls is not null)
        {
            _ = new ClientTlsFiles(Tls);
        }
        else if (Credentials is not null && !SaslPlaintext)
        {
            throw new ArgumentException(
                $"Credentials ({Credentials}) are not sent without TLS; set Tls too, or SaslPlaintext if the network encrypts");
        }
    }
}
